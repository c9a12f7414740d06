/* Owners and modes that are no reason to refuse a start, but to say something.
 * A file is changed only here, when the node has taken it as its own: one that
 * was named by mistake stays as it is.
 */
#include "node/shared.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <fcntl.h>
#include <stdio.h>

static void
warn (struct tl_node *node, const char *path, const char *what)
{
  tl_lock (node);
  tl_log_add (node, TL_WARNING, "warning: %s: %s", path, what);
  tl_unlock (node);
}

/* What is to be said of the file at PLACE, or NULL.  PRIVATE: it is the node's
 * alone, and no configuration.
 */
static const char *
look_at_file (const struct tl_place *place, int fd, bool private)
{
  char path[TL_FD_PATH];
  struct stat file;

  if (fstat (fd, &file) == -1 || S_ISLNK (file.st_mode))
    return NULL;
  if (private && S_ISREG (file.st_mode) && (file.st_mode & S_IRWXO) &&
      file.st_nlink == 1 &&
      chmod (tl_fd_path (fd, path), file.st_mode & 0770) == 0)
    return place->hidden ? NULL
                         : "it was open to everybody; its mode was corrected";
  if (place->hidden)
    return NULL;
  if (file.st_mode & S_IWOTH)
    return "everybody may write it; chmod o-rw";
  if (private && !S_ISSOCK (file.st_mode) && (file.st_mode & S_IROTH))
    return "everybody may read it; chmod o-rw";
  if (!tl_user_trusted (file.st_uid))
    return "it belongs to another user, who can change it; chown it";
  if (!private && (file.st_mode & S_IWGRP) && file.st_gid != 0)
    return "its group can change what the node runs; chmod g-w";
  return NULL;
}

static void
review (struct tl_node *node, const char *path, bool private)
{
  const char *what = NULL;
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  char why[TL_WHY];
  AUTO_CLOSE int fd = -1;

  if (!path || tl_place_find (&place, path, true, why) == -1)
    return;
  fd = openat (place.dir, place.name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
  if (fd != -1)
    what = look_at_file (&place, fd, private);
  if (what)
    warn (node, path, what);
  if (!place.hidden && tl_others_replace (&place.directory))
    warn (node, path,
          "another user can replace it; give it a directory that only root "
          "or the node's user may write");
}

void
tl_review_private (struct tl_node *node, const char *path)
{
  review (node, path, true);
}

void
tl_review (struct tl_node *node)
{
  review (node, node->config.file, false);
  review (node, node->config.state, true);
  review (node, node->config.spool, true);
  review (node, node->control_file.path, true);
  review (node, node->nbd_file.path, true);
  for (unsigned i = 0; i < TL_SEEN; i++)
    review (node, node->look.seen[i].path, true);
}
