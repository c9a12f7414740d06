/* Commands for single paths of a disk, for the proof of the fence.  One thread.
 */
#ifndef TWINLOG_MACHINE_DISKS_TRIAL_H
#define TWINLOG_MACHINE_DISKS_TRIAL_H

#include "lib/block.h"
#include "machine/disks/disks.h"

#define TRIAL_WHY 80

enum trial_command {
  TRIAL_WRITE,     /* 4 KiB that ZFS does not use, with their own content */
  TRIAL_CHECK_KEY, /* refused unless the path is registered with the key */
};

struct trial_path {
  struct block block; /* its name */
  char node[DISK_PATH_SIZE];
  enum tl_result result; /* TL_RESULT_REFUSED: a reservation conflict */
  char why[TRIAL_WHY];
};

/* Free AT. */
struct trial_paths {
  struct trial_path *at;
  unsigned n;
};

/* Send COMMAND down all paths of DISK at once, and wait at most LIMIT
 * milliseconds.  There is at least one path, and they are sorted by name.
 */
struct trial_paths trial_send (enum trial_command command,
                               const struct disk *disk, uint64_t key,
                               int64_t limit);

#endif
