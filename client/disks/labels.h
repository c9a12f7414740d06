/* The ZFS label of one device, as bytes (label_bytes.c) and as text (labels.c),
 * and the pools that the labels of many devices describe (leaves.c).  Pure.
 */
#ifndef TWINLOG_CLIENT_DISKS_LABELS_H
#define TWINLOG_CLIENT_DISKS_LABELS_H

#include "disks/disks.h"

#include <stdio.h>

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

/* Print the numbers, strings and lists as `zdb -l` does.  False if malformed.
 */
bool label_print (const unsigned char *bytes, size_t length, FILE *out);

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
  bool volume; /* its path is a twinlog volume's */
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
  bool log;
  struct label_leaf *leaves;
  unsigned n_leaves;
};

enum label_parsed { LABEL_NONE, LABEL_FOUND, LABEL_MALFORMED };

/* TEXT is the output of `zdb -l`.  If the four labels of the device differ, the
 * result is the newest of those that belong with the first.  LABEL needs
 * label_clear only with LABEL_FOUND.
 */
enum label_parsed label_parse (const char *text, struct label *label);

void label_clear (struct label *label);

/* It is a spare's or a cache's, and names no pool. */
bool label_is_auxiliary (const struct label *label);

/* Fill in what one label says about the whole pool, except for LABEL. */
void label_describe (const struct label *label, struct labelled *pool);

enum tl_label label_says (const struct label *label);

struct sighting {
  struct label label;
  struct disk disk; /* PATH and WHOLE */
};

/* The result of scan_disks.  Of two devices with the same label the first is
 * used.
 */
void labels_assemble (const struct sighting *seen, unsigned n,
                      struct scan *scan);

#endif
