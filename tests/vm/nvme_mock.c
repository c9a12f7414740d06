/* Reservations for an NVMe namespace that has none, since neither qemu nor the
 * target of Linux 6.1 implements them.  A library for LD_PRELOAD.
 *
 * MOCK_HOST is a or b.  With MOCK_SIMPLE the namespace has host identifiers of
 * 64 bits, cannot abort, and forgets its reservations at a power loss.  With
 * MOCK_HOST_ID the controller requires a host identifier, and has this one.
 * With MOCK_MANY, 100 strangers come first in the report.
 */
#include <fcntl.h>
#include <linux/nvme_ioctl.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define STATE "/tmp/nvme-mock"

enum {
  IDENTIFY = 0x06,
  GET_FEATURES = 0x0a,
  REGISTER = 0x0d,
  REPORT,
  ACQUIRE = 0x11,
  RELEASE = 0x15
};
enum { INVALID_FIELD = 0x4002, WRONG_FORMAT = 0x4018, CONFLICT = 0x4083 };

static struct {
  uint64_t keys[2];
  unsigned char type, holder;
} *state;

static int
report (void *out, size_t length, bool extended)
{
  size_t size = extended ? 64 : 24;
  size_t strangers = getenv ("MOCK_MANY") ? 100 : 0;
  unsigned char data[8192] = {[5] = strangers};
  unsigned char *entry = data + strangers * size;

  data[4] = state->type;
  for (int host = 0; host < 2; host++)
    if (state->keys[host]) {
      data[5]++;
      entry += size;
      entry[2] = state->type && state->holder == host;
      memcpy (entry + (extended ? 8 : 16), &state->keys[host], 8);
    }
  memcpy (out, data, length < sizeof data ? length : sizeof data);
  return 0;
}

static int
acquire (int host, unsigned action, unsigned type, uint64_t victim)
{
  if (action == 0 && state->type &&
      (state->holder != host || state->type != type))
    return CONFLICT;
  if (action != 0 && state->keys[!host] != victim)
    return CONFLICT;
  if (action != 0)
    state->keys[!host] = 0;
  if (action == 0 || state->type) {
    state->type = type;
    state->holder = host;
  }
  return 0;
}

static int
execute (const struct nvme_passthru_cmd *command, void *data)
{
  const char *name = getenv ("MOCK_HOST");
  int host = name && *name == 'b';
  bool simple = getenv ("MOCK_SIMPLE"), ignore = command->cdw10 & 8;
  unsigned action = command->cdw10 & 7;
  uint64_t *own = &state->keys[host], *keys = data;
  bool known = *own && (ignore || *own == keys[0]);

  switch (command->opcode) {
  case REPORT:
    return (command->cdw11 & 1) == simple
               ? WRONG_FORMAT
               : report (data, (command->cdw10 + 1UL) * 4, !simple);
  case REGISTER:
    if (simple && command->cdw10 >> 30)
      return INVALID_FIELD;
    if (action == 0 ? *own && *own != keys[1] : !known)
      return CONFLICT;
    *own = action == 1 ? 0 : keys[1];
    return 0;
  case ACQUIRE:
    if (ignore || (simple && action == 2))
      return INVALID_FIELD;
    return known ? acquire (host, action, command->cdw10 >> 8 & 255, keys[1])
                 : CONFLICT;
  default:
    if (ignore || action != 1)
      return INVALID_FIELD;
    if (known)
      memset (state, 0, sizeof *state);
    return known ? 0 : CONFLICT;
  }
}

__attribute__ ((visibility ("default"))) int
ioctl (int fd, unsigned long request, ...)
{
  struct nvme_passthru_cmd *command;
  unsigned char *data;
  va_list arguments;
  int file;

  va_start (arguments, request);
  command = va_arg (arguments, void *);
  va_end (arguments);
  if (request != NVME_IOCTL_IO_CMD && request != NVME_IOCTL_ADMIN_CMD)
    return (int)syscall (SYS_ioctl, fd, request, command);
  data = (void *)(uintptr_t)command->addr; /* NOLINT(*-no-int-to-ptr) */
  if (request == NVME_IOCTL_ADMIN_CMD) {
    int result = (int)syscall (SYS_ioctl, fd, request, command);
    const char *id = getenv ("MOCK_HOST_ID");

    if (id && command->opcode == GET_FEATURES && command->cdw10 == 0x81) {
      if ((command->cdw11 & 1) == (getenv ("MOCK_SIMPLE") != NULL))
        return INVALID_FIELD;
      data[command->data_len - 1] = *id - '0';
      return 0;
    }
    if (id && command->opcode == IDENTIFY && command->cdw10 == 1)
      data[98] |= 4; /* CTRATT: RHII */
    if (command->opcode == IDENTIFY && (command->cdw10 & 255) == 0)
      data[31] = 1 << 3; /* RESCAP: write exclusive, registrants only */
    return result;
  }
  file = open (STATE, O_RDWR | O_CREAT, 0600);
  if (ftruncate (file, sizeof *state) != 0)
    return -1;
  state = mmap (NULL, sizeof *state, PROT_WRITE, MAP_SHARED, file, 0);
  return execute (command, data);
}
