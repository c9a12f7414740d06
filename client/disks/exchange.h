/* One reservation command for one disk, as a sequence of programs.  scsi.c and
 * nvme.c choose each program from the result of the one before; reservation.c
 * runs them.
 */
#ifndef TWINLOG_CLIENT_DISKS_EXCHANGE_H
#define TWINLOG_CLIENT_DISKS_EXCHANGE_H

#include "disks/block.h"
#include "disks/disks.h"
#include "lib/run.h"

/* The command of reservation_supported. */
#define RESERVATION_PROBE ((enum reservation_command) (RESERVATION_CLEAR + 1))

#define EXCHANGE_WORDS 16

/* For WHY. */
#define CONFLICT "reservation conflict"
#define UNSUPPORTED "it does not support persistent reservations"
#define WRONG_TYPE "it lacks \"write exclusive, registrants only\" reservations"

struct exchange {
  const char *disk;
  enum block_kind kind;
  enum reservation_command command;
  struct reservation_keys keys;
  char own[24], peer[24]; /* the keys, as arguments */

  const char *argv[EXCHANGE_WORDS];
  int step;            /* of scsi.c or nvme.c */
  unsigned repeats;    /* after unit attentions and changes between two reads */
  uint32_t generation; /* of the keys in FACTS */

  /* The result.  It is TL_RESULT_FAILED until a step sets another. */
  enum tl_result result;
  struct tl_keys_facts facts;
  char why[DISK_WHY]; /* if empty, the last program's message is used */
};

/* Each sets the next program of RUN, whose CONTEXT is the exchange.  The THEN
 * functions return false if the exchange has ended.
 */
void scsi_begin (struct run *run);
bool scsi_then (struct run *run);
void nvme_begin (struct run *run);
bool nvme_then (struct run *run);

/* The next program has these WORDS, which end with NULL, and then the disk. */
void exchange_next (struct run *run, const char *const *words);

/* End it with RESULT; WHY may be NULL.  Returns false. */
bool exchange_end (struct exchange *exchange, enum tl_result result,
                   const char *why);

/* End it because the output of RUN makes no sense.  Returns false. */
bool exchange_unknown (const struct run *run);

/* Say how the program of RUN has failed. */
void exchange_explain (struct exchange *exchange, const struct run *run);

#endif
