/* An nbdkit plugin that serves a block device with O_DIRECT, so that a client
 * outside of a machine reaches the device's driver with every request.
 *
 *   nbdkit -s direct.so device=DEVICE
 */
#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define THREAD_MODEL NBDKIT_THREAD_MODEL_PARALLEL
#define ALIGNMENT 4096

static int fd = -1;

static int
direct_config (const char *key, const char *value)
{
  fd = open (value, O_RDWR | O_DIRECT | O_CLOEXEC);
  return fd == -1 ? -1 : 0;
}

static void *
direct_open (int readonly)
{
  return NBDKIT_HANDLE_NOT_NEEDED;
}

static int64_t
direct_get_size (void *handle)
{
  return lseek (fd, 0, SEEK_END);
}

static int
direct_pread (void *handle, void *to, uint32_t count, uint64_t offset,
              uint32_t flags)
{
  void *aligned = aligned_alloc (ALIGNMENT, count);
  ssize_t n = aligned ? pread (fd, aligned, count, (off_t)offset) : -1;

  if (n == count)
    memcpy (to, aligned, count);
  free (aligned);
  return n == count ? 0 : -1;
}

static int
direct_pwrite (void *handle, const void *from, uint32_t count, uint64_t offset,
               uint32_t flags)
{
  void *aligned = aligned_alloc (ALIGNMENT, count);
  ssize_t n =
      aligned ? pwrite (fd, memcpy (aligned, from, count), count, (off_t)offset)
              : -1;

  free (aligned);
  return n == count ? 0 : -1;
}

static int
direct_zero (void *handle, uint32_t count, uint64_t offset, uint32_t flags)
{
  uint64_t range[2] = {offset, count};

  return ioctl (fd, flags & NBDKIT_FLAG_FUA ? BLKDISCARD : BLKZEROOUT, range);
}

static int
direct_can_fua (void *handle)
{
  return NBDKIT_FUA_NATIVE;
}

static struct nbdkit_plugin plugin = {.name = "direct",
                                      .config = direct_config,
                                      .open = direct_open,
                                      .get_size = direct_get_size,
                                      .can_fua = direct_can_fua,
                                      .pread = direct_pread,
                                      .pwrite = direct_pwrite,
                                      .zero = direct_zero};

NBDKIT_REGISTER_PLUGIN (plugin)
