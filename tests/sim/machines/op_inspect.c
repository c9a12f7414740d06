/* The inspection of a simulated machine: its arbiter, ZFS, and its disks. */
#include "machines.h"
#include "state/mark.h"

static void
inspect_disks (struct subject *subject, unsigned p, json_t *into)
{
  struct labelled *pool = subject->pools[p];
  enum tl_fence fence = subject->facts->fence;
  enum tl_result results[LEAVES];
  struct tl_findings found;
  bool use[LEAVES];

  machine_probe_disks (pool, SCAN_LIMIT);
  for (unsigned i = 0; i < pool->n; i++)
    use[i] = pool->leaves[i].found &= pool->leaves[i].readable != TL_NO;
  if (fence == TL_FENCE_RESERVATION) {
    machine_reserve (RESERVATION_READ, subject->keys, pool, use, true,
                     DISK_LIMIT, results);
    for (unsigned i = 0; i < pool->n; i++)
      pool->leaves[i].found &= pool->leaves[i].read;
  }
  found = tl_readiness_of_disks (fence, &subject->facts->pools[p]);
  TL_FOR_FINDINGS (finding, &found)
    inspect_found (into, finding, "%s", pool->name);
}

static void
list_requirements (const struct subject *subject, json_t *into)
{
  json_t *list = json_array ();
  struct listing all;

  if (!machine_list (true, &all)) {
    inspect_found (into, TL_FINDING_NOT_INSPECTED, "%s", "");
    return;
  }
  for (const struct listed_leaf *leaf = all.leaves; leaf < all.leaves + all.n;
       leaf++)
    if (!leaf->on_volume)
      json_array_append_new (
          list,
          json_pack ("[s, s, o, i, i, i, i]", "disk", leaf->path,
                     tl_decimal_json (leaf->guid),
                     !leaf->open ? 0
                     : inspect_has_disk (subject, leaf->guid)
                         ? LEAF_OPEN | LEAF_WORKS
                         : LEAF_OPEN,
                     (int)leaf->vdev, (int)leaf->child, (int)leaf->needed));
  json_array_append_new (list,
                         json_pack ("[s, s, s]", "nfs", "nfsd port", "2049"));
  if (self.machine->locked_until > self.sim->now)
    inspect_found (into, TL_FINDING_EXPORT_UNMOUNTED, "%s", "");
  json_object_set_new (into, "requirements", list);
  listing_clear (&all);
}

/* A scene with a typed key needs an inspection before its fault. */
static void
stall (uint64_t time)
{
  uint64_t until = self.sim->now + time;

  while (self.sim->now < until && self.machine->locked_until <= self.sim->now)
    process_sleep (SECOND);
}

void
machine_inspect (struct subject *subject, json_t *into)
{
  const struct tl_takeover *facts = subject->facts;
  bool serves = facts->n_pools > 0;

  if (facts->n_pools > 0 && !self.system->scanned)
    sim_violate (self.sim, "%s judges its disks without a scan",
                 self.machine->name);
  process_work (SECOND);
  if (self.machine->inspection_hangs_until > self.sim->now)
    process_sleep (self.machine->inspection_hangs_until - self.sim->now);
  if (process_fails (1))
    stall (rng_below (&self.sim->rng, 200 * SECOND));
  json_object_set_new (into, "host-id", json_integer (1 + self.machine->index));
  json_object_set_new (json_object_get (into, "cache"), "keys", json_true ());
  if (!arbiter_answers (self.sim, self.machine))
    inspect_found (into, TL_FINDING_ARBITER_LOST, "%s", "");
  if (zfs_asked () != 0)
    inspect_found (into, TL_FINDING_NO_ZFS, "%s", "");
  for (unsigned p = 0; p < facts->n_pools; p++) {
    inspect_disks (subject, p, into);
    serves = serves && facts->pools[p].place == TL_POOL_HERE &&
             !facts->pools[p].suspended;
  }
  json_object_set_new (into, "multihost",
                       json_boolean (serves && self.sim->machines.multihost));
  if (serves && !subject->required)
    list_requirements (subject, into);
  if (require_lacks_disk (subject, subject->required, 0))
    inspect_found (into, TL_FINDING_LOCAL_DISK, "%s", "");
}
