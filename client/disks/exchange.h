/* One reservation command for one disk, with its fallbacks. */
#ifndef TWINLOG_CLIENT_DISKS_EXCHANGE_H
#define TWINLOG_CLIENT_DISKS_EXCHANGE_H

#include "disks/block.h"
#include "disks/passthrough.h"

#include <stdio.h>

/* The command of reservation_supported. */
#define RESERVATION_PROBE ((enum reservation_command) (RESERVATION_CLEAR + 1))

/* For WHY. */
#define UNSUPPORTED "it does not support persistent reservations"
#define WRONG_TYPE "it lacks \"write exclusive, registrants only\" reservations"
#define MALFORMED "its answer is incomplete or malformed"

struct exchange {
  const char *disk;
  enum block_kind kind;
  enum reservation_command command;
  struct reservation_keys keys;
  int64_t limit; /* milliseconds */

  /* The result. */
  enum outcome outcome;
  bool hung;   /* LIMIT has passed */
  bool absent; /* it has no path that can be opened */
  struct tl_keys_facts facts;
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

static inline bool
exchange_changes (const struct exchange *exchange)
{
  return exchange->command != RESERVATION_READ &&
         exchange->command != RESERVATION_PROBE;
}

/* batch.c: carry out all N at once, by ioctl. */
void batch_run (struct exchange *const *exchanges, unsigned n);

/* scsi.c and nvme.c, for the threads of a batch.  FD is a path to the disk. */
enum outcome scsi_exchange (int fd, struct exchange *exchange);
enum outcome nvme_exchange (int fd, struct exchange *exchange);

/* multipath.c: what a batch cannot do for N multipath devices of SCSI disks: a
 * change, or the rest of a probe.
 */
void multipath_run (struct exchange *const *exchanges, unsigned n);

#endif
