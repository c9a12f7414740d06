/* The part of an inspection that concerns the pools and their disks. */
#include "machine/inspect/inspect.h"
#include "machine/inspect/acks.h"
#include "machine/disks/beside.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "rules/write_through.h"

#include <string.h>

#define SLOW_WORK 30000 /* milliseconds of one inspection */

/* ---- Disks ---- */

/* Read the labels again, but only on the disks that the survey has found: other
 * disks of the machine may want to sleep.
 */
static void
scan_known_disks (const struct subject *m, struct scan *scan)
{
  AUTO_FREE char *search = NULL;
  size_t size;
  FILE *list = allocated (open_memstream (&search, &size));

  for (unsigned p = 0; p < m->facts->n_pools; p++)
    for (unsigned i = 0; i < m->pools[p]->n; i++)
      if (m->pools[p]->leaves[i].found)
        fprintf (list, "%s ", m->pools[p]->disks[i].path);
  fclose (list);
  if (size > 0)
    scan_disks (search, false, SCAN_LIMIT, scan);
}

static bool
has_disk (const struct scan *scan, uint64_t guid)
{
  for (const struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    for (unsigned i = 0; i < l->n; i++)
      if (l->disks[i].guid == guid && l->leaves[i].found)
        return true;
  return false;
}

/* A pool is imported without its spares and caches.  On the serving machine, a
 * disk without keys among OTHERS that have them may be a local side of a
 * mirror. If it is shared, the standby names it.
 */
static bool
must_be_fenced (const struct subject *m, unsigned p, unsigned i, bool others)
{
  const struct tl_leaf *leaf = &m->pools[p]->leaves[i];

  return leaf->found && leaf->vdev != UINT32_MAX &&
         !(m->facts->pools[p].place == TL_POOL_HERE && others && !leaf->read);
}

/* A disk whose keys cannot be read would leave the fence. */
static void
read_keys (struct subject *m, unsigned p, struct inspection *into)
{
  struct labelled *pool = m->pools[p];
  AUTO_FREE enum tl_result *results = allocate (pool->n, sizeof *results);
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);
  bool any = false, supported;
  char why[DISK_WHY];

  for (unsigned i = 0; i < pool->n; i++)
    use[i] = pool->leaves[i].found;
  reservation_send (RESERVATION_READ, m->keys, pool, use, DISK_LIMIT, results);
  if (m->facts->pools[p].place == TL_POOL_HERE)
    reservation_tend (m->keys, pool, DISK_LIMIT);
  for (unsigned i = 0; i < pool->n; i++)
    any = any || pool->leaves[i].read;
  for (unsigned i = 0; i < pool->n; i++)
    pool->leaves[i].found = must_be_fenced (m, p, i, any);
  supported = reservation_supported (pool, DISK_LIMIT, why);
  for (unsigned i = 0; i < pool->n && supported; i++)
    if (pool->leaves[i].found && pool->disks[i].same_host) {
      snprintf (why, sizeof why, "%.110s: " SAME_HOST, pool->disks[i].whole);
      supported = false;
    }
  if (!supported)
    inspect_found (into, TL_FINDING_NO_RESERVATIONS, "%s", why);
  for (unsigned i = 0; i < pool->n; i++)
    pool->leaves[i].found =
        pool->leaves[i].found && supported ? pool->leaves[i].read : use[i];
}

static void
inspect_disks (struct subject *m, struct inspection *into)
{
  bool reserves = m->facts->fence == TL_FENCE_RESERVATION;
  AUTO (scan_clear) struct scan scan = {0};
  uint64_t digest = 0;
  int count = 0;

  scan_known_disks (m, &scan);
  for (unsigned p = 0; p < m->facts->n_pools; p++) {
    struct labelled *pool = m->pools[p];

    for (unsigned i = 0; i < pool->n; i++) {
      pool->leaves[i].found =
          pool->leaves[i].found && has_disk (&scan, pool->disks[i].guid);
      pool->leaves[i].read = false;
    }
    /* With any fence, since the disks may have been reserved at boot. */
    if (m->facts->pools[p].place == TL_POOL_AWAY)
      reservation_keep_flushes (pool, DISK_LIMIT);
    if (reserves)
      read_keys (m, p, into);
    for (unsigned i = 0; i < pool->n; i++)
      if (reserves ? pool->leaves[i].read : pool->leaves[i].found) {
        count++;
        digest += pool->disks[i].guid;
      }
  }
  into->is.disks = count;
  into->is.disks_digest = digest;
}

/* A disk that works on the serving machine has not failed.  False if not even a
 * planned move would work.
 */
static bool
judge_disks (const struct requiring *r, unsigned p)
{
  const struct subject *m = r->m;
  const struct labelled *pool = m->pools[p];
  struct tl_findings found =
      tl_readiness_of_disks (m->facts->fence, &m->facts->pools[p]);
  unsigned answering = 0, failed = 0;

  for (unsigned i = 0; i < pool->n; i++) {
    const struct disk *disk = &pool->disks[i];
    struct tl_findings one = tl_readiness_of_disks (
        m->facts->fence,
        &(struct tl_pool_facts){.leaves = &pool->leaves[i], .n_leaves = 1});

    answering += pool->leaves[i].found;
    failed += one.has[TL_FINDING_DISK_MISSING] &&
              !require_lacks_disk (m, r->list, disk->guid);
    if (one.has[TL_FINDING_STRANGER_KEY])
      inspect_found (r->into, TL_FINDING_STRANGER_KEY, "%s", disk->whole);
    if (one.has[TL_FINDING_DISK_TOO_SMALL])
      inspect_found (r->into, TL_FINDING_DISK_TOO_SMALL, "%s", disk->whole);
  }
  if (found.has[TL_FINDING_MOVE_ONLY] && r->list &&
      m->facts->pools[p].place == TL_POOL_AWAY)
    inspect_found (r->into, TL_FINDING_MOVE_ONLY, "pool %s", pool->name);
  if (found.has[TL_FINDING_TOO_FEW_DISKS]) {
    inspect_found (r->into, TL_FINDING_TOO_FEW_DISKS, "%u of pool %s",
                   answering, pool->name);
    return found.has[TL_FINDING_MOVE_ONLY];
  }
  if (failed > 0)
    inspect_found (r->into, TL_FINDING_DISK_MISSING,
                   "%u of %u answer in pool %s", answering, answering + failed,
                   pool->name);
  return true;
}

/* ---- Properties ---- */

/* Is PROPERTY of the imported pool NAME known, and other than VALUE? */
static bool
differs (const char *name, const char *property, const char *value)
{
  AUTO (run_clear)
  struct run run = run_ask (
      INSPECT_LIMIT, WORDS ("zpool", "list", "-H", "-o", property, name));

  run.output[strcspn (run.output, "\n")] = '\0';
  return run.status == 0 && run.output[0] && strcmp (run.output, value) != 0;
}

static void
inspect_properties (const struct subject *m, const char *name,
                    struct inspection *into)
{
  bool multihost = differs (name, "multihost", "off");

  if (differs (name, "failmode", "wait"))
    inspect_found (into, TL_FINDING_FAILMODE, "%s", name);
  if (differs (name, "checkpoint", "-"))
    inspect_offline_warning (
        into, "has a checkpoint", name,
        "when you no longer need it, run zpool checkpoint -d");
  if (multihost)
    into->is.multihost = TL_YES;
  if (multihost && m->facts->fence == TL_FENCE_RESERVATION)
    inspect_found (into, TL_FINDING_MULTIHOST_ON, "%s", name);
  if (!multihost && m->facts->fence == TL_FENCE_COMMAND)
    inspect_found (into, TL_FINDING_MULTIHOST_OFF, "%s", name);
}

/* ---- Requirements ---- */

static bool
list_requirements (struct requiring *r)
{
  const struct subject *m = r->m;
  bool listed;

  if (m->config && m->config->serve_nfs &&
      !require_dataset_of (m, m->config->serve_nfs))
    inspect_found (r->into, TL_FINDING_NFS_OFF_POOL, "%s",
                   m->config->serve_nfs);
  r->list = json_array ();
  r->serves = true;
  require_services (r);
  require_groups (r);
  listed = require_vdevs (r);
  for (unsigned p = 0; p < m->facts->n_pools; p++)
    listed = listed && require_features (r, m->pools[p]->name);
  listed = listed && require_datasets (r);
  if (!listed)
    inspect_found (r->into, TL_FINDING_NOT_INSPECTED,
                   "ZFS does not list the pools");
  return listed;
}

void
inspect_hazards (const struct requiring *given)
{
  json_auto_t *entrances = require_entrances (given->list);
  struct requiring indexed = *given, *r = &indexed;

  indexed.entrances = entrances;
  inspect_fstab (r);
  inspect_firewall (r->m->config, r->into);
  if (!r->list)
    return;
  (r->serves ? require_hosts : require_check_hosts) (r);
  inspect_exports (r);
  if (r->serves)
    inspect_clients (r);
}

void
inspect_pools (struct subject *m, struct inspection *into)
{
  json_t *required = m->required;
  json_auto_t *lacks = json_object ();
  bool serves = m->facts->n_pools > 0, suspended = false, movable = true;
  bool listed;
  struct requiring r = {.m = m, .into = into, .list = required};

  if (m->facts->fence == TL_FENCE_OFF)
    return;
  /* Beside a suspended pool, each zpool may hang where it cannot be killed. */
  for (unsigned p = 0; p < m->facts->n_pools; p++)
    suspended = suspended || m->facts->pools[p].suspended;
  if (!suspended)
    inspect_zfs (into);
  inspect_disks (m, into);
  if (m->facts->n_pools > TL_MARK_POOLS)
    snprintf (into->offline_warning, sizeof into->offline_warning,
              "write-through would be refused, because %s",
              tl_obstacle_text (TL_OBSTACLE_TOO_MANY_POOLS));
  for (unsigned p = 0; p < m->facts->n_pools; p++) {
    inspect_importers (m->pools[p], into);
    if (m->facts->pools[p].place == TL_POOL_HERE && !suspended)
      inspect_properties (m, m->pools[p]->name, into);
    else
      serves = false;
  }
  r.end = clock_milliseconds () + SLOW_WORK;
  listed = serves && !required && list_requirements (&r);
  acks_inspect (m, serves, into);
  if (serves && m->facts->node.role == TL_PRIMARY)
    inspect_added (m, into);
  for (unsigned p = 0; p < m->facts->n_pools; p++)
    movable = judge_disks (&r, p) && movable;
  inspect_hazards (&r); /* adds the hosts to the list */
  if (listed)
    inspect_set_requirements (into, r.list);
  if (!required) {
    json_decref (r.list);
    return;
  }
  if (!movable || !require_check_vdevs (&r))
    inspect_withdraw (into, TL_FINDING_MOVE_ONLY);
  require_check_features (&r);
  require_check_keys (&r, lacks);
  require_check_locked (&r, lacks);
  require_check_paths (&r, lacks);
  require_check_offers (&r, lacks);
  require_check_services (&r);
  require_check_groups (&r);
}

/* ---- A1 ---- */

void
inspect_arbiter_place (const struct subject *m,
                       const struct tl_agent_report *other,
                       struct inspection *into)
{
  AUTO_FREE char *disks = allocated (strdup (m->config->arbiter_disks));

  for (char *rest = disks, *path; (path = strsep (&rest, " "));) {
    AUTO (scan_clear) struct scan scan = {0};

    scan_beside (path, &scan);
    for (unsigned k = 0; k < scan.n; k++)
      for (unsigned p = 0; p < other->n_pools; p++)
        if (other->pools[p].guid == scan.pools[k].guid)
          inspect_found (into, TL_FINDING_ARBITER_PLACE,
                         "%s is on a disk of pool %s", path,
                         scan.pools[k].name);
  }
}
