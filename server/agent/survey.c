/* The slow questions of the watcher, asked in a process of their own: which
 * imported pools use the volume, and which disks each pool has.
 */
#include "agent/watcher.h"
#include "attach/device.h"
#include "machine/disks/block.h"
#include "lib/task.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xxhash.h>

#define SURVEY_EVERY 60000 /* milliseconds */
#define SURVEY_SOON 15000  /* ... while disks are missing */
#define SURVEY_LIMIT 30000 /* for the labels: nobody waits for them */
#define SCAN_EVERY 600000

/* ---- In the child ---- */

/* It changes with the devices of pool NAME, and with their sizes. */
static uint64_t
layout_of (const struct listing *listing, const char *name)
{
  uint64_t layout = 0;
  struct block block;

  for (unsigned i = 0; i < listing->n; i++) {
    const char *path = listing->leaves[i].path;

    if (strcmp (listing->leaves[i].pool, name) == 0)
      layout +=
          XXH64 (path, strlen (path),
                 block_find (path, &block) ? block_number (block, "size") : 0);
  }
  return layout;
}

static bool
has_device (const struct listing *listing, const char *name, const char *path)
{
  char real[PATH_MAX];

  for (unsigned i = realpath (path, real) ? listing->n : 0; i-- > 0;)
    if (strcmp (listing->leaves[i].pool, name) == 0 &&
        strcmp (listing->leaves[i].path, real) == 0)
      return true;
  return false;
}

static void
find_spares (struct pool *pool, const struct listing *listing,
             const struct scan *scan)
{
  pool->n_spares = 0;
  for (const struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    for (unsigned i = 0; !l->guid && i < l->n; i++)
      if (pool->n_spares < SPARES_MAX &&
          has_device (listing, pool->is.name, l->disks[i].path))
        pool->spares[pool->n_spares++] = l->disks[i].guid;
}

/* A pool in the cache file would be imported at boot, without any fence. */
static void
keep_out_of_cache (const char *name)
{
  struct run run = {.argv = (const char *[]){"zpool", "list", "-H", "-o",
                                             "cachefile", name, NULL},
                    .limit = PATIENCE};
  bool cached = run_one (&run) == 0 && strcmp (run.output, "none\n") != 0;

  run_clear (&run);
  if (!cached)
    return;
  inform ("setting cachefile=none on pool %s, so that no boot imports it",
          name);
  run.argv = (const char *[]){"zpool", "set", "cachefile=none", name, NULL};
  run_aloud (&run);
  run_clear (&run);
}

/* Mark the pools that are imported here; false if zpool does not tell. */
static bool
list_pools (struct machine *m, struct listing *listing, bool *changed)
{
  static struct machine here;

  here.options = m->options;
  memcpy (here.log_device, m->log_device, sizeof here.log_device);
  if (!pools_add_imported (&here, listing))
    return false;
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    m->pools[p].listed = false;
  for (unsigned i = 0; i < here.facts.n_pools; i++) {
    const char *name = here.pools[i].is.name;
    int p = pools_add (m, pool_guid (m, name), name);
    uint64_t layout = layout_of (listing, name);

    if (p == -1)
      continue;
    *changed = *changed || layout != m->pools[p].layout;
    m->pools[p].layout = layout;
    m->pools[p].listed = true;
    pool_look (m, (unsigned)p, false);
    if (m->facts.fence != TL_FENCE_OFF && !m->pool_facts[p].suspended)
      keep_out_of_cache (name);
  }
  return true;
}

static void
scan_once (struct machine *m, const struct listing *listing, bool refresh)
{
  struct scan scan = {0};

  scan_disks (m->options.search, refresh, SURVEY_LIMIT, &scan);
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    if (m->pools[p].listed)
      find_spares (&m->pools[p], listing, &scan);
    m->pools[p].fresh = pool_take_disks (m, p, &scan);
  }
  scan_clear (&scan);
}

/* Linux does not look for a LUN that a SAN has mapped since the boot. */
static bool
look_for_luns (const struct machine *m)
{
  struct run run = {.function = refresh_adapters, .limit = SURVEY_LIMIT};
  const char **argv = NULL;
  unsigned n = 0;

  *APPEND (argv, n) = "scan";
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    for (unsigned i = 0; i < m->pools[p].is.n; i++)
      *APPEND (argv, n) = m->pools[p].is.disks[i].whole;
  *APPEND (argv, n) = NULL;
  run.argv = argv;
  run_one (&run);
  run_clear (&run);
  free (argv);
  return run.status == 0;
}

static bool
lacks_disk (const struct watcher *w)
{
  return require_lacks_disk (w->m, w->inspector.received.list, 0);
}

/* A primary without its pool has failed to import it. */
static void
scan_pools (struct watcher *w, const struct listing *listing)
{
  struct machine *m = w->m;
  bool away = false, again;

  for (unsigned p = 0; p < m->facts.n_pools; p++)
    away = away || m->pool_facts[p].place == TL_POOL_AWAY;
  scan_once (m, listing, away);
  again = away && w->luns_wanted &&
          (lacks_disk (w) || m->facts.node.role == TL_PRIMARY) &&
          look_for_luns (m);
  for (unsigned p = 0; p < m->facts.n_pools && away; p++)
    again = pool_refresh_sizes (m, p, SURVEY_LIMIT) || again;
  if (again)
    scan_once (m, listing, true);
}

/* Forget a pool that was destroyed, or has lost its log and was exported. */
static void
drop_unlabelled (struct machine *m)
{
  struct scan log = {0};
  char why[DISK_WHY];
  bool away = false;

  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    pool_look (m, p, true); /* the watcher may not have seen the export yet */
    away = away || m->pool_facts[p].place == TL_POOL_AWAY;
  }
  if (!away || m->facts.node.role != TL_PRIMARY || !m->facts.device ||
      !scan_log (m->log_device, SCAN_LIMIT, &log, why))
    return;
  pools_keep_labelled (m, &log);
  scan_clear (&log);
}

/* ZFS does not update the label of a log that is offline. */
static bool
may_have_left (const struct machine *m, unsigned p)
{
  return m->facts.node.role == TL_PRIMARY && m->pool_facts[p].marked &&
         m->pool_facts[p].place == TL_POOL_AWAY;
}

static int
survey (struct watcher *w)
{
  struct machine *m = w->m;
  bool scans = w->scan_wanted;
  uint64_t stamp = imports_of_kernel ().stamp;
  struct listing listing;
  bool listed = list_pools (m, &listing, &scans);
  json_t *pools = json_array (), *result;
  struct tl_imports imports = {0};

  if (listed)
    imports_of_listing (m, &listing, &imports);
  tl_takeover_note_mark (&m->facts); /* the pools file may be older */
  pools_note_open_logs (m, &listing);
  drop_unlabelled (m);
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    scans = scans || may_have_left (m, p);
  scans = scans && m->facts.fence != TL_FENCE_OFF && m->facts.n_pools > 0;
  if (scans)
    scan_pools (w, &listing);
  for (unsigned p = m->facts.n_pools; p-- > 0;)
    if (may_have_left (m, p) && tl_takeover_log_removed (&m->pool_facts[p]))
      pools_remove (m, p);
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct pool *pool = &m->pools[p];
    json_t *entry = report_pool (m, p);

    pool_look (m, p, !listed);
    json_object_set_new (entry, "listed", json_boolean (pool->listed));
    json_object_set_new (entry, "checked", tl_decimal_json (pool->checked));
    json_object_set_new (entry, "checked-guid",
                         tl_decimal_json (pool->checked_guid));
    if (scans) {
      json_object_set_new (entry, "complete", json_boolean (pool->fresh));
      json_object_set_new (entry, "scan", survey_disks_json (m, p));
    }
    json_array_append_new (pools, entry);
  }
  result = json_pack ("{s:b, s:b, s:o, s:o, s:o, s:o}", "listed", listed,
                      "scanned", scans, "pools", pools, "imports",
                      imports_json (&imports), "stamp", tl_decimal_json (stamp),
                      "view", tl_decimal_json (m->facts.node.view));
  if (listed)
    json_object_set_new (result, "unrestored",
                         json_integer (write_through_survey (w, &listing)));
  return json_dumpfd (result, w->survey_fd, 0) == 0 ? TL_DONE : TL_FAILED;
}

/* ---- In the watcher ---- */

static void
take_pool (struct watcher *w, const json_t *entry)
{
  struct machine *m = w->m;
  json_t *scan = json_object_get (entry, "scan");
  const json_t *disks = json_object_get (scan, "disks");
  bool complete = json_is_true (json_object_get (entry, "complete"));
  bool listed = json_is_true (json_object_get (entry, "listed"));
  int p = report_take_pool (m, entry);
  struct pool *pool;

  if (p == -1)
    return;
  pool = &m->pools[p];
  pool->listed = listed;
  pool->checked_guid =
      report_number_of (json_object_get (entry, "checked-guid"));
  pool->checked =
      pool->checked_guid
          ? (ino_t)report_number_of (json_object_get (entry, "checked"))
          : 0;
  if (!disks)
    return;
  /* A machine that has lost its disks still has to ask them (T3, T4). */
  if (complete || !listed || pool->is.n == 0 ||
      (json_array_size (disks) > 0 && !m->pool_facts[p].suspended))
    survey_take_disks (m, (unsigned)p, scan);
  pool->scanned_layout = pool->layout;
  pool->all_found = complete;
  pool->fresh = complete && w->primary_lost_at != 0 &&
                w->survey_began >= w->primary_lost_at;
  if (!complete) {
    w->scan_wanted = true;
    if (w->survey_at > w->now + SURVEY_SOON)
      w->survey_at = w->now + SURVEY_SOON;
  }
  w->keys_at = 0;
}

static void
take_survey (struct watcher *w)
{
  struct machine *m = w->m;
  json_t *result, *entry;
  size_t i;

  result = task_result (w->survey_fd);
  if (w->survey_stale) {
    w->scan_wanted =
        w->scan_wanted || json_is_true (json_object_get (result, "scanned"));
    w->survey_at = 0;
    json_decref (result);
    return;
  }
  json_array_foreach (json_object_get (result, "pools"), i, entry)
    take_pool (w, entry);
  if (result && m->facts.node.role == TL_PRIMARY)
    report_keep_pools (m, json_object_get (result, "pools"));
  if (json_is_true (json_object_get (result, "scanned"))) {
    w->scanned_at = w->now;
    w->scan_began = w->survey_began;
    w->scan_wanted = w->scan_wanted || lacks_disk (w);
  }
  if (json_is_true (json_object_get (result, "listed"))) {
    w->surveyed = true;
    write_through_take_survey (w, (enum tl_fact)json_integer_value (
                                      json_object_get (result, "unrestored")));
    imports_of_json (json_object_get (result, "imports"), &w->listing.imports);
    w->listing.stamp = report_number_of (json_object_get (result, "stamp"));
    w->listing.view = report_number_of (json_object_get (result, "view"));
    /* A pool that has given up its log is none of ours any more. */
    for (unsigned p = m->facts.n_pools; p-- > 0;)
      if (m->pool_facts[p].place == TL_POOL_HERE && !m->pools[p].listed &&
          m->facts.node.role == TL_PRIMARY && !m->pool_facts[p].suspended)
        pools_remove (m, p);
  }
  json_decref (result);
}

/* The imported pools, their health, the view, and whether the volume is in use.
 */
static uint64_t
surroundings (const struct machine *m)
{
  int device = device_find (m->options.volume);
  uint64_t sum =
      imports_of_kernel ().stamp + m->facts.fence + 8 * m->facts.node.view;
  char who[256];

  if (device >= 0 && m->facts.n_pools == 0 &&
      device_in_use (device, who, sizeof who))
    sum += 4;
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    sum = XXH64 (m->pools[p].health, strlen (m->pools[p].health), sum);
  return sum;
}

static bool
is_due (struct watcher *w)
{
  const struct machine *m = w->m;
  uint64_t now = surroundings (m);

  for (unsigned p = 0; p < m->facts.n_pools; p++)
    if (m->facts.fence != TL_FENCE_OFF &&
        (m->pools[p].layout != m->pools[p].scanned_layout ||
         w->scan_began < w->inspector.scan_after) &&
        w->now >= w->survey_began + 1000) {
      w->scan_wanted = true;
      w->survey_at = 0;
    }
  if (now != w->surroundings ||
      (!m->facts.imports.complete && w->now >= w->survey_began + SURVEY_SOON))
    w->survey_at = 0;
  w->surroundings = now;
  return w->now >= w->survey_at;
}

void
survey_turn (struct watcher *w)
{
  const struct tl_takeover *t = &w->m->facts;
  bool awaits_pool = t->node.role == TL_PRIMARY && t->n_pools == 0;
  bool takes_over = t->node.role == TL_PRIMARY && !t->node.suspended &&
                    !w->turn.tried && w->surveyed;

  w->survey_stale = w->survey_stale || t->busy;
  if (w->surveyor && waitpid (w->surveyor, NULL, WNOHANG) != 0) {
    w->surveyor = 0;
    take_survey (w);
  }
  if (w->surveyor || t->busy || takes_over || may_be_promoted (w) ||
      !is_due (w))
    return;
  w->survey_began = w->now;
  w->survey_at =
      w->now + (awaits_pool || !w->surveyed ? SURVEY_SOON / 3 : SURVEY_EVERY);
  w->scan_wanted = w->scan_wanted || w->now >= w->scanned_at + SCAN_EVERY;
  w->survey_stale = false;
  w->surveyor = task_fork (&w->survey_fd, SIGKILL);
  if (w->surveyor == 0) {
    w->m->options.timeout =
        0; /* or each survey would leave a zpool that hangs */
    _exit (survey (w));
  }
  if (w->surveyor == -1)
    w->surveyor = 0;
  else
    w->scan_wanted = w->luns_wanted = false;
}
