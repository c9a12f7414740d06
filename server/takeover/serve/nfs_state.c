/* The directory of serve-nfs=: cld has the database of nfsdcld, and statd the
 * records of rpc.statd.
 */
#include "serve/nfs.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define RECENT "recent"
#define RECLAIM_SECONDS 300

/* rpc.statd takes the owner of sm, whatever the distribution calls it. */
const struct passwd *
nfs_statd_user (void)
{
  static struct passwd owner;
  const char *const *place =
      WORDS (serve_setting ("statd state-directory-path", "/var/lib/nfs/statd"),
             "/var/lib/nfs");
  struct stat sm;

  for (; *place; place++)
    if (stat (host_path ("%s/sm", *place), &sm) == 0 && sm.st_uid != 0) {
      owner = (struct passwd){.pw_uid = sm.st_uid, .pw_gid = sm.st_gid};
      return &owner;
    }
  return getpwnam ("statd") ?: &owner;
}

int
nfs_make_directory (int parent, const char *name, mode_t mode)
{
  if (parent == -1 || (mkdirat (parent, name, mode) == -1 && errno != EEXIST))
    return -1;
  return openat (parent, name, NFS_DIRECTORY | O_NOFOLLOW);
}

/* Make the directory NAME of statd, for USER. */
static int
make_records (int statd, const char *name, const struct passwd *user)
{
  int fd = nfs_make_directory (statd, name, 0700);

  if (fd == -1 || fchown (fd, user->pw_uid, user->pw_gid) == 0)
    return fd;
  close (fd);
  return -1;
}

enum transfer { MOVE, LINK };

static bool
transfer (int from, int to, enum transfer how, const struct passwd *user)
{
  int fd = openat (from, ".", NFS_DIRECTORY);
  AUTO_CLOSEDIR DIR *all = fd == -1 ? NULL : fdopendir (fd);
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
  return good;
}

/* A client ignores a notification with the state number of the previous one.
 * sm-notify adds 2, but does not flush its rename, and a number in RAM is lost
 * anyway.  It is an odd int.
 */
static bool
renumber (int statd)
{
  AUTO_CLOSE int fd =
      openat (statd, "state", O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
  uint32_t number;

  if (fd == -1)
    return false;
  if (nfs_is_in_ram () || read (fd, &number, sizeof number) != sizeof number)
    number = (uint32_t)(time (NULL) % (1 << 28)) * 4;
  number = (number + 4) % (1U << 30) | 1;
  return pwrite (fd, &number, sizeof number, 0) == sizeof number &&
         fsync (fd) == 0;
}

/* rpc.statd runs as the owner of sm, whose id may differ between the machines.
 * sm-notify notifies the hosts in sm.bak, and deletes each record before its
 * host has reclaimed.  RECENT keeps the records in case of another move.
 */
bool
nfs_state_fill (int directory)
{
  const struct passwd *user = nfs_statd_user ();
  AUTO_CLOSE int statd = nfs_make_directory (directory, "statd", 0755);
  AUTO_CLOSE int recent = nfs_make_directory (statd, RECENT, 0700);
  AUTO_CLOSE int queue = make_records (statd, "sm.bak", user);
  AUTO_CLOSE int holders = make_records (statd, "sm", user);
  AUTO_CLOSE int cld = nfs_make_directory (directory, "cld", 0700);

  return recent != -1 && queue != -1 && holders != -1 &&
         transfer (recent, queue, MOVE, user) &&
         transfer (holders, queue, MOVE, user) &&
         transfer (queue, recent, LINK, user) && cld != -1 && renumber (statd);
}

/* If the kernel's server stops while rpc.statd runs, rpc.statd deletes the
 * records of all lock holders.
 */
void
serve_state_remember (int directory)
{
  int fd = openat (directory, "statd/sm", NFS_DIRECTORY | O_NOFOLLOW);
  AUTO_CLOSEDIR DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;
  char link[PATH_MAX];

  while (all && (entry = readdir (all))) {
    snprintf (link, sizeof link, "statd/" RECENT "/%s", entry->d_name);
    /* rpc.statd writes NAME.new, and renames it. */
    if (fnmatch ("!(*.new|.*)", entry->d_name, FNM_EXTMATCH) == 0 &&
        linkat (fd, entry->d_name, directory, link, 0) == -1 && errno == ENOSPC)
      break;
  }
}

/* The removal of a record's other link has set its ctime. */
void
serve_state_forget (int directory)
{
  int fd = openat (directory, "statd/" RECENT, NFS_DIRECTORY | O_NOFOLLOW);
  AUTO_CLOSEDIR DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;
  struct stat is;

  while (all && (entry = readdir (all)))
    if (fstatat (fd, entry->d_name, &is, AT_SYMLINK_NOFOLLOW) == 0 &&
        is.st_nlink == 1 && is.st_ctime < time (NULL) - RECLAIM_SECONDS)
      unlinkat (fd, entry->d_name, 0);
}
