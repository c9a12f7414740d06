#include "attach/agent.h"
#include "lib/cleanup.h"

#include <fcntl.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

/* Under memory pressure the kernel may be waiting for this very device, and
 * the device for us: all memory is ours beforehand, what the heap has had is
 * not given back, and nobody ends us to find some.
 */
bool
agent_protect (void)
{
  AUTO_CLOSE int fd = open ("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  bool spared = fd != -1 && write (fd, "-1000", 5) == 5;
  bool flusher = prctl (PR_SET_IO_FLUSHER, 1, 0, 0, 0) == 0;
  struct rlimit limit;
  bool locked;

  mallopt (M_TRIM_THRESHOLD, 64 << 20);
  mallopt (M_MMAP_MAX, 0);
  if (getrlimit (RLIMIT_MEMLOCK, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit (RLIMIT_MEMLOCK, &limit);
  }
  locked = mlockall (MCL_CURRENT | MCL_FUTURE) == 0;
  return spared && flusher && locked;
}
