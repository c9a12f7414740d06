/* ["disk", PATH, GUID, STATE, VDEV, CHILD, NEEDED] for each leaf that zpool
 * lists.  The labels alone would not do: they show neither a vdev whose disks
 * are all invisible, nor which side of a mirror has the data.
 */
#include "machine/inspect/require.h"
#include "machine/inspect/inspect.h"
#include "agent/watcher.h"

#include "control/status_json.h"

enum { PATH = 1, GUID, STATE, VDEV, CHILD, NEEDED };

/* Bits of STATE. */
#define WORKS 1   /* on the serving machine */
#define PARTIAL 2 /* it is being resilvered */
#define NO_DISK 4 /* the import does not look for a shared disk */
#define VOLUME 8

static int
number (const json_t *disk, size_t index)
{
  return (int)json_integer_value (json_array_get (disk, index));
}

static uint64_t
guid_of (const json_t *disk)
{
  return report_number_of (json_array_get (disk, GUID));
}

static bool
is_found (const struct machine *m, uint64_t guid)
{
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    for (unsigned i = 0; i < m->pools[p].is.n; i++)
      if (m->pools[p].is.disks[i].guid == guid &&
          m->pools[p].is.leaves[i].found)
        return true;
  return false;
}

static bool
is_ours (const struct machine *m, const char *pool)
{
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    if (strcmp (m->pools[p].is.name, pool) == 0)
      return true;
  return false;
}

/* ZFS notices a lost disk only at its next request.  It imports a pool without
 * a log that is offline.  A distributed spare has a name instead of a path.
 */
static int
state_of (const struct machine *m, const struct listed_leaf *leaf)
{
  int state = leaf->resilvering ? PARTIAL : 0;

  if (pools_is_log (m, leaf->path))
    state = NO_DISK | VOLUME;
  else if (leaf->path[0] != '/' ||
           (leaf->class == VDEV_LOG &&
            (leaf->offline || strstr (leaf->path, "/by-id/twinlog-"))))
    state |= NO_DISK;
  if (leaf->open && (state & NO_DISK || is_found (m, leaf->guid) ||
                     probe_device (leaf->path, SCAN_LIMIT) == TL_YES))
    state |= WORKS;
  return state;
}

/* A survivor finds a pool by its label, which ZFS seldom writes or reads. */
static void
inspect_logs (const struct requiring *r, unsigned p,
              const struct listing *listing)
{
  const struct machine *m = r->m;
  const char *name = m->pools[p].is.name;
  struct log_count count = pool_count_logs (m, p, listing);

  if (m->facts.node.role != TL_PRIMARY)
    return;
  if (tl_logs_are_unused (count.all, count.open, count.offline,
                          m->facts.node.mark.kind))
    inspect_found (r->into, TL_FINDING_LOG_UNUSED, "pool %s, %s", name,
                   count.offline == count.all ? "offline" : "failed");
  else if (count.open > 0 && pool_lacks_label (m, p))
    inspect_found (r->into, TL_FINDING_LOG_UNLABELLED, "%s", name);
}

bool
require_vdevs (const struct requiring *r)
{
  struct listing listing;

  if (!listing_with_guids (INSPECT_LIMIT, &listing))
    return false;
  for (unsigned i = 0; i < listing.n; i++) {
    const struct listed_leaf *leaf = &listing.leaves[i];

    if (is_ours (r->m, leaf->pool) && leaf->guid != 0)
      json_array_append_new (r->list,
                             json_pack ("[s, o, o, i, i, i, i]", "disk",
                                        tl_json_string (leaf->path),
                                        tl_decimal_json (leaf->guid),
                                        state_of (r->m, leaf), (int)leaf->vdev,
                                        (int)leaf->child, (int)leaf->needed));
  }
  for (unsigned p = 0; p < r->m->facts.n_pools; p++)
    inspect_logs (r, p, &listing);
  listing_clear (&listing);
  return true;
}

bool
require_lacks_disk (const struct machine *m, const json_t *list, uint64_t guid)
{
  const json_t *disk;

  FOR_REQUIRED (list, "disk", disk)
    if ((number (disk, STATE) & (WORKS | NO_DISK)) == WORKS &&
        (guid == 0 || guid == guid_of (disk)) && !is_found (m, guid_of (disk)))
      return true;
  return false;
}

/* The leaves of one vdev, and the best of them to name. */
struct vdev {
  struct tl_pool_facts facts;
  const char *absent;
  bool works; /* that one, on the serving machine */
};

static bool
judge (const struct requiring *r, struct vdev *vdev)
{
  struct tl_findings found = tl_readiness_of_vdev (&vdev->facts);

  if (found.has[TL_FINDING_VDEV_MISSING])
    inspect_found (r->into, TL_FINDING_VDEV_MISSING, "%s", vdev->absent);
  else if (vdev->works)
    inspect_found (r->into, TL_FINDING_LOCAL_DISK, "%s", vdev->absent);
  free (vdev->facts.leaves);
  *vdev = (struct vdev){.absent = ""};
  return !found.has[TL_FINDING_VDEV_MISSING];
}

static bool
both_record_imports (const struct tl_takeover *t)
{
  bool all = true;

  for (unsigned p = 0; p < t->n_pools; p++)
    all = all && t->pools[p].imported_txg != 0;
  for (unsigned p = 0; p < t->peer.report.n_pools; p++)
    all = all && t->peer.report.pools[p].imported_txg != 0;
  return all;
}

bool
require_check_vdevs (const struct requiring *r)
{
  struct vdev vdev = {.absent = ""};
  bool movable = true;
  const json_t *disk;

  FOR_REQUIRED (r->list, "disk", disk) {
    int state = number (disk, STATE);
    struct tl_leaf leaf = {.vdev = (uint32_t)number (disk, VDEV),
                           .child = (uint32_t)number (disk, CHILD),
                           .needed = (uint32_t)number (disk, NEEDED),
                           .found = state & NO_DISK ||
                                    is_found (r->m, guid_of (disk)),
                           .offline = (state & (WORKS | PARTIAL)) != WORKS};

    if (vdev.facts.n_leaves > 0 && vdev.facts.leaves[0].vdev != leaf.vdev)
      movable = judge (r, &vdev) && movable;
    *APPEND (vdev.facts.leaves, vdev.facts.n_leaves) = leaf;
    if (!leaf.found && !vdev.works) {
      vdev.absent = require_text (disk, PATH);
      vdev.works = state & WORKS;
    }
    /* F4: without the volume's label, only the records prove an export. */
    if ((state & (VOLUME | WORKS)) == VOLUME &&
        !both_record_imports (&r->m->facts))
      movable = false;
  }
  return judge (r, &vdev) && movable;
}
