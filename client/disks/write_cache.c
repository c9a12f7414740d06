/* A disk that is reserved may refuse MODE SENSE.  Linux then assumes that it
 * has no write cache, and drops every flush, until the disk is rescanned.  A
 * device-mapper device copies that assumption when its table is loaded.
 */
#include "disks/block.h"

#include "lib/run.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool
says (struct block block, const char *file, const char *expected)
{
  char text[32];

  block_text (block, file, text, sizeof text);
  return strcmp (text, expected) == 0;
}

static bool
flushes (struct block block)
{
  return says (block, "queue/write_cache", "write back");
}

bool
block_rescan (struct block block)
{
  char path[PATH_MAX];
  bool done;
  int fd;

  snprintf (path, sizeof path, "/sys/class/block/%s/device/rescan", block.name);
  fd = open (path, O_WRONLY | O_CLOEXEC);
  done = fd >= 0 && write (fd, "1", 1) == 1;
  if (!done)
    dprintf (STDERR_FILENO, "%s: %m\n", path);
  if (fd >= 0)
    close (fd);
  return done;
}

/* The table that is loaded again is the present one. */
static bool
reload (struct block block)
{
  static const char script[] =
      "table=$(dmsetup table \"$1\") && printf '%s\\n' \"$table\" | "
      "dmsetup reload \"$1\" && dmsetup resume \"$1\"";
  char name[256];
  struct run run = {.argv =
                        (const char *[]){"sh", "-c", script, "sh", name, NULL}};

  if (flushes (block))
    return true;
  block_text (block, "dm/name", name, sizeof name);
  run_one (&run);
  if (!flushes (block))
    dprintf (STDERR_FILENO, "%s ignores flushes, also after a reload: %s\n",
             name, run.output);
  run_clear (&run);
  return flushes (block);
}

int
write_cache_refresh (const char *const *argv)
{
  struct blocks paths, parts;
  bool ok = true, cached = false;
  struct block block;

  if (!block_find (argv[1], &block))
    return 0;
  paths = block_list (block, "slaves");
  if (paths.n == 0)
    return !block_rescan (block);
  for (unsigned i = 0; i < paths.n; i++) {
    if (says (paths.at[i], "device/state", "running"))
      ok &= block_rescan (paths.at[i]);
    cached |= flushes (paths.at[i]);
  }
  ok &= !cached || reload (block);
  parts = block_partitions (block);
  for (unsigned i = 0; i < parts.n && cached; i++)
    ok &= reload (parts.at[i]);
  free (paths.at);
  free (parts.at);
  return !ok;
}
