/* Reservations of NVMe namespaces: NVMe Base Specification, "Reservations". */
#include "disks/exchange.h"

#include "disks/answers.h"
#include "lib/allocate.h"

#include <endian.h>
#include <string.h>
#include <sys/ioctl.h>

#define PAGE 4096

enum { IDENTIFY = 0x06, GET_FEATURES = 0x0a };
enum { REGISTER = 0x0d, REPORT, ACQUIRE = 0x11, RELEASE = 0x15 };

/* Command dword 10. */
#define REPLACE_ANY (2 | 8) /* RREGA and IEKEY */
#define LASTING (3U << 30)  /* CPTPL */
#define RESERVE (NVME_TYPE << 8)
#define PREEMPT (RESERVE | 1)
#define PREEMPT_ABORT (RESERVE | 2)
#define CLEAR 1
#define CONTROLLER 1 /* CNS */
#define HOST_ID 0x81 /* the feature */

struct target {
  int fd;
  uint32_t nsid;
  struct exchange *exchange;
};

static enum outcome
submit (struct target to, uint8_t opcode, uint32_t dword10, uint32_t dword11,
        void *data, uint32_t length)
{
  return passthrough_nvme (to.fd, opcode == IDENTIFY || opcode == GET_FEATURES,
                           (struct nvme_passthru_cmd){.opcode = opcode,
                                                      .nsid = to.nsid,
                                                      .addr = (uintptr_t)data,
                                                      .data_len = length,
                                                      .cdw10 = dword10,
                                                      .cdw11 = dword11},
                           to.exchange->why);
}

/* EXTENDED is for host identifiers of 128 bits. */
static enum outcome
report (struct target to, bool extended)
{
  for (uint32_t length = PAGE, needed;; length = needed) {
    unsigned char *data = allocate (length, 1);
    enum outcome outcome =
        submit (to, REPORT, length / 4 - 1, extended, data, length);
    bool parsed = answer_nvme_report (data, length, extended, to.exchange->keys,
                                      &to.exchange->facts);

    needed = 64 * (1 + (data[5] | data[6] << 8));
    free (data);
    if (outcome != OUTCOME_GOOD || parsed)
      return outcome;
    if (needed <= length)
      return exchange_fail (to.exchange, MALFORMED);
  }
}

/* With RHII, bit 18 of CTRATT, a controller refuses a host whose identifier is
 * 0.  Linux sets none on PCIe.
 */
static bool
lacks_host_id (struct target to)
{
  unsigned char data[PAGE] = {0};
  uint64_t id[2] = {0};
  bool told = false;

  to.nsid = 0;
  if (submit (to, IDENTIFY, CONTROLLER, 0, data, PAGE) != OUTCOME_GOOD ||
      !(data[98] & 4))
    return false;
  for (unsigned extended = 0; extended < 2 && !id[0]; extended++)
    told |= submit (to, GET_FEATURES, HOST_ID, extended, id, 8 << extended) ==
            OUTCOME_GOOD;
  return told && !id[0] && !id[1];
}

static enum outcome
probe (struct target to)
{
  unsigned char data[PAGE] = {0};
  enum outcome outcome = submit (to, IDENTIFY, 0, 0, data, PAGE);

  if (outcome != OUTCOME_GOOD)
    return outcome;
  if (!(data[31] & 1 << NVME_TYPE)) /* RESCAP */
    return exchange_unfit (to.exchange, WRONG_TYPE);
  return lacks_host_id (to) ? exchange_unfit (to.exchange, NO_HOST_ID)
                            : OUTCOME_GOOD;
}

static enum outcome
register_key (struct target to, uint32_t action)
{
  uint64_t keys[] = {0, htole64 (to.exchange->keys.own)};
  enum outcome outcome = submit (to, REGISTER, action | LASTING, 0, keys, 16);

  return outcome == OUTCOME_ILLEGAL ? submit (to, REGISTER, action, 0, keys, 16)
                                    : outcome;
}

enum outcome
nvme_exchange (int fd, struct exchange *exchange)
{
  struct target to = {fd, (uint32_t)ioctl (fd, NVME_IOCTL_ID), exchange};
  uint64_t keys[] = {htole64 (exchange->keys.own), 0};
  enum outcome outcome;

  if (to.nsid == UINT32_MAX)
    return exchange_fail (exchange, "the kernel has no NVMe namespace for it");
  switch (exchange->command) {
  case RESERVATION_READ:
    outcome = report (to, true);
    if (outcome != OUTCOME_GOOD)
      outcome = report (to, false);
    return outcome == OUTCOME_ILLEGAL ? exchange_unfit (exchange, UNSUPPORTED)
                                      : outcome;
  case RESERVATION_REGISTER: /* a conflict: this host has another key */
    outcome = register_key (to, 0);
    return outcome == OUTCOME_CONFLICT ? register_key (to, REPLACE_ANY)
                                       : outcome;
  case RESERVATION_PREEMPT:
    keys[1] = htole64 (exchange->keys.peer);
    outcome = submit (to, ACQUIRE, PREEMPT_ABORT, 0, keys, 16);
    return outcome == OUTCOME_ILLEGAL
               ? submit (to, ACQUIRE, PREEMPT, 0, keys, 16)
               : outcome;
  case RESERVATION_RESERVE:
    return submit (to, ACQUIRE, RESERVE, 0, keys, 16);
  case RESERVATION_CLEAR:
    return submit (to, RELEASE, CLEAR, 0, keys, 8);
  default:
    return probe (to);
  }
}
