/* The memfd or file behind a store.
 *
 * The happy path: the file is created with O_EXCL, or opened; an flock keeps
 * every other process out for as long as the descriptor, or a copy of it that
 * a fork made, is open.  Failures: not a regular file, in use, on hugetlbfs, of
 * another size; each leaves the file as it was.  A file that another process
 * created and took back between our open and our lock has no name any more: the
 * whole is tried again.
 */
#include "backing.h"

#include "core/map.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#ifndef MFD_NOEXEC_SEAL
#define MFD_NOEXEC_SEAL 8u /* Linux 6.3 */
#endif

#define NAME "memfd:twinlog" /* as /proc has a memfd's */

#define OPEN_TRIES 10

int
tl_fallocate (int fd, int mode, uint64_t offset, uint64_t length)
{
  int r;

  do
    r = fallocate (fd, mode, (off_t)offset, (off_t)length);
  while (r == -1 && errno == EINTR);
  return r;
}

int
tl_backing_reserve (int fd, uint64_t offset, uint64_t length)
{
  char byte;

  if (tl_fallocate (fd, 0, offset, length) == 0)
    return 0;
  if (errno != EOPNOTSUPP)
    return errno;
  /* A file system without it, such as ext2: write each block as it is. */
  for (uint64_t end = offset + length; offset < end; offset += TL_BLOCK)
    if (pread (fd, &byte, 1, (off_t)offset) != 1 ||
        pwrite (fd, &byte, 1, (off_t)offset) != 1)
      return errno;
  return 0;
}

/* A file without a name on a tmpfs that nobody else sees, which has large pages
 * where they are asked for: a memfd has them only where the administrator set
 * shmem_enabled.  It takes CAP_SYS_ADMIN.  -1 where it cannot be had.
 */
static int
open_with_large_pages (void)
{
  AUTO_CLOSE int context = fsopen ("tmpfs", FSOPEN_CLOEXEC);
  AUTO_CLOSE int root = -1;
  int fd = -1;

  if (context != -1 &&
      fsconfig (context, FSCONFIG_SET_STRING, "huge", "advise", 0) == 0 &&
      fsconfig (context, FSCONFIG_SET_STRING, "size", "0", 0) == 0 &&
      fsconfig (context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
    root = fsmount (context, FSMOUNT_CLOEXEC,
                    MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC | MOUNT_ATTR_NOSUID);
  if (root != -1)
    fd = openat (root, NAME, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd != -1)
    unlinkat (root, NAME, 0);
  return fd;
}

static int
open_memory (struct tl_backing *backing, char *error, size_t error_size)
{
  backing->from_memory = true;
  backing->fd = open_with_large_pages ();
  if (backing->fd != -1)
    return 0;
  /* Kernels that know the flag complain where it is missing, or refuse. */
  backing->fd = memfd_create ("twinlog", MFD_CLOEXEC | MFD_NOEXEC_SEAL);
  if (backing->fd == -1 && errno == EINVAL)
    backing->fd = memfd_create ("twinlog", MFD_CLOEXEC);
  if (backing->fd == -1) {
    snprintf (error, error_size, "cannot make the store: memfd_create: %m");
    return -1;
  }
  return 0;
}

static int
check_regular (const struct tl_backing *backing, const struct stat *st,
               char *error, size_t error_size)
{
  if (S_ISREG (st->st_mode))
    return 1;
  snprintf (error, error_size,
            "%s: cannot be the store: not a regular file; name one on "
            "tmpfs, or one that does not exist yet",
            backing->path);
  return -1;
}

/* 1: opened and locked; 0: it has lost its name, try again; -1: refused. */
static int
open_file_once (struct tl_backing *backing, struct stat *st, char *error,
                size_t error_size)
{
  const char *path = backing->path;
  const int flags = O_RDWR | O_NONBLOCK;
  char why[TL_WHY];

  backing->created = true;
  backing->fd =
      tl_file_open (path, flags | O_CREAT | O_EXCL, TL_FILE_DATA, why);
  if (backing->fd == -1 && errno == EEXIST) {
    backing->created = false;
    backing->fd = tl_file_open (path, flags, TL_FILE_DATA, why);
    if (backing->fd == -1 && errno == ENOENT)
      return 0;
  }
  if (backing->fd == -1) {
    snprintf (error, error_size, "%s: cannot open the store: %s%s", path, why,
              errno == ENOENT ? "; create its directory first" : "");
    return -1;
  }
  if (fstat (backing->fd, st) == -1) {
    snprintf (error, error_size, "%s: cannot open the store: %m", path);
    return -1;
  }
  if (check_regular (backing, st, error, error_size) == -1)
    return -1;
  if (flock (backing->fd, LOCK_EX | LOCK_NB) == -1) {
    /* Whoever holds it uses the file now: it is not ours to take back. */
    backing->created = false;
    if (errno == EWOULDBLOCK)
      snprintf (error, error_size,
                "%s: the store is in use by another process; stop that, or "
                "give each node a file of its own",
                path);
    else
      snprintf (error, error_size, "%s: cannot lock the store: %m", path);
    return -1;
  }
  if (fstat (backing->fd, st) == 0 && st->st_nlink > 0)
    return 1;
  backing->created = false;
  return 0;
}

/* Where do the file's pages come from?  1, or -1 where a store cannot use them:
 * hugetlbfs allocates and gives back no single block.
 */
static int
find_kind (struct tl_backing *backing, char *error, size_t error_size)
{
  struct statfs fs;
  struct statx stx;

  backing->locks_memory = true;
  if (fstatfs (backing->fd, &fs) == 0) {
    backing->from_memory = fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC;
    if (fs.f_type == HUGETLBFS_MAGIC) {
      snprintf (error, error_size,
                "%s: cannot be the store: it is on hugetlbfs; name a file on "
                "tmpfs, which has huge pages if it is mounted with huge=advise",
                backing->path);
      return -1;
    }
  }
  if (statx (backing->fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS, &stx) == 0 &&
      (stx.stx_attributes & STATX_ATTR_DAX))
    backing->locks_memory = false;
  return 1;
}

/* 1, or -1 where the file is another volume's. */
static int
check_size (const struct tl_backing *backing, const struct stat *st,
            char *error, size_t error_size)
{
  if (st->st_size == 0 || (uint64_t)st->st_size == backing->size)
    return 1;
  snprintf (error, error_size,
            "%s: cannot be the store: it has %" PRIu64 " bytes, the volume "
            "%" PRIu64 "; give that size=, or remove the file if its "
            "content is not needed",
            backing->path, (uint64_t)st->st_size, backing->size);
  return -1;
}

int
tl_backing_open (struct tl_backing *backing, const char *path, uint64_t size,
                 bool replace, char *error, size_t error_size)
{
  struct stat st;
  unsigned tries;
  int r = 0;

  *backing = (struct tl_backing){.fd = -1, .path = path, .size = size};
  if (path == NULL)
    return open_memory (backing, error, error_size);
  for (tries = 0; tries < OPEN_TRIES && r == 0; tries++) {
    r = open_file_once (backing, &st, error, error_size);
    if (r == 0)
      tl_backing_close (backing, false);
  }
  if (r == 0)
    snprintf (error, error_size,
              "%s: cannot open the store: it comes and goes; is another node "
              "being started with it?",
              path);
  if (r == 1)
    r = find_kind (backing, error, error_size);
  if (r == 1 && replace && (uint64_t)st.st_size != size &&
      ftruncate (backing->fd, 0) == 0)
    st.st_size = st.st_blocks = 0;
  if (r == 1)
    r = check_size (backing, &st, error, error_size);
  if (r != 1) {
    tl_backing_close (backing, true);
    return -1;
  }
  backing->grown = !backing->created && st.st_size == 0;
  backing->present = (uint64_t)st.st_blocks * 512;
  return 0;
}

int
tl_backing_look (struct tl_backing *backing, const char *path, uint64_t size,
                 char *error, size_t error_size)
{
  char copy[PATH_MAX], why[TL_WHY];
  struct stat st;
  bool there;

  *backing = (struct tl_backing){
      .fd = -1, .path = path, .size = size, .from_memory = path == NULL};
  if (path == NULL)
    return 0;
  backing->fd = tl_file_open (path, O_RDWR | O_NONBLOCK, TL_FILE_DATA, why);
  there = backing->fd != -1;
  if (!there && errno == ENOENT) {
    snprintf (copy, sizeof copy, "%s", path);
    backing->fd = access (dirname (copy), W_OK | X_OK) == 0
                      ? tl_file_directory (path, why)
                      : tl_why_errno (why);
  }
  if (backing->fd == -1 || fstat (backing->fd, &st) == -1) {
    snprintf (error, error_size, "%s: cannot open the store: %s%s", path,
              backing->fd == -1 ? why : strerror (errno),
              errno == ENOENT ? "; create its directory first" : "");
    return -1;
  }
  if (there && (check_regular (backing, &st, error, error_size) == -1 ||
                check_size (backing, &st, error, error_size) == -1))
    return -1;
  backing->present = there ? (uint64_t)st.st_blocks * 512 : 0;
  return find_kind (backing, error, error_size) == -1 ? -1 : 0;
}

int
tl_backing_grow (struct tl_backing *backing, char *error, size_t error_size)
{
  int r;

  if (backing->path != NULL && !backing->created && !backing->grown)
    return 0;
  do
    r = ftruncate (backing->fd, (off_t)backing->size);
  while (r == -1 && errno == EINTR);
  if (r == 0)
    return 0;
  snprintf (error, error_size,
            "%s: cannot make the store %" PRIu64 " bytes large: %m",
            backing->path ? backing->path : "memfd", backing->size);
  return -1;
}

void
tl_backing_close (struct tl_backing *backing, bool undo)
{
  if (backing->fd == -1)
    return;
  /* Before the lock goes with the descriptor.  Best effort: the error that
   * brought us here is the one to report.
   */
  if (undo && backing->created)
    tl_file_remove (backing->path, 0);
  else if (undo && backing->grown && ftruncate (backing->fd, 0) == -1)
    backing->grown = false;
  close (backing->fd);
  backing->fd = -1;
}
