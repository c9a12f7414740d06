/* SCSI disks that have several paths but no multipath device.  A registration
 * belongs to one path, so a reservation would lock the other paths out, and
 * udev may give the disk's name to any of them.  Reads only sysfs.
 */
#ifndef TWINLOG_MACHINE_DISKS_TWINS_H
#define TWINLOG_MACHINE_DISKS_TWINS_H

#include "lib/block.h"
#include "machine/disks/disks.h"

/* Are these two different paths to one logical unit? */
bool twins_are (struct block a, struct block b);

/* Has a disk of POOL that was found a second path?  WHY then names both. */
bool twins_in (const struct labelled *pool, char why[DISK_WHY]);

#endif
