/* A temporary dataset.  It is mounted without a path, so no other program
 * stores files in it, and the kernel unmounts it when this process exits.  A
 * second process creates it, and destroys it however this one ends.
 *
 * Each int is an exit status; if it is not 0, one line has been printed.
 */
#ifndef BENCH_SCRATCH_H
#define BENCH_SCRATCH_H

#include <stdint.h>
#include <sys/types.h>

#define SCRATCH_NAME 256

struct scratch {
  const char *parent; /* the caller sets it */
  char pool[SCRATCH_NAME], name[SCRATCH_NAME];
  uint64_t budget; /* bytes that one measurement may write */
  bool has_log;
  bool sync_disabled; /* the parent has sync=disabled */
  bool bypasses_log;  /* ... or logbias=throughput */
  int root;           /* the dataset's directory */
  int leash;
  pid_t keeper;
};

/* Examine the parent, and destroy the datasets that a crash left in its pool.
 */
int scratch_prepare (struct scratch *s);

/* Call scratch_end afterwards, even after a failure. */
int scratch_begin (struct scratch *s);
int scratch_end (struct scratch *s);

int scratch_set (const struct scratch *s, const char *assignment);

/* Wait until the pool's disks have all writes. */
int scratch_drain (const struct scratch *s);

#endif
