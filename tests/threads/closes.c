/* Shows the thread sanitizer which descriptors libuv closes.
 *
 * libuv closes them with syscall(2), which the sanitizer does not intercept.
 * Nor does it intercept openat, memfd_create, fsopen or pidfd_open.  When one
 * of these reuses the number, it would report a race with the closed
 * descriptor.
 */
#include <dlfcn.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef __SANITIZE_THREAD__
static long (*next_syscall) (long, ...);

__attribute__ ((constructor)) static void
find_next_syscall (void)
{
  *(void **)&next_syscall = dlsym (RTLD_NEXT, "syscall");
}

/* Like the C library's, it passes on six arguments whatever the call takes. */
__attribute__ ((visibility ("default"))) long
syscall (long number, ...)
{
  long a[6];
  va_list list;

  va_start (list, number);
  for (int i = 0; i < 6; i++)
    a[i] = va_arg (list, long);
  va_end (list);
  if (number == SYS_close)
    return close ((int)a[0]);
  return next_syscall (number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
#endif
