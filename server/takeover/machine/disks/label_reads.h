/* The labels of block devices and regular files.  One thread. */
#ifndef TWINLOG_MACHINE_DISKS_LABEL_READS_H
#define TWINLOG_MACHINE_DISKS_LABEL_READS_H

#include "machine/disks/labels.h"

enum label_result {
  LABEL_HUNG,
  LABEL_UNREADABLE,
  LABEL_MALFORMED,
  LABEL_NONE,
  LABEL_FOUND,
};

struct label_read {
  const char *path; /* set by the caller */
  enum label_result result;
  uint64_t size;      /* of the device, in bytes */
  struct label label; /* the best of its four copies; needs label_clear */
};

/* Read all at once, for at most LIMIT milliseconds.  If they are shared DISKS,
 * silence.h shortens the wait.
 */
void labels_read (struct label_read *reads, unsigned n, int64_t limit,
                  bool disks);

#endif
