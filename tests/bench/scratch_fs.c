/* Gives twinlog bench --pool a tmpfs in place of ZFS: a library for LD_PRELOAD.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

int
fsopen (const char *type, unsigned flags)
{
  typeof (fsopen) *real = dlsym (RTLD_NEXT, "fsopen");
  int fd = real (getenv ("SCRATCH_TYPE") ?: "tmpfs", flags);

  if (fd != -1)
    fsconfig (fd, FSCONFIG_SET_STRING, "size", getenv ("SCRATCH_SIZE") ?: "24m",
              0);
  return fd;
}

/* A synchronous write takes 3 seconds while the file $SCRATCH_SLOW exists. */
ssize_t
write (int fd, const void *data, size_t size)
{
  const char *slow = getenv ("SCRATCH_SLOW");

  if (slow && size == 8192 && fcntl (fd, F_GETFL) & O_SYNC &&
      access (slow, F_OK) == 0)
    sleep (3);
  return syscall (SYS_write, fd, data, size);
}
