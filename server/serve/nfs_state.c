/* The directory of serve-nfs=: cld has the database of nfsdcld, and statd the
 * records of rpc.statd.
 */
#include "serve/nfs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <pwd.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define ZFS_MAGIC 0x2fc12fc1
#define RECENT "recent"
#define RECLAIM_SECONDS 300
#define ROOM (UINT64_C (1) << 20) /* bytes; twice as many to leave RAM */
#define DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOATIME | O_CLOEXEC)

/* Open the deepest directory of PATH that exists; *REST is the remainder. */
static int
open_existing (char *path, char **rest)
{
  int fd = open ("/", DIRECTORY);

  for (*rest = path; fd != -1 && *(*rest += strspn (*rest, "/"));) {
    size_t length = strcspn (*rest, "/");
    char name[NAME_MAX + 2];
    int next;

    snprintf (name, sizeof name, "%.*s", (int)length, *rest);
    next = openat (fd, name, DIRECTORY);
    if (next == -1 && errno == ENOENT)
      break;
    close (fd);
    fd = next;
    *rest += length;
  }
  return fd;
}

/* The root file system may be ZFS too, but it does not move. */
static bool
is_on_pool (int fd)
{
  struct stat here, root;
  struct statfs system;

  return fstatfs (fd, &system) == 0 && system.f_type == ZFS_MAGIC &&
         fstat (fd, &here) == 0 && stat ("/", &root) == 0 &&
         here.st_dev != root.st_dev;
}

static int
make_directory (int parent, const char *name, mode_t mode)
{
  if (parent == -1 || (mkdirat (parent, name, mode) == -1 && errno != EEXIST))
    return -1;
  return openat (parent, name, DIRECTORY | O_NOFOLLOW);
}

/* Make the directory NAME of statd, for USER. */
static int
make_records (int statd, const char *name, const struct passwd *user)
{
  int fd = make_directory (statd, name, 0700);

  if (fd == -1 || fchown (fd, user->pw_uid, user->pw_gid) == 0)
    return fd;
  close (fd);
  return -1;
}

enum transfer { MOVE, LINK };

static bool
transfer (int from, int to, enum transfer how, const struct passwd *user)
{
  int fd = openat (from, ".", DIRECTORY);
  DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;
  bool good = true;

  if (!all)
    return false;
  while (good && (entry = readdir (all))) {
    const char *name = entry->d_name;

    if (name[0] == '.')
      continue;
    good = fchownat (from, name, user->pw_uid, user->pw_gid,
                     AT_SYMLINK_NOFOLLOW) == 0 &&
           (how == MOVE
                ? renameat (from, name, to, name) == 0
                : linkat (from, name, to, name, 0) == 0 || errno == EEXIST);
    /* A rename between two links to one file leaves both. */
    if (good && how == MOVE)
      unlinkat (from, name, 0);
  }
  closedir (all);
  return good;
}

/* rpc.statd runs as the owner of sm, whose id may differ between the machines.
 * sm-notify notifies the hosts in sm.bak, and deletes each record before its
 * host has reclaimed.  RECENT keeps the records in case of another move.
 */
static bool
fill (int directory)
{
  static const struct passwd root;
  const struct passwd *found = getpwnam ("statd");
  const struct passwd *user = found ? found : &root;
  int statd = make_directory (directory, "statd", 0755);
  int recent = make_directory (statd, RECENT, 0700);
  int queue = make_records (statd, "sm.bak", user);
  int holders = make_records (statd, "sm", user);
  const int all[] = {statd, recent, queue, holders};
  bool good = recent != -1 && queue != -1 && holders != -1 &&
              transfer (recent, queue, MOVE, user) &&
              transfer (holders, queue, MOVE, user) &&
              transfer (queue, recent, LINK, user) &&
              (mkdirat (directory, "cld", 0700) == 0 || errno == EEXIST);
  int error = errno;

  for (size_t i = 0; i < sizeof all / sizeof *all; i++)
    if (all[i] != -1)
      close (all[i]);
  errno = error;
  return good;
}

/* If the kernel's server stops while rpc.statd runs, rpc.statd deletes the
 * records of all lock holders.
 */
void
serve_state_remember (int directory)
{
  int fd = openat (directory, "statd/sm", DIRECTORY | O_NOFOLLOW);
  DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;
  char link[PATH_MAX];

  if (!all)
    return;
  while ((entry = readdir (all))) {
    snprintf (link, sizeof link, "statd/" RECENT "/%s", entry->d_name);
    /* rpc.statd writes NAME.new, and renames it. */
    if (fnmatch ("!(*.new|.*)", entry->d_name, FNM_EXTMATCH) == 0 &&
        linkat (fd, entry->d_name, directory, link, 0) == -1 && errno == ENOSPC)
      break;
  }
  closedir (all);
}

/* The removal of a record's other link has set its ctime. */
void
serve_state_forget (int directory)
{
  int fd = openat (directory, "statd/" RECENT, DIRECTORY | O_NOFOLLOW);
  DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;
  struct stat is;

  if (!all)
    return;
  while ((entry = readdir (all)))
    if (fstatat (fd, entry->d_name, &is, AT_SYMLINK_NOFOLLOW) == 0 &&
        is.st_nlink == 1 && is.st_ctime < time (NULL) - RECLAIM_SECONDS)
      unlinkat (fd, entry->d_name, 0);
  closedir (all);
}

static const char *
place_of (const struct serve_config *config)
{
  return nfs_is_in_ram () ? NFS_RAM : config->nfs;
}

int
serve_state_open (const struct serve_config *config)
{
  return open (place_of (config), DIRECTORY);
}

static bool
lacked_space (void)
{
  return errno == ENOSPC || errno == EDQUOT;
}

/* statvfs shows freed space seconds before ZFS lets anyone use it. */
static bool
refuses_files (int directory)
{
  int fd = openat (directory, ".", O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600);

  if (fd == -1)
    return lacked_space ();
  close (fd);
  return false;
}

void
serve_state_measure (const struct serve_config *config)
{
  char path[PATH_MAX], *rest;
  struct statvfs space;
  int fd;

  memcpy (path, config->nfs, sizeof path);
  fd = open_existing (path, &rest);
  if (fd == -1)
    return;
  if (is_on_pool (fd) && fstatvfs (fd, &space) == 0) {
    if (space.f_bavail * space.f_frsize < (nfs_is_in_ram () ? 2 : 1) * ROOM ||
        (nfs_is_in_ram () && refuses_files (fd)))
      serve_write (NFS_FULL, "\n");
    else
      unlink (NFS_FULL);
  }
  close (fd);
}

static int
unusable (const struct serve_config *config)
{
  return serve_complain (
      TL_FAILED,
      "%s: serve-nfs=%s: cannot prepare the directory: %m; it must be on a "
      "writable dataset",
      config->file, config->nfs);
}

/* *DIRECTORY is -1 if there was no space to create it. */
static int
open_on_pool (const struct serve_config *config, int *directory)
{
  char path[PATH_MAX], *rest;
  const char *name;
  struct stat found;
  int fd;

  memcpy (path, config->nfs, sizeof path);
  fd = open_existing (path, &rest);
  if (fd != -1 && !is_on_pool (fd))
    return serve_complain (TL_FAILED,
                           "%s: serve-nfs=%s is not on a mounted ZFS dataset "
                           "of a shared pool; mount the dataset, or correct "
                           "the path",
                           config->file, config->nfs);
  while (fd != -1 && (name = strsep (&rest, "/")))
    if (name[0]) {
      int parent = fd;

      fd = make_directory (parent, name, rest ? 0755 : 0700);
      close (parent);
    }
  if (fd != -1 && fstat (fd, &found) == 0 &&
      (found.st_uid != 0 || found.st_mode & (S_IWGRP | S_IWOTH)))
    return serve_complain (TL_FAILED,
                           "%s: serve-nfs=%s can be changed by users other "
                           "than root; name a new directory",
                           config->file, config->nfs);
  *directory = fd;
  return fd != -1 || lacked_space () ? TL_DONE : unusable (config);
}

static int
enter_ram (const struct serve_config *config, int pool)
{
  if (!serve_write (NFS_FULL, "\n") || !nfs_ram_enter (pool))
    return serve_complain (TL_FAILED, "cannot copy %s to " NFS_RAM ": %m",
                           config->nfs);
  return serve_complain (TL_DONE,
                         "%s has no space, so the clients' records are in RAM, "
                         "and new clients would lose their locks in a move; "
                         "free some space",
                         config->nfs);
}

/* A client ignores a notification with the state number of the previous one,
 * and the number on a full pool does not advance.  It is an odd int.
 */
static bool
renumber (int directory)
{
  int number = (int)(time (NULL) % (1 << 28)) * 4 + 1;
  int fd =
      openat (directory, "statd/state", O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  bool good = fd != -1 && write (fd, &number, sizeof number) == sizeof number;

  if (fd != -1)
    close (fd);
  return good;
}

static int
prepare_in_ram (void)
{
  int fd = open (NFS_RAM, DIRECTORY), status = TL_DONE;

  if (fd == -1 || !fill (fd) || !renumber (fd))
    status = serve_complain (TL_FAILED, "cannot prepare " NFS_RAM ": %m");
  if (fd != -1)
    close (fd);
  return status;
}

int
serve_state_prepare (const struct serve_config *config)
{
  int pool = -1, status = open_on_pool (config, &pool);

  if (status == TL_DONE && !nfs_is_in_ram ()) {
    serve_state_measure (config);
    if (pool == -1 || access (NFS_FULL, F_OK) == 0)
      status = enter_ram (config, pool);
    else if (!fill (pool))
      status = lacked_space () ? enter_ram (config, pool) : unusable (config);
  }
  if (pool != -1)
    close (pool);
  return status == TL_DONE && nfs_is_in_ram () ? prepare_in_ram () : status;
}

int
serve_state_move (const struct serve_config *config)
{
  int pool = -1, status = open_on_pool (config, &pool);

  if (status != TL_DONE)
    return status;
  if (!nfs_is_in_ram ())
    status = enter_ram (config, pool);
  else if (pool != -1 && nfs_ram_leave (pool))
    serve_complain (TL_DONE, "the clients' records are in %s again",
                    config->nfs);
  else if (lacked_space ())
    status = serve_complain (TL_FAILED,
                             "%s still has no space, so the clients' records "
                             "stay in RAM for now",
                             config->nfs);
  else
    status = unusable (config);
  if (pool != -1)
    close (pool);
  return status;
}

static bool
bind_directory (const char *base, const char *name)
{
  char from[PATH_MAX + 16], to[PATH_MAX];

  snprintf (from, sizeof from, "%s/%s", base, name);
  snprintf (to, sizeof to, SERVE_NFS_RUN "/%s", name);
  return (mkdir (to, 0755) == 0 || errno == EEXIST) &&
         mount (from, to, NULL, MS_BIND, NULL) == 0;
}

/* The daemons drop their privileges, and may then be unable to reach the
 * directory by its own path.  A slave namespace holds no dataset that the
 * machine unmounts, and vanishes with the daemons.
 */
bool
serve_state_mount (const struct serve_config *config)
{
  return unshare (CLONE_NEWNS) == 0 &&
         mount (NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0 &&
         bind_directory (place_of (config), "cld") &&
         bind_directory (place_of (config), "statd");
}
