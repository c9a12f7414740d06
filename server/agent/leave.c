/* twinlog-pools --prepare, --leave and --drain: before a machine stops. */
#include "agent/logs.h"
#include "lib/clock.h"
#include "lib/facts.h"

#include <poll.h>
#include <unistd.h>

#define LIST_LIMIT 10000 /* milliseconds */
#define VIEW_LIMIT 30000
#define IMPORT_LIMIT 60000

/* Has this machine's agent yet to list its pools in the present view? */
static bool
owes_list (const struct machine *m)
{
  const json_t *report = report_of_own_agent (m);
  const json_t *imports = json_object_get (report, "imports");

  return imports && m->facts.node.peer_role == TL_PRIMARY &&
         (!status_is_true (imports, "complete") ||
          !status_is_true (report, "quiet") ||
          (uint64_t)json_integer_value (json_object_get (report, "view")) !=
              m->facts.node.view);
}

/* F4: with too few disks, the import needs this machine's report. */
static bool
peer_imports (const struct machine *m)
{
  const struct tl_takeover *t = &m->facts;

  return report_of_own_agent (m) && t->node.peer_role == TL_PRIMARY &&
         tl_takeover_peer_has_agent (t) && !t->peer.report.tried;
}

static bool
must_drain (struct machine *m)
{
  struct tl_write_through through = {0};

  node_look (m);
  write_through_facts (m, &through);
  through.requested |= m->must_drain;
  through.stopping = m->facts.fence != TL_FENCE_OFF && host_is_stopping ();
  return tl_write_through_before_leaving (&through, &m->facts);
}

/* Only an import brings the log's writes to the disks.  The agent's attempt may
 * still run, or have failed because a shutdown starts no unit.
 */
static void
finish_takeover (struct machine *m)
{
  const json_t *report;

  node_configure (m);
  report = report_of_own_agent (m);
  if (!report || status_is_true (report, "served") ||
      m->facts.node.mark.kind == TL_MARK_DRAINED || !must_drain (m) ||
      !host_is_stopping ())
    return;
  m->lock = host_lock (m->options.volume, "lock", LOGS_LIMIT / 2);
  if (m->lock == -1)
    return;
  m->facts.progress.served = true;
  attempt (m, TL_GOAL_FOLLOW);
  m->facts.progress = (struct tl_progress){0};
  m->missing[0] = '\0';
  close (m->lock);
}

/* F8: only a report of the new view shows that the peer's agent runs. */
static bool
awaits_successor (const struct machine *m)
{
  return m->facts.fence == TL_FENCE_RESERVATION && m->facts.node.connected &&
         !tl_takeover_peer_reports (&m->facts);
}

/* The agent ends next.  Only its list keeps the other machine from fencing a
 * pool that has just replaced its log, and stays here (T8).
 */
static void
await_reports (struct machine *m, bool move_only)
{
  int64_t end = clock_milliseconds () + (move_only ? IMPORT_LIMIT : LIST_LIMIT);

  close (m->lock); /* the agent lists nothing beside an attempt */
  do {
    poll (NULL, 0, 100);
    node_look (m);
  } while ((owes_list (m) || awaits_successor (m) ||
            (move_only && peer_imports (m))) &&
           clock_milliseconds () < end);
  m->facts.progress.report_awaited = true;
}

int
goal_leave (struct machine *m)
{
  bool move_only, served;

  finish_takeover (m);
  if (goal_begin (m) != TL_DONE)
    return TL_FAILED;
  move_only = report_move_only (m);
  served = status_is_true (report_of_own_agent (m), "served");
  resize_prepare (m);
  if (goal_give (m, TL_GOAL_LEAVE) != TL_DONE)
    return TL_FAILED;
  /* The agent may not have noticed that its pools have left the volume. */
  if (!tl_takeover_keeps_disks (&m->facts) || (served && m->facts.n_pools == 0))
    release_disks (m);
  if (!m->facts.progress.given || m->options.dry_run)
    return TL_DONE;
  await_reports (m, move_only);
  if (m->facts.fence == TL_FENCE_RESERVATION &&
      !tl_takeover_keeps_disks (&m->facts) &&
      host_lock (m->options.volume, "lock", LIST_LIMIT) != -1)
    release_disks (m);
  return TL_DONE;
}

/* The peer may be stopping too, which changes the view for a moment. */
enum tl_obstacle
write_through_now (struct machine *m)
{
  int64_t until = clock_milliseconds () + LOGS_LIMIT, retry_until = 0;
  bool repeats = m->facts.node.mark.kind == TL_MARK_DRAINED;
  enum tl_obstacle obstacle;
  struct logs_news news;

  if (!announce (m, "changing to write-through"))
    return TL_OBSTACLE_NONE;
  for (;; poll (NULL, 0, 500)) {
    news = (struct logs_news){0};
    obstacle = logs_change (
        &(struct change){.m = m,
                         .news = &news,
                         .until = until,
                         .facts = {.goal = TL_LOGS_DRAIN, .repeats = repeats}});
    retry_until = retry_until ?: clock_milliseconds () + VIEW_LIMIT;
    if ((obstacle != TL_OBSTACLE_NODE && obstacle != TL_OBSTACLE_ARBITER) ||
        m->facts.node.role != TL_PRIMARY ||
        clock_milliseconds () >= retry_until)
      break;
  }
  if (obstacle == TL_OBSTACLE_NONE)
    inform (WRITE_THROUGH_IS_ON);
  else
    inform ("continuing without write-through: %s",
            logs_obstacle_text (obstacle, &news));
  return obstacle;
}

/* An export would fail beside zpool offline.  Nothing waits for a move that is
 * refused anyway.
 */
bool
leave_settle_logs (struct machine *m, enum tl_goal goal)
{
  int lock;

  if (m->facts.fence == TL_FENCE_OFF)
    return true;
  m->facts.goal = goal;
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    pool_look (m, p, true);
  if (tl_takeover_next (&m->facts).step == TL_STEP_REFUSE)
    return true;
  if (m->options.leave && m->facts.n_pools > 0 && must_drain (m)) {
    write_through_now (m);
    return true;
  }
  if (!host_is_locked (m->options.volume, LOGS_LOCK) ||
      !announce (m, "waiting until the change of the logs has ended"))
    return true;
  lock = host_lock (m->options.volume, LOGS_LOCK, LOGS_LIMIT);
  if (lock != -1)
    close (lock);
  return lock != -1 || m->options.leave;
}

/* Without the lock: --leave may hold it, and wait for the caller's unit. */
int
goal_prepare (struct machine *m)
{
  node_configure (m);
  if (!must_drain (m))
    return TL_DONE;
  return write_through_now (m) == TL_OBSTACLE_NONE ? TL_DONE : TL_FAILED;
}

/* Without the lock, which an export that hangs may hold. */
int
goal_drain (struct machine *m)
{
  struct logs_news news = {0};
  enum tl_obstacle obstacle;

  node_configure (m);
  obstacle = logs_change (
      &(struct change){.m = m, .news = &news, .facts.goal = TL_LOGS_PAUSE});
  if (obstacle == TL_OBSTACLE_NOT_LISTED)
    inform ("zpool status fails, or the pools have just changed: see the "
            "kernel's log, and run this again");
  return obstacle == TL_OBSTACLE_NONE ? TL_DONE : TL_FAILED;
}
