/* Time passes for the watcher of facts.h, while it sees the same things. */
#ifndef TWINLOG_UNIT_SERVED_H
#define TWINLOG_UNIT_SERVED_H

#include "facts.h"

static struct tl_served_seen seen;
static uint64_t now;

/* One look in each second. */
static inline void
lasts (uint64_t time)
{
  for (uint64_t end = now + time; now < end;) {
    now += TL_SECOND_MS;
    tl_served_note (&t, &seen, now);
  }
}

/* It serves everything, on two addresses, and the peer is ready. */
static inline void
begin_watching (void)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION, primary_of_two);
  pools[0].place = TL_POOL_HERE;
  t.derived.serving = t.memory.turn.tried = true;
  t.memory.turn = (struct tl_turn){.primary = true, .tried = true};
  seen = (struct tl_served_seen){.address.state = TL_SERVICE_UP,
                                 .nfs.state = TL_SERVICE_UP,
                                 .links.addresses = 2};
  now = 3600 * TL_SECOND_MS;
  peer_reports ();
  lasts (TL_SECOND_MS);
}

#endif
