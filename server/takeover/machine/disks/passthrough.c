/* The codes are those of SAM-5, SPC-4 and the NVMe Base Specification.  No
 * command has less than the kernel's default timeout: that would start the
 * error recovery of a slow disk, which resets it.
 */
#include "machine/disks/passthrough.h"

#include "lib/clock.h"

#include <errno.h>
#include <poll.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define FEW 4   /* repeats after any error */
#define MANY 16 /* ... and after one that may pass, without a time limit */

/* Milliseconds. */
#define PAUSE 10 /* times the number of the repeat */
#define LONGEST_PAUSE 250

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

enum { /* ASC and ASCQ of a disk that will be ready without help */
       BECOMING_READY = 0x0401,
       IN_PROGRESS = 0x0407,
       IN_TRANSITION = 0x040a, /* a port changes its ALUA state */
       STARTING = 0x041a,
       CONFIGURING = 0x3e00,
};

#define DRIVER_SENSE 0x08

enum { /* host status */
       DID_NO_CONNECT = 0x01,
       DID_BAD_TARGET = 0x04,
       DID_TRANSPORT_FAILFAST = 0x0f,
       /* Older kernels derive these two from the disk's own answer. */
       DID_TARGET_FAILURE,
       DID_NEXUS_FAILURE,
};

enum { /* NVMe status */
       INVALID_OPCODE = 0x01,
       INVALID_FIELD,
       TRANSFER_ERROR = 0x04,
       ABORT_REQUESTED = 0x07,
       QUEUE_DELETED,
       NOT_CHANGEABLE = 0x10e,
       HOST_ID_FORMAT = 0x18,
       INTERRUPTED = 0x21,
       HOST_ID_MISSING = 0x27,
       NAMESPACE_NOT_READY = 0x82,
       NVME_CONFLICT,
       PATH_ERRORS = 0x300,
       ANA_LOSS, /* these three are answers of the controller */
       ANA_INACCESSIBLE,
       ANA_TRANSITION,
       STATUS_CODE = 0x7ff,
       DO_NOT_RETRY = 0x4000,
};

/* ---- Repeats ---- */

static bool
may_start (struct tries *tries, char *why)
{
  tries->passing = false;
  tries->sense = 0;
  if ((!tries->until || clock_milliseconds () < tries->until) &&
      (!tries->parent || getppid () == tries->parent))
    return true;
  snprintf (why, DISK_WHY, "its time is up");
  return false;
}

/* Pause, if the command that has failed may be sent once more. */
static bool
await_repeat (const struct tries *tries, int repeat)
{
  int pause = (int)earlier ((int64_t)PAUSE * repeat, LONGEST_PAUSE);
  int most = !tries->passing || tries->brief ? FEW
             : tries->until                  ? INT32_MAX
                                             : MANY;

  if (repeat >= most ||
      (tries->until && clock_milliseconds () + 2L * pause >= tries->until))
    return false;
  poll (NULL, 0, pause);
  return true;
}

/* The ioctl itself has failed.  NVMe has EINTR for a controller's reset. */
static enum outcome
judge_errno (const char *call, struct tries *tries, char *why)
{
  tries->lost |= errno == EINTR;
  tries->passing =
      errno == EINTR || errno == EAGAIN || errno == EBUSY || errno == ENOMEM;
  snprintf (why, DISK_WHY, "%s: %m", call);
  return OUTCOME_FAILED;
}

/* ---- SCSI ---- */

static bool
gets_ready (unsigned code)
{
  return code == BECOMING_READY || code == IN_PROGRESS ||
         code == IN_TRANSITION || code == STARTING || code == CONFIGURING;
}

/* The buffer is zero after the bytes that the disk has sent. */
static enum outcome
judge_sense (const unsigned char *sense, struct tries *tries, char *why)
{
  bool descriptor = sense[0] & 2, deferred = sense[0] & 1;
  unsigned key = sense[descriptor ? 1 : 2] & 15;
  const unsigned char *code = sense + (descriptor ? 2 : 12);

  snprintf (why, DISK_WHY, "%s (sense %02x/%02x/%02x)",
            key == NOT_READY ? "it is not ready" : "it reports an error", key,
            code[0], code[1]);
  tries->sense = key << 16 | code[0] << 8 | code[1];
  tries->lost |= !deferred && key == ABORTED_COMMAND;
  /* A deferred error is that of an earlier command; this one has not run. */
  tries->passing = deferred || key == UNIT_ATTENTION ||
                   key == ABORTED_COMMAND ||
                   (key == NOT_READY && gets_ready (tries->sense & 0xffff));
  if (!deferred && key == RECOVERED_ERROR)
    return OUTCOME_GOOD;
  return !deferred && key == ILLEGAL_REQUEST ? OUTCOME_ILLEGAL : OUTCOME_FAILED;
}

static enum outcome
judge_scsi (const sg_io_hdr_t *io, struct tries *tries, char *why)
{
  unsigned host = io->host_status;
  bool derived = io->status != GOOD &&
                 (host == DID_TARGET_FAILURE || host == DID_NEXUS_FAILURE);

  if ((host && !derived) || io->driver_status & 15 & ~DRIVER_SENSE) {
    snprintf (why, DISK_WHY,
              "transport error (host status %#x, driver status %#x)", host,
              io->driver_status);
    tries->lost = true;
    /* With these, the kernel has given the path up. */
    tries->passing = host != DID_NO_CONNECT && host != DID_BAD_TARGET &&
                     host != DID_TRANSPORT_FAILFAST &&
                     host != DID_TARGET_FAILURE && host != DID_NEXUS_FAILURE;
    return OUTCOME_FAILED;
  }
  if (io->status == RESERVATION_CONFLICT) {
    snprintf (why, DISK_WHY, CONFLICT);
    return OUTCOME_CONFLICT;
  }
  if (io->status == CHECK_CONDITION && (io->sbp[0] & 0x7c) == 0x70)
    return judge_sense (io->sbp, tries, why);
  if (io->status == GOOD)
    return OUTCOME_GOOD;
  tries->lost |= io->status == TASK_ABORTED;
  tries->passing = io->status == BUSY || io->status == TASK_SET_FULL ||
                   io->status == TASK_ABORTED;
  snprintf (why, DISK_WHY, "%s (SCSI status %#x)",
            tries->passing ? "it stays busy" : "it reports an error",
            io->status);
  return OUTCOME_FAILED;
}

enum outcome
passthrough_scsi (int fd, struct scsi_command *command, struct tries *tries,
                  char why[DISK_WHY])
{
  for (int repeat = 0; may_start (tries, why); repeat++) {
    unsigned char sense[96] = {0};
    sg_io_hdr_t io = {.interface_id = 'S',
                      .cmdp = command->cdb,
                      .cmd_len = command->cdb_length,
                      .dxfer_direction = command->length == 0 ? SG_DXFER_NONE
                                         : command->writes ? SG_DXFER_TO_DEV
                                                           : SG_DXFER_FROM_DEV,
                      .dxferp = command->data,
                      .dxfer_len = command->length,
                      .sbp = sense,
                      .mx_sb_len = sizeof sense,
                      .timeout = tries->aborts ? ABORT_TIMEOUT : 0};
    enum outcome outcome = ioctl (fd, SG_IO, &io) == 0
                               ? judge_scsi (&io, tries, why)
                               : judge_errno ("SG_IO", tries, why);

    command->received =
        (unsigned)io.resid <= command->length ? command->length - io.resid : 0;
    if (outcome != OUTCOME_FAILED || !await_repeat (tries, repeat))
      return outcome;
  }
  return OUTCOME_FAILED;
}

/* ---- NVMe ---- */

static enum outcome
judge_nvme (int status, struct tries *tries, char *why)
{
  int code = status & STATUS_CODE;
  bool of_path = (code & ~0xff) == PATH_ERRORS;
  bool lost = code == TRANSFER_ERROR || code == ABORT_REQUESTED ||
              code == QUEUE_DELETED ||
              (of_path && (code < ANA_LOSS || code > ANA_TRANSITION));

  if (status == 0)
    return OUTCOME_GOOD;
  snprintf (why, DISK_WHY, "it reports an error (NVMe status %#x)", status);
  tries->lost |= lost;
  tries->passing =
      !(status & DO_NOT_RETRY) &&
      (lost || of_path || code == INTERRUPTED || code == NAMESPACE_NOT_READY);
  switch (code) {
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

enum outcome
passthrough_nvme (int fd, bool admin, struct nvme_passthru_cmd command,
                  struct tries *tries, char why[DISK_WHY])
{
  unsigned long request = admin ? NVME_IOCTL_ADMIN_CMD : NVME_IOCTL_IO_CMD;

  command.timeout_ms = tries->aborts ? ABORT_TIMEOUT : 0;
  for (int repeat = 0; may_start (tries, why); repeat++) {
    int status = ioctl (fd, request, &command);
    enum outcome outcome = status < 0
                               ? judge_errno ("NVMe passthrough", tries, why)
                               : judge_nvme (status, tries, why);

    if (outcome != OUTCOME_FAILED || !await_repeat (tries, repeat))
      return outcome;
  }
  return OUTCOME_FAILED;
}
