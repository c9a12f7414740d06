#include "machine/disks/beside.h"
#include "lib/allocate.h"
#include "lib/block.h"
#include "lib/cleanup.h"

#include <string.h>

void
scan_beside (const char *partitions, struct scan *scan)
{
  AUTO_FREE char *paths = allocated (strdup (partitions));
  AUTO_FREE char *search = NULL;
  char node[DISK_PATH_SIZE];
  size_t size;
  FILE *list = allocated (open_memstream (&search, &size));

  for (char *rest = paths, *path; (path = strsep (&rest, " "));) {
    struct blocks all = {0};
    struct block block;

    if (block_find (path, &block))
      all = block_partitions (block_whole (block));
    for (unsigned i = 0; i < all.n; i++) {
      block_node (all.at[i], node, sizeof node);
      fprintf (list, "%s ", node);
    }
    free (all.at);
  }
  fclose (list);
  if (size > 0)
    scan_disks (search, false, SCAN_LIMIT, scan);
}
