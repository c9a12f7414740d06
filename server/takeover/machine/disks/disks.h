/* The shared disks: their ZFS labels (labels.c, scan.c) and their persistent
 * reservations (reservation.c).  Nothing here decides;
 * server/takeover/rules/takeover.h does.  No function waits longer than its
 * LIMIT, in milliseconds, for disks that hang, except that the cache mode of a
 * disk has a LIMIT of its own, and that reservation_hurry may ask again.  One
 * thread.
 */
#ifndef TWINLOG_MACHINE_DISKS_DISKS_H
#define TWINLOG_MACHINE_DISKS_DISKS_H

#include "rules/takeover.h"

#include <stdlib.h>

#define SCAN_LIMIT 8000  /* milliseconds for the labels of all disks */
#define DISK_LIMIT 15000 /* ... for a command to a disk */

#define POOL_NAME_SIZE 256
#define DISK_PATH_SIZE 512
#define DISK_WHY 256

#define SAME_HOST                                                              \
  "both machines have the same NVMe host identifier; write a new UUID to "     \
  "/etc/nvme/hostid on one, and connect again"

/* One leaf vdev of a pool. */
struct disk {
  uint64_t guid;
  char path[DISK_PATH_SIZE];  /* has the label; in the search path; or empty */
  char whole[DISK_PATH_SIZE]; /* the disk or multipath device that PATH is on */
  char twin[32]; /* another path to WHOLE in the search path, such as sdc */
  char why[DISK_WHY]; /* how the last command failed, for people */
  bool same_host;     /* RESERVATION_READ: it takes this machine for the peer */
  bool no_abort; /* the last RESERVATION_PREEMPT was done without the abort */
  bool no_aptpl; /* ... and RESERVATION_REGISTER not to survive a power loss */
};

/* A pool, as the labels describe it. */
struct labelled {
  uint64_t guid;
  char name[POOL_NAME_SIZE];
  uint64_t txg; /* of the newest label, which the next three are from */
  enum tl_label label;
  uint64_t hostid;
  char hostname[POOL_NAME_SIZE];
  /* From scan_log, LABEL is unknown, and TXG, HOSTID, HOSTNAME and this are
   * from the log's label.
   */
  enum tl_label log_label;
  struct tl_label_entry log; /* only from scan_log */
  struct tl_layout layout;   /* only from scan_disks */
  /* Two arrays in the same order, without leaves on a twinlog volume.  The scan
   * sets the fields from VDEV to LOG.
   */
  struct disk *disks;
  struct tl_leaf *leaves;
  unsigned n;
};

struct scan {
  struct labelled *pools;
  unsigned n;
  uint64_t *destroyed; /* GUIDs, only from scan_disks */
  unsigned n_destroyed;
};

/* The pools that have their log on DEVICE or one of its partitions, without
 * their disks.  A log that was removed, or a destroyed pool, is none.  False if
 * the device did not answer, with WHY.
 */
bool scan_log (const char *device, int64_t limit, struct scan *scan,
               char why[DISK_WHY]);

/* All pools with a label on a device in SEARCH: directories or devices, with
 * blanks between them.  A disk counts once, however many names and paths it
 * has.  With REREAD the kernel first reads the partition tables of idle disks
 * again, which the other machine may have written.  Spares and caches, whose
 * labels name no pool, are in an entry with GUID 0.  A disk that hangs takes
 * all of LIMIT, unless silence.h knows it, and is not found.
 */
void scan_disks (const char *search, bool reread, int64_t limit,
                 struct scan *scan);

static inline void
scan_clear (struct scan *scan)
{
  for (unsigned i = 0; i < scan->n; i++) {
    free (scan->pools[i].disks);
    free (scan->pools[i].leaves);
    free (scan->pools[i].layout.entries);
  }
  free (scan->pools);
  free (scan->destroyed);
  *scan = (struct scan){0};
}

static inline bool
scan_has_pool (const struct scan *scan, uint64_t guid)
{
  for (unsigned i = 0; i < scan->n; i++)
    if (scan->pools[i].guid == guid)
      return true;
  return false;
}

/* Can PATH be read? */
enum tl_fact probe_device (const char *path, int64_t limit);

/* Read from each data disk of POOL, and set READABLE of all leaves. */
void probe_disks (struct labelled *pool, int64_t limit);

enum reservation_command {
  RESERVATION_READ, /* sets READ and KEYS of the leaf */
  /* On every path that works, with APTPL if the disk has it.  The kernel then
   * knows of the disk's write cache.
   */
  RESERVATION_REGISTER,
  /* The peer's key; and abort, if the disk can.  Done only once the disk has
   * ended the command, which may outlast LIMIT: see reservation_is_aborting.
   */
  RESERVATION_PREEMPT,
  RESERVATION_RESERVE, /* type 5; done if the reservation is ours already */
  RESERVATION_CLEAR,
  /* The peer's key, without an abort.  Done if there is no such key, and
   * refused if the peer holds the reservation.
   */
  RESERVATION_EVICT,
};

struct reservation_keys {
  uint64_t own, peer;
};

/* Send COMMAND to all disks of POOL for which USE is true, at once, and again
 * after an error that may pass.  Leaves on one disk share one command.  Sets
 * their RESULTS, and no others; TL_RESULT_REFUSED is a reservation conflict.
 */
void reservation_send (enum reservation_command command,
                       struct reservation_keys keys, struct labelled *pool,
                       const bool *use, int64_t limit, enum tl_result *results);

/* The same, but a read or a registration waits for a disk that is known to hang
 * (silence.h) only if the other disks do not suffice for fence and import.
 */
void reservation_hurry (enum reservation_command command,
                        struct reservation_keys keys, struct labelled *pool,
                        const bool *use, int64_t limit,
                        enum tl_result *results);

/* May any disk still be aborting the peer's writes for a process with these
 * KEYS, alive or not?  The disk does not tell: the peer's key goes first.  True
 * from before the command is sent until it has returned.  If its answer was
 * lost, true for five more minutes, unless that path answers again or a read
 * shows the peer's key.  While the command runs, other changes to the disk wait
 * for it, within their limits.  Asks no disk.
 */
bool reservation_is_aborting (struct reservation_keys keys);

/* For the disks of POOL whose leaves show this machine's key: multipathd learns
 * the key again, and new paths get the right cache mode.  Changes no key.
 */
void reservation_tend (struct reservation_keys keys,
                       const struct labelled *pool, int64_t limit);

/* For the disks of POOL that were found, before any import: the kernel sends
 * flushes unless a disk says that it has no write cache.  Needs no key.
 */
void reservation_keep_flushes (const struct labelled *pool, int64_t limit);

/* Could each disk of POOL that was found be fenced?  Changes nothing.  If not,
 * WHY names the first disk and the cause; no such pool may be reserved.  A disk
 * that hangs or fails is no such cause: the read of its keys shows that it is
 * missing.
 */
bool reservation_supported (struct labelled *pool, int64_t limit,
                            char why[DISK_WHY]);

#endif
