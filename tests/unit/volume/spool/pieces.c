/* What all disks in memory share. */
#include "spool/disk.h"

#include <unistd.h>

/* The last one first: no order is promised. */
int
tl_disk_write_pieces (struct tl_disk *disk, const struct tl_disk_piece *pieces,
                      unsigned n)
{
  while (n-- > 0)
    if (tl_disk_write (disk, pieces[n].offset, pieces[n].length,
                       pieces[n].bytes) == -1)
      return -1;
  return 0;
}

void
tl_disk_close (struct tl_disk *disk)
{
  close (disk->fd);
}
