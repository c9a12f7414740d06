/* What the primary does when its partner goes: the policies of
 * on-partner-loss=, and an operator who has fenced the other machine (rule V2
 * of twinlog-views(7)).
 */
#include "internal.h"

#include <inttypes.h>

/* The view has a partner, and there is no session with it. */
void
partner_lost (struct tl_core *c)
{
  bool waits;

  if (c->lost_at == 0 && !is_only_member (c))
    c->lost_at = c->now;
  /* If it is just connecting anew, see first; but not again and again, where it
   * takes no data in between.
   */
  waits = c->candidate &&
          (is_only_member (c) || c->now < c->lost_at + c->config.deadline);
  /* V2: a peer that has said that it stops cannot be promoted without force. */
  if (!waits && (c->peer_stopped || c->config.policy == TL_POLICY_ARBITER ||
                 c->config.policy == TL_POLICY_CONTINUE))
    agree_next (c, KIND_ALONE, c->node, NULL);
}

/* An operator says that the other machine is off. */
void
run_degrade (struct tl_core *c)
{
  if (!(c->command.operation.flags & TL_FENCED)) {
    reply (c, WAIT_RUN, TL_USAGE,
           "degrade asserts that the other machine is off: degrade --fenced");
    return;
  }
  if (c->role != TL_PRIMARY) {
    reply (c, WAIT_RUN, TL_REFUSED,
           "node %s is Secondary: degrade lets a Primary run without its peer. "
           "To make this node Primary, %s",
           c->node,
           advise_has_agent (c) ? "see twinlog status" : "use promote");
    return;
  }
  if (c->record.view.n_members == 1) {
    reply (c, WAIT_RUN, TL_DONE, "running degraded in view %" PRIu64,
           c->record.view.number);
    return;
  }
  if (presence_unknown (c))
    return;
  if (c->phase != PHASE_NONE) {
    reply (c, WAIT_RUN, TL_REFUSED, "node %s is still running", c->peer.node);
    return;
  }
  agree_next (c, KIND_ALONE, c->node, NULL);
  command_awaits_agreed (c);
}

/* The view without the partner. */
void
alone_stored (struct tl_core *c)
{
  uint64_t number = c->record.view.number;

  c->recheck = true;
  say_as (c, c->peer_stopped ? TL_NOTICE : TL_WARNING,
          "view %" PRIu64 ": running degraded%s", number,
          tl_view_marked (&c->record.view) ? "" : ", this is the ONLY copy");
  reply (c, WAIT_AGREED, TL_DONE, "running degraded in view %" PRIu64, number);
}
