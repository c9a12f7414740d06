/* The inspection of a simulated machine: its arbiter, ZFS, and its disks. */
#include "service.h"
#include "state/mark.h"

static void
inspect_disks (struct subject *subject, unsigned p, struct inspection *into)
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

/* ["share", A TAKEOVER MOUNTS ANY], ["key"], and ["locked", A FILE HELPS]. */
static void
require_shares (json_t *list, struct inspection *into)
{
  const struct machines *all = &self.sim->machines;
  bool typed = self.machine->locked_until > self.sim->now;

  self.machine->listed_at = self.sim->now;
  json_array_append_new (list, json_pack ("[s, i]", "share", !typed));
  for (unsigned p = 0; p < all->n_pools; p++) {
    const struct import *import = &self.machine->imports[p];
    unsigned locked = all->pools[p].shares & ~UNENCRYPTED & ~import->keys;
    bool there = key_is_there (self.sim, self.machine);

    typed |= import->mounts & TYPED;
    if (import->keys & KEYED && !there)
      self.machine->key_missed_at = self.sim->now;
    if (import->keys & KEYED && !there)
      inspect_found (into, TL_FINDING_KEY_MISSING, "%s", "");
    else if (import->keys & KEYED)
      json_array_append_new (list, json_pack ("[s]", "key"));
    if (locked)
      json_array_append_new (
          list, json_pack ("[s, i]", "locked", locked == KEYED && !there));
  }
  if (typed)
    inspect_found (into, TL_FINDING_EXPORT_UNMOUNTED, "%s", "");
}

static void
check_shares (const struct subject *subject, struct inspection *into)
{
  bool there = key_is_there (self.sim, self.machine);
  const json_t *entry;

  FOR_REQUIRED (subject->required, "share", entry)
    into->is.serves_some = tl_fact_of (require_number (entry, 1));
  FOR_REQUIRED (subject->required, "key", entry)
    if (!there)
      inspect_found (into, TL_FINDING_KEY_MISSING, "%s", "");
  FOR_REQUIRED (subject->required, "locked", entry)
    into->is.unlocks = tl_fact_of (there && require_number (entry, 1) &&
                                   into->is.unlocks != TL_NO);
}

static void
inspect_addresses (struct inspection *into)
{
  const struct machines *all = &self.sim->machines;
  unsigned links = links_up (self.sim, self.machine);

  if (all->addresses && links != (1u << all->n_links) - 1)
    inspect_found (into, links ? TL_FINDING_SETUP_DIFFERS : TL_FINDING_SERVICES,
                   "%s", "");
}

static void
list_requirements (const struct subject *subject, struct inspection *into)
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
  require_shares (list, into);
  inspect_set_requirements (into, list);
  json_decref (list);
  listing_clear (&all);
}

/* A scene with a typed key needs an inspection before its fault. */
static void
stall (uint64_t time)
{
  uint64_t until = self.sim->now + time;

  TRACE (self.sim, "fault: an inspection of %s stalls", self.machine->name);
  while (self.sim->now < until && self.machine->locked_until <= self.sim->now) {
    self.machine->inspection_stalls_until = self.sim->now + SECOND;
    process_sleep (SECOND);
  }
}

void
machine_inspect (struct subject *subject, struct inspection *into)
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
  into->is.host_id = 1 + self.machine->index;
  answers_add (&into->cache, "keys");
  if (!arbiter_answers (self.sim, self.machine))
    inspect_found (into, TL_FINDING_ARBITER_LOST, "%s", "");
  if (zfs_asked () != 0)
    inspect_found (into, TL_FINDING_NO_ZFS, "%s", "");
  for (unsigned p = 0; p < facts->n_pools; p++) {
    inspect_disks (subject, p, into);
    serves = serves && facts->pools[p].place == TL_POOL_HERE &&
             !facts->pools[p].suspended;
  }
  into->is.multihost = tl_fact_of (serves && self.sim->machines.multihost);
  if (serves && !subject->required)
    list_requirements (subject, into);
  check_shares (subject, into);
  if (!serves)
    inspect_addresses (into);
  if (require_lacks_disk (subject, subject->required, 0))
    inspect_found (into, TL_FINDING_LOCAL_DISK, "%s", "");
}
