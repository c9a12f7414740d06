#include "file.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOAD_MOST (1u << 20) /* bytes */

/* Root may check, or start by hand, what the unit ran before. */
static bool
is_ours (uid_t user)
{
  struct passwd entry, *found = NULL;
  char space[1024];

  if (tl_user_trusted (user))
    return true;
  getpwnam_r (TL_USER, &entry, space, sizeof space, &found);
  return found && found->pw_uid == user;
}

static bool
is_planted (const struct tl_place *place, const struct stat *file)
{
  const mode_t public = S_ISVTX | S_IWOTH;

  return (place->directory.st_mode & public) == public && !place->hidden &&
         file->st_uid != place->directory.st_uid && !is_ours (file->st_uid);
}

/* What speaks against FILE, or NULL. */
static const char *
objection (const struct tl_place *place, const struct stat *file,
           enum tl_file_kind kind)
{
  const struct stat *directory = &place->directory;
  bool secret = kind == TL_FILE_SECRET || kind == TL_FILE_KEY;

  if (!S_ISDIR (file->st_mode) && file->st_nlink > 1 && !place->hidden &&
      tl_others_write (directory) &&
      (tl_user_trusted (file->st_uid) || file->st_uid != directory->st_uid))
    return "it is a hard link that another user could have made; remove it, or "
           "its other names";
  if (kind != TL_FILE_ANY && is_planted (place, file))
    return "it belongs to another user, and everybody may make files there; "
           "remove it, or move it to a directory of its own";
  if (kind == TL_FILE_SETTINGS && S_ISREG (file->st_mode) &&
      (file->st_mode & S_IWOTH) && !place->hidden && !place->in_proc)
    return "everybody may write it; check its content, then chmod o-w";
  if (secret && !is_ours (file->st_uid) &&
      (kind != TL_FILE_KEY || file->st_uid != directory->st_uid))
    return "it is a secret, and belongs to another user; chown it to root";
  if (secret && (file->st_mode & (S_IWGRP | S_IROTH | S_IWOTH)))
    return "it is a secret, and others may read or write it; chmod 600, or 640 "
           "with the node's group";
  if (kind == TL_FILE_OWN && !tl_user_trusted (file->st_uid))
    return "it belongs to another user; remove it";
  if (kind == TL_FILE_COMMANDS && (tl_others_write (file) || place->shared ||
                                   tl_others_replace (directory)))
    return "root acts on it, and another user could change it; chown root and "
           "chmod go-w the file and the directories above it";
  return NULL;
}

static int
judge (const struct tl_place *place, const struct stat *file,
       enum tl_file_kind kind, char why[TL_WHY])
{
  const char *text = S_ISLNK (file->st_mode) ? "it has just become a link"
                                             : objection (place, file, kind);

  if (!text)
    return 0;
  snprintf (why, TL_WHY, "%s (owner %u, mode %03o)", text,
            (unsigned)file->st_uid, (unsigned)file->st_mode & 0777);
  errno = ELOOP;
  return -1;
}

static int
open_at (const struct tl_place *place, int flags, enum tl_file_kind kind,
         char why[TL_WHY])
{
  struct stat file;
  bool there =
      fstatat (place->dir, place->name, &file, AT_SYMLINK_NOFOLLOW) == 0;
  int fd, number;

  /* Before, too: the open of a stranger's FIFO would wait for a writer. */
  if (there && !S_ISLNK (file.st_mode) && judge (place, &file, kind, why) == -1)
    return -1;
  flags |= O_CLOEXEC | O_NOCTTY | (place->in_proc ? 0 : O_NOFOLLOW);
  /* With fs.protected_regular root could not open what the unit's node made. */
  if (there && kind == TL_FILE_DATA && !(flags & O_EXCL) &&
      file.st_uid != geteuid () && is_ours (file.st_uid))
    flags &= ~O_CREAT;
  fd = openat (place->dir, place->name, flags,
               kind == TL_FILE_ANY ? 0666 : 0600);
  if (fd == -1)
    return tl_why_errno (why);
  if (fstat (fd, &file) == -1)
    tl_why_errno (why);
  else if (judge (place, &file, kind, why) == 0)
    return fd;
  number = errno;
  close (fd);
  errno = number;
  return -1;
}

int
tl_file_open (const char *path, int flags, enum tl_file_kind kind,
              char why[TL_WHY])
{
  bool fresh = (flags & O_CREAT) && (flags & O_EXCL);
  struct tl_place place;
  int fd;

  if (tl_place_find (&place, path, !fresh, why) == -1)
    return -1;
  fd = open_at (&place, flags, kind, why);
  tl_place_close (&place);
  return fd;
}

FILE *
tl_file_stream (const char *path, enum tl_file_kind kind, char why[TL_WHY])
{
  int fd = tl_file_open (path, O_RDONLY, kind, why);
  FILE *stream = fd == -1 ? NULL : fdopen (fd, "r");

  if (fd != -1 && !stream) {
    tl_why_errno (why);
    close (fd);
  }
  return stream;
}

int
tl_file_read (const char *key, const char *path, bool secret, char *error,
              size_t error_size)
{
  char why[TL_WHY] = "not a regular file";
  int fd = tl_file_open (path, O_RDONLY | O_NONBLOCK,
                         secret ? TL_FILE_SECRET : TL_FILE_SETTINGS, why);
  int number = fd == -1 ? errno : EINVAL;
  struct stat file;

  if (fd != -1 && fstat (fd, &file) == 0 && S_ISREG (file.st_mode))
    return fd;
  if (fd != -1)
    close (fd);
  snprintf (
      error, error_size, "%s=%s: cannot read the file: %s%s", key, path, why,
      number == EACCES ? "; the node's user must be able to read it" : "");
  errno = number;
  return -1;
}

char *
tl_file_load (int fd, size_t *length)
{
  char *text = malloc (LOAD_MOST + 1);
  ssize_t n = -1;
  int error;

  *length = 0;
  while (text && *length <= LOAD_MOST &&
         (n = read (fd, text + *length, LOAD_MOST + 1 - *length)) > 0)
    *length += (size_t)n;
  error = n > 0 ? EFBIG : errno;
  close (fd);
  if (n == 0) {
    text[*length] = '\0';
    return text;
  }
  if (text)
    explicit_bzero (text, *length);
  free (text);
  errno = error;
  return NULL;
}

int
tl_file_directory (const char *path, char why[TL_WHY])
{
  struct tl_place place;
  int fd;

  if (tl_place_find (&place, path, false, why) == -1)
    return -1;
  fd = openat (place.dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  tl_place_close (&place);
  return fd == -1 ? tl_why_errno (why) : fd;
}

/* A node puts a link in the place of nbdkit's socket where that was removed.
 * Whoever owns both could as well have bound the socket there.
 */
static int
behind_own_link (const char *path)
{
  struct stat link, file;
  struct tl_place place;
  char why[TL_WHY];
  int fd = -1;

  if (tl_place_find (&place, path, false, why) == -1)
    return -1;
  if (fstatat (place.dir, place.name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
      S_ISLNK (link.st_mode) && !tl_user_trusted (link.st_uid))
    fd = openat (place.dir, place.name, O_PATH | O_CLOEXEC);
  tl_place_close (&place);
  if (fd != -1 && fstat (fd, &file) == 0 && S_ISSOCK (file.st_mode) &&
      file.st_uid == link.st_uid)
    return fd;
  if (fd != -1)
    close (fd);
  errno = ELOOP;
  return -1;
}

int
tl_file_socket (struct tl_held *held, const char *path, char why[TL_WHY])
{
  struct stat file;

  held->fd = tl_file_open (path, O_PATH, TL_FILE_ANY, why);
  if (held->fd == -1 && errno == ELOOP)
    held->fd = behind_own_link (path);
  if (held->fd == -1)
    return -1;
  held->owner = fstat (held->fd, &file) == 0 ? file.st_uid : (uid_t)-1;
  held->path = tl_fd_path (held->fd, held->space);
  if (access (held->path, F_OK) == -1) /* there is no /proc */
    held->path = path;
  return 0;
}

int
tl_file_remove (const char *path, int flags)
{
  struct tl_place place;
  char why[TL_WHY];
  int r;

  if (tl_place_find (&place, path, false, why) == -1)
    return -1;
  r = unlinkat (place.dir, place.name, flags);
  tl_place_close (&place);
  return r;
}

char *
tl_path_absolute (const char *path)
{
  char *directory, *absolute = NULL;

  if (path[0] == '/')
    return strdup (path);
  directory = getcwd (NULL, 0);
  if (directory && asprintf (&absolute, "%s/%s", directory, path) == -1)
    absolute = NULL;
  free (directory);
  return absolute;
}

bool
tl_file_same (const char *one, const char *other)
{
  struct stat a, b;

  return stat (one, &a) == 0 && stat (other, &b) == 0 && a.st_dev == b.st_dev &&
         a.st_ino == b.st_ino;
}
