/* Whether a thread may spin without keeping another one from a CPU.
 *
 * At an ordinary priority it may, because sched_yield hands the CPU over.  At a
 * raised priority the scheduler ignores the yield once the other thread has had
 * its share, which is 1 percent against nice -20.  Such a thread spins only
 * while there is a CPU for every runnable task.
 *
 * Used by one thread at a time.  Times are in microseconds.
 */
#ifndef TWINLOG_NODE_CPUS_H
#define TWINLOG_NODE_CPUS_H

#include <stdint.h>

/* All 0 at first. */
struct tl_cpus {
  bool raised;           /* the thread has a negative nice value */
  unsigned count;        /* of the CPUs that it may use */
  uint64_t thread_until; /* when these two are read again */
  bool spare;
  uint64_t spare_until;
};

bool tl_cpus_may_spin (struct tl_cpus *cpus, uint64_t now);

#endif
