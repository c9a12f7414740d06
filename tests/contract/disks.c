/* The clauses for reservations.  Each expectation is for every disk. */
#include "contract.h"

#define DISKS 8

/* A partition is absent for a moment while udev examines its disk. */
static bool
find_pool (struct labelled *pool)
{
  struct scan scan;
  unsigned found = 0;

  machine_scan (true, LIMIT, &scan);
  for (unsigned i = 0; i < scan.n; i++)
    if (same (scan.pools[i].name, POOL))
      *pool = scan.pools[i];
  for (unsigned i = 0; i < pool->n; i++)
    found += pool->leaves[i].found;
  return found > 0 && found == pool->n;
}

struct labelled
scanned (void)
{
  struct labelled pool = {0};

  EVENTUALLY (find_pool (&pool));
  return pool;
}

static bool
gives (struct labelled *pool, enum reservation_command command,
       enum tl_result wanted)
{
  enum tl_result results[DISKS];
  bool use[DISKS], all = true;

  memset (use, true, sizeof use);
  machine_reserve (command, node_now ().keys, pool, use, false, LIMIT, results);
  for (unsigned i = 0; i < pool->n; i++)
    all &= results[i] == wanted;
  return all;
}

#define DONE(verb) gives (&pool, RESERVATION_##verb, TL_RESULT_DONE)
#define REFUSED(verb) gives (&pool, RESERVATION_##verb, TL_RESULT_REFUSED)

enum { OWN = 1, PEER = 2 };

/* A machine can write if it has a key, or if nobody holds the disk. */
static bool
shows (struct labelled pool, enum tl_holder holder, int keys)
{
  bool all = DONE (READ), writes = (keys & OWN) || holder == TL_HOLDER_NONE;
  uint64_t key = node_now ().keys.own;

  machine_probe_disks (&pool, LIMIT);
  for (unsigned i = 0; i < pool.n; i++) {
    struct tl_leaf leaf = pool.leaves[i];
    const struct disk *disk = &pool.disks[i];

    all &= leaf.read && leaf.readable == TL_YES && leaf.keys.holder == holder &&
           leaf.keys.own * OWN + leaf.keys.peer * PEER == keys;
    all &= machine_try_paths (TRIAL_WRITE, disk, key, LIMIT).at->result ==
           (writes ? TL_RESULT_DONE : TL_RESULT_REFUSED);
    all &= machine_try_paths (TRIAL_CHECK_KEY, disk, key, LIMIT).at->result ==
           (keys & OWN ? TL_RESULT_DONE : TL_RESULT_REFUSED);
  }
  return all;
}

void
reservation_needs_key (void)
{
  struct labelled pool = scanned ();
  char why[DISK_WHY];

  EXPECT (machine_can_reserve (&pool, LIMIT, why));
  EXPECT (REFUSED (RESERVE) && shows (pool, TL_HOLDER_NONE, 0));
  EXPECT (DONE (REGISTER) && DONE (REGISTER));
  EXPECT (REFUSED (PREEMPT));
  EXPECT (DONE (EVICT));
  EXPECT (DONE (RESERVE) && DONE (RESERVE));
  EXPECT (shows (pool, TL_HOLDER_SELF, OWN));
}

void
only_preempt_takes_reservation (void)
{
  struct labelled pool = scanned ();

  EXPECT (REFUSED (PREEMPT) && REFUSED (CLEAR));
  EXPECT (DONE (REGISTER) && REFUSED (RESERVE) && REFUSED (EVICT));
  EXPECT (shows (pool, TL_HOLDER_PEER, OWN | PEER));
  EXPECT (DONE (PREEMPT) && !machine_is_aborting (node_now ().keys));
  EXPECT (shows (pool, TL_HOLDER_SELF, OWN));
}

void
preempted_machine_can_register (void)
{
  struct labelled pool = scanned ();

  EXPECT (shows (pool, TL_HOLDER_PEER, PEER));
  EXPECT (DONE (REGISTER) && shows (pool, TL_HOLDER_PEER, OWN | PEER));
}

void
evict_and_clear_remove_keys (void)
{
  struct labelled pool = scanned ();

  EXPECT (DONE (EVICT) && shows (pool, TL_HOLDER_SELF, OWN));
  EXPECT (DONE (CLEAR) && shows (pool, TL_HOLDER_NONE, 0));
}
