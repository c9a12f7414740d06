/* A peer that is no member is filled while clients write: when is it to join,
 * and how long does a write wait for it?  Rule R4 of twinlog-views(7).
 */
#include "internal.h"

/* A pass is over.  Is the peer to join?  While clients write, each pass finds
 * less to copy than the one before, unless they write nearly as fast as it is
 * copied: then they have to wait for the peer, or it would take for ever.
 */
void
consider_joining (struct tl_core *c)
{
  if (!mirroring (c) && c->now >= c->filling.join_at &&
      (c->dirty.count == 0 || c->dirty.count > c->resync.pass / 4 * 3))
    c->filling.joining = true;
}

/* A write has waited for long enough for a peer that is no member: it joins
 * later.  Where it is only slow it gets more time then.
 */
static void
stop_joining (struct tl_core *c)
{
  uint64_t patience = c->filling.patience;

  c->filling.joining = false;
  c->filling.join_at = c->now + PATIENCE_REST * patience;
  c->filling.patience = earlier (2 * patience, c->config.deadline / 2);
  requests_unsent (c);
  if (c->resync.done)
    resync_begin (c, false);
}

/* When a write has waited for long enough.  The view with the target is not
 * taken back once it is being stored.
 */
static uint64_t
stop_joining_at (const struct tl_core *c)
{
  if (!c->filling.joining || !is_only_member (c) ||
      c->in_flight.first == NULL ||
      (c->agree.stage == STAGE_STORE_VIEW && c->agree.kind == KIND_JOIN))
    return NEVER;
  return c->in_flight.first->sent + c->filling.patience;
}

void
source_timers (struct tl_core *c)
{
  if (c->phase == PHASE_SOURCE && c->now >= stop_joining_at (c))
    stop_joining (c);
}

uint64_t
source_wake (const struct tl_core *c)
{
  if (c->phase != PHASE_SOURCE)
    return NEVER;
  if (c->filling.waits)
    return c->filling.join_at;
  return stop_joining_at (c);
}
