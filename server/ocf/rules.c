#include "rules.h"

/* ---- M2: the proof that the peer's process has exited ---- */

static bool
is_marked (const struct tl_managed *m)
{
  return m->mark.set && m->mark.session == m->session;
}

static bool
peer_has_exited (const struct tl_managed *m)
{
  return (m->node.peer_stopped && !m->node.connected) ||
         (is_marked (m) && m->fencing.known && m->fencing.off > m->mark.time);
}

/* Does this primary wait for a member that is not connected? */
static bool
awaits_peer (const struct tl_node_facts *node)
{
  return node->role == TL_PRIMARY && node->suspended && !node->connected &&
         node->members > 1;
}

bool
tl_managed_needs_fencing (const struct tl_managed *m, bool promoting)
{
  return m->node.view != 0 &&
         (!is_marked (m) || awaits_peer (&m->node) ||
          (promoting && m->node.role != TL_PRIMARY && !m->node.may_promote));
}

void
tl_managed_note (struct tl_managed *m, int64_t now)
{
  m->watched = m->watched || m->node.connected;
  /* A pending operation may have cut the power before this session began. */
  if (is_marked (m) || !m->fencing.known || m->fencing.pending)
    return;
  /* The history may have times from a clock that was ahead of this one. */
  m->mark = (struct tl_fence_mark){
      .set = true,
      .session = m->session,
      .time = m->fencing.ended >= now ? m->fencing.ended : now - 1};
}

/* STEP once the peer's process has exited, and until then the way to that. */
static enum tl_managed_step
without_peer (const struct tl_managed *m, enum tl_managed_step step)
{
  if (peer_has_exited (m))
    return step;
  return !m->node.connected && m->overdue && is_marked (m) &&
                 m->fencing.known && !m->fencing.pending
             ? TL_MANAGED_FENCE
             : TL_MANAGED_WAIT;
}

/* ---- Roles ---- */

bool
tl_managed_is_promoted (const struct tl_managed *m)
{
  return m->node.role == TL_PRIMARY && (m->promoted || m->clients > 0);
}

enum tl_managed_step
tl_managed_monitor (const struct tl_managed *m)
{
  if (tl_managed_is_promoted (m))
    return awaits_peer (&m->node) ? without_peer (m, TL_MANAGED_DEGRADE)
                                  : TL_MANAGED_NOTHING;
  /* M5.  Until there are two copies the resync needs a primary. */
  return m->node.role == TL_PRIMARY && m->node.copies == 2 ? TL_MANAGED_DEMOTE
                                                           : TL_MANAGED_NOTHING;
}

static bool
may_restore (const struct tl_managed *m)
{
  return m->node.restored_lossless && m->node.connected &&
         m->node.restored_confirmed && m->node.may_promote_restored;
}

/* M3: the peer cannot have continued alone, unless this process has survived a
 * fence; and then Pacemaker was restarted here.
 */
static bool
may_assert (const struct tl_managed *m)
{
  return m->node.arbiter || (m->watched && m->peer_waits);
}

enum tl_managed_step
tl_managed_promote (const struct tl_managed *m)
{
  const struct tl_node_facts *node = &m->node;

  if (node->role == TL_PRIMARY)
    return TL_MANAGED_NOTHING;
  if (node->may_promote || node->may_promote_unknown)
    return TL_MANAGED_PROMOTE;
  if (may_restore (m))
    return TL_MANAGED_PROMOTE_RESTORED;
  /* The session with a machine that is off lasts until the deadline. */
  if (node->connected && node->disk == TL_DISK_UPTODATE)
    return may_assert (m) ? without_peer (m, TL_MANAGED_PROMOTE_FENCED)
                          : TL_MANAGED_WAIT;
  if (!node->may_promote_fenced || !may_assert (m))
    return TL_MANAGED_REFUSE;
  if (!node->connected)
    return without_peer (m, TL_MANAGED_PROMOTE_FENCED);
  /* Another process, which has lost its state file too, replaced the peer. */
  return node->peer_disk == TL_DISK_EMPTY ? TL_MANAGED_PROMOTE_FENCED
                                          : TL_MANAGED_REFUSE;
}

int
tl_managed_score (const struct tl_managed *m)
{
  if (m->node.role == TL_PRIMARY)
    return TL_SCORE_PRIMARY;
  if (m->node.disk == TL_DISK_UPTODATE)
    return TL_SCORE_UPTODATE;
  if (m->node.may_promote_unknown)
    return TL_SCORE_UNKNOWN;
  return tl_managed_promote (m) == TL_MANAGED_REFUSE ? TL_SCORE_NONE
                                                     : TL_SCORE_COMPLETE;
}

/* ---- M6: a pool that cannot be exported ---- */

enum tl_fact
tl_managed_log_is_lost (const struct tl_managed *m, bool in_use)
{
  const struct tl_node_facts *node = &m->node;
  bool lost = node->disk == TL_DISK_EMPTY || node->disk == TL_DISK_RESTORED;

  if (!m->promoted || !m->log_waited || !in_use ||
      (node->presence == TL_NODE_ANSWERS && !lost))
    return TL_NO;
  if (!node->connected)
    return TL_UNKNOWN;
  return node->members == 2 && node->peer_disk == TL_DISK_UPTODATE ? TL_YES
                                                                   : TL_NO;
}

/* Pacemaker monitors an unmanaged resource, and its fencer ignores
 * stonith-enabled.  A peer that is out of service may soon lose its RAM, and
 * then only ZFS on this machine has the writes.
 */
bool
tl_managed_cluster_recovers (struct tl_cluster_facts cluster)
{
  return cluster.all_managed == TL_YES && cluster.fences &&
         cluster.peer_available;
}

bool
tl_managed_others_survive (const struct tl_node_facts *others, unsigned n)
{
  for (unsigned i = 0; i < n; i++)
    if (others[i].copies < 2)
      return false;
  return true;
}
