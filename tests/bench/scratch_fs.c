/* Gives twinlog bench --pool a tmpfs in place of ZFS: a library for LD_PRELOAD.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ARGUMENTS 6 /* of a system call, at most */

long
syscall (long number, ...)
{
  long (*real) (long, ...) = dlsym (RTLD_NEXT, "syscall");
  long a[ARGUMENTS], fd;
  va_list list;

  va_start (list, number);
  for (int i = 0; i < ARGUMENTS; i++)
    a[i] = va_arg (list, long);
  va_end (list);
  if (number != SYS_fsopen)
    return real (number, a[0], a[1], a[2], a[3], a[4], a[5]);
  fd = real (SYS_fsopen, getenv ("SCRATCH_TYPE") ?: "tmpfs", a[1]);
  if (fd != -1)
    real (SYS_fsconfig, fd, FSCONFIG_SET_STRING, "size",
          getenv ("SCRATCH_SIZE") ?: "24m", 0);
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
