/* The slow questions of the watcher, asked in a job: which imported pools use
 * the volume, and which disks each pool has.
 */
#include "agent/watcher.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define SURVEY_EVERY 60000 /* milliseconds */
#define SURVEY_SOON 15000  /* ... while disks are missing */
#define SURVEY_LIMIT 30000 /* for the labels: nobody waits for them */
#define SCAN_EVERY 600000
#define JOB_LIMIT 300000

/* ---- In the job ---- */

/* It changes with the devices of pool NAME, and with their sizes. */
static uint64_t
layout_of (const struct listing *listing, const char *name)
{
  uint64_t layout = 0;

  for (unsigned i = 0; i < listing->n; i++) {
    const char *path = listing->leaves[i].path;

    if (strcmp (listing->leaves[i].pool, name) == 0)
      layout += XXH64 (path, strlen (path), machine_sectors (path));
  }
  return layout;
}

static bool
has_device (const struct listing *listing, const char *name, const char *path)
{
  char *real = machine_resolve (path);
  bool has = false;

  for (unsigned i = 0; i < listing->n && real && !has; i++)
    has = strcmp (listing->leaves[i].pool, name) == 0 &&
          strcmp (listing->leaves[i].path, real) == 0;
  free (real);
  return has;
}

static bool
has_disk (const struct scan *scan, uint64_t guid)
{
  for (const struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    for (unsigned i = 0; i < l->n; i++)
      if (l->disks[i].guid == guid)
        return true;
  return false;
}

/* A spare that misses one scan must not miss the next fence. */
static void
find_spares (struct pool *pool, const struct listing *listing,
             const struct scan *scan)
{
  unsigned before = pool->n_spares, listed = 0;
  uint64_t known[SPARES_MAX];

  memcpy (known, pool->spares, sizeof known);
  pool->n_spares = 0;
  for (const struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    for (unsigned i = 0; !l->guid && i < l->n; i++)
      if (pool->n_spares < SPARES_MAX &&
          has_device (listing, pool->is.name, l->disks[i].path))
        pool->spares[pool->n_spares++] = l->disks[i].guid;
  for (unsigned i = 0; i < listing->n && listed < SPARES_MAX; i++)
    listed += listing->leaves[i].class >= VDEV_CACHE &&
              strcmp (listing->leaves[i].pool, pool->is.name) == 0;
  for (unsigned k = 0; k < before && pool->n_spares < listed; k++)
    if (!has_disk (scan, known[k]))
      pool->spares[pool->n_spares++] = known[k];
}

/* Mark the pools that are imported here; false if zpool does not tell. */
static bool
list_pools (struct agent *a, struct listing *listing, bool *changed)
{
  if (!machine_list (false, listing))
    return false;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    a->pools[p].listed = false;
  for (unsigned i = 0; i < listing->n_pools; i++) {
    const char *name = listing->pools[i];
    int p = pool_uses_volume (listing, name)
                ? pools_add (a, pool_guid (name), name)
                : -1;
    uint64_t layout;

    if (p == -1)
      continue;
    layout = layout_of (listing, name);
    *changed = *changed || layout != a->pools[p].layout;
    a->pools[p].layout = layout;
    a->pools[p].listed = true;
    pool_look (a, (unsigned)p, false);
    if (a->facts.fence != TL_FENCE_OFF && !a->pool_facts[p].suspended)
      machine_keep_out_of_cache (name);
  }
  return true;
}

static void
scan_once (struct agent *a, const struct listing *listing, bool refresh)
{
  struct scan scan = {0};

  machine_scan (refresh, SURVEY_LIMIT, &scan);
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    if (a->pools[p].listed && listing->n > 0) /* zpool has told */
      find_spares (&a->pools[p], listing, &scan);
    a->pools[p].fresh = pool_take_disks (a, p, &scan);
  }
  scan_clear (&scan);
}

/* A primary without its pool has failed to import it. */
static void
scan_pools (struct watcher *w, const struct listing *listing)
{
  struct agent *a = w->a;
  struct subject own = pools_as_subject (a);
  bool away = false, again;

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    away = away || a->pool_facts[p].place == TL_POOL_AWAY;
  scan_once (a, listing, away);
  again = away && w->luns_wanted &&
          (inspector_lacks_disk (w) || a->facts.node.role == TL_PRIMARY) &&
          machine_find_luns (own.pools, a->facts.n_pools, SURVEY_LIMIT);
  for (unsigned p = 0; p < a->facts.n_pools && away; p++)
    again = machine_refresh_sizes (&a->pools[p].is, SURVEY_LIMIT) || again;
  if (again)
    scan_once (a, listing, true);
}

/* Forget a pool that was destroyed, or has lost its log and was exported. */
static void
drop_unlabelled (struct agent *a)
{
  struct scan log = {0};
  char why[DISK_WHY];
  bool away = false;

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    pool_look (a, p, true); /* the watcher may not have seen the export yet */
    away = away || a->pool_facts[p].place == TL_POOL_AWAY;
  }
  if (!away || a->facts.node.role != TL_PRIMARY || !a->facts.device ||
      !machine_scan_volume (SCAN_LIMIT, &log, why))
    return;
  pools_keep_labelled (a, &log);
  scan_clear (&log);
}

/* ZFS does not update the label of a log that is offline. */
static bool
may_have_left (const struct agent *a, unsigned p)
{
  return a->facts.node.role == TL_PRIMARY && a->pool_facts[p].marked &&
         a->pool_facts[p].place == TL_POOL_AWAY;
}

static json_t *
survey (void *state)
{
  struct watcher *w = state;
  struct agent *a = w->a;
  bool scans = w->scan_wanted;
  uint64_t stamp = machine_kernel_pools ().stamp;
  struct listing listing;
  bool listed = list_pools (a, &listing, &scans);
  json_t *pools = json_array (), *result;
  struct tl_imports imports = {0};

  if (listed)
    imports_of_listing (a, &listing, &imports);
  tl_takeover_note_mark (&a->facts); /* the pools file may be older */
  pools_note_open_logs (a, &listing);
  drop_unlabelled (a);
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    scans = scans || may_have_left (a, p) ||
            pool_lacks_vdev (&a->pools[p], &listing);
  scans = scans && !w->hangs.hushed && a->facts.fence != TL_FENCE_OFF &&
          a->facts.n_pools > 0;
  if (scans)
    scan_pools (w, &listing);
  for (unsigned p = a->facts.n_pools; p-- > 0;)
    if (may_have_left (a, p) && tl_takeover_log_removed (&a->pool_facts[p]))
      pools_remove (a, p);
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct pool *pool = &a->pools[p];
    json_t *entry = report_pool (a, p);

    pool_look (a, p, !listed);
    json_object_set_new (entry, "listed", json_boolean (pool->listed));
    json_object_set_new (entry, "checked", tl_decimal_json (pool->checked));
    json_object_set_new (entry, "checked-guid",
                         tl_decimal_json (pool->checked_guid));
    if (scans) {
      bool complete = pool->fresh && (listed || !pool->listed) &&
                      !pool_lacks_vdev (pool, &listing);

      json_object_set_new (entry, "complete", json_boolean (complete));
      json_object_set_new (entry, "scan", survey_disks_json (a, p));
    }
    json_array_append_new (pools, entry);
  }
  result = json_pack ("{s:b, s:b, s:o, s:o, s:o, s:o}", "listed", listed,
                      "scanned", scans, "pools", pools, "imports",
                      imports_json (&imports), "stamp", tl_decimal_json (stamp),
                      "view", tl_decimal_json (a->facts.node.view));
  if (listed)
    json_object_set_new (result, "unrestored",
                         json_integer (write_through_survey (w, &listing)));
  json_object_set_new (result, "devices", hang_devices (&listing));
  listing_clear (&listing);
  return result;
}

/* ---- In the watcher ---- */

static void
take_pool (struct watcher *w, const json_t *entry)
{
  struct agent *a = w->a;
  json_t *scan = json_object_get (entry, "scan");
  const json_t *disks = json_object_get (scan, "disks");
  bool complete = status_is_true (entry, "complete");
  bool listed = status_is_true (entry, "listed");
  int p = report_take_pool (a, entry);
  struct pool *pool;

  if (p == -1)
    return;
  pool = &a->pools[p];
  pool->listed = listed;
  pool->checked_guid = decimal_in (entry, "checked-guid");
  pool->checked = pool->checked_guid ? decimal_in (entry, "checked") : 0;
  if (!disks)
    return;
  /* A machine that has lost its disks still has to ask them (T3, T4). */
  if (complete || !listed || pool->is.n == 0 ||
      (json_array_size (disks) > 0 && !a->pool_facts[p].suspended))
    survey_take_disks (a, (unsigned)p, scan);
  pool->scanned_layout = pool->layout;
  pool->all_found = complete && !pool_lacks_spare (pool);
  pool->fresh = complete && w->primary_lost_at != 0 &&
                w->surveyor.began >= w->primary_lost_at;
  if (!pool->all_found) {
    w->scan_wanted = true;
    if (w->survey_at > w->now + SURVEY_SOON)
      w->survey_at = w->now + SURVEY_SOON;
  }
  look_at_disks_soon (w, 0);
}

static void
take_survey (struct watcher *w, json_t *result)
{
  struct agent *a = w->a;
  json_t *entry;
  size_t i;

  w->scan_wanted |= !result; /* the failed one may have had to scan */
  if (w->survey_stale) {
    w->scan_wanted = w->scan_wanted || status_is_true (result, "scanned");
    w->survey_at = 0;
    json_decref (result);
    return;
  }
  json_array_foreach (json_object_get (result, "pools"), i, entry)
    take_pool (w, entry);
  if (result && a->facts.node.role == TL_PRIMARY)
    report_keep_pools (a, json_object_get (result, "pools"));
  if (status_is_true (result, "scanned")) {
    w->scanned_at = w->now;
    w->scan_began = w->surveyor.began;
    w->scan_wanted = w->scan_wanted || inspector_lacks_disk (w);
  }
  if (status_is_true (result, "listed")) {
    w->surveyed = true;
    json_decref (w->hangs.devices);
    w->hangs.devices = json_incref (json_object_get (result, "devices"));
    write_through_take_survey (w,
                               (enum tl_fact)number_in (result, "unrestored"));
    imports_of_json (json_object_get (result, "imports"), &w->listing.imports);
    w->listing.stamp = decimal_in (result, "stamp");
    w->listing.view = decimal_in (result, "view");
    /* A pool that has given up its log is none of ours any more.  But an
     * import that has outlived its attempt may have ended since the listing.
     */
    for (unsigned p = a->facts.n_pools; p-- > 0;)
      if (a->pool_facts[p].place == TL_POOL_HERE && !a->pools[p].listed &&
          a->facts.node.role == TL_PRIMARY && !a->pool_facts[p].suspended &&
          w->listing.stamp == machine_kernel_pools ().stamp)
        pools_remove (a, p);
  }
  json_decref (result);
}

/* The imported pools, their health, the view, and whether the volume is in use.
 */
static uint64_t
surroundings (const struct agent *a)
{
  uint64_t sum =
      machine_kernel_pools ().stamp + a->facts.fence + 8 * a->facts.node.view;
  char who[256];

  if (a->facts.n_pools == 0 && machine_volume_use (who) == DEVICE_IN_USE)
    sum += 4;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    sum = XXH64 (a->pools[p].health, strlen (a->pools[p].health), sum);
  return sum;
}

/* No label names a vdev whose disks have all missed the scan. */
static bool
lacks_vdev (const struct agent *a)
{
  const struct tl_agent_report *peer = &a->facts.peer.report;
  struct tl_agent_report own;

  tl_takeover_report (&a->facts, &own);
  for (unsigned i = 0; i < peer->n_pools; i++) {
    int p = pools_find (a, peer->pools[i].guid);

    if (p != -1 && own.pools[p].vdevs < peer->pools[i].vdevs)
      return a->facts.peer.current;
  }
  return false;
}

static bool
is_due (struct watcher *w)
{
  const struct agent *a = w->a;
  uint64_t now = surroundings (a);

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (a->facts.fence != TL_FENCE_OFF && !w->hangs.hushed &&
        (a->pools[p].layout != a->pools[p].scanned_layout ||
         w->scan_began < w->inspector.scan_after) &&
        w->now >= w->surveyor.began + 1000) {
      w->scan_wanted = true;
      w->survey_at = 0;
    }
  if (now != w->surroundings ||
      (!a->facts.imports.complete && w->now >= w->surveyor.began + SURVEY_SOON))
    w->survey_at = 0;
  w->surroundings = now;
  return w->now >= w->survey_at;
}

void
survey_soon (struct watcher *w, enum survey_depth depth)
{
  w->survey_at = 0;
  w->scan_wanted |= depth >= SURVEY_DISKS;
  w->luns_wanted |= depth >= SURVEY_LUNS;
}

void
survey_turn (struct watcher *w)
{
  static const struct job_kind kind = {"the survey of the pools", survey,
                                       JOB_LIMIT, true};
  const struct tl_takeover *t = &w->a->facts;
  bool awaits_pool = t->node.role == TL_PRIMARY && t->n_pools == 0;
  bool takes_over = t->node.role == TL_PRIMARY && !t->node.suspended &&
                    !w->turn.tried && w->surveyed;
  json_t *result;

  w->survey_stale = w->survey_stale || t->busy;
  if (work_has_ended (w, &w->surveyor, &result))
    take_survey (w, result);
  if (w->surveyor.job.id || !work_may_start (w) || takes_over ||
      may_be_promoted (w) || !is_due (w))
    return;
  w->survey_at =
      w->now + (awaits_pool || !w->surveyed ? SURVEY_SOON / 3 : SURVEY_EVERY);
  w->scan_wanted = w->scan_wanted || w->now >= w->scanned_at + SCAN_EVERY ||
                   lacks_vdev (w->a);
  w->survey_stale = false;
  if (work_start (w, &w->surveyor, &kind) && !w->hangs.hushed)
    w->scan_wanted = w->luns_wanted = false;
}
