/* The codes are those of SAM-5, SPC-4 and the NVMe Base Specification.  Each
 * command has the kernel's default timeout: a shorter one would start the error
 * recovery of a slow disk, which resets it.
 */
#include "disks/passthrough.h"

#include <poll.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <sys/ioctl.h>

#define REPEATS 16
#define PAUSE 10 /* milliseconds, times the number of the repeat */

enum { /* SCSI status */
       GOOD,
       CHECK_CONDITION = 0x02,
       BUSY = 0x08,
       RESERVATION_CONFLICT = 0x18,
       TASK_SET_FULL = 0x28,
       TASK_ABORTED = 0x40,
};

enum { /* sense key */
       RECOVERED_ERROR = 1,
       NOT_READY,
       ILLEGAL_REQUEST = 5,
       UNIT_ATTENTION,
       ABORTED_COMMAND = 11,
};

#define IN_TRANSITION 0x040a /* ASC and ASCQ: a port changes its ALUA state */
#define DRIVER_SENSE 0x08

/* Older kernels derive these two host statuses from the disk's own answer. */
#define DID_TARGET_FAILURE 0x10
#define DID_NEXUS_FAILURE 0x11

enum { /* NVMe status */
       INVALID_OPCODE = 0x01,
       INVALID_FIELD,
       NOT_CHANGEABLE = 0x10e,
       HOST_ID_FORMAT = 0x18,
       INTERRUPTED = 0x21,
       HOST_ID_MISSING = 0x27,
       NAMESPACE_NOT_READY = 0x82,
       NVME_CONFLICT,
       PATH_ERRORS = 0x300,
       STATUS_CODE = 0x7ff,
       DO_NOT_RETRY = 0x4000,
};

/* The buffer is zero after the bytes that the disk has sent. */
static enum outcome
judge_sense (const unsigned char *sense, bool *again, char *why)
{
  bool descriptor = sense[0] & 2, deferred = sense[0] & 1;
  unsigned key = sense[descriptor ? 1 : 2] & 15;
  const unsigned char *code = sense + (descriptor ? 2 : 12);

  snprintf (why, DISK_WHY, "%s (sense %02x/%02x/%02x)",
            key == NOT_READY ? "it is not ready" : "it reports an error", key,
            code[0], code[1]);
  /* A deferred error is that of an earlier command; this one has not run. */
  *again = deferred || key == UNIT_ATTENTION || key == ABORTED_COMMAND ||
           (key == NOT_READY && (code[0] << 8 | code[1]) == IN_TRANSITION);
  if (!deferred && key == RECOVERED_ERROR)
    return OUTCOME_GOOD;
  return !deferred && key == ILLEGAL_REQUEST ? OUTCOME_ILLEGAL : OUTCOME_FAILED;
}

static enum outcome
judge_scsi (const sg_io_hdr_t *io, bool *again, char *why)
{
  bool derived = io->status != GOOD && (io->host_status == DID_TARGET_FAILURE ||
                                        io->host_status == DID_NEXUS_FAILURE);

  if ((io->host_status && !derived) || io->driver_status & 15 & ~DRIVER_SENSE) {
    snprintf (why, DISK_WHY,
              "transport error (host status %#x, driver status %#x)",
              io->host_status, io->driver_status);
    return OUTCOME_FAILED;
  }
  if (io->status == RESERVATION_CONFLICT) {
    snprintf (why, DISK_WHY, CONFLICT);
    return OUTCOME_CONFLICT;
  }
  if (io->status == CHECK_CONDITION && (io->sbp[0] & 0x7c) == 0x70)
    return judge_sense (io->sbp, again, why);
  if (io->status == GOOD)
    return OUTCOME_GOOD;
  *again = io->status == BUSY || io->status == TASK_SET_FULL ||
           io->status == TASK_ABORTED;
  snprintf (why, DISK_WHY, "%s (SCSI status %#x)",
            *again ? "it stays busy" : "it reports an error", io->status);
  return OUTCOME_FAILED;
}

enum outcome
passthrough_scsi (int fd, struct scsi_command *command, char why[DISK_WHY])
{
  for (int repeat = 0;; poll (NULL, 0, PAUSE * repeat++)) {
    unsigned char sense[96] = {0};
    sg_io_hdr_t io = {.interface_id = 'S',
                      .cmdp = command->cdb,
                      .cmd_len = command->cdb_length,
                      .dxfer_direction =
                          command->writes ? SG_DXFER_TO_DEV : SG_DXFER_FROM_DEV,
                      .dxferp = command->data,
                      .dxfer_len = command->length,
                      .sbp = sense,
                      .mx_sb_len = sizeof sense};
    enum outcome outcome;
    bool again = false;

    if (ioctl (fd, SG_IO, &io) != 0) {
      snprintf (why, DISK_WHY, "SG_IO: %m");
      return OUTCOME_FAILED;
    }
    outcome = judge_scsi (&io, &again, why);
    command->received =
        (unsigned)io.resid <= command->length ? command->length - io.resid : 0;
    if (!again || repeat == REPEATS)
      return outcome;
  }
}

static bool
is_transient (int status)
{
  int code = status & STATUS_CODE;

  return status > 0 && !(status & DO_NOT_RETRY) &&
         (code == INTERRUPTED || code == NAMESPACE_NOT_READY ||
          (code & ~0xff) == PATH_ERRORS);
}

enum outcome
passthrough_nvme (int fd, bool admin, struct nvme_passthru_cmd command,
                  char why[DISK_WHY])
{
  unsigned long request = admin ? NVME_IOCTL_ADMIN_CMD : NVME_IOCTL_IO_CMD;
  int status, repeat = 0;

  while (is_transient (status = ioctl (fd, request, &command)) &&
         repeat < REPEATS)
    poll (NULL, 0, PAUSE * repeat++);
  if (status == 0)
    return OUTCOME_GOOD;
  if (status < 0) {
    snprintf (why, DISK_WHY, "NVMe passthrough: %m");
    return OUTCOME_FAILED;
  }
  snprintf (why, DISK_WHY, "it reports an error (NVMe status %#x)", status);
  switch (status & STATUS_CODE) {
  case NVME_CONFLICT:
    snprintf (why, DISK_WHY, CONFLICT);
    return OUTCOME_CONFLICT;
  case HOST_ID_MISSING:
    snprintf (why, DISK_WHY, NO_HOST_ID);
    return OUTCOME_FAILED;
  case INVALID_OPCODE:
  case INVALID_FIELD:
  case NOT_CHANGEABLE:
  case HOST_ID_FORMAT:
    return OUTCOME_ILLEGAL;
  default:
    return OUTCOME_FAILED;
  }
}
