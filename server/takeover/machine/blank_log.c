/* A loop device in RAM that ZFS takes for a pool's lost log. */
#include "machine/here.h"
#include "machine/disks/labels.h"

#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>

/* Sparse.  ZFS accepts a device that has grown, and keeps the former size. */
#define SIZE (INT64_C (1) << 44)
#define CONTROL "/dev/loop-control"
#define TRIES 20 /* another program may take the free device first */

static int
labelled_file (uint64_t pool, uint64_t leaf)
{
  AUTO_FREE unsigned char *label = allocate (LABEL_BYTES, 1);
  int file = memfd_create ("twinlog-blank-log", MFD_CLOEXEC);
  bool made = file != -1 && label_make (label, pool, leaf) &&
              ftruncate (file, SIZE) == 0 &&
              pwrite (file, label, LABEL_BYTES, LABEL_SKIP) == LABEL_BYTES;

  if (!made)
    cleanup_close (&file);
  return made ? file : -1;
}

static int
open_control (void)
{
  if (access (CONTROL, F_OK) == -1) {
    AUTO (run_clear) struct run run = patient (WORDS ("modprobe", "loop"));

    run_one (&run);
  }
  return open (CONTROL, O_RDWR | O_CLOEXEC);
}

/* The kernel removes it when its last user closes it. */
static int
loop_device (int file)
{
  struct loop_config config = {.fd = (uint32_t)file,
                               .info.lo_flags = LO_FLAGS_AUTOCLEAR};
  AUTO_CLOSE int control = open_control ();
  int device = -1;

  for (int i = 0; control != -1 && device == -1 && i < TRIES; i++) {
    int number = ioctl (control, LOOP_CTL_GET_FREE);
    char path[32];

    if (number < 0)
      break;
    snprintf (path, sizeof path, "/dev/loop%d", number);
    device = open (path, O_RDWR | O_CLOEXEC);
    if (device != -1 && ioctl (device, LOOP_CONFIGURE, &config) == -1) {
      cleanup_close (&device);
      device = -1;
    }
  }
  return device;
}

/* A link through /proc leads nowhere once this process has died.  The link of
 * such a process is replaced.  udev removes a directory with its last link.
 */
static bool
link_to (int device, const char *path)
{
  char target[48];

  snprintf (target, sizeof target, "/proc/%d/fd/%d", getpid (), device);
  mkdir (host_path ("/dev/disk"), 0755);
  mkdir (host_path ("/dev/disk/by-id"), 0755);
  if (access (path, F_OK) == -1)
    unlink (path);
  return symlink (target, path) == 0;
}

int
blank_log_open (const char *path, uint64_t pool, uint64_t leaf)
{
  AUTO_CLOSE int file = labelled_file (pool, leaf);
  int device = file == -1 ? -1 : loop_device (file);

  if (device == -1 || link_to (device, path))
    return device;
  cleanup_close (&device);
  return -1;
}

void
blank_log_close (const char *path, int device)
{
  unlink (path);
  close (device);
}
