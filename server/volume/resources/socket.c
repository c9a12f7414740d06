#include "resources/socket.h"
#include "resources/paths.h"
#include "file/file.h"
#include "file/rights.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* Is anybody listening at ADDRESS? */
static bool
is_live (const struct sockaddr_un *address)
{
  AUTO_CLOSE int fd =
      socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

  if (fd == -1)
    return true; /* say so rather than take it away */
  return connect (fd, (const struct sockaddr *)address, sizeof *address) == 0 ||
         (errno != ECONNREFUSED && errno != ENOENT);
}

/* Whoever may write to a socket of a node may command it, or change its data.
 * The mode of the socket becomes that of the file (unix(7) has only the umask,
 * which is of all threads).
 */
static int
bind_private (int fd, const struct sockaddr_un *address)
{
  if (fchmod (fd, 0600) == -1)
    return -1;
  return bind (fd, (const struct sockaddr *)address, sizeof *address);
}

/* Let the group connect, and get into a directory that is the node's own. */
static int
let_group_in (const struct tl_bound *bound, const struct tl_place *place)
{
  AUTO_CLOSE int fd =
      openat (place->dir, place->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
  int r = -1;
  struct stat file;

  if (fd == -1)
    return -1;
  errno = ENOTSOCK;
  if (fstat (fd, &file) == 0 && S_ISSOCK (file.st_mode) && file.st_nlink == 1)
    r = tl_rights_group (fd, *bound->group, R_OK | W_OK);
  if (r == 0 && bound->made)
    r = tl_rights_group (place->dir, *bound->group, R_OK | X_OK);
  return r;
}

/* Make room at ADDRESS.  Why there is none, or NULL. */
static const char *
clear (const struct sockaddr_un *address)
{
  struct stat file;

  if (lstat (address->sun_path, &file) == -1)
    return NULL;
  if (!S_ISSOCK (file.st_mode))
    return "there is a file that is not a socket";
  if (is_live (address))
    return "in use by another process; stop it, or choose another path";
  unlink (address->sun_path); /* left behind by a process that was killed */
  return NULL;
}

/* The address of PLACE, which was found for PATH.  False: it is too long. */
static bool
address_of (struct sockaddr_un *address, const struct tl_place *place,
            const char *path)
{
  char space[TL_PLACE_PATH];

  *address = (struct sockaddr_un){.sun_family = AF_UNIX};
  return (size_t)snprintf (address->sun_path, sizeof address->sun_path, "%s",
                           tl_place_path (place, path, space)) <
         sizeof address->sun_path;
}

/* What went wrong, which may be in WHY; or NULL. */
static const char *
bind_at (struct tl_bound *bound, const struct tl_place *place, char why[TL_WHY])
{
  struct sockaddr_un address;
  struct stat file;
  const char *bad;
  int fd;

  if (!address_of (&address, place, bound->path))
    return "the path is longer than the 107 bytes that a socket may have";
  bad = clear (&address);
  if (bad)
    return bad;
  fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd == -1 || bind_private (fd, &address) == -1) {
    tl_why_errno (why);
    if (fd != -1)
      close (fd);
    return why;
  }
  if (listen (fd, 16) == -1 || lstat (address.sun_path, &file) == -1)
    tl_why_errno (why);
  else if (bound->group && let_group_in (bound, place) == -1)
    snprintf (why, TL_WHY,
              "cannot grant access to the group of status-group=: %m; choose a "
              "file system with ACLs, or make the node's user a member");
  else {
    bound->fd = fd;
    bound->dev = file.st_dev;
    bound->ino = file.st_ino;
    return NULL;
  }
  unlink (address.sun_path);
  close (fd);
  return why;
}

int
tl_socket_bind (struct tl_bound *bound, char *error, size_t error_size)
{
  int made = tl_path_make_parent (bound->key, bound->path, error, error_size);
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  char why[TL_WHY];
  const char *bad = why;

  if (made == -1)
    return -1;
  bound->made = made == 1;
  if (tl_place_find (&place, bound->path, false, why) == 0)
    bad = bind_at (bound, &place, why);
  if (bad)
    snprintf (error, error_size, "%s=%s: %s", bound->key, bound->path, bad);
  return bad ? -1 : 0;
}

void
tl_socket_clear (const char *path)
{
  struct sockaddr_un address;
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  char why[TL_WHY];

  if (tl_place_find (&place, path, false, why) == 0 &&
      address_of (&address, &place, path))
    clear (&address);
}

void
tl_socket_close (struct tl_bound *bound)
{
  if (bound->fd != -1)
    close (bound->fd);
  bound->fd = -1;
}

void
tl_socket_unlink (const struct tl_bound *bound)
{
  struct stat file;

  if (bound->fd != -1 && lstat (bound->path, &file) == 0 &&
      file.st_dev == bound->dev && file.st_ino == bound->ino)
    tl_file_remove (bound->path, 0);
}

void
tl_socket_undo (struct tl_bound *bound)
{
  tl_socket_unlink (bound);
  tl_socket_close (bound);
  if (bound->made)
    tl_path_remove_parent (bound->path);
  bound->made = false;
}
