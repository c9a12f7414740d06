/* From labels to pools.  A disk that was away when it left its pool keeps its
 * old label, so each top-level vdev is taken from its newest label.  Different
 * vdevs of a healthy pool have labels of different age: ZFS rewrites only the
 * labels of a vdev that has changed, but all of them at an import or export.
 */
#include "machine/disks/labels.h"

#include "lib/allocate.h"

struct sightings {
  const struct sighting *at;
  unsigned n;
};

/* ZFS gives transaction group 0 to a device that leaves a pool. */
static bool
is_of (const struct label *label, uint64_t pool)
{
  return !label_is_auxiliary (label) && label->txg != 0 &&
         label->pool_guid == pool;
}

/* Among labels of one age, doubt goes against "exported". */
static bool
is_newer (const struct label *label, const struct label *than)
{
  return than == NULL || label->txg > than->txg ||
         (label->txg == than->txg && label->state == LABEL_ACTIVE &&
          than->state != LABEL_ACTIVE);
}

/* Has a label that is not older seen the removal of LABEL's top-level vdev? */
static bool
was_removed (struct sightings seen, const struct label *label)
{
  for (unsigned i = 0; i < seen.n; i++) {
    const struct label *other = &seen.at[i].label;

    if (!is_of (other, label->pool_guid) || other->txg < label->txg)
      continue;
    if (other->vdevs != 0 && label->vdev >= other->vdevs)
      return true;
    for (unsigned j = 0; j < other->n_holes; j++)
      if (other->holes[j] == label->vdev)
        return true;
  }
  return false;
}

/* Is LABEL the first of the newest labels of its top-level vdev? */
static bool
describes_vdev (struct sightings seen, const struct label *label)
{
  const struct label *newest = NULL;

  for (unsigned i = 0; i < seen.n; i++) {
    const struct label *other = &seen.at[i].label;

    if (is_of (other, label->pool_guid) && other->n_leaves > 0 &&
        other->vdev == label->vdev && is_newer (other, newest))
      newest = other;
  }
  return newest == label && !was_removed (seen, label);
}

/* A spare keeps its GUID when it goes into use. */
static const struct sighting *
find_leaf (struct sightings seen, uint64_t pool, uint64_t guid)
{
  const struct sighting *found = NULL;

  for (unsigned i = 0; i < seen.n; i++) {
    const struct label *label = &seen.at[i].label;

    if (label->guid == guid &&
        (is_of (label, pool) || label->state == LABEL_SPARE) &&
        (found == NULL || label->txg > found->label.txg))
      found = &seen.at[i];
  }
  return found;
}

static bool
is_listed (const struct labelled *pool, uint64_t guid)
{
  for (unsigned i = 0; i < pool->n; i++)
    if (pool->disks[i].guid == guid)
      return true;
  return false;
}

static void
add_leaf (struct labelled *pool, uint64_t guid, struct tl_leaf leaf,
          const struct sighting *sighting)
{
  unsigned n = pool->n;
  struct disk *disk = APPEND (pool->disks, n);

  *disk = sighting ? sighting->disk : (struct disk){0};
  disk->guid = guid;
  leaf.found = sighting != NULL;
  *APPEND (pool->leaves, pool->n) = leaf;
}

static void
add_vdev (struct sightings seen, const struct label *label,
          struct labelled *pool)
{
  for (unsigned i = 0; i < label->n_leaves; i++) {
    const struct label_leaf *leaf = &label->leaves[i];
    const struct sighting *device = find_leaf (seen, pool->guid, leaf->guid);

    *APPEND (pool->layout.entries, pool->layout.n) =
        (struct tl_label_entry){label->txg, label->vdev, leaf->guid};
    if (!leaf->volume && !is_listed (pool, leaf->guid))
      add_leaf (pool, leaf->guid,
                (struct tl_leaf){.vdev = label->vdev,
                                 .child = leaf->child,
                                 .needed = label->needed,
                                 .too_small =
                                     device && device->size < label->least_size,
                                 .distributed = leaf->distributed,
                                 .offline = leaf->offline,
                                 .log = label->log},
                device);
  }
}

static void
add_pool (struct sightings seen, uint64_t guid, struct scan *scan)
{
  const struct label *newest = NULL, *own = NULL;
  struct labelled *pool;

  for (unsigned i = 0; i < seen.n; i++) {
    const struct label *label = &seen.at[i].label;

    if (is_of (label, guid) && is_newer (label, newest))
      newest = label;
    if (is_of (label, guid) && !label->log && is_newer (label, own))
      own = label;
  }
  if (newest != NULL && newest->state == LABEL_DESTROYED)
    *APPEND (scan->destroyed, scan->n_destroyed) = guid;
  if (newest == NULL || newest->state == LABEL_DESTROYED)
    return;
  pool = APPEND (scan->pools, scan->n);
  label_describe (own ? own : newest, pool);
  pool->layout = (struct tl_layout){.txg = newest->txg, .vdevs = newest->vdevs};
  for (unsigned i = 0; i < newest->n_holes; i++)
    *APPEND (pool->layout.entries, pool->layout.n) =
        (struct tl_label_entry){newest->txg, newest->holes[i], 0};
  /* A log's label never proves an export, but a newer one disproves it. */
  if (own)
    pool->label =
        own->state == LABEL_EXPORTED ? label_says (newest) : TL_LABEL_ACTIVE;
  for (unsigned i = 0; i < seen.n; i++)
    if (is_of (&seen.at[i].label, guid) &&
        describes_vdev (seen, &seen.at[i].label))
      add_vdev (seen, &seen.at[i].label, pool);
}

static void
add_auxiliaries (struct sightings seen, struct scan *scan)
{
  struct labelled rest = {0};

  for (unsigned i = 0; i < seen.n; i++) {
    const struct label *label = &seen.at[i].label;
    bool listed = is_listed (&rest, label->guid);

    for (unsigned j = 0; j < scan->n; j++)
      listed |= is_listed (&scan->pools[j], label->guid);
    if (label_is_auxiliary (label) && !listed)
      add_leaf (&rest, label->guid,
                (struct tl_leaf){.vdev = UINT32_MAX, .child = rest.n},
                &seen.at[i]);
  }
  if (rest.n > 0)
    *APPEND (scan->pools, scan->n) = rest;
}

void
labels_assemble (const struct sighting *at, unsigned n, struct scan *scan)
{
  struct sightings seen = {at, n};

  *scan = (struct scan){0};
  for (unsigned i = 0; i < n; i++) {
    uint64_t guid = at[i].label.pool_guid;
    bool first = is_of (&at[i].label, guid);

    for (unsigned j = 0; j < i && first; j++)
      first = !is_of (&at[j].label, guid);
    if (first)
      add_pool (seen, guid, scan);
  }
  add_auxiliaries (seen, scan);
}
