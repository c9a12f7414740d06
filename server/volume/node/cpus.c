#include "node/cpus.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/* How long each answer is used.  The count visits every CPU's run queue. */
#define THREAD_TIME 100000
#define SPARE_TIME 20
#define CROWDED_TIME 1000

static int loadavg; /* stays open */

static void
open_loadavg (void)
{
  loadavg = open ("/proc/loadavg", O_RDONLY | O_CLOEXEC);
}

/* Tasks of the machine that run or wait for a CPU; ULONG_MAX if unknown. */
static unsigned long
runnable (void)
{
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  char line[128] = "", *at;

  pthread_once (&once, open_loadavg);
  /* "0.22 0.75 0.40 RUNNABLE/306 2383" */
  if (pread (loadavg, line, sizeof line - 1, 0) <= 0)
    return ULONG_MAX;
  at = memrchr (line, ' ', strcspn (line, "/"));
  return at ? strtoul (at, NULL, 10) : ULONG_MAX;
}

static unsigned
allowed (void)
{
  cpu_set_t set;

  return sched_getaffinity (0, sizeof set, &set) == 0
             ? (unsigned)CPU_COUNT (&set)
             : 0;
}

bool
tl_cpus_may_spin (struct tl_cpus *cpus, uint64_t now)
{
  if (now >= cpus->thread_until) {
    cpus->raised = getpriority (PRIO_PROCESS, 0) < 0;
    cpus->count = cpus->raised ? allowed () : 0;
    cpus->thread_until = now + THREAD_TIME;
  }
  if (cpus->raised && now >= cpus->spare_until) {
    cpus->spare = runnable () <= cpus->count;
    cpus->spare_until = now + (cpus->spare ? SPARE_TIME : CROWDED_TIME);
  }
  return !cpus->raised || cpus->spare;
}
