/* One reservation command for one disk, with its fallbacks. */
#ifndef TWINLOG_MACHINE_DISKS_EXCHANGE_H
#define TWINLOG_MACHINE_DISKS_EXCHANGE_H

#include "lib/block.h"
#include "machine/disks/passthrough.h"

#include <stdio.h>

/* Commands that only server/takeover/machine/disks uses. */
#define OWN_COMMAND(n) ((enum reservation_command) (RESERVATION_EVICT + (n)))
#define COMMAND_PROBE OWN_COMMAND (1) /* of reservation_supported */
#define COMMAND_TEND OWN_COMMAND (2)  /* sets CACHED and NO_APTPL */
#define COMMAND_WRITE_BACK                                                     \
  OWN_COMMAND (3)                         /* write_cache_assume on each path   \
                                           */
#define COMMAND_RESCAN OWN_COMMAND (4)    /* each path that is ready */
#define COMMAND_ASK_CACHE OWN_COMMAND (5) /* sets CACHED */

/* For WHY. */
#define UNSUPPORTED "it does not support persistent reservations"
#define WRONG_TYPE "it lacks \"write exclusive, registrants only\" reservations"
#define ABORT_RUNS "it is still aborting the peer's writes"
#define MALFORMED "its answer is incomplete or malformed"

struct exchange {
  const char *disk;
  enum block_kind kind;
  enum reservation_command command;
  struct reservation_keys keys;
  int64_t limit; /* milliseconds */

  /* On one path, in a thread of the batch. */
  struct block path; /* empty for a regular file */
  int fd;
  struct tries tries;

  /* The result. */
  enum outcome outcome;
  bool hung;   /* LIMIT has passed */
  bool absent; /* it has no path that can be opened */
  bool no_abort, no_aptpl, same_host;
  bool cached; /* the disk says that it has a write cache */
  struct tl_keys_facts facts;
  struct blocks left_out; /* the paths on which a registration has failed */
  char why[DISK_WHY];
};

static inline enum outcome
exchange_fail (struct exchange *exchange, const char *why)
{
  snprintf (exchange->why, DISK_WHY, "%s", why);
  return exchange->outcome = OUTCOME_FAILED;
}

/* It is known that the disk cannot be fenced. */
static inline enum outcome
exchange_unfit (struct exchange *exchange, const char *why)
{
  exchange_fail (exchange, why);
  return exchange->outcome = OUTCOME_ILLEGAL;
}

/* Which paths of a multipath device get a command. */
enum spread {
  SPREAD_ASK,   /* all, and the first answer counts */
  SPREAD_ONE,   /* one after the other, until one has succeeded */
  SPREAD_EVERY, /* all that work */
};

enum spread exchange_spread (const struct exchange *exchange);

/* batch.c: carry out all N at once, by ioctl.  They have the same command. Free
 * LEFT_OUT.AT of each. */
void batch_run (struct exchange *const *exchanges, unsigned n);

/* ---- For the threads of a batch ---- */

/* command.c: carry out the command on this path. */
enum outcome exchange_on_path (struct exchange *exchange);

/* After RESERVATION_PREEMPT, if an answer was lost on this path: wait until the
 * path answers again, for minutes.
 */
void exchange_linger (struct exchange exchange);

/* What scsi.c and nvme.c provide. */
struct protocol {
  enum outcome (*read) (struct exchange *); /* sets FACTS */
  enum outcome (*probe) (struct exchange *);
  enum outcome (*add_key) (struct exchange *);   /* sets NO_APTPL */
  enum outcome (*renew_key) (struct exchange *); /* a conflict without one */
  enum outcome (*reserve) (struct exchange *);
  enum outcome (*preempt) (struct exchange *, bool aborts);
  enum outcome (*clear) (struct exchange *);
  /* Only for disks that may ignore a preemption by the holder. */
  enum outcome (*release) (struct exchange *);
};

extern const struct protocol scsi_protocol, nvme_protocol;

const struct protocol *exchange_protocol (const struct exchange *exchange);

enum outcome scsi_test_ready (struct exchange *exchange);
enum outcome scsi_ask_cache (struct exchange *exchange); /* sets CACHED */

/* Sets NO_APTPL if the disk does not offer it. */
enum outcome scsi_ask_aptpl (struct exchange *exchange);

/* ---- For the caller of a batch ---- */

/* multipath.c, for N multipath devices of SCSI disks.  The first is the rest of
 * a probe.  With the second, multipathd learns the key of each device whose
 * OUTCOME is good.
 */
void multipath_check_key_file (struct exchange *const *exchanges, unsigned n);
void multipath_tell (struct exchange *const *exchanges, unsigned n);

/* The device stops using LEFT_OUT until multipathd has registered them. */
void multipath_fail_paths (const struct exchange *exchange);

/* write_cache.c: does the kernel drop the flushes for this path, or for any
 * path of this SCSI disk?
 */
bool write_cache_denied (struct block path);
bool write_cache_in_doubt (const char *disk);

/* The kernel sends flushes to PATH from now on. */
bool write_cache_assume (struct block path);

/* The same for all paths, maps and partitions of each disk whose OUTCOME is
 * good, and that has a cache.  A failure changes OUTCOME.
 */
void write_cache_mend (struct exchange *const *exchanges, unsigned n);

#endif
