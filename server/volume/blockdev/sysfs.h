#ifndef TWINLOG_BLOCKDEV_SYSFS_H
#define TWINLOG_BLOCKDEV_SYSFS_H

#include "lib/host.h"

#include <stdio.h>

#define TL_SYSFS_DISKS "/sys/block"

/* As host_line, for FILE of a DISK such as nbd0. */
static inline bool
tl_sysfs_line (const char *disk, const char *file, char *text, size_t size)
{
  char path[PATH_MAX];

  snprintf (path, sizeof path, TL_SYSFS_DISKS "/%s/%s", disk, file);
  return host_line (path, text, size);
}

#endif
