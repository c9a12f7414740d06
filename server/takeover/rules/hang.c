#include "rules.h"

#define BETTER_FOR (6 * TL_SECOND_MS)
#define AGENT_LEAST (30 * TL_SECOND_MS) /* it may wait 15 s for a disk */

bool
tl_hang_of_nfs (const struct tl_hang *hang)
{
  return tl_hang_is_long (hang, hang->nfs_for) &&
         hang->nfs_for >= TL_HANG_TIMEOUT;
}

static bool
has_pool (const struct tl_takeover *t)
{
  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].place == TL_POOL_HERE && t->pools[p].identified)
      return true;
  return false;
}

/* A pool also stands still while its log waits (T11).  T4 has lost disks. */
bool
tl_hang_is_judged (const struct tl_takeover *t)
{
  return t->node.role == TL_PRIMARY && !t->node.suspended && has_pool (t) &&
         tl_takeover_lost (t) == TL_NO;
}

static bool
peer_would_take_over (const struct tl_takeover *t)
{
  return (peer_has_all (&t->node) || is_marked (&t->node)) &&
         takeover_peer_ready (t, false) == TL_YES;
}

/* U3: why is the other machine not known to do better?  The cause may have hit
 * both machines, so its inspection must have begun well after the hang.
 */
static enum tl_reason
objection (const struct tl_takeover *t)
{
  const struct tl_agent_report *peer = &t->peer.report;
  uint64_t lasts =
      tl_hang_lasts (&t->derived.hang) + t->derived.hang.leaving_for;

  if (!tl_takeover_peer_reports (t) ||
      t->peer.inspection_age + t->derived.hang.timeout / 8 > lasts)
    return TL_BECAUSE_HANG_STAYS;
  if (t->peer.reads_disks == TL_NO)
    return TL_BECAUSE_SAME_DISKS;
  if (peer->gave_up || peer->failed != TL_NO ||
      (peer->since_reset != 0 && peer->since_reset < lasts + TL_SOUND_FOR))
    return TL_BECAUSE_SAME_HANG;
  if (t->peer.reads_disks != TL_YES || !peer_would_take_over (t) ||
      t->host.aborting)
    return TL_BECAUSE_HANG_STAYS;
  return TL_BECAUSE_NONE;
}

/* An administrator's move counts too, but only while NFS hangs. */
void
tl_hang_note (struct tl_takeover *t, uint64_t now)
{
  struct tl_turn *turn = &t->memory.turn;
  struct tl_hang *hang = &t->derived.hang;
  bool nfs = tl_hang_of_nfs (hang);

  turn->flees = turn->flees && has_pool (t) && (nfs || t->host.busy);
  hang->leaving = turn->flees || (nfs && t->host.busy && t->host.disturbed);
  hang->leaving_for = duration (&turn->leaving_since, hang->leaving, now);
  hang->better_for =
      duration (&turn->better_since, objection (t) == TL_BECAUSE_NONE, now);
}

/* U4.  An export would wait for the transaction group that does not end.
 * But nfsd also waits for a zfs rollback, and an export can be slow.
 */
static struct tl_decision
remedy (const struct tl_hang *hang)
{
  uint64_t doubt = TL_DOUBTFUL * hang->timeout;
  bool nfs = tl_hang_of_nfs (hang);

  if (tl_hang_is_long (hang, hang->pool_for))
    return decide (TL_STEP_RESET, TL_BECAUSE_POOL_HANGS);
  if (hang->leaving && hang->leaving_for >= (nfs ? TL_MOVE_HANGS : doubt))
    return decide (TL_STEP_RESET, TL_BECAUSE_MOVE_HANGS);
  if (nfs && !hang->leaving && hang->nfs_idle_for < doubt)
    return decide (TL_STEP_WAIT, TL_BECAUSE_NFS_SILENT);
  if (nfs)
    return decide (hang->leaving ? TL_STEP_WAIT : TL_STEP_MOVE,
                   TL_BECAUSE_NFS_HANGS);
  return decide (TL_STEP_NOTHING, TL_BECAUSE_NONE);
}

/* Disks that return for both machines may do so first for the other one.  A
 * move that hangs ends all services, so it begins only if a reset may follow.
 */
static struct tl_decision
permit (const struct tl_takeover *t, struct tl_decision next)
{
  struct tl_decision reset = takeover_reset (t, next.reason);

  if (!t->derived.hang.moves)
    return decide (TL_STEP_WAIT, TL_BECAUSE_HANG_WARNS);
  if (objection (t) != TL_BECAUSE_NONE)
    return decide (TL_STEP_WAIT, objection (t));
  if (t->derived.hang.better_for < BETTER_FOR)
    return decide (TL_STEP_WAIT, TL_BECAUSE_HANG_STAYS);
  return next.step == TL_STEP_RESET || reset.step == TL_STEP_WAIT ? reset
                                                                  : next;
}

struct tl_decision
takeover_hang (const struct tl_takeover *t, struct tl_decision other)
{
  struct tl_decision next = remedy (&t->derived.hang);

  if (next.step == TL_STEP_NOTHING || !tl_hang_is_judged (t))
    return other;
  next = permit (t, next);
  return next.step == TL_STEP_WAIT && !tl_step_is_idle (other.step) ? other
                                                                    : next;
}

/* ---- The sentinel ---- */

uint64_t
tl_hang_agent_limit (const struct tl_hang *hang)
{
  return hang->timeout > AGENT_LEAST ? hang->timeout : AGENT_LEAST;
}

bool
tl_hang_needs_sentinel (const struct tl_takeover *t)
{
  return t->derived.hang.moves && has_pool (t);
}

/* It knows no pool, so the peer has to know one. */
struct tl_decision
takeover_sentinel (const struct tl_takeover *t)
{
  const struct tl_hang *hang = &t->derived.hang;
  bool relieved =
      peer_serves (&t->node) ||
      (t->node.role == TL_PRIMARY && t->peer.report.n_pools > 0 &&
       t->peer.report.failed == TL_NO &&
       t->peer.inspection_age < hang->agent_for && peer_would_take_over (t));

  if (!hang->moves || takeover_has_only_copy (t))
    return decide (TL_STEP_WAIT, TL_BECAUSE_ONLY_COPY);
  if (hang->agent_for >= tl_hang_agent_limit (hang) + TL_RESTART_TAKES &&
      hang->uptime >= TL_UNRECORDED_AFTER && relieved &&
      takeover_reset (t, TL_BECAUSE_AGENT_HANGS).step == TL_STEP_RESET)
    return decide (TL_STEP_RESET, TL_BECAUSE_AGENT_HANGS);
  return decide (TL_STEP_NOTHING, TL_BECAUSE_NONE);
}
