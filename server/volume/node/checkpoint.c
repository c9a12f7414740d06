#include "node/shared.h"
#include "file/file.h"
#include "lib/thread.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC "twinlog-checkpoint1:"
#define LINE 64

/* Microseconds: between two writes under load, and for the last one. */
#define PAUSE 1000000
#define LAST_WRITE 5000000

static void
name_file (const struct tl_node *node, char path[PATH_MAX])
{
  snprintf (path, PATH_MAX, "%s.checkpoint", node->config.state);
}

static void
format (char line[LINE], uint64_t id, uint64_t number)
{
  snprintf (line, LINE, MAGIC "%016" PRIx64 ":%" PRIu64, id, number);
}

/* There is one way to write it: what formats back to LINE is well formed. */
static bool
parse (const char *line, struct tl_past *known)
{
  char again[LINE], *end;

  if (strncmp (line, MAGIC, strlen (MAGIC)) != 0)
    return false;
  known->id = strtoull (line + strlen (MAGIC), &end, 16);
  known->number = *end == ':' ? strtoull (end + 1, NULL, 10) : 0;
  format (again, known->id, known->number);
  return strcmp (line, again) == 0;
}

struct tl_past
tl_checkpoint_load (struct tl_node *node)
{
  char path[PATH_MAX], line[LINE] = "", why[TL_WHY];
  struct tl_past known = {0};
  FILE *file;

  if (!node->config.spool)
    return known;
  name_file (node, path);
  file = tl_file_stream (path, TL_FILE_DATA, why);
  if (!file && errno == ENOENT)
    return known;
  if (file) {
    if (fgets (line, sizeof line, file))
      line[strcspn (line, "\r\n")] = 0;
    fclose (file);
    if (parse (line, &known))
      return known;
  }
  tl_lock (node);
  tl_log_add (node, TL_WARNING,
              "warning: %s: %s; this start cannot tell whether the spool was "
              "rolled back",
              path, file ? "it is damaged" : why);
  tl_unlock (node);
  return (struct tl_past){0};
}

void
tl_checkpoint_durable (struct tl_node *node, const struct tl_moment *moment)
{
  struct tl_checkpoint *c = &node->checkpoint;
  /* The first one of its kind outdates a copy that may be days old. */
  bool urgent = moment->id != c->durable.id ||
                moment->view != c->durable.view ||
                moment->closed != c->durable.closed ||
                moment->lossless != c->durable.lossless;

  if (urgent || !c->wanted)
    pthread_cond_broadcast (&c->work);
  c->durable = *moment;
  c->wanted = true;
  c->urgent = c->urgent || urgent;
}

static void *
run (void *opaque)
{
  struct tl_node *node = opaque;
  struct tl_checkpoint *c = &node->checkpoint;
  char path[PATH_MAX], line[LINE], why[TL_REASON];
  uint64_t next = 0;
  bool failed = false;

  name_file (node, path);
  tl_lock (node);
  for (;;) {
    while (!c->wanted && !c->ending)
      pthread_cond_wait (&c->work, &node->lock);
    if (!c->wanted)
      break;
    while (!c->urgent && !c->ending && tl_wait_until (node, &c->work, next))
      ;
    format (line, c->durable.id, c->durable.number);
    c->wanted = c->urgent = false;
    tl_unlock (node);

    bool ok = tl_state_write (path, line, why, sizeof why) == 0;

    next = tl_now () + PAUSE;
    tl_lock (node);
    if (!ok && !failed)
      tl_log_add (node, TL_ERROR,
                  "%s; a rollback of the spool may go unnoticed", why);
    failed = !ok;
    c->wanted = c->wanted || (failed && !c->ending);
  }
  c->running = false;
  pthread_cond_broadcast (&c->work);
  tl_unlock (node);
  return NULL;
}

int
tl_checkpoint_start (struct tl_node *node)
{
  struct tl_checkpoint *c = &node->checkpoint;
  int r;

  if (c->started)
    return 0;
  c->running = true;
  r = tl_thread_start (&c->thread, run, node);
  c->started = r == 0;
  if (r)
    c->running = false;
  else
    pthread_setname_np (c->thread, "twinlog-ckpt");
  return r;
}

bool
tl_checkpoint_end (struct tl_node *node)
{
  struct tl_checkpoint *c = &node->checkpoint;
  uint64_t until = tl_now () + LAST_WRITE;
  bool ended;

  tl_lock (node);
  c->ending = true;
  pthread_cond_broadcast (&c->work);
  while (c->running && tl_wait_until (node, &c->work, until))
    ;
  ended = !c->running;
  tl_unlock (node);
  return ended;
}

void
tl_checkpoint_close (struct tl_node *node)
{
  if (node->checkpoint.started)
    pthread_join (node->checkpoint.thread, NULL);
}
