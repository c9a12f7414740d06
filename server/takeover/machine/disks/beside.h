/* Which pools share a disk with the arbiter? */
#ifndef TWINLOG_MACHINE_DISKS_BESIDE_H
#define TWINLOG_MACHINE_DISKS_BESIDE_H

#include "machine/disks/disks.h"

/* Scan the disks that have these PARTITIONS, with blanks between them. */
void scan_beside (const char *partitions, struct scan *scan);

#endif
