/* The imported pools and their vdevs, as `zpool status` lists them. */
#ifndef TWINLOG_MACHINE_ZFS_LISTING_H
#define TWINLOG_MACHINE_ZFS_LISTING_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* A special or dedup vdev counts as data. */
enum vdev_class { VDEV_DATA, VDEV_LOG, VDEV_CACHE, VDEV_SPARE };

struct listed_leaf {
  const char *pool;
  const char *path; /* the last one, if the disk is absent */
  uint64_t guid;    /* only from listing_with_guids */
  enum vdev_class class;
  /* As in struct tl_leaf, but VDEV is unique among all pools, and NEEDED is 0
   * only for a cache or a spare.
   */
  uint32_t vdev, child, needed;
  bool open, offline, faulted, resilvering;

  /* Only from listing_find_volume. */
  bool on_volume; /* on its device or a partition, under any name */
  bool by_id;     /* ... under the name that both machines have */
  int partition;  /* 0: the whole volume; -1: none, not even before a replace */
};

struct listing {
  char *text;
  const char **pools;
  unsigned n_pools;
  struct listed_leaf *leaves; /* those of a vdev are adjacent */
  unsigned n;
};

/* TEXT may also be from `zpool import`.  It is from malloc, and LISTING takes
 * it over.
 */
void listing_parse (char *text, struct listing *listing);

/* With the links resolved.  LIMIT is that of a patient run.  False if zpool
 * does not tell; LISTING is empty then.
 */
bool listing_read (int64_t limit, struct listing *listing);

/* With the paths that ZFS uses.  False also if the pools change meanwhile. */
bool listing_with_guids (int64_t limit, struct listing *listing);

/* GUIDS lists the vdevs by those.  False unless they are the same vdevs. */
bool listing_take_guids (struct listing *listing, const struct listing *guids);

/* Read the states of such a LISTING again.  False if its vdevs have changed. */
bool listing_update (int64_t limit, struct listing *listing);

/* Find the leaves on VOLUME, whose device has the name LINK. */
void listing_find_volume (struct listing *listing, const char *volume,
                          const char *link);

struct log_count {
  unsigned all, open, offline;
};

/* The logs of POOL that are on the volume. */
static inline struct log_count
listing_count_logs (const struct listing *listing, const char *pool)
{
  struct log_count count = {0};

  for (unsigned i = 0; i < listing->n; i++) {
    const struct listed_leaf *leaf = &listing->leaves[i];

    if (leaf->class != VDEV_LOG || strcmp (leaf->pool, pool) != 0 ||
        !leaf->on_volume)
      continue;
    count.all++;
    count.open += leaf->open;
    count.offline += leaf->offline;
  }
  return count;
}

static inline void
listing_clear (struct listing *listing)
{
  free (listing->text);
  free (listing->pools);
  free (listing->leaves);
  *listing = (struct listing){0};
}

#endif
