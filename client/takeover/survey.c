/* The slow questions of the watcher, asked in a process of their own: which
 * imported pools use the volume, and which disks each pool has.
 */
#include "takeover/watcher.h"
#include "attach/device.h"
#include "commands.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xxhash.h>

#define SURVEY_EVERY 60000 /* milliseconds */
#define SURVEY_SOON 15000  /* ... while disks are missing */
#define SURVEY_LIMIT 30000 /* for the labels: nobody waits for them */
#define SCAN_EVERY 600000

/* ---- In the child ---- */

/* Call VISIT for each device that `zpool status -LP` lists for pool NAME. */
static void
each_device (const char *listing, const char *name,
             void (*visit) (const char *, void *), void *opaque)
{
  char *copy = strdup (listing), *rest = copy, *line;
  bool inside = false;

  while ((line = strsep (&rest, "\n"))) {
    line += strspn (line, " \t");
    if (strncmp (line, "pool: ", 6) == 0)
      inside = strcmp (line + 6, name) == 0;
    else if (inside && line[0] == '/')
      visit (strsep (&line, " \t"), opaque);
  }
  free (copy);
}

static void
add_to_layout (const char *device, void *opaque)
{
  *(uint64_t *)opaque += XXH64 (device, strlen (device), 0);
}

struct spares {
  struct pool *pool;
  const struct scan *scan;
};

static void
add_if_spare (const char *device, void *opaque)
{
  const struct spares *s = opaque;
  char real[PATH_MAX];

  for (unsigned k = 0; k < s->scan->n; k++)
    for (unsigned i = 0; !s->scan->pools[k].guid && i < s->scan->pools[k].n;
         i++)
      if (realpath (s->scan->pools[k].disks[i].path, real) &&
          strcmp (real, device) == 0 && s->pool->n_spares < SPARES_MAX)
        s->pool->spares[s->pool->n_spares++] = s->scan->pools[k].disks[i].guid;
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

/* Mark the pools that are imported here; NULL if zpool does not tell. */
static char *
list_pools (struct machine *m, bool *changed)
{
  static struct machine here;
  char *listing = NULL;

  here.options = m->options;
  memcpy (here.log_device, m->log_device, sizeof here.log_device);
  if (!pools_add_imported (&here, &listing))
    return NULL;
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    m->pools[p].listed = false;
  for (unsigned i = 0; listing && i < here.facts.n_pools; i++) {
    const char *name = here.pools[i].is.name;
    int p = pools_add (m, pool_guid (m, name), name);
    uint64_t layout = 0;

    if (p == -1)
      continue;
    each_device (listing, name, add_to_layout, &layout);
    *changed = *changed || layout != m->pools[p].layout;
    m->pools[p].layout = layout;
    m->pools[p].listed = true;
    pool_look (m, (unsigned)p, false);
    if (m->facts.fence != TL_FENCE_OFF && !m->pool_facts[p].suspended)
      keep_out_of_cache (name);
  }
  return listing;
}

static void
scan_pools (struct machine *m, const char *listing)
{
  bool complete = false;

  for (int reread = 0; reread <= 1 && !complete; reread++) {
    struct scan scan = {0};

    scan_disks (m->options.search, reread, SURVEY_LIMIT, &scan);
    complete = true;
    for (unsigned p = 0; p < m->facts.n_pools; p++) {
      struct spares spares = {&m->pools[p], &scan};

      if (m->pools[p].listed) {
        m->pools[p].n_spares = 0;
        each_device (listing, m->pools[p].is.name, add_if_spare, &spares);
      }
      m->pools[p].fresh = pool_take_disks (m, p, &scan);
      complete = complete && (m->pools[p].fresh || m->pools[p].listed);
    }
    scan_clear (&scan);
  }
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

static int
survey (struct watcher *w)
{
  struct machine *m = w->m;
  bool scans = w->scan_wanted;
  uint64_t stamp = imports_of_kernel ().stamp;
  char *listing = list_pools (m, &scans);
  json_t *pools = json_array (), *result;
  struct tl_imports imports = {0};

  if (listing)
    imports_of_listing (m, listing, &imports);
  drop_unlabelled (m);
  scans = scans && m->facts.fence != TL_FENCE_OFF && m->facts.n_pools > 0;
  if (scans)
    scan_pools (m, listing ? listing : "");
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct pool *pool = &m->pools[p];
    json_t *entry = report_pool (pool);

    pool_look (m, p, !listing);
    json_object_set_new (entry, "listed", json_boolean (pool->listed));
    json_object_set_new (entry, "checked", report_number (pool->checked));
    json_object_set_new (entry, "checked-guid",
                         report_number (pool->checked_guid));
    if (scans) {
      json_object_set_new (entry, "complete", json_boolean (pool->fresh));
      json_object_set_new (entry, "scan", survey_disks_json (m, p));
    }
    json_array_append_new (pools, entry);
  }
  result = json_pack (
      "{s:b, s:b, s:o, s:o, s:o, s:o}", "listed", listing != NULL, "scanned",
      scans, "pools", pools, "imports", imports_json (&imports), "stamp",
      report_number (stamp), "view", report_number (m->facts.node.view));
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

  lseek (w->survey_fd, 0, SEEK_SET);
  result = json_loadfd (w->survey_fd, 0, NULL);
  close (w->survey_fd);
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
  if (json_is_true (json_object_get (result, "scanned")))
    w->scanned_at = w->now;
  if (json_is_true (json_object_get (result, "listed"))) {
    w->surveyed = true;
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

/* The imported pools, the view, and whether the volume is in use. */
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
  return sum;
}

static bool
is_due (struct watcher *w)
{
  const struct machine *m = w->m;
  uint64_t now = surroundings (m);

  for (unsigned p = 0; p < m->facts.n_pools; p++)
    if (m->facts.fence != TL_FENCE_OFF &&
        m->pools[p].layout != m->pools[p].scanned_layout &&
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
  if (w->surveyor || t->busy || takes_over || !is_due (w))
    return;
  w->survey_began = w->now;
  w->survey_at =
      w->now + (awaits_pool || !w->surveyed ? SURVEY_SOON / 3 : SURVEY_EVERY);
  w->scan_wanted = w->scan_wanted || w->now >= w->scanned_at + SCAN_EVERY;
  w->survey_stale = false;
  w->survey_fd = memfd_create ("survey", MFD_CLOEXEC);
  if (w->survey_fd == -1)
    return;
  w->surveyor = fork ();
  if (w->surveyor == 0) {
    prctl (PR_SET_PDEATHSIG, SIGKILL);
    w->m->options.timeout =
        0; /* or each survey would leave a zpool that hangs */
    _exit (survey (w));
  }
  w->scan_wanted = false;
  if (w->surveyor == -1) {
    w->surveyor = 0;
    close (w->survey_fd);
  }
}
