/* The ZFS label of one device (label_bytes.c, labels.c), and the pools that the
 * labels of many devices describe (leaves.c).  Pure.
 */
#ifndef TWINLOG_MACHINE_DISKS_LABELS_H
#define TWINLOG_MACHINE_DISKS_LABELS_H

#include "lib/byte.h"
#include "machine/disks/disks.h"

/* A device has two labels at its start and two at its end.  These bytes of each
 * are its pairs and their checksum.
 */
#define LABEL_SIZE (UINT64_C (256) << 10)
#define LABEL_SKIP (UINT64_C (16) << 10)
#define LABEL_BYTES (UINT64_C (112) << 10)
#define LABEL_CHECKSUM 40

/* May 8 BYTES be the first of LABEL_BYTES? */
bool label_begins (const unsigned char *bytes);

/* Did ZFS write these LABEL_BYTES at OFFSET?  They change only for a moment. */
bool label_is_intact (unsigned char *bytes, uint64_t offset);

/* The LABEL_BYTES of a first label, with what vdev_validate of OpenZFS
 * reads.  It has no txg, so a search for pools ignores it.
 */
bool label_make (unsigned char *bytes, uint64_t pool, uint64_t leaf);

/* data_type_t of libnvpair; a label needs no others. */
enum nv_type {
  NV_NUMBER = 8,
  NV_STRING = 9,
  NV_NUMBERS = 16,
  NV_LIST = 19,
  NV_LISTS = 20,
};

struct nv_pair {
  struct tl_reader name, value;
  uint32_t type, n; /* N elements */
};

/* Take the head of a list, then its pairs until false, and the bytes of a
 * string.  Each sets FAILED of IN if the bytes are malformed.
 */
void nv_begin (struct tl_reader *in);
bool nv_next (struct tl_reader *in, struct nv_pair *pair);
struct tl_reader nv_string (struct tl_reader *in);

/* pool_state_t of OpenZFS. */
enum label_state {
  LABEL_ACTIVE,
  LABEL_EXPORTED,
  LABEL_DESTROYED,
  LABEL_SPARE,
  LABEL_CACHE,
};

/* A leaf of the label's top-level vdev. */
struct label_leaf {
  uint64_t guid;
  uint32_t child;
  bool volume;               /* its path is a twinlog volume's */
  bool distributed, offline; /* as in struct tl_leaf */
};

struct label {
  uint64_t state, txg, pool_guid, hostid;
  char name[POOL_NAME_SIZE], hostname[POOL_NAME_SIZE];
  uint64_t guid;             /* of this leaf */
  char path[DISK_PATH_SIZE]; /* by which ZFS last opened it; or empty */
  uint64_t vdevs;            /* top-level, with holes; 0: not known */
  uint64_t *holes;           /* top-level vdevs that were removed */
  unsigned n_holes;

  /* A label describes only its own top-level vdev. */
  uint32_t vdev, needed; /* as in struct tl_leaf */
  uint64_t least_size;   /* bytes; ZFS refuses a smaller leaf */
  bool log;
  struct label_leaf *leaves;
  unsigned n_leaves;
};

/* The result is the number of BYTES that the pairs take.  It is 0 if they are
 * malformed or incomplete; LABEL then needs no label_clear.
 */
size_t label_decode (const unsigned char *bytes, size_t length,
                     struct label *label);

/* Is LABEL better than BEST, which lies before it on the same device? */
bool label_supersedes (const struct label *label, const struct label *best);

void label_clear (struct label *label);

/* It is a spare's or a cache's, and names no pool. */
bool label_is_auxiliary (const struct label *label);

/* Fill in what one label says about the whole pool, except for LABEL. */
void label_describe (const struct label *label, struct labelled *pool);

enum tl_label label_says (const struct label *label);

struct sighting {
  struct label label;
  struct disk disk; /* PATH and WHOLE */
  uint64_t size;    /* bytes */
};

/* The result of scan_disks.  Of two devices with the same label the first is
 * used.
 */
void labels_assemble (const struct sighting *seen, unsigned n,
                      struct scan *scan);

#endif
