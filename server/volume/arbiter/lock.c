/* The lock file of a node.  Its content is a random number that identifies the
 * writer.  Its first byte is the lock of rule A3; other bytes are the places of
 * the processes that use a disk.
 */
#include "arbiter.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pwd.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <xxhash.h>

#define DIRECTORY "/run/twinlog"
#define PLACES 4
#define ACL "system.posix_acl_access"

/* If the disks are regular files, the lock file is next to them. */
static void
find_directory (const struct setup *setup, char directory[PATH_MAX])
{
  struct stat file;

  snprintf (directory, PATH_MAX, "%s", setup->locks ? setup->locks : DIRECTORY);
  if (setup->locks)
    return;
  for (unsigned i = 0; i < setup->count; i++) {
    const char *disk = setup->disks[i], *slash = strrchr (disk, '/');

    if (stat (disk, &file) == 0 && S_ISREG (file.st_mode)) {
      snprintf (directory, PATH_MAX, "%.*s.",
                slash ? (int)(slash + 1 - disk) : 0, disk);
      return;
    }
  }
  if (mkdir (DIRECTORY, 0755) == 0)
    chmod (DIRECTORY, 0755);
}

/* A file that root makes must be usable by the node's user, and by no user who
 * could only block it.  It gets the directory's owner, or else the usual user,
 * and the directory's access list.
 */
static int
give_away (int fd, int directory)
{
  const struct passwd *user = getpwnam (TL_USER);
  char acl[4096];
  ssize_t size = fgetxattr (directory, ACL, acl, sizeof acl);
  struct stat place;

  if (fstat (directory, &place) == -1 ||
      (size > 0 && (fsetxattr (fd, ACL, acl, (size_t)size, 0) == -1 ||
                    fchmod (fd, 0660) == -1)))
    return -1;
  if (place.st_uid == 0 && user)
    place.st_uid = user->pw_uid;
  /* EINVAL: this user namespace does not have that user. */
  return fchown (fd, place.st_uid, (gid_t)-1) == -1 && errno != EINVAL ? -1 : 0;
}

/* The file appears complete, or not at all. */
static void
create (const char *path)
{
  uint64_t writer = arbiter_random ();
  char why[TL_WHY], name[64];
  int directory = tl_file_directory (path, why), fd, error = 0;

  if (directory == -1)
    arbiter_fail ("cannot create the lock file %s: %s; check its directory",
                  path, why);
  snprintf (name, sizeof name, ".arbiter-%016llx", (unsigned long long)writer);
  fd = openat (directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  errno = fd == -1 ? errno : ENOSPC;
  if (fd == -1 || write (fd, &writer, sizeof writer) != sizeof writer ||
      (geteuid () == 0 && give_away (fd, directory) == -1) ||
      (linkat (directory, name, directory, basename (path), 0) == -1 &&
       errno != EEXIST))
    error = errno;
  unlinkat (directory, name, 0);
  if (error)
    arbiter_fail ("cannot create the lock file %s: %s; run this as root or as "
                  "the node's user",
                  path, strerror (error));
  close (fd);
  close (directory);
}

void
lock_open (struct lock *lock, const struct setup *setup)
{
  const int flags = O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
  char directory[PATH_MAX];
  struct stat file;

  find_directory (setup, directory);
  if (snprintf (lock->path, sizeof lock->path, "%s/%s@%s.arbiter", directory,
                setup->volume, setup->node) >= (int)sizeof lock->path)
    arbiter_fail ("the path of the lock file is too long; use --locks");
  lock->fd = open (lock->path, flags);
  if (lock->fd == -1 && errno == ENOENT) {
    create (lock->path);
    lock->fd = open (lock->path, flags);
  }
  if (lock->fd == -1)
    arbiter_fail ("cannot open the lock file %s: %m; run this as root or as "
                  "the node's user",
                  lock->path);
  if (fstat (lock->fd, &file) == -1 || !S_ISREG (file.st_mode) ||
      file.st_size != sizeof lock->writer ||
      read (lock->fd, &lock->writer, sizeof lock->writer) !=
          sizeof lock->writer)
    arbiter_fail ("the lock file %s is damaged; remove it", lock->path);
}

static bool
try_byte (const struct lock *lock, off_t byte)
{
  struct flock range = {
      .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

  return fcntl (lock->fd, F_SETLK, &range) == 0;
}

void
lock_take (const struct lock *lock, const struct setup *setup)
{
  while (!try_byte (lock, 0)) {
    if (errno != EAGAIN && errno != EACCES)
      arbiter_fail ("cannot lock %s: %m", lock->path);
    if (clock_since_boot () >= setup->until)
      arbiter_fail ("another command still holds the lock %s; try again",
                    lock->path);
    poll (NULL, 0, 5);
  }
}

bool
lock_place (const struct lock *lock, const char *disk)
{
  off_t first = 1 + (off_t)(XXH3_64bits (disk, strlen (disk)) >> 36) * PLACES;

  for (unsigned i = 0; i < PLACES; i++)
    if (try_byte (lock, first + i))
      return true;
  return false;
}
