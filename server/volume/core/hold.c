/* Rule T11 of twinlog-agent(7): hold.h. */
#include "internal.h"

enum tl_hold
tl_core_hold (const struct tl_core *c)
{
  if (c->config.policy == TL_POLICY_ERROR)
    return TL_FAILS_EXPLICIT;
  /* The peer would take over right after the error. */
  if (c->config.takeover)
    return TL_WAITS;
  return (c->role == TL_PRIMARY ? c->draining : c->hold.disconnected)
             ? TL_FAILS_DISCONNECTED
             : TL_WAITS;
}

/* The node loses the primary role, or is demoted without having it. */
void
hold_role_lost (struct tl_core *c)
{
  c->hold.disconnected = c->command.wait != WAIT_NONE &&
                         (c->command.operation.flags & TL_DISCONNECT);
}

/* Can a request wait for nothing but a spool? */
static bool
has_all_members (const struct tl_core *c)
{
  return decides_alone (c) ||
         (c->peer_member && c->lost_at == 0 && c->now < silence_ends (c));
}

/* Do requests wait without a time limit? */
bool
hold_requests (const struct tl_core *c)
{
  return tl_core_hold (c) == TL_WAITS ||
         (c->config.spool_freezes && has_all_members (c));
}

/* ---- A required spool that has failed ---- */

/* After each step.  A machine that was paused takes its spool for failed.  One
 * deadline later the spool has answered, or the node knows that it has lost its
 * peer.
 */
void
hold_pump (struct tl_core *c)
{
  if (!spool_refuses (c) || !hold_requests (c))
    c->hold.spool_fails_at = 0;
  else if (c->hold.spool_fails_at == 0)
    c->hold.spool_fails_at = c->now + c->config.deadline;
}

uint64_t
hold_wake (const struct tl_core *c)
{
  return c->hold.spool_fails_at > c->now ? c->hold.spool_fails_at : NEVER;
}

/* S12: do writes fail now because of a spool? */
bool
hold_spool_fails (const struct tl_core *c)
{
  if (!spool_refuses (c) || c->config.spool_freezes)
    return false;
  return !hold_requests (c) ||
         (c->hold.spool_fails_at != 0 && c->now >= c->hold.spool_fails_at &&
          has_all_members (c));
}
