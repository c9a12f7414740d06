/* The watcher's facts for rules/served.h, and that state in its report. */
#include "agent/watcher.h"

/* Milliseconds. */
#define LEFT_FOR 5000 /* systemd ends the agent after pools leave */
#define SEEK_EVERY 5000

/* ---- Stops ---- */

/* A restart of the unit ends a stop, and a restart after a crash does not. */
void
stop_recall (const struct agent *a)
{
  if (!machine_has_record (RECORD_LEAVING, 0) ||
      machine_is_locked (LEAVE_LOCK) || machine_is_stopping ())
    return;
  services_note (a, RECORD_STARTED, false);
  services_note (a, RECORD_LEAVING, false);
}

/* An agent that outlives pools leave was not being stopped. */
void
stop_look (struct watcher *w)
{
  struct agent *a = w->a;
  struct tl_takeover *t = &a->facts;

  t->host.leaving = machine_has_record (RECORD_LEAVING, 0);
  if (!t->host.leaving || machine_is_locked (LEAVE_LOCK))
    w->left_at = 0;
  else if (!w->left_at)
    w->left_at = machine_now (); /* this turn may have stalled */
  else if (w->now >= w->left_at + LEFT_FOR) {
    w->left_at = 0;
    if (!machine_is_stopping () && !machine_is_locked (LEAVE_LOCK))
      services_note (a, RECORD_LEAVING, false);
  }
  t->host.stopped = services_are_stopped ();
  if (t->host.stopped && t->node.presence == TL_NODE_ANSWERS && !t->host.busy &&
      t->node.role != TL_PRIMARY) {
    services_note (a, RECORD_STARTED, false);
    t->host.stopped = false;
  }
  /* No attempt is owed, and the write-through must not wait for one. */
  w->turn->tried |= t->host.stopped && w->turn->primary;
}

/* ---- The facts ---- */

/* The first that an attempt has left unmounted. */
static void
look_at_datasets (struct watcher *w)
{
  const struct agent *a = w->a;
  struct served_record record;

  w->lacking[0] = '\0';
  if (!a->facts.derived.serving)
    return;
  record = served_load (a);
  for (unsigned p = 0; p < a->facts.n_pools && !w->lacking[0]; p++) {
    const char *names = record.pools[p].unmounted ?: "";

    if (names[0] && a->pool_facts[p].place == TL_POOL_HERE)
      snprintf (w->lacking, sizeof w->lacking, "%.*s",
                (int)strcspn (names + 1, "\n"), names + 1);
  }
  served_clear (&record);
}

/* A watch-link= that has never existed may be mistyped, and proves nothing. */
static struct tl_links
look_at_links (struct watcher *w)
{
  struct agent *a = w->a;
  const char *name = a->node.config ? a->node.config->watch_link : NULL;
  struct tl_links links = a->facts.host.links = machine_links (a->node.config);

  if (name && links.watched_exists)
    snprintf (w->link, sizeof w->link, "%s", name);
  else if (name && strcmp (w->link, name) != 0)
    links.watched = TL_UNKNOWN;
  return links;
}

static bool
seek_holder (struct agent *a, const void *input, void *result)
{
  if (pools_are_held (a))
    memcpy (result, a->holder, sizeof a->holder);
  return true;
}

/* The search may wait behind a process that hangs, so it is a job. */
static void
look_for_holder (struct watcher *w)
{
  static const struct job_kind kind = {.name = "the search for a pool's users",
                                       .run = seek_holder,
                                       .result = {sizeof w->a->holder},
                                       .limit = PATIENCE};

  if (work_has_ended (w, &w->seeker)) {
    const char *holder = w->seeker.result ?: "";

    if (holder[0] && strcmp (holder, w->held_by) != 0)
      tl_log (TL_WARNING, "a pool is busy, and cannot move: %s", holder);
    if (holder[0])
      snprintf (w->held_by, sizeof w->held_by, "%s", holder);
    tl_served_note_holder (&w->a->facts.memory.way, holder[0], w->now);
  }
  if (!w->seeker.job.id && !w->a->facts.host.busy &&
      w->now >= w->seeker.began + SEEK_EVERY &&
      tl_served_seeks_holder (&w->a->facts))
    work_start (w, &w->seeker, &kind, NULL);
}

const char *
served_lacks_dataset (const struct watcher *w)
{
  return w->noter.absent.dataset[0] ? w->noter.absent.dataset : w->lacking;
}

void
served_look (struct watcher *w)
{
  struct tl_takeover *t = &w->a->facts;
  const struct absence *absent = &w->noter.absent;
  const struct tl_served was = t->derived.served;
  uint64_t before = tl_served_fault_lasts (t);
  struct tl_served_seen seen = {
      .address = w->services[SERVICE_ADDRESS].is,
      .nfs = w->services[SERVICE_NFS].is,
      .links = look_at_links (w),
      .unit_failed =
          w->inspector.valid && w->inspector.result->is.unit_failed == TL_YES,
      .starts = w->worker.job.id && w->worker_goal == TL_GOAL_FOLLOW};

  look_at_datasets (w);
  seen.lacks_dataset = served_lacks_dataset (w)[0];
  seen.lacks_all = absent->dataset[0] && !w->noter.exports;
  /* The peer would mount it over what clients have written there meanwhile. */
  seen.lacks_key = w->lacking[0] && !absent->occupied[0];
  tl_served_note (t, &seen, w->now);
  if (w->turn->primary && w->turn->tried && !t->host.stopped &&
      (!w->turn->unserved || t->derived.served.faults >> TL_FAULT_IMPORT & 1))
    services_note (w->a, RECORD_FAILED, w->turn->unserved);
  look_for_holder (w);
  if (t->derived.served.state != was.state ||
      t->derived.served.missing != was.missing)
    report_soon (w);
  /* T13 needs an inspection of the other machine from after the fault. */
  if (before < TL_BRIEF && tl_served_fault_lasts (t) >= TL_BRIEF &&
      t->fence != TL_FENCE_OFF)
    machine_count_inspections (true);
}

/* ---- The report ---- */

static void
describe (const struct watcher *w, enum tl_part part, char text[MISSING_SIZE])
{
  static const char *const texts[TL_PARTS] = {
      [TL_PART_VOLUME] = "no node serves the volume",
      [TL_PART_POOL] = "a pool is not imported, or does not work",
      [TL_PART_SHARE] = "the share command or a unit has failed",
      [TL_PART_ADDRESS] = "a floating address is not up",
      [TL_PART_NFS] = "NFS is not up",
      [TL_PART_UNIT] = "an added unit, a LUN or serve-check= is down"};
  const struct absence *absent = &w->noter.absent;

  if (part == TL_PART_LINK)
    lack (text, "%s has no link", w->a->facts.host.links.first_dead);
  else if (part == TL_PART_DATASET && absent->occupied[0])
    lack (text, "%s is not mounted, and would hide the files in %s",
          absent->dataset, absent->occupied);
  else if (part == TL_PART_DATASET)
    lack (text, "%s is %s", served_lacks_dataset (w),
          !absent->dataset[0] ? "locked or not mounted"
          : absent->locked[0] ? "locked"
          : absent->unshared  ? "not shared"
                              : "not mounted");
  else if (part == TL_PART_EXPORT)
    lack (text, "%s", w->services[SERVICE_NFS].detail);
  else
    lack (text, "%s", texts[part]);
}

void
served_report (const struct watcher *w, struct report_draft *draft)
{
  const struct tl_served *is = &w->a->facts.derived.served;
  const struct absence *absent = &w->noter.absent;
  uint64_t lasts = is->since ? (uint64_t)w->now - is->since : 0;
  char text[MISSING_SIZE] = "";

  for (enum tl_part part = 0; part < TL_PARTS; part++)
    if (is->missing >> part & 1)
      describe (w, part, text);
  draft->is.clients =
      (struct tl_reported_clients){.state = is->state,
                                   .missing = is->missing,
                                   .nobody = is->nobody,
                                   .state_for = lasts,
                                   .text = report_text (draft, "%s", text),
                                   .dataset = served_lacks_dataset (w),
                                   .locked = absent->locked,
                                   .occupied = absent->occupied[0],
                                   .retried = w->lacking[0]};
  draft->is.knows_loss = tl_takeover_loss_is_known (&w->a->facts.node);
}
