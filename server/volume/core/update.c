/* What a step answers: the parts of tl_update. */
#include "internal.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

/* splitmix64: https://prng.di.unimi.it/splitmix64.c gives the constants. */
uint64_t
random_id (struct tl_core *c)
{
  uint64_t z;

  do {
    z = c->random += 0x9e3779b97f4a7c15u;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    z ^= z >> 31;
  } while (z == 0);
  return z;
}

bool
room (const struct tl_core *c, unsigned actions)
{
  return c->out->n + actions <= TL_ACTIONS;
}

struct tl_action *
act (struct tl_core *c, enum tl_action_type type)
{
  struct tl_action *action;

  assert (room (c, 1));
  action = &c->out->actions[c->out->n++];
  memset (action, 0, sizeof *action);
  action->type = type;
  if (type == TL_DO_WRITE || type == TL_DO_ZERO || type == TL_DO_APPLY ||
      type == TL_DO_CLEAR) {
    if (c->spool.changes++ == c->spool.last.changes)
      c->spool.since = c->now;
  }
  return action;
}

static const char *
vtext (struct tl_core *c, const char *format, va_list args)
{
  struct tl_update *out = c->out;
  char *at = out->text + out->text_used;
  size_t left = sizeof out->text - out->text_used;
  int n;

  /* The last byte is never used up: where there is no room the text is "". */
  n = vsnprintf (at, left, format, args);
  out->text_used += (size_t)n < left - 1 ? (size_t)n + 1 : left - 1;
  return at;
}

const char *
text (struct tl_core *c, const char *format, ...)
{
  const char *result;
  va_list args;

  va_start (args, format);
  result = vtext (c, format, args);
  va_end (args);
  return result;
}

void
say_as (struct tl_core *c, enum tl_level level, const char *format, ...)
{
  struct tl_action *action = act (c, TL_DO_LOG);
  va_list args;

  action->level = level;
  va_start (args, format);
  action->text = vtext (c, format, args);
  va_end (args);
}

void
answer_token (struct tl_core *c, uint64_t token, int status, const char *text)
{
  struct tl_action *action = act (c, TL_DO_REPLY);

  action->token = token;
  action->status = status;
  action->text = text;
}

/* Answer the command under way, if this is what it waits for. */
void
reply (struct tl_core *c, enum wait wait, int status, const char *format, ...)
{
  va_list args;

  if (wait == WAIT_NONE || c->command.wait != wait)
    return;
  c->command.wait = WAIT_NONE;
  va_start (args, format);
  answer_token (c, c->command.operation.token, status, vtext (c, format, args));
  va_end (args);
}

void *
small (struct tl_core *c)
{
  struct tl_update *out = c->out;
  void *buffer = out->small + out->small_used;

  assert (out->small_used + TL_SMALL_MAX <= sizeof out->small);
  out->small_used += TL_SMALL_MAX;
  return buffer;
}

void
changed (struct tl_core *c)
{
  c->changed = c->now;
}
