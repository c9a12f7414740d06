/* Reservations of NVMe namespaces: NVMe Base Specification, "Reservations". */
#include "machine/disks/exchange.h"

#include "machine/disks/answers.h"
#include "lib/allocate.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/ioctl.h>

#define PAGE 4096

enum { IDENTIFY = 0x06, GET_FEATURES = 0x0a };
enum { REGISTER = 0x0d, REPORT, ACQUIRE = 0x11, RELEASE = 0x15 };

/* Command dword 10. */
#define REPLACE 2
#define REPLACE_ANY (REPLACE | 8) /* with IEKEY */
#define LASTING (3U << 30)        /* CPTPL */
#define RESERVE (NVME_TYPE << 8)  /* also to release */
#define PREEMPT (RESERVE | 1)
#define PREEMPT_ABORT (RESERVE | 2)
#define CLEAR 1
#define CONTROLLER 1 /* CNS */
#define HOST_ID 0x81 /* the feature */

static enum outcome
submit (struct exchange *exchange, struct nvme_passthru_cmd command, void *data,
        uint32_t length)
{
  bool admin = command.opcode == IDENTIFY || command.opcode == GET_FEATURES;

  if (!admin || command.cdw10 == 0) /* the others concern the controller */
    command.nsid = (uint32_t)ioctl (exchange->fd, NVME_IOCTL_ID);
  if (command.nsid == UINT32_MAX) {
    exchange->tries.passing = errno == EAGAIN; /* no path works just now */
    return exchange_fail (exchange, "the kernel has no NVMe namespace for it");
  }
  command.addr = (uintptr_t)data;
  command.data_len = length;
  return passthrough_nvme (exchange->fd, admin, command, &exchange->tries,
                           exchange->why);
}

static struct nvme_passthru_cmd
command_of (uint8_t opcode, uint32_t dword10, uint32_t dword11)
{
  return (struct nvme_passthru_cmd){
      .opcode = opcode, .cdw10 = dword10, .cdw11 = dword11};
}

/* ---- Questions ---- */

static bool
ask_host_id (struct exchange *exchange, bool extended, uint64_t id[2])
{
  return submit (exchange, command_of (GET_FEATURES, HOST_ID, extended), id,
                 8 << extended) == OUTCOME_GOOD;
}

/* Does the report DATA list the peer's key for this host? */
static bool
is_taken_for_peer (struct exchange *exchange, const void *data, size_t length,
                   bool extended)
{
  uint64_t id[2] = {0};

  return exchange->facts.peer && ask_host_id (exchange, extended, id) &&
         (id[0] || id[1]) &&
         answer_nvme_key_of (data, length, extended, id) == exchange->keys.peer;
}

/* EXTENDED is for host identifiers of 128 bits. */
static enum outcome
report (struct exchange *exchange, bool extended)
{
  for (uint32_t length = PAGE, needed;; length = needed) {
    unsigned char *data = allocate (length, 1);
    enum outcome outcome = submit (
        exchange, command_of (REPORT, length / 4 - 1, extended), data, length);
    bool parsed = answer_nvme_report (data, length, extended, exchange->keys,
                                      &exchange->facts);

    needed = 64 * (1 + (data[5] | data[6] << 8));
    exchange->no_aptpl = !(data[9] & 1); /* PTPLS */
    if (outcome == OUTCOME_GOOD && parsed &&
        exchange->command == RESERVATION_READ)
      exchange->same_host =
          is_taken_for_peer (exchange, data, length, extended);
    free (data);
    if (outcome != OUTCOME_GOOD || parsed)
      return outcome;
    if (needed <= length)
      return exchange_fail (exchange, MALFORMED);
  }
}

static enum outcome
read_state (struct exchange *exchange)
{
  enum outcome outcome = report (exchange, true);

  if (outcome == OUTCOME_ILLEGAL ||
      (outcome != OUTCOME_GOOD && !exchange->tries.passing))
    outcome = report (exchange, false);
  return outcome == OUTCOME_ILLEGAL ? exchange_unfit (exchange, UNSUPPORTED)
                                    : outcome;
}

/* With RHII, bit 18 of CTRATT, a controller refuses a host whose identifier is
 * 0.  Linux sets none on PCIe.
 */
static bool
lacks_host_id (struct exchange *exchange)
{
  unsigned char data[PAGE] = {0};
  uint64_t id[2] = {0};
  bool told = false;

  if (submit (exchange, command_of (IDENTIFY, CONTROLLER, 0), data, PAGE) !=
          OUTCOME_GOOD ||
      !(data[98] & 4))
    return false;
  for (unsigned extended = 0; extended < 2 && !id[0]; extended++)
    told |= ask_host_id (exchange, extended, id);
  return told && !id[0] && !id[1];
}

static enum outcome
probe (struct exchange *exchange)
{
  unsigned char data[PAGE] = {0};
  enum outcome outcome =
      submit (exchange, command_of (IDENTIFY, 0, 0), data, PAGE);

  if (outcome != OUTCOME_GOOD)
    return outcome;
  if (!(data[31] & 1 << NVME_TYPE)) /* RESCAP */
    return exchange_unfit (exchange, WRONG_TYPE);
  return lacks_host_id (exchange) ? exchange_unfit (exchange, NO_HOST_ID)
                                  : OUTCOME_GOOD;
}

/* ---- Changes ---- */

static enum outcome
change (struct exchange *exchange, uint8_t opcode, uint32_t action,
        uint64_t key, uint64_t other)
{
  uint64_t keys[] = {htole64 (key), htole64 (other)};

  return submit (exchange, command_of (opcode, action, 0), keys,
                 opcode == RELEASE ? 8 : 16);
}

static enum outcome
register_key (struct exchange *exchange, uint32_t action)
{
  uint64_t own = exchange->keys.own;
  enum outcome outcome = change (exchange, REGISTER, action | LASTING, 0, own);

  return outcome == OUTCOME_ILLEGAL
             ? change (exchange, REGISTER, action, 0, own)
             : outcome;
}

/* After a conflict, this host has another key.  If that is the peer's, the disk
 * takes both machines for one.  Only the report tells whether the key survives
 * a power loss: Linux's target ignores LASTING.
 */
static enum outcome
add_key (struct exchange *exchange)
{
  enum outcome outcome = register_key (exchange, 0);
  uint64_t peer = exchange->keys.peer;

  if (outcome == OUTCOME_CONFLICT &&
      change (exchange, REGISTER, REPLACE, peer, peer) == OUTCOME_GOOD)
    return exchange_unfit (exchange, SAME_HOST);
  if (outcome == OUTCOME_CONFLICT)
    outcome = register_key (exchange, REPLACE_ANY);
  return outcome == OUTCOME_GOOD ? read_state (exchange) : outcome;
}

static enum outcome
renew_key (struct exchange *exchange)
{
  uint64_t own = exchange->keys.own;

  return change (exchange, REGISTER, REPLACE, own, own);
}

static enum outcome
reserve (struct exchange *exchange)
{
  return change (exchange, ACQUIRE, RESERVE, exchange->keys.own, 0);
}

static enum outcome
preempt (struct exchange *exchange, bool aborts)
{
  return change (exchange, ACQUIRE, aborts ? PREEMPT_ABORT : PREEMPT,
                 exchange->keys.own, exchange->keys.peer);
}

static enum outcome
clear (struct exchange *exchange)
{
  return change (exchange, RELEASE, CLEAR, exchange->keys.own, 0);
}

static enum outcome
release (struct exchange *exchange)
{
  return change (exchange, RELEASE, RESERVE, exchange->keys.own, 0);
}

const struct protocol nvme_protocol = {.read = read_state,
                                       .probe = probe,
                                       .add_key = add_key,
                                       .renew_key = renew_key,
                                       .reserve = reserve,
                                       .preempt = preempt,
                                       .clear = clear,
                                       .release = release};
