/* The planned move of the primary role between two nodes that are connected:
 * rules V2 and V6 of twinlog-views(7).  Both show first that they can store a
 * view.  The secondary asks for the role (promote, where the peer has stepped
 * down), or the primary gives it away (switchover).
 */
#include "internal.h"

#include <inttypes.h>

/* The target is not told if a switchover is abandoned.  It expects the role for
 * this much longer than its own commands may take.
 */
#define OFFER_GRACE (10 * (uint64_t)SECOND)

/* Before the role goes to this node, or from it: can it store anything?  ASKED:
 * the peer wants the role.
 */
void
agree_prove (struct tl_core *c, bool asked)
{
  agree_keep (c, KIND_PROVE);
  c->agree.peer_takes = asked;
  agree_store (c);
}

/* This node can store what a handover brings.  The next step is that of the
 * other one, which is to show the same or to ask for the role; or it has asked.
 */
void
proof_stored (struct tl_core *c)
{
  static const char ended[] = "the connection to the peer ended";

  if (c->phase == PHASE_NONE) {
    reply (c, WAIT_HANDOVER, TL_FAILED, "%s", ended);
    if (c->role == TL_PRIMARY)
      switchover_over (c, TL_FAILED, ended);
  } else if (c->agree.peer_takes) {
    handover_asked (c, true);
  } else if (c->agree.takes) {
    c->offered_view = c->record.view.id;
    if (!c->told.waiting) /* it may be given to us already */
      send_frame (c, TL_HANDOVER, 0);
  } else if (c->role == TL_PRIMARY) {
    send_view (c, TL_VIEW, TL_PROPOSE, &c->record.uuid, &c->record.view);
  } else {
    c->offered_view = c->record.view.id;
    c->offered_until = c->now + arbitrated_limit (c) + OFFER_GRACE;
    send_view (c, TL_VIEW_ACK, 0, &c->record.uuid, &c->record.view);
  }
}

/* S11: the primary relies on the spool that this node had at its proof. */
bool
handover_expected (const struct tl_core *c)
{
  return c->offered_view == c->record.view.id && c->now < c->offered_until;
}

/* ---- The role goes to the peer ---- */

/* The peer asks to be given the primary role.  PROVED: this node can store that
 * it is.
 */
void
handover_asked (struct tl_core *c, bool proved)
{
  if ((c->agree.stage != STAGE_IDLE &&
       (c->agree.peer_takes || c->agree.kind == KIND_HANDOVER)) ||
      c->role == TL_PRIMARY ||
      strcmp (c->record.view.primary, c->peer.node) == 0)
    return; /* it is on its way, or given already; or was taken meanwhile */
  if (c->phase != PHASE_IDLE || !is_member (c) || !c->peer_member ||
      c->agree.stage != STAGE_IDLE) {
    session_end (c, true, "node %s cannot hand over now", c->node);
    return;
  }
  if (proved)
    agree_next (c, KIND_HANDOVER, c->peer.node, c->node);
  else
    agree_prove (c, true);
}

/* S11.  True: the switchover has been refused. */
static bool
refused_for_spool (struct tl_core *c)
{
  if (!spool_awaits_peer (c) || (c->command.operation.flags & TL_FORCE))
    return false;
  reply (c, c->command.wait, TL_REFUSED,
         "the spool of node %s is not in sync yet: run twinlog wait %s --for "
         "peer:Spooled --timeout 600 first",
         c->peer.node, c->volume);
  return true;
}

void
run_switchover (struct tl_core *c)
{
  if (c->role != TL_PRIMARY && advise_has_agent (c)) {
    reply (c, WAIT_RUN, TL_REFUSED,
           "node %s is Secondary: run %s on the Primary", c->node,
           advise_move (c).text);
    return;
  }
  if (c->role != TL_PRIMARY) {
    reply (c, WAIT_RUN, TL_REFUSED, "node %s is Secondary: %s", c->node,
           advise_primary (c));
    return;
  }
  if (command_blocked (c, "switchover", ""))
    return;
  if (!mirroring (c) || !c->peer_member || !c->peer_stored ||
      c->resync.active) {
    reply (c, WAIT_RUN, TL_REFUSED,
           "the peer must be Connected and UpToDate for a switchover");
    return;
  }
  if (refused_for_spool (c))
    return;
  if (c->verify.active) {
    reply (c, WAIT_RUN, TL_REFUSED,
           "a verify is in progress: a copy that it finds damaged must not "
           "become the primary's. Wait until it has finished");
    return;
  }
  c->command.wait = WAIT_SWITCHOVER;
  c->command.by = command_limit (c);
  agree_prove (c, false);
}

/* The peer has stored the view that it has once more, as this node has. */
void
switchover_proved (struct tl_core *c)
{
  /* It may answer an earlier switchover, or have got another spool since. */
  if (c->command.wait != WAIT_SWITCHOVER || c->draining ||
      c->role != TL_PRIMARY || c->agree.stage != STAGE_IDLE ||
      refused_for_spool (c))
    return;
  c->draining = true;
  c->draining_since = c->now;
  /* The step ends with switchover_drained. */
}

/* Nothing is under way any more: give the role away. */
void
switchover_drained (struct tl_core *c)
{
  if (c->agree.stage != STAGE_IDLE || c->in_flight.count > 0 ||
      c->held.count > 0 || !mirroring (c) || !c->peer_member)
    return;
  agree_next (c, KIND_HANDOVER, c->peer.node, c->node);
}

/* This node has stored that the peer is primary, and lets it know. */
void
handover_stored (struct tl_core *c)
{
  step_down (c, TL_INFO, "handed over");
  if (c->phase == PHASE_NONE) {
    switchover_over (c, TL_FAILED,
                     "the connection ended: promote the peer there");
    return;
  }
  c->phase = PHASE_IDLE;
  send_view (c, TL_HANDOVER, 0, &c->record.uuid, &c->record.view);
}

/* The peer acts as primary; or that came to nothing, and where this node is
 * still primary it serves again.
 */
void
switchover_over (struct tl_core *c, int status, const char *why)
{
  c->draining = false;
  if (status == TL_DONE)
    reply (c, WAIT_SWITCHOVER, status,
           "node %s is Primary, after a pause of %" PRIu64 ".%" PRIu64 " ms",
           c->peer.node, (c->now - c->draining_since) / 1000,
           (c->now - c->draining_since) / 100 % 10);
  else
    reply (c, WAIT_SWITCHOVER, status, "%s; node %s is %s", why, c->node,
           tl_role_name (c->role));
}
