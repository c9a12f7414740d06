/* From OpenZFS 2.2, zpool offline of a log waits at each dataset for the open
 * transaction group without requesting its end (zil_commit_waiter).  So an idle
 * dataset costs up to zfs_txg_timeout, unless something syncs the pool.
 */
#ifndef TWINLOG_MACHINE_ZFS_OFFLINE_H
#define TWINLOG_MACHINE_ZFS_OFFLINE_H

#include "lib/run.h"

/* Like run_one, but on those versions sync POOL until OFFLINE ends.  The last
 * sync is awaited, with OFFLINE's limit, since an export would fail beside it.
 */
void offline_run (struct run *offline, const char *pool);

#endif
