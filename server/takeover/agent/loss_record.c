/* The record of a loss of writes, until an operator acknowledges it. */
#include "agent/loss.h"
#include "lib/cleanup.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

/* Milliseconds. */
#define REFUSE_AFTER 10000 /* a node that has just started lacks writes too */
#define COPY_AGAIN 60000   /* after a failure */
#define REMIND_EVERY 3600000

bool
loss_read (enum record which, char text[LOSS_SIZE])
{
  AUTO_FREE char *all = machine_load (which, 0);

  snprintf (text, LOSS_SIZE, "%s", all ?: "");
  text[strcspn (text, "\n")] = '\0';
  return text[0];
}

bool
loss_write (enum record which, const char *text)
{
  if (machine_store (which, 0, text[0] ? text : NULL))
    return true;
  tl_log (TL_WARNING, "cannot write %s: %m", machine_record_name (which, 0));
  return false;
}

struct loss_time
loss_time (void)
{
  time_t now = machine_calendar ();
  struct loss_time time;
  struct tm tm;

  strftime (time.text, sizeof time.text, "%FT%TZ", gmtime_r (&now, &tm));
  return time;
}

static bool
is_of_pools (const struct agent *a, const char *dataset)
{
  size_t length = strcspn (dataset, "/");

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (strlen (a->pools[p].is.name) == length &&
        strncmp (a->pools[p].is.name, dataset, length) == 0)
      return true;
  return false;
}

/* An earlier loss stays in the record.  The cursor advances only with it. */
void
loss_look_at_replays (struct agent *a)
{
  AUTO_FREE char *stored = machine_load (RECORD_REPLAYS, 0);
  uint64_t cursor = stored ? strtoull (stored, NULL, 10) : 0;
  AUTO_FREE char *failed = machine_failed_replays (&cursor);
  char names[160] = "", before[LOSS_SIZE], text[2 * LOSS_SIZE + 64];
  unsigned n = 0;

  for (char *rest = failed, *name; (name = strsep (&rest, "\n"));)
    if (name[0] && is_of_pools (a, name) && n++ == 0)
      snprintf (names, sizeof names, "%s", name);
  if (n == 0)
    return;
  snprintf (a->loss.replay, sizeof a->loss.replay,
            "ZFS has ended the replay of %s%s early, so its last synchronous "
            "writes are lost; see the kernel's log",
            names, n > 1 ? " and others" : "");
  tl_log (TL_ERROR, "%s", a->loss.replay);
  loss_read (RECORD_LOSS, before);
  snprintf (text, sizeof text, "found at %s: %s%s%s", loss_time ().text,
            a->loss.replay, before[0] ? "; another was " : "", before);
  text[LOSS_SIZE - 1] = '\0';
  if (!loss_write (RECORD_LOSS, text))
    return;
  snprintf (text, sizeof text, "%" PRIu64, cursor);
  /* Without the cursor, the same failures are only reported again. */
  (void)machine_store (RECORD_REPLAYS, 0, text);
}

const char *
loss_of_peer (const struct agent *a)
{
  const char *record = report_of_peer (a)->log_loss;

  return record[0] ? record : NULL;
}

static void
update_copy (struct watcher *w)
{
  const char *record = loss_of_peer (w->a) ?: "";
  char copy[LOSS_SIZE];

  if (!w->a->facts.peer.current || w->now < w->copy_at)
    return;
  loss_read (RECORD_PEER_LOSS, copy);
  if (strcmp (copy, record) != 0 && !loss_write (RECORD_PEER_LOSS, record))
    w->copy_at = w->now + COPY_AGAIN;
}

static void
log_refusal (struct watcher *w, struct tl_decision next)
{
  const struct tl_takeover *t = &w->a->facts;

  if (next.reason != TL_BECAUSE_NO_PRIMARY || t->fence == TL_FENCE_OFF ||
      !tl_takeover_lacks_writes (&t->node) ||
      tl_takeover_spool_is_read (&t->node))
    w->refuse_at = 0;
  else if (w->refuse_at == 0)
    w->refuse_at = w->now + REFUSE_AFTER;
  else if (w->now >= w->refuse_at) {
    loss_refuse (w->a);
    w->refuse_at = w->now + REMIND_EVERY;
  }
}

void
loss_turn (struct watcher *w, struct tl_decision next)
{
  const struct agent *a = w->a;
  char text[LOSS_SIZE];
  bool own = loss_read (RECORD_LOSS, text);

  log_refusal (w, next);
  update_copy (w);
  if (a->facts.host.busy || !(own || (!a->facts.node.connected &&
                                      loss_read (RECORD_PEER_LOSS, text))))
    return;
  if (own && tl_takeover_peer_has_agent (&a->facts) &&
      a->node.peer.acknowledges_loss) {
    if (loss_write (RECORD_LOSS, ""))
      inform ("acknowledged on the other machine: %s", text);
  } else if (w->now >= w->remind_at) {
    tl_log (TL_WARNING,
            "%s; to acknowledge this, run twinlog acknowledge-loss %s", text,
            a->options.volume);
    w->remind_at = w->now + REMIND_EVERY;
  }
}

void
loss_report (const struct agent *a, struct report_draft *draft)
{
  char text[LOSS_SIZE];

  if (loss_read (RECORD_LOSS, text))
    draft->is.log_loss = report_text (draft, "%s", text);
  if (loss_read (RECORD_PEER_LOSS, text))
    draft->is.peer_log_loss = report_text (draft, "%s", text);
  draft->is.accepts_loss = request_stands (a, REQUEST_ACCEPT_LOSS, 0);
  draft->is.acknowledges_loss = request_stands (a, REQUEST_ACKNOWLEDGE_LOSS, 0);
}
