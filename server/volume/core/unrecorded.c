/* The spool has failed, and the state file cannot record that, as when they
 * share a disk: rule S15 of twinlog-views(7).
 */
#include "internal.h"

/* For so many deadlines the disk may merely be slow. */
#define SLOW_DEADLINES 3u

static bool
needs_record (const struct tl_core *c)
{
  return c->spool.left_out && (c->spool.failed || c->spool.stuck) &&
         !tl_view_marked (&c->record.view);
}

/* Do writes wait because nothing else is stored while a proposal is open? */
bool
unrecorded_awaits_arbiter (const struct tl_core *c)
{
  if (c->agree.stage != STAGE_ASK)
    return false;
  /* S12: even a spool that works again takes no write under its old id. */
  if (c->config.spool_required)
    return c->spool.left_out;
  return needs_record (c) && !spool_lets (c, c->spool.changes);
}

/* Do writes wait until one of the two can be written again?  An answer would
 * leave an outdated checkpoint that the next start takes for valid (S6).
 */
bool
unrecorded_blocks (const struct tl_core *c)
{
  return c->spool.unrecorded && needs_record (c);
}

bool
unrecorded_is_away (const struct tl_core *c)
{
  return unrecorded_blocks (c) && c->now < c->spool.away_until;
}

/* What the peer needs to be promoted. */
static uint64_t
absence (const struct tl_core *c)
{
  return c->config.deadline + arbitrated_limit (c);
}

/* NEVER: the peer would not be promoted, or would not serve either. */
static uint64_t
gives_way_at (const struct tl_core *c)
{
  uint64_t first = c->spool.record_by + SLOW_DEADLINES * c->config.deadline;
  uint64_t again = c->spool.away_until + absence (c);
  /* T11: no takeover may follow a failed write. */
  bool writes_fail = c->config.spool_required && !c->config.spool_freezes;

  if (c->role != TL_PRIMARY || !unrecorded_blocks (c) || !has_two_copies (c) ||
      !c->config.auto_promote || c->arbiter_away ||
      spool_of_peer (c) == TL_SPOOL_FAILED || writes_fail)
    return NEVER;
  return first > again ? first : again;
}

/* After each step. */
void
unrecorded_pump (struct tl_core *c)
{
  bool storing = c->agree.stage == STAGE_STORE_PROPOSAL ||
                 c->agree.stage == STAGE_STORE_VIEW;

  /* The spool has had a third of the deadline too, and the primary waits for an
   * acknowledgement for a whole one.  The arbiter's time is not the file's.
   */
  if (!c->spool.left_out || c->agree.stage == STAGE_ASK)
    c->spool.record_by = 0;
  else if (c->spool.record_by == 0)
    c->spool.record_by = c->now + c->config.deadline / 3;
  c->spool.unrecorded = c->spool.left_out && c->now >= c->spool.record_by &&
                        (storing || c->store_failed);
  /* To the rules this is a cut link, so the role stays if the peer fails. */
  if (c->now >= gives_way_at (c)) {
    c->spool.away_until = c->now + absence (c);
    session_close (c, TL_ERROR, true,
                   "the primary can write neither its spool nor its state "
                   "file, and disconnects so that its peer takes over");
    handshake_abort (c);
  }
  if (unrecorded_is_away (c))
    c->dial_at = c->spool.away_until;
}

uint64_t
unrecorded_wake (const struct tl_core *c)
{
  return c->spool.record_by > c->now ? c->spool.record_by : gives_way_at (c);
}
