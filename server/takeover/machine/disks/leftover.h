/* A reservation that has outlasted takeover=on.  The resource agents use this
 * too.
 */
#ifndef TWINLOG_MACHINE_DISKS_LEFTOVER_H
#define TWINLOG_MACHINE_DISKS_LEFTOVER_H

#include "machine/disks/disks.h"
#include "query/facts.h"

/* The keys of the node with this STATUS; 0 until it has named the volume. */
struct reservation_keys keys_of_status (struct volume_status status);

/* Has a disk of POOL a reservation with one of the KEYS?  LINE then says so,
 * with the remedy.  LIMIT is in milliseconds.
 */
bool leftover_find (struct reservation_keys keys, struct labelled *pool,
                    int64_t limit, char line[DISK_PATH_SIZE]);

#endif
