/* Sends commands to disks, each once, for tests/lib/reservation_checks.py.
 * Each line of the input is a command:
 *
 *   DEVICE scsi|nvme in|out COMMAND DATA
 *
 * COMMAND is a CDB, or a struct nvme_passthru_cmd, and DATA the content of the
 * buffer; both are hexadecimal, and DATA may be "-".  Each line of the output
 * has the status, the sense key and the buffer, also in hexadecimal.
 */
#include <err.h>
#include <fcntl.h>
#include <linux/nvme_ioctl.h>
#include <scsi/sg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

static unsigned char data[4096] __attribute__ ((aligned (4096)));

static unsigned
decode (const char *text, void *bytes, size_t most)
{
  unsigned n = 0;

  for (; n < most && text[0] && text[1]; text += 2)
    ((unsigned char *)bytes)[n++] =
        strtoul ((char[]){text[0], text[1], 0}, NULL, 16);
  return n;
}

static void
scsi (int fd, const char *direction, const char *command, unsigned length)
{
  unsigned char cdb[16], sense[96] = {0};
  sg_io_hdr_t io = {.interface_id = 'S',
                    .cmdp = cdb,
                    .cmd_len = decode (command, cdb, sizeof cdb),
                    .dxfer_direction = !length             ? SG_DXFER_NONE
                                       : *direction == 'o' ? SG_DXFER_TO_DEV
                                                           : SG_DXFER_FROM_DEV,
                    .dxferp = data,
                    .dxfer_len = length,
                    .sbp = sense,
                    .mx_sb_len = sizeof sense};

  if (ioctl (fd, SG_IO, &io) != 0)
    err (1, "SG_IO");
  if (io.host_status && !io.status)
    errx (1, "host status %#x", io.host_status);
  printf ("%x %x ", io.status, sense[sense[0] & 2 ? 1 : 2] & 15);
}

static void
nvme (int fd, const char *text, unsigned length)
{
  struct nvme_passthru_cmd command = {0};
  int status;

  decode (text, &command, sizeof command);
  command.nsid = ioctl (fd, NVME_IOCTL_ID);
  command.addr = length ? (uintptr_t)data : 0;
  command.data_len = length;
  if ((status = ioctl (fd, NVME_IOCTL_IO_CMD, &command)) < 0)
    err (1, "NVMe passthrough");
  printf ("%x 0 ", status & 0x7ff);
}

int
main (void)
{
  char device[512], protocol[8], direction[8], command[256], text[2048];

  while (scanf ("%511s %7s %7s %255s %2047s", device, protocol, direction,
                command, text) == 5) {
    unsigned length = decode (text, data, sizeof data);
    int fd = open (device, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
      err (1, "%s", device);
    if (strcmp (protocol, "nvme") == 0)
      nvme (fd, command, length);
    else
      scsi (fd, direction, command, length);
    for (unsigned i = 0; i < length; i++)
      printf ("%02x", data[i]);
    puts ("");
    close (fd);
  }
  return 0;
}
