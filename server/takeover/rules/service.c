/* A service that cannot be restored: rule T13 of twinlog-agent(7). */
#include "rules.h"

/* A stop is the administrator's, unless the watcher's own start has failed. */
static bool
is_failing (const struct tl_turn *turn, struct tl_service_seen seen)
{
  if (seen.state == TL_SERVICE_STOPPED)
    return turn->tried && turn->start_failed;
  return seen.state == TL_SERVICE_DOWN ||
         (seen.failures >= TL_FAILURES && seen.state != TL_SERVICE_UNREACHABLE);
}

static bool
is_sound (struct tl_service_seen seen)
{
  return seen.failures == 0 &&
         (seen.state == TL_SERVICE_UP || seen.state == TL_SERVICE_OFF);
}

void
tl_takeover_note_services (struct tl_takeover *t, struct tl_turn *turn,
                           const struct tl_service_seen *seen, unsigned n,
                           uint64_t now)
{
  bool serves = turn->primary && t->serving, failing = false, sound = true;
  bool full = false;
  uint64_t sound_for;

  for (unsigned i = 0; i < n; i++) {
    failing = failing || is_failing (turn, seen[i]);
    full = full || (is_failing (turn, seen[i]) && !seen[i].partial);
    sound = sound && is_sound (seen[i]);
  }
  t->outage_for = duration (&turn->outage_since, serves && failing, now);
  t->outage_partial =
      duration (&turn->full_outage_since, serves && full, now) < TL_LOST_FOR;
  sound_for = duration (&turn->sound_since, serves && sound, now);
  t->gave_up = turn->gave_up = turn->gave_up && sound_for < TL_SOUND_FOR;
}

void
tl_takeover_note_move (struct tl_turn *turn, enum tl_reason reason)
{
  turn->moved_in = turn->failed_since = turn->sound_since = 0;
  turn->flees = reason == TL_BECAUSE_NFS_HANGS;
  turn->gave_up =
      turn->gave_up || turn->flees || reason == TL_BECAUSE_SERVICE_FAILS;
}

/* The cause may have hit both machines, so the peer's inspection must be newer.
 */
struct tl_decision
takeover_outage (const struct tl_takeover *t)
{
  const struct tl_agent_report *peer = &t->peer.report;
  bool can_move = peer_has_all (&t->node) && !t->importing &&
                  tl_takeover_lost (t) == TL_NO && !peer->link_down;

  if (t->outage_for < TL_LOST_FOR)
    return decide (TL_STEP_NOTHING, TL_BECAUSE_SERVES);
  if (t->gave_up || peer->gave_up || peer->failed)
    return decide (TL_STEP_WAIT, TL_BECAUSE_MOVED_ONCE);
  if (!can_move || takeover_peer_ready (t, true) != TL_YES ||
      t->peer.inspection_age > t->outage_for)
    return decide (TL_STEP_WAIT, TL_BECAUSE_SERVICE_STAYS);
  return decide (TL_STEP_MOVE, TL_BECAUSE_SERVICE_FAILS);
}
