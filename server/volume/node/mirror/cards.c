/* librdmacm closes a removed device only when it finds a new one.  So its
 * descriptors and mappings are replaced with others, which it can close then.
 */
#include "node/mirror/cards.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

void
tl_cards_add (struct tl_cards *cards, const struct tl_verbs_files *files)
{
  unsigned i = 0;

  while (i < cards->n && cards->at[i].commands != files->commands)
    i++;
  if (!files->inode || i == TL_CARDS)
    return;
  cards->at[i] = *files;
  cards->n += i == cards->n;
}

/* Providers such as cxgb4 map a page for as long as the device is open. */
static bool
replace_mappings (const struct tl_verbs_files *files)
{
  FILE *maps = fopen ("/proc/self/maps", "re");
  char *line = NULL, identity[64];
  bool done = true;
  size_t size = 0;

  if (!maps)
    return errno == ENOENT;
  snprintf (identity, sizeof identity, "%02x:%02x %ju ",
            major (files->file_system), minor (files->file_system),
            (uintmax_t)files->inode);
  while (getline (&line, &size, maps) != -1) {
    void *begin, *end;
    int at = 0;

    if (sscanf (line, "%p-%p %*s %*s %n", &begin, &end, &at) == 2 &&
        strncmp (line + at, identity, strlen (identity)) == 0)
      done &= mmap (begin, (uintptr_t)end - (uintptr_t)begin,
                    PROT_READ | PROT_WRITE,
                    MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == begin;
  }
  done &= feof (maps) != 0;
  free (line);
  fclose (maps);
  return done;
}

static void
on_closed (uv_fs_t *closing)
{
  closing->data = NULL;
}

/* The last close may wait for the card, and is made off the loop. */
static void
release (const struct tl_verbs_files *files, uv_loop_t *loop, uv_fs_t *closing)
{
  int null, last;

  if (!replace_mappings (files) ||
      (null = open ("/dev/null", O_RDONLY | O_CLOEXEC)) == -1)
    return;
  last = fcntl (files->commands, F_DUPFD_CLOEXEC, 3);
  if (last != -1) {
    dup3 (null, files->events, O_CLOEXEC);
    dup3 (null, files->commands, O_CLOEXEC);
    closing->data = closing;
    uv_fs_close (loop, closing, last, on_closed);
  }
  close (null);
}

void
tl_cards_release (struct tl_cards *cards, uv_loop_t *loop, ino_t in_use)
{
  for (unsigned i = cards->n; i-- > 0 && !cards->closing.data;) {
    struct tl_verbs_files *files = &cards->at[i];
    struct stat file;

    if (fstat (files->commands, &file) == -1 ||
        file.st_dev != files->file_system || file.st_ino != files->inode)
      *files = cards->at[--cards->n];
    else if (!file.st_nlink && files->inode != in_use)
      release (files, loop, &cards->closing);
  }
}
