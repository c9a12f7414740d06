/* The imported pools and their vdevs, as `zpool status` lists them. */
#ifndef TWINLOG_MACHINE_ZFS_LISTING_H
#define TWINLOG_MACHINE_ZFS_LISTING_H

#include <stdbool.h>
#include <stdint.h>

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
};

struct listing {
  char *text;
  const char **pools;
  unsigned n_pools;
  struct listed_leaf *leaves; /* those of a vdev are adjacent */
  unsigned n;
};

/* LISTING takes over TEXT, which is from malloc. */
void listing_parse (char *text, struct listing *listing);

/* With the links resolved.  LIMIT is that of a patient run.  False if zpool
 * does not tell; LISTING is empty then.
 */
bool listing_read (int64_t limit, struct listing *listing);

/* With the paths that ZFS uses.  False also if the pools change meanwhile. */
bool listing_with_guids (int64_t limit, struct listing *listing);

void listing_clear (struct listing *listing);

#endif
