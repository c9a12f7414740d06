/* twinlog-arbiter-disk.  The rules are in arbiter/rules/ballot.h; these
 * files do the I/O.  One thread.
 */
#ifndef TWINLOG_ARBITER_ARBITER_H
#define TWINLOG_ARBITER_ARBITER_H

#include "lib/clock.h"
#include "table.h"

#include "arbiter/rules/format.h"

#include <limits.h>
#include <sys/types.h>

/* Exit statuses. */
#define ARBITER_DONE 0
#define ARBITER_LOST 1     /* cas */
#define ARBITER_DEGRADED 1 /* status */
#define ARBITER_UNKNOWN 2

#define ARBITER_SCRATCH "arbiter-test" /* the volume of a test */
#define ARBITER_LINE 2048
#define ARBITER_MOVED                                                          \
  "moved; on this machine, rescan its disk and run blockdev --rereadpt "       \
  "(multipath: kpartx -u)"
#define ARBITER_DAMAGED                                                        \
  "the GPT of its disk is damaged; repair it as in twinlog-guide(7)"

struct setup {
  const char *volume, *node;
  const char *disks[TL_BALLOT_DISKS];
  unsigned count;
  const char *locks; /* the directory of the lock file; NULL: the default */
  int64_t until;     /* by clock_since_boot */
};

/* common.c */

/* Print one line, and exit with ARBITER_UNKNOWN. */
void arbiter_fail (const char *format, ...)
    __attribute__ ((noreturn, format (printf, 1, 2)));
uint64_t arbiter_random (void);

/* lock.c: rule A3, and the bound of A4.  A fork inherits no lock. */

struct lock {
  int fd;
  uint64_t writer;
  char path[PATH_MAX];
};

void lock_open (struct lock *lock, const struct setup *setup);
void lock_take (const struct lock *lock, const struct setup *setup);
/* Take one of the few places for the processes that use DISK. */
bool lock_place (const struct lock *lock, const char *disk);

/* device.c.  All return -1 with errno after a failure. */

int device_open (const char *path, int flags);
/* The blocks, until the next call; or NULL. */
const unsigned char *device_read (int fd, unsigned first, unsigned n);
[[nodiscard]] int device_write_entry (int fd,
                                      const struct tl_ballot_entry *entry);
/* If HEADER is NULL, erase the header. */
[[nodiscard]] int device_write_header (int fd,
                                       const struct tl_ballot_header *header);

/* worker.c: the process that serves one disk. */

struct order {
  unsigned number;
  int64_t until; /* do not begin a write later */
  struct tl_ballot_entry step;
  uint64_t since[TL_BALLOT_DISKS]; /* for struct tl_visit */
};

struct reply {
  unsigned number; /* of the order */
  int error;       /* errno, with TL_DISK_FAILED */
  bool unchecked;  /* its partition table was out of reach */
  struct tl_sight sight;
};

/* The socket for orders and replies. */
int worker_start (const struct lock *lock, const char *volume,
                  const char *disk);

/* steps.c */

struct disk_run {
  const struct setup *setup;
  struct lock lock;
  int sockets[TL_BALLOT_DISKS]; /* -1: the disk takes no part */
  int errors[TL_BALLOT_DISKS];  /* of this step */
  bool unchecked[TL_BALLOT_DISKS];
  unsigned number; /* of this step */
  char unwritable[ARBITER_LINE];
  struct tl_ballot ballot;
};

/* Carry TASK out on all disks but SPARED, which may be NULL. */
enum tl_ballot_next run_task (struct disk_run *run, const struct setup *setup,
                              struct tl_ballot_task task, const char *spared);

/* report.c */

/* The disks that have failed in this step, and why. */
void report_disks (const struct disk_run *run, char line[ARBITER_LINE]);
/* Why there is no answer. */
void report_failure (const struct disk_run *run, enum tl_ballot_next end,
                     char line[ARBITER_LINE]);
int report_status (const struct setup *setup, bool json);

/* prepare.c */

void prepare_init (const struct setup *setup, bool dry_run);
void prepare_add (const struct setup *setup, const char *disk);
void prepare_erase (const struct setup *setup, const char *disk, bool forced);

#endif
