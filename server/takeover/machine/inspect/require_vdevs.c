/* ["disk", PATH, GUID, STATE, VDEV, CHILD, NEEDED] for each leaf that zpool
 * lists.  The labels alone would not do: they show neither a vdev whose disks
 * are all invisible, nor which side of a mirror has the data.
 */
#include "machine/inspect/require.h"
#include "machine/inspect/inspect.h"

#include "lib/fields.h"

/* A log that is being replaced is not on_volume, but has a partition. */
static bool
is_other_volume (const struct listed_leaf *leaf)
{
  return leaf->class == VDEV_LOG && leaf->partition == -1 &&
         strstr (leaf->path, "/by-id/twinlog-");
}

/* ZFS notices a lost disk only at its next request.  It imports a pool without
 * a log that is offline.  A distributed spare has a name instead of a path.
 */
static int
state_of (const struct subject *m, const struct listed_leaf *leaf)
{
  int state = leaf->resilvering ? LEAF_PARTIAL : 0;

  if (leaf->on_volume)
    state = LEAF_NO_DISK | LEAF_VOLUME;
  else if (leaf->path[0] != '/' ||
           (leaf->class == VDEV_LOG &&
            (leaf->offline || strstr (leaf->path, "/by-id/twinlog-"))))
    state |= LEAF_NO_DISK;
  if (leaf->open && (state & LEAF_NO_DISK || inspect_has_disk (m, leaf->guid) ||
                     probe_device (leaf->path, SCAN_LIMIT) == TL_YES))
    state |= LEAF_WORKS;
  return leaf->open ? state | LEAF_OPEN : state;
}

static bool
lacks_label (const struct subject *m, unsigned p)
{
  AUTO (scan_clear) struct scan log = {0};
  char why[DISK_WHY];

  return m->facts->host.device && !m->facts->node.suspended &&
         scan_log (m->log_device, SCAN_LIMIT, &log, why) &&
         !scan_has_pool (&log, m->pools[p]->guid);
}

/* A survivor finds a pool by its label, which ZFS seldom writes or reads. */
static void
inspect_logs (const struct requiring *r, unsigned p,
              const struct listing *listing)
{
  const struct subject *m = r->m;
  const char *name = m->pools[p]->name;
  struct log_count count = listing_count_logs (listing, name);

  if (m->facts->node.role != TL_PRIMARY)
    return;
  for (unsigned i = 0; i < listing->n; i++) {
    const struct listed_leaf *leaf = &listing->leaves[i];

    if (strcmp (leaf->pool, name) == 0 && is_other_volume (leaf))
      inspect_found (r->into, TL_FINDING_TWO_VOLUMES, "%s also uses %s", name,
                     basename (leaf->path));
  }
  if (tl_logs_are_unused (count.all, count.open, count.offline,
                          m->facts->node.mark.kind))
    inspect_found (r->into, TL_FINDING_LOG_UNUSED, "pool %s, %s", name,
                   count.offline == count.all ? "offline" : "failed");
  else if (count.open > 0 && lacks_label (m, p))
    inspect_found (r->into, TL_FINDING_LOG_UNLABELLED, "%s", name);
}

bool
require_vdevs (const struct requiring *r)
{
  AUTO (listing_clear) struct listing listing = {};

  if (!listing_with_guids (INSPECT_LIMIT, &listing))
    return false;
  listing_find_volume (&listing, r->m->volume, r->m->log_device);
  for (unsigned i = 0; i < listing.n; i++) {
    const struct listed_leaf *leaf = &listing.leaves[i];

    if (inspect_has_dataset (r->m, leaf->pool) && leaf->guid != 0)
      json_array_append_new (r->list,
                             json_pack ("[s, o, o, i, i, i, i]", "disk",
                                        tl_json_string (leaf->path),
                                        tl_decimal_json (leaf->guid),
                                        state_of (r->m, leaf), (int)leaf->vdev,
                                        (int)leaf->child, (int)leaf->needed));
  }
  for (unsigned p = 0; p < r->m->facts->n_pools; p++)
    inspect_logs (r, p, &listing);
  return true;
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
    all = all && t->pools[p].memory.imported_txg != 0;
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
    int state = require_number (disk, LEAF_STATE);
    struct tl_leaf leaf = {
        .vdev = (uint32_t)require_number (disk, LEAF_VDEV),
        .child = (uint32_t)require_number (disk, LEAF_CHILD),
        .needed = (uint32_t)require_number (disk, LEAF_NEEDED),
        .found = state & LEAF_NO_DISK ||
                 inspect_has_disk (r->m, require_guid (disk)),
        .offline = (state & (LEAF_WORKS | LEAF_PARTIAL)) != LEAF_WORKS};

    if (vdev.facts.n_leaves > 0 && vdev.facts.leaves[0].vdev != leaf.vdev)
      movable = judge (r, &vdev) && movable;
    *APPEND (vdev.facts.leaves, vdev.facts.n_leaves) = leaf;
    if (!leaf.found && !vdev.works) {
      vdev.absent = require_text (disk, LEAF_PATH);
      vdev.works = state & LEAF_WORKS;
    }
    /* F4: without the volume's label, only the records prove an export. */
    if ((state & (LEAF_VOLUME | LEAF_WORKS)) == LEAF_VOLUME &&
        !both_record_imports (r->m->facts))
      movable = false;
  }
  return judge (r, &vdev) && movable;
}
