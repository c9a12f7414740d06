/* The ZFS commands of server/core/takeover/replay.h. */
#ifndef TWINLOG_MACHINE_DATASETS_H
#define TWINLOG_MACHINE_DATASETS_H

#include "agent/agent.h"

#include "core/takeover/replay.h"

struct dataset {
  const char *name, *guid;
  struct tl_dataset facts; /* without REPLAYED */
};

struct datasets {
  struct dataset *at;
  unsigned n;
  struct run run; /* has the texts */
};

/* Those of pool P.  False if zfs does not tell.  To be cleared in any case. */
bool datasets_list (const struct machine *m, unsigned p, struct datasets *all);
void datasets_clear (struct datasets *all);

/* Mount it where no other process sees it.  The program inherits LOCK, unless
 * that is -1.  False with FAILURE.
 */
bool dataset_replay (struct machine *m, const struct dataset *dataset,
                     int lock);

/* The same, with a write and a second mount; then it is not STALE. */
bool dataset_reset (struct machine *m, const struct dataset *dataset, int lock);

/* Store in the pool that it is STALE.  False with FAILURE. */
bool dataset_note_stale (struct machine *m, const struct dataset *dataset);

/* Does import -m leave the headers of the dropped logs?  True if unknown. */
bool zfs_keeps_headers (void);

#endif
