/* One SCSI or NVMe command, through the kernel's ioctl.  A call may wait where
 * it cannot be killed, so only child processes make it.  Any thread.
 */
#ifndef TWINLOG_CLIENT_DISKS_PASSTHROUGH_H
#define TWINLOG_CLIENT_DISKS_PASSTHROUGH_H

#include "disks/disks.h"

#include <linux/nvme_ioctl.h>

#define CONFLICT "reservation conflict"
#define NO_HOST_ID                                                             \
  "its controller has no NVMe host identifier; set one as in "                 \
  "twinlog-takeover(7)"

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

/* Both repeat a command while the disk asks for that.  WHY is for people. */
enum outcome passthrough_scsi (int fd, struct scsi_command *command,
                               char why[DISK_WHY]);
enum outcome passthrough_nvme (int fd, bool admin,
                               struct nvme_passthru_cmd command,
                               char why[DISK_WHY]);

#endif
