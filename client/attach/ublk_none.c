/* For a build without ublk: no device is made, and none is ours. */
#include "attach/ublk.h"

#include "core/exit.h"

#include <stdio.h>

int
ublk_check_build (char *error, size_t size)
{
  snprintf (error, size, "twinlog was built without ublk");
  return TL_FAILED;
}

int
ublk_probe (char *error, size_t size)
{
  return ublk_check_build (error, size);
}

int
ublk_connect (const struct kernel_device *device, unsigned read_timeout,
              int *index, char *error, size_t size)
{
  return ublk_check_build (error, size);
}

int
ublk_reconnect (int index, int fd, bool held, char *error, size_t size)
{
  return ublk_check_build (error, size);
}

int
ublk_disconnect (int index, char *error, size_t size)
{
  return ublk_check_build (error, size);
}

/* clang-format off */
bool ublk_is_orphaned (int index) { return false; }
pid_t ublk_fail_requests (int index) { return 0; }
bool ublk_record_read (uint32_t number, const char *sequence, char *identifier,
                       size_t size) { return false; }
void ublk_record_each (void (*visit) (int index, void *opaque), void *opaque) {}
void ublk_record_tidy (void) {}
void stand_in_stop (pid_t child) {}
