/* The arbiter may be on the disks of a pool that the volume does not name, and
 * that the peer has left reserved: rule F5 of twinlog-agent(7).
 */
#include "agent/watcher.h"

#define JOB_LIMIT 600000

static bool
is_due (struct agent *a, unsigned p, const struct tl_listing *listing)
{
  pool_look (a, p, true);
  tl_takeover_imports (&a->facts, listing, machine_kernel_pools ());
  return tl_takeover_lacks_arbiter_key (&a->facts, p);
}

/* Under the lock: no import may begin between the look and the command. */
static void
register_on (struct agent *a, unsigned p, const struct tl_listing *listing)
{
  struct tl_decision step = {TL_STEP_READ_KEYS, TL_BECAUSE_NONE, p};
  int lock;

  a->pool_facts[p].old_key = true;
  fence_disks (a, step);
  lock = is_due (a, p, listing) ? machine_lock (VOLUME_LOCK, KEYS_ALERT) : -1;
  step.step = TL_STEP_GIVE_BACK;
  if (lock != -1 && is_due (a, p, listing) && step_is_permitted (a, step))
    fence_disks (a, step);
  machine_unlock (lock);
}

/* Only this job knows the pools that it adds. */
static bool
run (struct agent *a, const void *listing, void *result)
{
  unsigned known = a->facts.n_pools;
  struct scan scan = {0};

  machine_scan_beside (a->node.config->arbiter_disks, &scan);
  for (unsigned i = 0; i < scan.n; i++)
    if (scan.pools[i].guid && pools_find (a, scan.pools[i].guid) == -1)
      pools_add (a, scan.pools[i].guid, scan.pools[i].name);
  for (unsigned p = known; p < a->facts.n_pools; p++) {
    pool_take_disks (a, p, &scan);
    register_on (a, p, listing);
  }
  scan_clear (&scan);
  return true;
}

const struct job_kind arbiter_key_job = {.name =
                                             "the registration for the arbiter",
                                         .run = run,
                                         .input = {sizeof (struct tl_listing)},
                                         .limit = JOB_LIMIT};
