/* The state of the service, from what a client would notice: rule T6 of
 * twinlog-agent(7).
 */
#include "rules.h"

#define CHANGE_TAKES (120 * TL_SECOND_MS)

/* The watched link may be the uplink of every address, or of none. */
enum tl_reach
tl_links_reach (const struct tl_links *links)
{
  if (links->watched != TL_NO && links->dead == 0)
    return TL_REACH_ALL;
  return links->dead == links->addresses ? TL_REACH_NONE : TL_REACH_SOME;
}

static void
lack (struct tl_served *is, enum tl_part part, bool for_all)
{
  is->missing |= 1u << part;
  is->nobody |= for_all;
}

/* T12: any failure after a handover returns the pools. */
static void
judge_pools (const struct tl_takeover *t, struct tl_served *is)
{
  unsigned lacking = 0, here = 0;

  for (unsigned p = 0; p < t->n_pools; p++) {
    const struct tl_pool_facts *pool = &t->pools[p];

    here += pool->place != TL_POOL_AWAY;
    lacking +=
        pool->place != TL_POOL_HERE || takeover_pool_lost (t, pool) == TL_YES;
  }
  if (lacking > 0 ||
      tl_hang_is_long (&t->derived.hang, t->derived.hang.pool_for))
    lack (is, TL_PART_POOL, lacking == t->n_pools || t->n_pools == 1);
  if (!t->derived.failing)
    return;
  if (here == 0 || t->memory.turn.moved_in == t->node.view)
    is->faults |= 1u << TL_FAULT_IMPORT;
  else if (here < t->n_pools)
    is->faults |= 1u << TL_FAULT_SERVICE;
}

/* A move ends no conflict with another machine's address. */
static void
judge_service (struct tl_service_seen seen, enum tl_part part,
               struct tl_served *is)
{
  bool fails =
      seen.state == TL_SERVICE_STOPPED || seen.state == TL_SERVICE_DOWN;

  if (fails || (seen.state == TL_SERVICE_UNREACHABLE &&
                !(is->missing & 1u << TL_PART_LINK)))
    lack (is, part, !seen.partial);
  if (fails)
    is->faults |= 1u << TL_FAULT_SERVICE;
}

static struct tl_served
judge (const struct tl_takeover *t, const struct tl_served_seen *seen)
{
  enum tl_reach reach = tl_links_reach (&seen->links);
  struct tl_served is = {0};

  if (t->node.suspended)
    lack (&is, TL_PART_VOLUME, true);
  if (reach != TL_REACH_ALL)
    lack (&is, TL_PART_LINK, reach == TL_REACH_NONE);
  if (t->fence != TL_FENCE_OFF ? reach != TL_REACH_ALL
                               : seen->links.watched == TL_NO)
    is.faults |= 1u << TL_FAULT_LINK;
  judge_service (seen->address, TL_PART_ADDRESS, &is);
  judge_service (seen->nfs, TL_PART_NFS, &is);
  if (seen->nfs.state == TL_SERVICE_DEGRADED && seen->nfs.partial)
    lack (&is, TL_PART_EXPORT, false);
  if (seen->lacks_dataset)
    lack (&is, TL_PART_DATASET, seen->lacks_all);
  if (seen->lacks_key && t->peer.unlocks)
    is.faults |= 1u << TL_FAULT_SERVICE;
  if (!t->derived.serving)
    is.faults = 0;
  judge_pools (t, &is);
  if (tl_hang_of_nfs (&t->derived.hang))
    lack (&is, TL_PART_NFS, true);
  if (seen->unit_failed)
    lack (&is, TL_PART_UNIT, false);
  if (t->memory.turn.tried && t->memory.turn.unserved &&
      !(is.missing & 1u << TL_PART_POOL))
    lack (&is, t->memory.turn.share_failed ? TL_PART_SHARE : TL_PART_POOL,
          false);
  return is;
}

static struct tl_served
of_primary (const struct tl_takeover *t, const struct tl_served_seen *seen,
            uint64_t lasts)
{
  struct tl_served is = judge (t, seen);
  bool moving = !t->memory.turn.tried || t->host.disturbed || t->host.leaving;
  bool changing = moving || (seen->starts && !t->memory.turn.unserved);
  bool silent = seen->address.state == TL_SERVICE_UNKNOWN ||
                seen->nfs.state == TL_SERVICE_UNKNOWN;

  if (t->host.stopped && !t->host.leaving)
    is.state = TL_CLIENTS_STOPPED;
  else if (is.missing == 0 && !moving)
    is.state = silent ? TL_CLIENTS_UNKNOWN : TL_CLIENTS_SERVED;
  else if (changing && lasts < CHANGE_TAKES)
    is.state = TL_CLIENTS_CHANGING;
  else if (is.missing == 0)
    is.state = TL_CLIENTS_UNKNOWN;
  else
    is.state = is.nobody ? TL_CLIENTS_NOT_SERVED : TL_CLIENTS_IN_PART;
  if (changing || is.state == TL_CLIENTS_STOPPED)
    is.faults = 0;
  return is;
}

static struct tl_served
of_secondary (const struct tl_takeover *t)
{
  if (t->node.presence != TL_NODE_ANSWERS || !t->node.connected)
    return (struct tl_served){.state = TL_CLIENTS_UNKNOWN};
  if (peer_serves (&t->node))
    return (struct tl_served){.state = TL_CLIENTS_STANDBY};
  return (struct tl_served){.state = TL_CLIENTS_NOT_SERVED,
                            .missing = 1u << TL_PART_VOLUME,
                            .nobody = true};
}

static bool
is_sound (struct tl_service_seen seen)
{
  return seen.failures == 0 &&
         (seen.state == TL_SERVICE_UP || seen.state == TL_SERVICE_OFF);
}

void
tl_served_note (struct tl_takeover *t, const struct tl_served_seen *seen,
                uint64_t now)
{
  struct tl_turn *turn = &t->memory.turn;
  uint64_t since = t->derived.served.since;
  bool changed = !t->memory.turn.tried || t->host.disturbed ||
                 t->host.leaving || seen->starts;
  uint64_t changed_for =
      duration (&turn->changing_since, turn->primary && changed, now);

  t->derived.served = t->node.role == TL_PRIMARY
                          ? of_primary (t, seen, changed_for)
                          : of_secondary (t);
  duration (&since,
            t->derived.served.missing != 0 ||
                t->derived.served.state == TL_CLIENTS_STOPPED ||
                t->derived.served.state == TL_CLIENTS_CHANGING,
            now);
  t->derived.served.since = since;
  takeover_note_way (
      t, t->derived.serving && is_sound (seen->address) && is_sound (seen->nfs),
      now);
}
