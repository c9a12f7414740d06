/* One SCSI or NVMe command, through the kernel's ioctl.  A call may wait where
 * it cannot be killed, so only child processes make it.  Any thread.
 */
#ifndef TWINLOG_MACHINE_DISKS_PASSTHROUGH_H
#define TWINLOG_MACHINE_DISKS_PASSTHROUGH_H

#include "machine/disks/disks.h"

#include <linux/nvme_ioctl.h>
#include <sys/types.h>

#define ABORT_TIMEOUT 300000 /* milliseconds */

#define CONFLICT "reservation conflict"
#define NO_HOST_ID                                                             \
  "its controller has no NVMe host identifier; set one as in "                 \
  "twinlog-guide(7)"

enum outcome {
  OUTCOME_GOOD,
  OUTCOME_CONFLICT,
  OUTCOME_ILLEGAL, /* the disk lacks the command, or one of its options */
  OUTCOME_FAILED,  /* the command may or may not have taken effect */
};

struct scsi_command {
  unsigned char cdb[16], cdb_length;
  bool writes;
  void *data;
  unsigned length;
  unsigned received; /* the result, in bytes */
};

/* How a command is repeated.  All zeroes: for about a second. */
struct tries {
  int64_t until; /* by clock_milliseconds; no command starts later */
  pid_t parent;  /* ... nor after this parent of the process has exited */
  bool brief;    /* a few times, since another path may work */
  bool aborts;   /* it is an abort, or may wait for one: ABORT_TIMEOUT */

  /* The result. */
  bool lost;      /* set if a command may have run without an answer */
  bool passing;   /* it has failed with an error that may pass */
  unsigned sense; /* 0xKKCCQQ: the key, ASC and ASCQ */
};

/* Both repeat a command that fails: a few times, or as TRIES allows if the
 * error may pass.  WHY is for people.
 */
enum outcome passthrough_scsi (int fd, struct scsi_command *command,
                               struct tries *tries, char why[DISK_WHY]);
enum outcome passthrough_nvme (int fd, bool admin,
                               struct nvme_passthru_cmd command,
                               struct tries *tries, char why[DISK_WHY]);

#endif
