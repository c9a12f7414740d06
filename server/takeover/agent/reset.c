/* The watcher resets its machine: rule U5 of twinlog-agent(7). */
#include "agent/watcher.h"
#include "lib/cleanup.h"

/* Milliseconds. */
#define RECORD_LIMIT 3000
#define FRESH 5000

struct record_input {
  char *text; /* of the pools file */
  unsigned size;
  bool repeated; /* the last write has failed */
};

static bool
write_record (struct agent *a, const void *input, void *result)
{
  const struct record_input *in = input;

  /* After a failure, a new agent only waits for an hour. */
  (void)machine_store (RECORD_RESET, 0, "");
  return in->size > 0 && claims_write (a, in->text, in->repeated);
}

static bool
start_recorder (struct watcher *w)
{
  static const struct job_kind kind = {
      .name = "the record of a reset",
      .run = write_record,
      .input = {sizeof (struct record_input),
                {ARRAY (struct record_input, text, size)}}};
  /* A file that was not loaded yet must not be replaced. */
  AUTO_FREE char *text = w->stored ? claims_format (w) : NULL;

  return work_try (
      w, &w->recorder, &kind,
      &(struct record_input){text, text ? (unsigned)strlen (text) + 1 : 0,
                             w->store_at != 0});
}

/* True if it has stored the record. */
static bool
await_recorder (struct watcher *w, int64_t limit)
{
  int64_t until = machine_now () + limit;

  while (w->recorder.job.id && !work_has_ended (w, &w->recorder) &&
         machine_now () < until)
    machine_sleep (10);
  return w->recorder.result != NULL;
}

/* In a job, since the system disk may hang.  False if the reset has to wait. */
static bool
record (struct watcher *w)
{
  bool stored;

  await_recorder (w, 0);
  w->reset_at = machine_calendar ();
  stored = !w->recorder.job.id && start_recorder (w) &&
           await_recorder (w, RECORD_LIMIT);
  if (stored || machine_uptime () >= TL_UNRECORDED_AFTER)
    return true;
  if (!w->unrecordable)
    tl_log (TL_ERROR,
            "not resetting this machine until it has run for five minutes: the "
            "reset cannot be recorded");
  w->unrecordable = true;
  return false;
}

/* The preparations have taken time, and the rules must hold now.  This look may
 * wait for the system disk, and is then outdated too. */
static bool
is_still_due (struct watcher *w, enum tl_reason reason)
{
  struct agent *a = w->a;
  int64_t began = machine_now ();
  struct tl_decision next;

  node_look (a);
  node_look_at_others (a);
  look_at_pools (w);
  hang_look (w, true);
  if (w->lost_since)
    a->facts.derived.lost_for = machine_now () - w->lost_since;
  if (machine_now () >= began + FRESH)
    return false;
  next = tl_takeover_next (&a->facts);
  if (!step_is_permitted (a, next))
    return false;
  if (reason == TL_BECAUSE_POOL_BUSY || next.reason == TL_BECAUSE_POOL_BUSY)
    return next.step == TL_STEP_RESET && next.reason == reason;
  return next.step == TL_STEP_RESET &&
         (!tl_takeover_reset_is_forced (reason) ||
          tl_takeover_reset_is_forced (next.reason));
}

static void
reboot (struct watcher *w)
{
  tl_log (TL_CRITICAL,
          "rebooting this machine: no client is served, and a pool stays busy: "
          "%s",
          w->held_by);
  services_note (w->a, RECORD_LEAVING, true);
  machine_reboot ();
}

void
reset_machine (struct watcher *w, enum tl_reason reason)
{
  bool limited = !tl_takeover_reset_is_forced (reason);
  int64_t last = w->reset_at;

  if (limited && !record (w)) {
    w->reset_at = last;
    return;
  }
  if (reason != TL_BECAUSE_POOL_BUSY)
    machine_prepare_reset (tl_reason_text (reason));
  if (is_still_due (w, reason)) {
    if (reason == TL_BECAUSE_POOL_BUSY)
      reboot (w);
    else
      machine_reset ();
    return;
  }
  tl_log (
      TL_WARNING,
      "not resetting this machine: the state of a node or pool has changed");
  machine_cancel_job (&w->recorder.job);
  w->reset_at = last;
  if (limited && w->stored)
    w->stored[0] = '\0'; /* the file has the reset */
}
