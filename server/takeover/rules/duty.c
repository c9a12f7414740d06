/* A Primary that does not serve tries to: rule T2 of twinlog-agent(7). */
#include "rules.h"

#define CHANGED_FOR TL_SECOND_MS
#define AWAY_FOR (5 * TL_SECOND_MS) /* a script's next command may follow */

/* Without takeover=, imports and exports by hand are routine. */
bool
takeover_lacks_pool (const struct tl_takeover *t)
{
  return t->fence != TL_FENCE_OFF && tl_takeover_count (t, TL_POOL_AWAY) > 0;
}

void
tl_takeover_note_duty (struct tl_takeover *t, struct tl_duty_seen seen,
                       uint64_t now)
{
  struct tl_turn *turn = &t->memory.turn;
  bool unfinished = !turn->tried || seen.retries;
  bool changed = t->host.disturbed || seen.new_pool;
  bool away = !unfinished && (takeover_lacks_pool (t) ||
                              (seen.service_stopped && t->derived.serving));
  bool idle = turn->primary && !t->host.busy && !t->host.stopped;
  uint64_t lapse =
      duration (&turn->lapsed_since, idle && (changed || away), now);

  t->derived.owed = !t->host.stopped && (unfinished || changed || away);
  t->derived.due = (unfinished && !seen.pauses) ||
                   lapse >= (changed ? CHANGED_FOR : AWAY_FOR);
}
