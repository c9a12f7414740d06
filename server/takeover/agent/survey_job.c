/* The job of survey.h. */
#include "agent/survey.h"
#include "lib/cleanup.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define SURVEY_LIMIT 30000 /* for the labels: nobody waits for them */
#define JOB_LIMIT 300000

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
  AUTO_FREE char *real = machine_resolve (path);
  bool has = false;

  for (unsigned i = 0; i < listing->n && real && !has; i++)
    has = strcmp (listing->leaves[i].pool, name) == 0 &&
          strcmp (listing->leaves[i].path, real) == 0;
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
  AUTO (scan_clear) struct scan scan = {0};

  machine_scan (refresh, SURVEY_LIMIT, &scan);
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    if (a->pools[p].listed && listing->n > 0) /* zpool has told */
      find_spares (&a->pools[p], listing, &scan);
    a->pools[p].fresh = pool_take_disks (a, p, &scan);
  }
}

/* A primary without its pool has failed to import it. */
static void
scan_pools (struct agent *a, const struct listing *listing, bool finds_luns)
{
  struct subject own = pools_as_subject (a);
  bool away = tl_takeover_count (&a->facts, TL_POOL_AWAY) > 0, again;

  scan_once (a, listing, away);
  again = away && finds_luns &&
          (pools_lack_required_disk (a) || a->facts.node.role == TL_PRIMARY) &&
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
  AUTO (scan_clear) struct scan log = {0};
  char why[DISK_WHY];

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    pool_look (a, p, true); /* the watcher may not have seen the export yet */
  if (tl_takeover_count (&a->facts, TL_POOL_AWAY) > 0 &&
      a->facts.node.role == TL_PRIMARY && a->facts.host.device &&
      machine_scan_volume (SCAN_LIMIT, &log, why))
    pools_keep_labelled (a, &log);
}

/* ZFS does not update the label of a log that is offline. */
static bool
may_have_left (const struct agent *a, unsigned p)
{
  return a->facts.node.role == TL_PRIMARY && a->pool_facts[p].memory.marked &&
         a->pool_facts[p].place == TL_POOL_AWAY;
}

static void
add_pool (struct survey *survey, struct agent *a, unsigned p,
          const struct listing *listing)
{
  const struct pool *pool = &a->pools[p];
  struct surveyed_pool *into = APPEND (survey->pools, survey->n_pools);

  pool_look (a, p, !survey->listed);
  *into = (struct surveyed_pool){.entry = pool_entry_of (a, p),
                                 .listed = pool->listed,
                                 .checked = pool->checked,
                                 .checked_guid = pool->checked_guid};
  if (!survey->scanned)
    return;
  /* Only zpool can tell that an imported pool has no further vdev. */
  into->complete = pool->fresh && (survey->listed || !pool->listed) &&
                   !pool_lacks_vdev (pool, listing);
  survey_add_disks (survey, into, a, p);
}

static bool
run_survey (struct agent *a, const void *input, void *result)
{
  const struct survey_input *in = input;
  struct survey *out = result;
  bool scans = in->scans;
  AUTO (listing_clear) struct listing listing = {};

  /* Before the list, so that a later import makes the stamp outdated. */
  out->listing.stamp = machine_kernel_pools ().stamp;
  out->listing.view = a->facts.node.view;
  out->listed = list_pools (a, &listing, &scans);
  if (out->listed)
    imports_of_listing (a, &listing, &out->listing.imports);
  tl_takeover_note_mark (&a->facts); /* the pools file may be older */
  pools_note_open_logs (a, &listing);
  drop_unlabelled (a);
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    scans = scans || may_have_left (a, p) ||
            pool_lacks_vdev (&a->pools[p], &listing);
  out->scanned = scans && !in->hushed && a->facts.fence != TL_FENCE_OFF &&
                 a->facts.n_pools > 0;
  if (out->scanned)
    scan_pools (a, &listing, in->finds_luns);
  for (unsigned p = a->facts.n_pools; p-- > 0;)
    if (may_have_left (a, p) && tl_takeover_log_removed (&a->pool_facts[p]))
      pools_remove (a, p);
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    add_pool (out, a, p, &listing);
  if (out->listed)
    out->unrestored =
        in->unrestored ? TL_NO : write_through_survey (a, &listing);
  out->devices = hang_devices (&listing);
  return true;
}

const struct job_kind survey_job = {
    .name = "the survey of the pools",
    .run = run_survey,
    .input = {sizeof (struct survey_input)},
    .result = {sizeof (struct survey),
               {ARRAY (struct survey, pools, n_pools),
                ARRAY (struct survey, disks, n_disks),
                ARRAY (struct survey, labels, n_labels),
                ARRAY (struct survey, devices.pools, devices.n_pools),
                ARRAY (struct survey, devices.devices, devices.n_devices)}},
    .limit = JOB_LIMIT,
    .outwaits = true};
