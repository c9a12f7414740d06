/* The process that watches the watcher, and feeds the watchdog: rules U6 and U7
 * of twinlog-agent(7).  It uses no disk, starts nothing, and logs only a
 * reset.
 */
#include "agent/watcher.h"

/* Milliseconds. */
#define TURN 2000
#define OTHERS_EVERY 10000

/* Each field has one writer, and makes sense on its own. */
struct pulse {
  /* From the watcher. */
  unsigned beats;
  bool wanted;
  bool guards;     /* a pool is here, and no other volume forbids a reset */
  unsigned others; /* volumes whose nodes answer */
  uint64_t pools;  /* the stamp of the kernel's */
  int device;      /* as in struct node_status */

  enum watchdog_state watchdog;
};

static unsigned
count_answering (const struct others *others)
{
  unsigned n = 0;

  for (unsigned i = 0; i < others->n; i++)
    n += others->facts[i].presence == TL_NODE_ANSWERS;
  return n;
}

/* ---- In the sentinel ---- */

/* What the watcher has told can only forbid a reset.  T5 needs new facts. */
static enum tl_step
decide (struct agent *a, const volatile struct pulse *pulse)
{
  struct tl_takeover *t = &a->facts;
  bool had_report = a->node.own.json;
  struct tl_decision next;

  if (!pulse->guards || pulse->pools != machine_kernel_pools ().stamp)
    return TL_STEP_WAIT;
  machine_running_nodes (&a->node, &a->others);
  if (count_answering (&a->others) < pulse->others)
    return TL_STEP_WAIT;
  t->node = a->node.facts;
  t->n_others = a->others.n;
  report_look (a);
  maintenance_hear (a);
  hang_configure (a);
  t->derived.hang.uptime = machine_uptime ();
  /* A new watcher does not share the pulse, but it reports. */
  if (a->node.own.age < t->derived.hang.agent_for)
    t->derived.hang.agent_for = a->node.own.age;
  /* A newer report may have been lost with the node. */
  if (!a->node.answers || (had_report && !a->node.own.json))
    t->derived.hang.agent_for = 0;
  next = tl_takeover_next (t);
  /* A line in the log could block, and starve the watchdog: disarm it. */
  return tl_takeover_check (t, next) ? TL_STEP_WAIT : next.step;
}

/* A watcher that has failed, or was ended for its silence, has to be followed
 * by another.  It had exited by *ENDED_AT.
 */
static bool
is_done (const struct agent *a, const volatile struct pulse *pulse,
         int64_t *ended_at)
{
  uint64_t limit = tl_hang_agent_limit (&a->facts.derived.hang),
           silent_for = a->facts.derived.hang.agent_for;
  enum parent_state parent = machine_parent ();

  if (parent == PARENT_LIVES)
    return !pulse->wanted;
  *ended_at = *ended_at ?: machine_now ();
  if (parent == PARENT_ENDED && silent_for < limit / 2)
    return true;
  return !pulse->guards || silent_for > limit + TL_SOUND_FOR ||
         (a->node.answers &&
          a->node.own.age + TURN < (uint64_t)(machine_now () - *ended_at));
}

static bool
keep_watch (struct agent *a, const void *input, void *result)
{
  volatile struct pulse *pulse = *(volatile struct pulse *const *)input;
  struct tl_hang *hang = &a->facts.derived.hang;
  int64_t ended_at = 0;
  uint64_t looked_at = machine_now ();

  pools_remove_all (a);
  a->facts = (struct tl_takeover){.task.goal = TL_GOAL_SENTINEL,
                                  .others = a->others.facts};
  machine_become_sentinel ();
  for (unsigned seen = 0;; machine_sleep (TURN)) {
    enum tl_step step;

    hang->agent_for += tl_progress_step (&looked_at, machine_now ());
    if (seen != pulse->beats)
      hang->agent_for = 0;
    seen = pulse->beats;
    step = decide (a, pulse);
    if (is_done (a, pulse, &ended_at))
      break;
    pulse->watchdog = machine_watchdog (
        pulse->device, step == TL_STEP_WAIT ? 0 : (int64_t)hang->timeout);
    if (step != TL_STEP_RESET)
      continue;
    machine_prepare_reset (tl_reason_text (TL_BECAUSE_AGENT_HANGS));
    if (decide (a, pulse) == TL_STEP_RESET && seen == pulse->beats)
      machine_reset ();
  }
  machine_watchdog (pulse->device, 0);
  return true;
}

/* ---- In the watcher ---- */

static const char *const words[] = {[WATCHDOG_NONE] = "none",
                                    [WATCHDOG_DISARMED] = "disarmed",
                                    [WATCHDOG_ARMED] = "armed",
                                    [WATCHDOG_FOREIGN] = "foreign",
                                    [WATCHDOG_UNUSABLE] = "unusable"};

void
sentinel_beat (const struct watcher *w)
{
  const struct tl_hang *hang = &w->a->facts.derived.hang;

  if (w->sentinel.pulse)
    w->sentinel.pulse->beats++;
  machine_keep_alive (hang->moves ? (int64_t)tl_hang_agent_limit (hang) : 0);
}

/* Only the watcher can read the files that name the other volumes. */
static void
tell (struct watcher *w, volatile struct pulse *pulse)
{
  struct agent *a = w->a;

  pulse->wanted = a->facts.derived.hang.moves;
  if (a->node.answers)
    pulse->device = a->node.watchdog;
  if (!tl_hang_needs_sentinel (&a->facts)) {
    pulse->guards = false;
    w->sentinel.others_at = 0;
    return;
  }
  pulse->pools = w->kernel.stamp;
  if (w->now < w->sentinel.others_at)
    return;
  node_look_at_others (a);
  w->sentinel.others_at = machine_now () + OTHERS_EVERY;
  pulse->others = count_answering (&a->others);
  pulse->guards = !tl_hang_others_object (&a->facts);
}

void
sentinel_turn (struct watcher *w)
{
  static const struct job_kind kind = {.name = "the sentinel",
                                       .run = keep_watch,
                                       .input = {sizeof (struct pulse *)}};
  struct sentinel *s = &w->sentinel;

  if (!s->pulse)
    s->pulse = machine_shared_memory (sizeof *s->pulse);
  sentinel_beat (w);
  tell (w, s->pulse);
  if (work_has_ended (w, &s->work)) {
    s->was_killed = !s->work.result;
    s->pulse->watchdog = WATCHDOG_NONE;
  }
  if (s->watchdog != s->pulse->watchdog) {
    s->watchdog = s->pulse->watchdog;
    tl_log (s->watchdog == WATCHDOG_UNUSABLE ? TL_WARNING : TL_INFO,
            "watchdog: %s", words[s->watchdog]);
  }
  if (s->work.job.id || !(s->pulse->wanted || s->was_killed) ||
      w->now < s->start_at)
    return;
  s->start_at = w->now + TURN;
  work_start (w, &s->work, &kind, &s->pulse);
}

void
sentinel_report (const struct watcher *w, struct report_draft *draft)
{
  enum watchdog_state state = w->sentinel.watchdog;

  draft->is.watchdog = words[state];
  if (state == WATCHDOG_UNUSABLE)
    report_found (draft, TL_FINDING_UNWATCHED,
                  "the watchdog is missing, has nowayout or is too quick; "
                  "load its driver with nowayout=0, or set watchdog=off");
}
