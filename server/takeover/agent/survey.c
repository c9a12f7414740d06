/* When the watcher has the pools surveyed, and what it learns from that. */
#include "agent/survey.h"

#include <string.h>
#include <xxhash.h>

#define SURVEY_EVERY 60000
#define SURVEY_SOON 15000 /* ... while disks are missing */
#define SCAN_EVERY 600000

static void
take_pool (struct watcher *w, const struct survey *survey,
           const struct surveyed_pool *found)
{
  struct agent *a = w->a;
  int p = pools_add_entry (a, &found->entry);
  bool complete = found->complete;
  struct pool *pool;

  if (p == -1)
    return;
  pool = &a->pools[p];
  pool->listed = found->listed;
  pool->checked_guid = found->checked_guid;
  pool->checked = found->checked_guid ? found->checked : 0;
  if (!survey->scanned)
    return;
  /* A machine that has lost its disks still has to ask them (T3, T4). */
  if (complete || !found->listed || pool->is.n == 0 ||
      (found->disks.n > 0 && !a->pool_facts[p].suspended))
    survey_take_disks (survey, found, a, (unsigned)p);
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
take_listing (struct watcher *w, const struct survey *survey)
{
  struct agent *a = w->a;

  w->listing = survey->listing;
  w->hangs.devices = survey->devices;
  write_through_take_survey (w, survey->unrestored);
  /* A pool that has given up its log is none of ours any more.  But an import
   * that has outlived its attempt may have ended since the listing.
   */
  for (unsigned p = a->facts.n_pools; p-- > 0;)
    if (a->pool_facts[p].place == TL_POOL_HERE && !a->pools[p].listed &&
        a->facts.node.role == TL_PRIMARY && !a->pool_facts[p].suspended &&
        w->listing.stamp == machine_kernel_pools ().stamp)
      pools_remove (a, p);
}

static void
take_survey (struct watcher *w)
{
  const struct survey *survey = w->surveyor.result;
  struct agent *a = w->a;
  uint64_t guids[POOLS_MAX];

  /* The next one has to repeat a scan that was lost. */
  w->scan_wanted |= !survey || (w->survey_stale && survey->scanned);
  if (w->survey_stale)
    w->survey_at = 0;
  if (!survey || w->survey_stale)
    return;
  for (unsigned i = 0; i < survey->n_pools; i++) {
    guids[i] = survey->pools[i].entry.guid;
    take_pool (w, survey, &survey->pools[i]);
  }
  /* The standby takes the list from the serving machine's report. */
  if (a->facts.node.role == TL_PRIMARY)
    pools_keep (a, guids, survey->n_pools);
  if (survey->scanned) {
    w->scanned_at = w->now;
    w->scan_began = w->surveyor.began;
    w->scan_wanted = w->scan_wanted || pools_lack_required_disk (a);
  }
  if (survey->listed) {
    w->survey = work_keep_result (&w->surveyor, w->survey);
    take_listing (w, w->survey);
  }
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
  if (now != w->surroundings || (!a->facts.host.imports.complete &&
                                 w->now >= w->surveyor.began + SURVEY_SOON))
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
  const struct tl_takeover *t = &w->a->facts;
  bool awaits_pool = t->node.role == TL_PRIMARY && t->n_pools == 0;
  bool takes_over = t->node.role == TL_PRIMARY && !t->node.suspended &&
                    !w->turn->tried && w->survey;
  struct survey_input input;

  w->survey_stale = w->survey_stale || t->host.busy;
  if (work_has_ended (w, &w->surveyor))
    take_survey (w);
  if (w->surveyor.job.id || !work_may_start (w) || takes_over ||
      may_be_promoted (w) || !is_due (w))
    return;
  w->survey_at =
      w->now + (awaits_pool || !w->survey ? SURVEY_SOON / 3 : SURVEY_EVERY);
  w->scan_wanted = w->scan_wanted || w->now >= w->scanned_at + SCAN_EVERY ||
                   lacks_vdev (w->a);
  w->survey_stale = false;
  input = (struct survey_input){.scans = w->scan_wanted,
                                .finds_luns = w->luns_wanted,
                                .hushed = w->hangs.hushed,
                                .unrestored = w->changer.unrestored};
  if (work_start (w, &w->surveyor, &survey_job, &input) && !w->hangs.hushed)
    w->scan_wanted = w->luns_wanted = false;
}
