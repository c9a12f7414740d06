#include "machine/pools_file.h"
#include "lib/host.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <fcntl.h>

void
pools_file_read (const char *volume, enum tl_file_kind kind,
                 struct pools_file *file)
{
  AUTO_FREE char *text = NULL;
  char why[TL_WHY];
  int fd = tl_file_open (host_path (POOLS_FILE, volume), O_RDONLY | O_NONBLOCK,
                         kind, why);
  size_t length;

  if (fd == -1 && errno == ENOENT) {
    *file = (struct pools_file){0};
    return;
  }
  if (fd != -1)
    text = tl_file_load (fd, &length);
  pools_file_parse (text, file);
}
