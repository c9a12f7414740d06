/* A path is walked name by name, each from the descriptor of the one before: so
 * nothing can be exchanged between the look at it and its use.  The kernel's
 * own fs.protected_symlinks may be off, and covers only the likes of /tmp.
 */
#include "place.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#define LINKS_MAX 40 /* as the kernel has it */

struct walk {
  struct tl_place *place;
  char rest[PATH_MAX]; /* what is still to be walked */
  unsigned links;
  bool refused;
};

bool
tl_user_trusted (uid_t user)
{
  const char *sudo = getenv ("SUDO_UID");
  struct stat top;

  if (user == 0 || user == geteuid ())
    return true;
  if (geteuid () == 0 && sudo && strtoul (sudo, NULL, 10) == user)
    return true;
  /* In a user namespace the machine's root has another number. */
  return stat ("/", &top) == 0 && top.st_uid == user;
}

bool
tl_others_write (const struct stat *file)
{
  return !tl_user_trusted (file->st_uid) ||
         (file->st_mode & (S_IWGRP | S_IWOTH));
}

bool
tl_others_replace (const struct stat *directory)
{
  if (!tl_user_trusted (directory->st_uid))
    return true;
  if (directory->st_mode & S_ISVTX)
    return false;
  /* With a group for each user, a umask of 002 is usual. */
  return (directory->st_mode & S_IWOTH) ||
         ((directory->st_mode & S_IWGRP) && directory->st_gid != 0 &&
          directory->st_gid != getegid ());
}

int
tl_why_errno (char why[TL_WHY])
{
  int number = errno;

  snprintf (why, TL_WHY, "%m");
  errno = number;
  return -1;
}

const char *
tl_fd_path (int fd, char path[TL_FD_PATH])
{
  snprintf (path, TL_FD_PATH, "/proc/self/fd/%d", fd);
  return path;
}

const char *
tl_place_path (const struct tl_place *place, const char *path,
               char space[TL_PLACE_PATH])
{
  char directory[TL_FD_PATH];

  if (!place->shared || access (tl_fd_path (place->dir, directory), F_OK) == -1)
    return path;
  snprintf (space, TL_PLACE_PATH, "%s/%s", directory, place->name);
  return space;
}

void
tl_place_close (struct tl_place *place)
{
  int number = errno;

  if (place->dir >= 0)
    close (place->dir);
  place->dir = -1;
  errno = number;
}

static int
fail (int number)
{
  errno = number;
  return -1;
}

/* Go on in the directory NAME.  O_DIRECTORY has an automounter do its work. */
static int
enter (struct tl_place *place, const char *name, int flags)
{
  int fd = openat (place->dir, name, O_PATH | O_DIRECTORY | O_CLOEXEC | flags);
  struct stat *directory = &place->directory;

  if (fd == -1)
    return -1;
  if (place->dir >= 0 && tl_others_replace (directory))
    place->shared = true;
  tl_place_close (place);
  place->dir = fd;
  if (fstat (fd, directory) == -1)
    return -1;
  if (!(flags & O_NOFOLLOW) || strcmp (name, "..") == 0)
    place->hidden = false;
  if (!tl_user_trusted (directory->st_uid))
    place->shared = true;
  else if (!(directory->st_mode & (S_IXGRP | S_IXOTH)))
    place->hidden = true;
  return 0;
}

/* Move the first name of the rest to the place. */
static int
take_name (struct walk *walk)
{
  const char *name = walk->rest + strspn (walk->rest, "/");
  size_t length = strcspn (name, "/");

  if (length > NAME_MAX)
    return fail (ENAMETOOLONG);
  snprintf (walk->place->name, sizeof walk->place->name, "%.*s",
            length ? (int)length : 1, length ? name : ".");
  memmove (walk->rest, name + length, strlen (name + length) + 1);
  return 0;
}

/* Nobody else has made LINK, moved it here, or given it a second name. */
static bool
may_follow (const struct tl_place *place, const struct stat *link,
            const struct statfs *fs)
{
  const struct stat *directory = &place->directory;

  if (!tl_user_trusted (link->st_uid) || !tl_user_trusted (directory->st_uid))
    return false;
  if (link->st_nlink > 1 && tl_others_write (directory))
    return false;
  /* A container gets its configuration in a read-only directory of mode 777. */
  return !tl_others_replace (directory) || (fs->f_flags & ST_RDONLY);
}

/* FD is a link.  As `step`. */
static int
follow_link (struct walk *walk, int fd, const struct stat *link)
{
  struct tl_place *place = walk->place;
  size_t rest = strlen (walk->rest);
  char target[PATH_MAX];
  struct statfs fs;
  ssize_t n;

  if (fstatfs (place->dir, &fs) == -1)
    return -1;
  walk->refused = !may_follow (place, link, &fs);
  if (walk->refused || ++walk->links > LINKS_MAX)
    return fail (ELOOP);
  if (fs.f_type == PROC_SUPER_MAGIC) { /* /dev/stdin leads here */
    place->in_proc = rest == 0;
    return place->in_proc ? 1 : enter (place, place->name, 0);
  }
  n = readlinkat (fd, "", target, sizeof target);
  if (n == -1)
    return -1;
  if ((size_t)n + rest >= sizeof walk->rest)
    return fail (ENAMETOOLONG);
  memmove (walk->rest + n, walk->rest, rest + 1);
  memcpy (walk->rest, target, (size_t)n);
  return walk->rest[0] == '/' ? enter (place, "/", 0) : 0;
}

/* One name.  1: the place is found; 0: there is more; -1 with errno. */
static int
step (struct walk *walk, bool follow)
{
  struct tl_place *place = walk->place;
  struct stat file;
  int fd, r, number;
  bool last;

  if (take_name (walk) == -1)
    return -1;
  last = !walk->rest[0];
  if (last && !follow)
    return 1;
  if (!last && enter (place, place->name, O_NOFOLLOW) == 0)
    return 0;
  if (!last && errno != ENOTDIR)
    return -1;
  fd = openat (place->dir, place->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
  if (fd == -1)
    return last && errno == ENOENT ? 1 : -1;
  if (fstat (fd, &file) == -1)
    r = -1;
  else if (S_ISLNK (file.st_mode))
    r = follow_link (walk, fd, &file);
  else
    r = last ? 1 : fail (ENOTDIR);
  number = errno;
  close (fd);
  errno = number;
  return r;
}

int
tl_place_find (struct tl_place *place, const char *path, bool follow,
               char why[TL_WHY])
{
  struct walk walk = {.place = place};
  int r;

  *place = (struct tl_place){.dir = AT_FDCWD};
  if (!path[0])
    r = fail (ENOENT);
  else if (snprintf (walk.rest, PATH_MAX, "%s", path) >= PATH_MAX)
    r = fail (ENAMETOOLONG);
  else
    r = enter (place, path[0] == '/' ? "/" : ".", 0);
  while (r == 0)
    r = step (&walk, follow);
  if (r == 1)
    return 0;
  tl_place_close (place);
  if (!walk.refused)
    return tl_why_errno (why);
  snprintf (why, TL_WHY,
            "\"%.100s\" is a link that another user could have put there; "
            "remove it, or name the path that it leads to",
            place->name);
  return fail (ELOOP);
}
