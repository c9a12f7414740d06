/* What to ask the arbiter, and what its answer means.  arbiter_command.c runs
 * the command.
 */
#include "resources/arbiter_call.h"

#include "lib/line.h"
#include "state/state.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

static void unknown (struct tl_arbiter *arbiter, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

static void
unknown (struct tl_arbiter *arbiter, const char *format, ...)
{
  va_list arguments;

  arbiter->result = TL_ANSWER_UNKNOWN;
  va_start (arguments, format);
  vsnprintf (arbiter->reason, sizeof arbiter->reason, format, arguments);
  va_end (arguments);
  tl_one_line (arbiter->reason);
}

static const char *
skip_blanks (const char *text)
{
  while (isspace ((unsigned char)*text))
    text++;
  return text;
}

/* What stands is on the standard output. */
static void
read_record (struct tl_arbiter *arbiter, const struct tl_output *out)
{
  if (strlen (out->text) != out->filled || out->overflow)
    unknown (arbiter, "the arbiter printed an invalid record");
  else if (!*skip_blanks (out->text)) {
    arbiter->result = TL_ANSWER_LOST;
    arbiter->known = false;
  } else if (tl_view_parse (out->text, &arbiter->uuid, &arbiter->view) == 0) {
    arbiter->result = TL_ANSWER_LOST;
    arbiter->known = true;
  } else
    unknown (arbiter, "the arbiter printed an invalid record");
}

static void
judge (struct tl_arbiter *arbiter, const struct tl_said *said)
{
  const char *err = skip_blanks (said->err.text);
  int status = said->status;

  if (WIFEXITED (status) && WEXITSTATUS (status) == (arbiter->reading ? 0 : 1))
    read_record (arbiter, &said->out);
  else if (WIFEXITED (status) && WEXITSTATUS (status) == 0)
    arbiter->result = TL_ANSWER_DONE;
  else if (*err)
    unknown (arbiter, "%.*s", (int)strcspn (err, "\r\n"), err);
  else if (WIFEXITED (status))
    unknown (arbiter, "the arbiter exited with status %d",
             WEXITSTATUS (status));
  else
    unknown (arbiter, "the arbiter was killed by signal %d", WTERMSIG (status));
}

/* False: the record is the expected view, but was renewed meanwhile. */
static bool
ask_once (struct tl_arbiter *arbiter, const char *command, const char *volume,
          uint64_t limit)
{
  char before[TL_VIEW_TEXT] = "none", after[TL_VIEW_TEXT], verb[5] = "cas";
  char name[TL_NAME_SIZE];
  char *words[4] = {verb, name, before, after};
  struct tl_said said = {0};
  struct tl_view old = arbiter->asking.before, new = arbiter->asking.after;

  if (tl_view_equal (&old, &arbiter->last))
    old = arbiter->last;
  if (tl_view_equal (&old, &new) && tl_view_marked (&old)) {
    new = old;
    new.mark.renewals += arbiter->asking.renews;
  }
  snprintf (name, sizeof name, "%s", volume);
  if (!arbiter->asking.create)
    tl_view_format (&arbiter->asking.uuid, &old, before);
  tl_view_format (&arbiter->asking.uuid, &new, after);
  if (arbiter->reading) {
    strcpy (verb, "read");
    words[2] = NULL;
  }
  if (tl_arbiter_command (arbiter, command, words, limit, &said) == 0)
    judge (arbiter, &said);
  else
    arbiter->result = TL_ANSWER_UNKNOWN;
  if (arbiter->result == TL_ANSWER_DONE)
    arbiter->last = new;
  if (arbiter->result != TL_ANSWER_LOST || !arbiter->known)
    return true;
  arbiter->last = arbiter->view;
  return arbiter->reading || !tl_view_equal (&old, &arbiter->view) ||
         (old.mark.renewals == arbiter->view.mark.renewals &&
          old.mark.kind == arbiter->view.mark.kind);
}

void
tl_arbiter_run (struct tl_arbiter *arbiter, const char *command,
                const char *volume, uint64_t limit)
{
  const struct tl_ask *ask = &arbiter->asking;
  /* W5: a successor yields to a renewal. */
  bool yields = !tl_view_has (&ask->before, ask->after.primary);

  for (unsigned tries = yields ? 1 : 2; tries > 0; tries--)
    if (ask_once (arbiter, command, volume, limit))
      return;
  unknown (arbiter, "the peer has just renewed the record");
}

void
tl_arbiter_aim (struct tl_arbiter *arbiter, const struct tl_node_config *config)
{
  arbiter->limit = config->arbiter_timeout;
  if (arbiter->limit == 0)
    arbiter->limit = config->deadline < TL_ARBITER_LIMIT ? config->deadline
                                                         : TL_ARBITER_LIMIT;
  arbiter->node = config->node;
  arbiter->command = config->arbiter;
}

int
tl_arbiter_check (const struct tl_node_config *config, struct tl_change *change,
                  char *error, size_t error_size)
{
  struct tl_arbiter arbiter = {.reading = true};

  pthread_mutex_init (&arbiter.child_lock, NULL);
  tl_arbiter_aim (&arbiter, config);
  tl_arbiter_run (&arbiter, arbiter.command, config->volume, arbiter.limit);
  pthread_mutex_destroy (&arbiter.child_lock);
  if (change) {
    change->known = arbiter.known;
    change->uuid = arbiter.uuid;
    change->view = arbiter.view;
  }
  if (arbiter.result != TL_ANSWER_UNKNOWN)
    return 0;
  snprintf (error, error_size, "%s=%s: %s",
            config->arbiter_disks ? "arbiter-disks" : "arbiter",
            config->arbiter_disks ? config->arbiter_disks : config->arbiter,
            arbiter.reason);
  return -1;
}
