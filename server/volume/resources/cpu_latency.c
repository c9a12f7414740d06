#include "resources/cpu_latency.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Documentation/power/pm_qos_interface.rst of the kernel: an open descriptor is
 * a request, for the 32-bit number of microseconds that was written to it last.
 */
#define PATH TL_CPU_LATENCY_PATH

/* No limit, as long as nothing is written. */
#define ANY 2000000000

int
tl_cpu_latency_open (struct tl_cpu_latency *latency, int32_t limit, char *error,
                     size_t error_size)
{
  latency->fd = open (PATH, O_WRONLY | O_CLOEXEC);
  latency->limit = limit;
  if (latency->fd != -1)
    return 0;
  snprintf (error, error_size,
            "cpu-latency=%d: cannot open " PATH ": %s; run nbdkit as root or "
            "from twinlog@.service, or leave it out",
            limit, strerror (errno));
  return -1;
}

void
tl_cpu_latency_look (struct tl_cpu_latency *latency, uint64_t done)
{
  bool works = done != latency->done;
  int32_t limit = works ? latency->limit : ANY;

  latency->done = done;
  if (works != latency->limited &&
      write (latency->fd, &limit, sizeof limit) == sizeof limit)
    latency->limited = works;
}
