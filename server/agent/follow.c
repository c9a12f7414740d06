/* twinlog-pools --follow: rules T2 to T6, T12 and T13 of twinlog-takeover(7).
 */
#include "agent/loss.h"
#include "lib/clock.h"
#include "machine/wake.h"

#include "node/manager.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Milliseconds. */
#define TURN 200          /* for the facts that come without an event */
#define SHORT_TURN 20     /* while a crash would not be taken over (F7) */
#define LONG_TURN 1000    /* beside a takeover, which needs the CPU */
#define READY_AFTER 60000 /* a start waits this long for a Primary */

static void
run_briefly (const char *const *argv)
{
  struct run run = {.argv = argv, .limit = 1000};

  if (!host_has_systemd ())
    return;
  run_one (&run);
  run_clear (&run);
}

/* The line goes to the kernel's log too: the journal may not reach its disk. */
static void
reset (struct watcher *w, enum tl_reason reason)
{
  int64_t last = w->reset_at;
  int fd;

  if (reason == TL_BECAUSE_DISKS_LOST) {
    w->reset_at = time (NULL);
    if (!claims_store (w)) {
      inform ("not resetting this machine: without a record of the reset, it "
              "could repeat for ever");
      return;
    }
  }
  inform ("resetting this machine: %s", tl_reason_text (reason));
  fd = open (host_path ("/dev/kmsg"), O_WRONLY | O_CLOEXEC);
  if (fd != -1) {
    dprintf (fd, "<2>twinlog-pools: resetting this machine: %s\n",
             tl_reason_text (reason));
    close (fd);
  }
  run_briefly ((const char *[]){"journalctl", "--sync", NULL});
  /* That took time, and T4 and T5 must hold now. */
  node_look (w->m);
  node_look_at_others (w->m);
  look_at_pools (w);
  if (w->lost_since)
    w->m->facts.lost_for =
        (uint64_t)(clock_milliseconds () - w->lost_since) * 1000;
  if (tl_takeover_next (&w->m->facts).step != TL_STEP_RESET) {
    inform (
        "not resetting this machine: the state of a node or pool has changed");
    w->reset_at = last;
    return;
  }
  /* A closed connection saves each peer the wait for its deadline. */
  run_briefly ((const char *[]){"systemctl", "kill", "--signal=KILL",
                                "twinlog@*.service", NULL});
  poll (NULL, 0, TURN);
  host_reset ();
}

static void
act (struct watcher *w, struct tl_decision decision)
{
  switch (decision.step) {
  case TL_STEP_NOTHING:
  case TL_STEP_WAIT:
    return;
  case TL_STEP_TAKE_OVER:
    start_worker (w, TL_GOAL_FOLLOW);
    return;
  case TL_STEP_MOVE:
    inform ("%s: moving the pools", tl_reason_text (decision.reason));
    w->link_was_up = false;
    tl_takeover_note_move (&w->turn, decision.reason);
    start_worker (w, TL_GOAL_LEAVE);
    return;
  case TL_STEP_WITHDRAW:
    inform ("%s", tl_reason_text (decision.reason));
    services_stop (w->m, false);
    w->withdrawn = true;
    w->retry_at = w->now;
    return;
  case TL_STEP_GIVE_BACK:
  case TL_STEP_RELEASE:
  case TL_STEP_EVICT:
  case TL_STEP_ANNOUNCE:
  case TL_STEP_ADMIT:
  case TL_STEP_HOLD:
    keys_act (w, decision);
    return;
  case TL_STEP_RESET:
    reset (w, decision.reason);
    break;
  default:
    role_step (w->m, decision.step);
  }
  poll (NULL, 0, RETRY_FIRST); /* in case it has failed */
}

/* The state for `systemctl status`.  The unit is ready once a machine serves.
 */
static void
tell_manager (struct watcher *w, struct tl_decision decision, int64_t began)
{
  static char told[512];
  const char *text = tl_reason_text (decision.reason);
  bool ready = decision.step == TL_STEP_NOTHING || w->now > began + READY_AFTER;
  char line[sizeof told];

  if (decision.reason == TL_BECAUSE_SERVES && w->m->facts.n_pools == 0 &&
      w->m->facts.fence != TL_FENCE_OFF)
    text = "this node is Primary, but the volume names no pool";
  else if (decision.reason == TL_BECAUSE_SERVES)
    text = w->turn.unserved || w->incomplete
               ? "this machine serves, but not everything: see the log"
               : "this machine serves";
  else if (decision.reason == TL_BECAUSE_PEER_SERVES)
    text = "the other machine serves";
  else if (w->worker && w->worker_goal == TL_GOAL_FOLLOW)
    text = "this machine is taking over";
  snprintf (line, sizeof line, "%sSTATUS=%s",
            ready || w->turn.tried ? TL_MANAGER_READY "\n" : "", text);
  if (text[0] && strcmp (line, told) != 0 && tl_manager_tell (line))
    memcpy (told, line, sizeof told);
}

static struct tl_decision
decide (struct watcher *w)
{
  struct machine *m = w->m;
  struct tl_decision decision;

  m->facts.n_others = 0;
  decision = tl_takeover_next (&m->facts);
  /* The other nodes are asked only when they matter (T5). */
  if (decision.step == TL_STEP_RESET) {
    node_look_at_others (m);
    decision = tl_takeover_next (&m->facts);
  }
  return decision;
}

/* Does the node's own log say so already? */
static bool
node_tells (enum tl_reason reason)
{
  return reason == TL_BECAUSE_NO_NODE || reason == TL_BECAUSE_NO_PRIMARY ||
         reason == TL_BECAUSE_SUSPENDED || reason == TL_BECAUSE_BUSY;
}

static int
dry_run (struct watcher *w)
{
  struct machine *m = w->m;
  struct tl_decision next = tl_takeover_advice (&m->facts.node, m->facts.fence);

  claims_load (w);
  if (next.step == TL_STEP_DEGRADE)
    role_step (m, next.step);
  if (m->facts.node.role == TL_PRIMARY)
    return run_worker (m, TL_GOAL_FOLLOW) == TL_DONE ? TL_DONE : TL_FAILED;
  return stop (TL_DONE, "nothing to do: %s", tl_reason_text (next.reason));
}

/* In microseconds; 0: unknown. */
static uint64_t
uptime (void)
{
  char text[64];

  host_line (host_path ("/proc/uptime"), text, sizeof text);
  return (uint64_t)(strtod (text, NULL) * TL_SECOND_US);
}

static int
turn_after (struct watcher *w, struct tl_decision decision)
{
  if (w->m->facts.announced || decision.step == TL_STEP_GIVE_BACK ||
      decision.step == TL_STEP_ADMIT)
    return SHORT_TURN;
  return w->worker && w->worker_goal == TL_GOAL_FOLLOW && !w->turn.tried &&
                 decision.reason == TL_BECAUSE_BUSY
             ? LONG_TURN
             : TURN;
}

int
goal_follow (struct machine *m)
{
  struct watcher w = {.m = m, .retry_pause = RETRY_FIRST};
  struct tl_decision last = {TL_STEP_NOTHING, TL_BECAUSE_NONE, 0};
  int64_t began = clock_milliseconds ();
  struct wake wake = {0};

  if (!node_configure (m) && !m->config)
    return stop (TL_FAILED, "%s", m->failure);
  if (m->options.dry_run)
    return dry_run (&w);
  m->facts.node = (struct tl_node_facts){0};
  m->facts.started_at = uptime ();
  for (;;) {
    struct tl_decision next;
    bool changed, idle;

    look_all (&w);
    m->facts.running_for = (uint64_t)(w.now - began) * 1000;
    next = decide (&w);
    idle = next.step == TL_STEP_NOTHING || next.step == TL_STEP_WAIT;
    replay_turn (&w, idle);
    write_through_turn (&w, idle);
    proof_turn (&w, idle);
    if (idle)
      release_turn (&w);
    w.keys_are_new = false;
    if (prober_turn (&w.probes, m->status, m->settings.config.control))
      w.report_at = 0;
    changed = next.step != last.step || next.reason != last.reason;
    if (changed && next.step == TL_STEP_WAIT && !node_tells (next.reason))
      inform ("waiting: %s", tl_reason_text (next.reason));
    if (changed || w.now >= w.report_at) {
      report_send (&w, next);
      w.report_at = w.now + 1000;
    }
    tell_manager (&w, next, began);
    loss_turn (&w, next);
    act (&w, next);
    last = next;
    wake_await (&wake, m->settings.config.control, w.worker,
                turn_after (&w, next));
  }
}
