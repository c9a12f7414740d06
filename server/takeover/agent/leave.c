/* twinlog pools prepare, leave and drain: before a machine stops. */
#include "agent/logs.h"

#define LIST_LIMIT 10000 /* milliseconds */
#define IMPORT_LIMIT 60000

/* Has this machine's agent yet to list its pools in the present view? */
static bool
owes_list (const struct agent *a)
{
  const struct tl_agent_report *own = report_of_own_agent (a);

  return own->has_step && a->facts.node.peer_role == TL_PRIMARY &&
         (!own->imports.complete || own->quiet != TL_YES ||
          own->view != a->facts.node.view);
}

/* F4: with too few disks, the import needs this machine's report. */
static bool
peer_imports (const struct agent *a)
{
  const struct tl_takeover *t = &a->facts;

  return own_agent_runs (a) && t->node.peer_role == TL_PRIMARY &&
         tl_takeover_peer_has_agent (t) && t->peer.report.tried != TL_YES;
}

static bool
must_drain (struct agent *a)
{
  struct tl_write_through through = {0};

  node_look (a);
  write_through_facts (a, &through);
  through.requested |= a->must_drain;
  through.stopping = a->facts.fence != TL_FENCE_OFF && machine_is_stopping ();
  return tl_write_through_before_leaving (&through, &a->facts);
}

/* Only an import brings the log's writes to the disks.  The agent's attempt may
 * still run, or have failed because a shutdown starts no unit.
 */
static void
finish_takeover (struct agent *a)
{
  node_configure (a);
  if (!own_agent_runs (a) || a->node.own.served == TL_YES ||
      a->facts.node.mark.kind == TL_MARK_DRAINED || !must_drain (a) ||
      !machine_is_stopping ())
    return;
  a->lock = machine_lock (VOLUME_LOCK, LOGS_LIMIT / 2);
  if (a->lock == -1)
    return;
  a->facts.progress.served = true;
  attempt (a, TL_GOAL_FOLLOW);
  a->facts.progress = (struct tl_progress){0};
  a->missing[0] = '\0';
  machine_unlock (a->lock);
}

/* F8: only a report of the new view shows that the peer's agent runs, and only
 * its attempt that it is not being stopped.
 */
static bool
awaits_successor (const struct agent *a)
{
  const struct tl_takeover *t = &a->facts;

  return t->fence == TL_FENCE_RESERVATION && t->node.connected &&
         (!tl_takeover_peer_reports (t) ||
          (t->node.peer_role == TL_PRIMARY && !t->peer.report.stops &&
           t->peer.report.tried != TL_YES &&
           !a->node.peer_findings.has[TL_FINDING_BUSY]));
}

/* The agent ends next.  Only its list keeps the other machine from fencing a
 * pool that has just replaced its log, and stays here (T8).
 */
static void
await_reports (struct agent *a, bool move_only)
{
  int64_t end = machine_now () + (move_only ? IMPORT_LIMIT : LIST_LIMIT);

  machine_unlock (a->lock); /* the agent lists nothing beside an attempt */
  do {
    machine_await_node ();
    node_look (a);
  } while ((owes_list (a) || awaits_successor (a) ||
            (move_only && peer_imports (a))) &&
           machine_now () < end);
  a->facts.progress.report_awaited = true;
}

/* T15: the agent's last report stays in the nodes, and must not show a pool. */
static void
await_last_report (struct agent *a)
{
  int64_t end = machine_now () + LIST_LIMIT;

  while (report_has_pool (report_of_own_agent (a)) && a->facts.n_pools > 0 &&
         !a->options.dry_run && machine_now () < end) {
    machine_await_node ();
    node_look (a);
  }
}

static bool
has_suspended_pool (struct agent *a)
{
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    pool_look (a, p, false);
    if (a->pool_facts[p].suspended)
      return true;
  }
  return false;
}

/* T4.  A shutdown hangs on a suspended pool, and the agent ends with this
 * command.  A node whose peer cannot follow needs the time to save its copy.
 */
static int
await_reset (struct agent *a)
{
  int64_t end = machine_now () + 2 * TL_LOST_FOR;

  if (a->facts.fence == TL_FENCE_OFF || a->options.dry_run ||
      !has_suspended_pool (a) || !machine_is_stopping ())
    return TL_FAILED;
  machine_unlock (a->lock); /* the agent inspects nothing beside an attempt */
  while (own_agent_runs (a) && tl_takeover_peer_has_agent (&a->facts) &&
         a->facts.node.peer_disk == TL_DISK_UPTODATE && machine_now () < end) {
    machine_await_node ();
    node_look (a);
  }
  return stop (TL_FAILED, "the shutdown may hang on the suspended pool: reset "
                          "this machine once its nodes have stopped");
}

int
goal_leave (struct agent *a)
{
  bool move_only, served;

  /* T2.  The lock ends with this process, and the record with the agent. */
  if (!a->options.dry_run)
    (void)machine_lock (LEAVE_LOCK, LIST_LIMIT); /* a shutdown cannot wait */
  services_note (a, RECORD_LEAVING, true);
  finish_takeover (a);
  if (goal_begin (a) != TL_DONE)
    return TL_FAILED;
  move_only = report_move_only (a);
  served = report_of_own_agent (a)->served == TL_YES;
  resize_prepare (a);
  if (goal_give (a, TL_GOAL_LEAVE) != TL_DONE)
    return await_reset (a);
  if (!a->facts.progress.given) {
    /* An agent that was still starting has taken it for the last stop's. */
    services_note (a, RECORD_LEAVING, true);
    services_note (a, RECORD_STOPPED, true);
    services_note (a, RECORD_SERVED, false);
    services_note (a, RECORD_STARTED, a->facts.node.role == TL_PRIMARY);
    services_note (a, RECORD_DISTURBED, false);
    await_last_report (a);
  }
  /* The agent may not have noticed that its pools have left the volume. */
  if (!tl_takeover_keeps_disks (&a->facts) || (served && a->facts.n_pools == 0))
    release_disks (a);
  if (!a->facts.progress.given || a->options.dry_run)
    return TL_DONE;
  await_reports (a, move_only);
  if (a->facts.fence == TL_FENCE_RESERVATION &&
      !tl_takeover_keeps_disks (&a->facts) &&
      machine_lock (VOLUME_LOCK, LIST_LIMIT) != -1)
    release_disks (a);
  return TL_DONE;
}

enum tl_obstacle
write_through_now (struct agent *a, int64_t limit, int64_t again)
{
  int64_t until = machine_now () + limit, retry_until = 0;
  bool repeats = a->facts.node.mark.kind == TL_MARK_DRAINED;
  enum tl_obstacle obstacle;
  struct logs_news news;
  char text[LOGS_TEXT];

  if (!announce (a, "changing to write-through"))
    return TL_OBSTACLE_NONE;
  for (;; machine_sleep (500)) {
    news = (struct logs_news){0};
    obstacle = logs_change (
        &(struct change){.a = a,
                         .news = &news,
                         .until = until,
                         .facts = {.goal = TL_LOGS_DRAIN, .repeats = repeats}});
    retry_until = retry_until ?: machine_now () + again;
    if ((obstacle != TL_OBSTACLE_NODE && obstacle != TL_OBSTACLE_ARBITER) ||
        a->facts.node.role != TL_PRIMARY || machine_now () >= retry_until)
      break;
  }
  if (obstacle == TL_OBSTACLE_NONE)
    inform (WRITE_THROUGH_IS_ON);
  else if (obstacle != TL_OBSTACLE_BUSY && machine_now () >= until)
    tl_log (TL_WARNING,
            "continuing without write-through: the change has not finished "
            "within %d seconds%s%s",
            (int)(limit / 1000), news.doing[0] ? ", while " : "", news.doing);
  else
    tl_log (TL_WARNING, "continuing without write-through: %s",
            logs_obstacle_text (obstacle, &news, text));
  return obstacle;
}

/* An export would fail beside zpool offline.  Nothing waits for a move that is
 * refused anyway.
 */
bool
leave_settle_logs (struct agent *a, enum tl_goal goal)
{
  int lock;

  if (a->facts.fence == TL_FENCE_OFF)
    return true;
  a->facts.task.goal = goal;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    pool_look (a, p, true);
  if (tl_takeover_next (&a->facts).step == TL_STEP_REFUSE)
    return true;
  if (a->options.leave && a->facts.n_pools > 0 && must_drain (a)) {
    write_through_now (a, LOGS_LIMIT, VIEW_LIMIT);
    return true;
  }
  if (!machine_is_locked (LOGS_LOCK) ||
      !announce (a, "waiting until the change of the logs has ended"))
    return true;
  lock = machine_lock (LOGS_LOCK, LOGS_LIMIT);
  machine_unlock (lock);
  return lock != -1 || a->options.leave;
}

/* Without the lock: pools leave may hold it, and wait for the caller's unit. */
int
goal_prepare (struct agent *a)
{
  if (machine_is_stopping ())
    services_note (a, RECORD_LEAVING, true);
  node_configure (a);
  if (!must_drain (a))
    return TL_DONE;
  return write_through_now (a, LOGS_LIMIT, VIEW_LIMIT) == TL_OBSTACLE_NONE
             ? TL_DONE
             : TL_FAILED;
}

/* Without the lock, which an export that hangs may hold. */
int
goal_drain (struct agent *a)
{
  struct logs_news news = {0};
  enum tl_obstacle obstacle;

  node_configure (a);
  obstacle = logs_change (
      &(struct change){.a = a, .news = &news, .facts.goal = TL_LOGS_PAUSE});
  if (obstacle == TL_OBSTACLE_NOT_LISTED)
    tl_log (TL_ERROR,
            "zpool status fails, or the pools have just changed: see the "
            "kernel's log, and run this again");
  return obstacle == TL_OBSTACLE_NONE ? TL_DONE : TL_FAILED;
}
