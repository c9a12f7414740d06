/* The attempts of twinlog-failover, twinlog-move and twinlog-pools, and how
 * their ends become a last line and an exit status.
 */
#include "agent/loss.h"
#include "lib/control.h"

#include <errno.h>
#include <string.h>

int
goal_begin (struct machine *m)
{
  struct run run = {
      .argv = (const char *[]){"zpool", "list", "-H", "-o", "name", NULL},
      .limit = m->options.timeout,
      .patient = true};
  bool by_hand = m->options.program != PROGRAM_POOLS;

  m->lock = host_lock (m->options.volume, "lock", PATIENCE);
  if (m->lock == -1)
    return errno == EWOULDBLOCK
               ? stop (TL_FAILED,
                       "another twinlog failover, move or pools "
                       "of %s is in progress",
                       m->options.volume)
               : stop (TL_FAILED, "cannot lock /run/twinlog-%s.lock: %m",
                       m->options.volume);
  if (by_hand && m->options.n_pools > 0) {
    run_one (&run);
    run_clear (&run);
    if (run.status == RUN_MISSING)
      return stop (TL_FAILED,
                   "zpool is not installed here, and --pool asks for it");
    if (run.status == RUN_HUNG)
      return stop (TL_FAILED, "zpool does not answer, so this machine cannot "
                              "import a pool: see the kernel's log. Nothing "
                              "was changed");
  }
  /* A mistake in an edit must not stop the takeover of an agent that runs. */
  if (!node_configure (m)) {
    if (!m->config && !m->options.leave)
      return stop (TL_FAILED, "%s", m->failure);
    inform ("%s%s", m->failure,
            m->config ? "; using the file as it was before" : "");
  }
  if (by_hand && !m->status)
    return stop (m->unreachable == TL_UNREACHABLE ? TL_UNREACHABLE : TL_FAILED,
                 "%s", m->trouble);
  m->facts.named =
      by_hand && (m->options.n_pools > 0 || m->facts.fence == TL_FENCE_OFF);
  pools_add_typed (m);
  return TL_DONE;
}

/* The attempt ended without reaching its goal. */
static int
explain (struct machine *m, struct tl_decision end)
{
  const struct tl_progress *done = &m->facts.progress;
  const struct pool *pool = &m->pools[end.pool];
  bool unchanged = !done->promoted && !done->attached && !done->powered_off;
  char clean[1024];

  if (end.step != TL_STEP_REFUSE && end.step != TL_STEP_WAIT)
    return stop (m->failure_status, "%s", m->failure);
  switch (end.reason) {
  case TL_BECAUSE_PRIMARY_LIVES:
    return stop (TL_REFUSED, "the peer is Primary and connected: for a planned "
                             "move use twinlog move");
  case TL_BECAUSE_POOL_LIVES:
  case TL_BECAUSE_POOLS_UNKNOWN:
  case TL_BECAUSE_PEER_UNREPORTED:
  case TL_BECAUSE_PEER_IS_EARLIER:
  case TL_BECAUSE_READS_SPOOL:
    return stop (TL_REFUSED, "%s. Nothing was changed",
                 tl_reason_text (end.reason));
  case TL_BECAUSE_BETTER_COPY:
    return stop (TL_REFUSED, "this node must not accept the loss: %s",
                 command_word (m->status, "may-promote-reason"));
  case TL_BECAUSE_NO_DISKS:
    return stop (TL_FAILED, "pool %s: %s; check its name, and --search",
                 pool->is.name, tl_reason_text (end.reason));
  case TL_BECAUSE_LACKS_WRITES:
    if (m->facts.fence != TL_FENCE_OFF &&
        tl_takeover_lacks_writes (&m->facts.node))
      return loss_refuse (m);
    if (m->options.dry_run)
      inform ("%s", json_string_value (
                        json_object_get (m->status, "may-promote-reason"))
                        ?: "");
    return stop (TL_REFUSED,
                 "this node must not take over: nothing was changed");
  case TL_BECAUSE_NO_PRIMARY:
    return stop (TL_REFUSED, "neither node is Primary: use twinlog promote, or "
                             "twinlog failover if the other machine is dead");
  case TL_BECAUSE_PEER_BEHIND:
    return stop (TL_REFUSED, "the peer is not connected and UpToDate, so it "
                             "cannot take over: nothing was changed");
  case TL_BECAUSE_PEER_SPOOL_FILLS:
    return stop (TL_REFUSED, "the peer's spool is not in sync yet: nothing was "
                             "changed; run this again");
  case TL_BECAUSE_POOL_SUSPENDED:
    return stop (TL_FAILED,
                 "pool %s is %s, and cannot be exported: see zpool status. "
                 "Nothing was changed",
                 pool->is.name, pool->health);
  case TL_BECAUSE_IMPORTING:
    return stop (TL_FAILED,
                 "the import of a pool has not finished. Nothing was changed");
  case TL_BECAUSE_PEER_NOT_READY:
    return stop (
        TL_REFUSED, "%s: %s. Nothing was changed; --force moves anyway",
        tl_reason_text (end.reason),
        control_clean (report_obstacle_to_move (m), clean, sizeof clean));
  case TL_BECAUSE_NOT_LISTED:
    return stop (TL_FAILED, "%s: see the kernel's log. Nothing was changed",
                 tl_reason_text (end.reason));
  case TL_BECAUSE_PEER_HAS_ONLY_COPY:
    return stop (unchanged ? TL_REFUSED : TL_FAILED,
                 "%s, so it is not powered off: see twinlog status; if it is "
                 "off already, run twinlog failover with --fenced",
                 tl_reason_text (end.reason));
  case TL_BECAUSE_NOT_PRIMARY:
    if (unchanged && m->options.take)
      return stop (TL_REFUSED, "this node is not Primary: first run "
                               "twinlog move on the primary's machine");
    /* fall through */
  default:
    return stop (unchanged && end.step == TL_STEP_REFUSE ? TL_REFUSED
                                                         : TL_FAILED,
                 "%s: see twinlog status", tl_reason_text (end.reason));
  }
}

static unsigned
count_usable (const struct machine *m)
{
  unsigned n = 0;

  for (unsigned p = 0; p < m->facts.n_pools; p++)
    n += m->pool_facts[p].usable;
  return n;
}

int
goal_take (struct machine *m, enum tl_goal goal)
{
  return goal_end (m, attempt (m, goal));
}

int
goal_end (struct machine *m, struct tl_decision end)
{
  if (end.step != TL_STEP_NOTHING)
    return explain (m, end);
  if (end.reason == TL_BECAUSE_PEER_SERVES)
    return stop (TL_DONE, "the peer is Primary and connected: nothing to do");
  attempt_say_times (m);
  loss_conclude (m);
  if (!m->missing[0])
    return stop (TL_DONE, "done");
  if (count_usable (m) > 0 && !m->share_failed)
    return stop (PARTLY, "the pools are served, except for this: %s",
                 m->missing);
  return stop (TL_FAILED, "%s, and run the command again: %s",
               m->obstacle == TL_BECAUSE_ABORTING ? "wait" : "correct this",
               m->missing);
}

/* PARTLY: another attempt would not serve more. */
int
goal_serve (struct machine *m)
{
  char names[2048] = "";
  struct tl_decision end = attempt (m, TL_GOAL_FOLLOW);

  if (end.step != TL_STEP_NOTHING) {
    explain (m, end);
    return TL_FAILED;
  }
  attempt_say_times (m);
  loss_conclude (m);
  if (m->missing[0])
    return stop (count_usable (m) == m->facts.n_pools && !m->share_failed
                     ? PARTLY
                     : TL_FAILED,
                 "%s", m->missing);
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    snprintf (names + strlen (names), sizeof names - strlen (names), "%s %s",
              p ? "," : " the pools", m->pools[p].is.name);
  if (!m->options.dry_run && !names[0] && m->facts.fence != TL_FENCE_OFF)
    inform ("the volume is attached, but names no pool: nothing is imported");
  else if (!m->options.dry_run)
    inform ("this machine serves%s", names);
  return TL_DONE;
}

/* A machine that stops or is not Primary imports nothing: the peer may take
 * what was exported.
 */
void
goal_take_back (struct machine *m)
{
  m->serves_again = m->facts.named = true;
  for (unsigned p = m->facts.n_pools; p-- > 0;)
    if (m->pools[p].export_hangs)
      pools_remove (m, p);
  if (m->facts.node.role == TL_PRIMARY && !host_is_stopping ()) {
    m->facts.progress =
        (struct tl_progress){.attached = !m->detach_tried, .log_read = true};
    if (attempt (m, TL_GOAL_TAKE).step != TL_STEP_NOTHING && m->failure_status)
      lack (m, "%s", m->failure);
  } else {
    bool any = false;

    for (unsigned p = 0; p < m->facts.n_pools; p++) {
      pool_look (m, p, false);
      if (m->pool_facts[p].place == TL_POOL_HERE)
        any = zfs_mount (m, p) == TL_RESULT_DONE;
    }
    if (any)
      services_start (m);
  }
}

/* Without takeover=, --pool decides: nobody fences a machine that keeps a pool.
 */
static bool
list_pools (struct machine *m)
{
  struct tl_kernel_pools kernel;

  if ((m->facts.named && m->facts.fence == TL_FENCE_OFF) ||
      pools_add_imported (m, NULL))
    return true;
  kernel = imports_of_kernel ();
  return kernel.read && kernel.n == 0;
}

int
goal_give (struct machine *m, enum tl_goal goal)
{
  char failure[sizeof m->failure];
  struct tl_decision end;
  unsigned named = m->facts.n_pools;
  int status;

  m->facts.forced = m->options.force;
  m->facts.needs_agent = !m->options.other && report_of_own_agent (m);
  /* Before the list, which shows a pool only after its import. */
  m->facts.importing = host_is_importing (m->options.volume);
  m->facts.listed = list_pools (m);
  /* T14 needs the GUIDs. */
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    if (m->facts.node.peer_role == TL_PRIMARY && m->facts.peer.current)
      m->pool_facts[p].guid = m->pools[p].is.guid =
          pool_guid (m, m->pools[p].is.name);
  if (m->facts.named && m->facts.n_pools > named)
    return stop (TL_FAILED,
                 "pool %s also has its log on the volume: name it too, or omit "
                 "--pool. Nothing was changed",
                 m->pools[named].is.name);
  if (!leave_settle_logs (m, goal))
    return stop (TL_FAILED, "a change of the logs has not finished: see "
                            "twinlog status. Nothing was changed");
  end = attempt (m, goal);
  if (end.step == TL_STEP_NOTHING && end.reason == TL_BECAUSE_ABORTING)
    return stop (TL_DONE,
                 "%s: the role stays here; keep this node running, and start "
                 "twinlog-pools again",
                 tl_reason_text (end.reason));
  if (end.step == TL_STEP_NOTHING)
    return end.reason == TL_BECAUSE_PEER_BEHIND
               ? stop (TL_DONE,
                       "the peer cannot take over: the role stays here")
               : TL_DONE;
  if (end.step == TL_STEP_REFUSE ||
      (m->facts.progress.detached &&
       (m->facts.node.role != TL_PRIMARY || m->facts.node.suspended)))
    return explain (m, end);
  status = m->failure_status;
  memcpy (failure, m->failure, sizeof failure);
  inform ("the role was not handed over; serving everything here again");
  goal_take_back (m);
  return stop (status, "%s%s%s%s",
               goal == TL_GOAL_MOVE ? "nothing has moved: " : "", failure,
               m->missing[0] ? "; this is not served again: " : "", m->missing);
}
