/* Where the clients' records are: in the directory of serve-nfs=, or in RAM
 * while that is full or unusable.
 */
#include "serve/nfs.h"
#include "serve/exports.h"
#include "lib/cleanup.h"
#include "lib/host.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#define ZFS_MAGIC 0x2fc12fc1
#define ROOM (UINT64_C (1) << 20) /* bytes; twice as many to leave RAM */

enum fault { SOUND, FULL, BROKEN, FOREIGN, OFF_POOL };

/* Open the deepest directory of PATH that exists; *REST is the remainder. */
static int
open_existing (char *path, char **rest)
{
  int fd = open ("/", NFS_DIRECTORY);

  for (*rest = path; fd != -1 && *(*rest += strspn (*rest, "/"));) {
    size_t length = strcspn (*rest, "/");
    char name[NAME_MAX + 2];
    int next;

    snprintf (name, sizeof name, "%.*s", (int)length, *rest);
    next = openat (fd, name, NFS_DIRECTORY);
    if (next == -1 && errno == ENOENT)
      break;
    close (fd);
    fd = next;
    *rest += length;
  }
  return fd;
}

/* The system's file systems may be ZFS too, but they do not move. */
static bool
is_on_pool (int fd)
{
  struct stat here, root, var;
  struct statfs system;

  return fstatfs (fd, &system) == 0 && system.f_type == ZFS_MAGIC &&
         fstat (fd, &here) == 0 && stat ("/", &root) == 0 &&
         here.st_dev != root.st_dev &&
         (stat ("/var/lib", &var) == -1 || here.st_dev != var.st_dev);
}

/* A user who can change the records could redirect root's writes. */
static bool
is_foreign (int directory)
{
  static const char *const names[] = {".", "cld", "statd", NFS_DATABASE};
  struct stat is;

  for (size_t i = 0; i < countof (names); i++)
    if (fstatat (directory, names[i], &is, AT_SYMLINK_NOFOLLOW) == 0 &&
        (is.st_uid != 0 || is.st_mode & (S_IWGRP | S_IWOTH)))
      return true;
  return false;
}

static const char *
place_of (const struct serve_config *config)
{
  return nfs_is_in_ram () ? NFS_RAM : config->nfs;
}

int
serve_state_open (const struct serve_config *config)
{
  int fd = open (place_of (config), NFS_DIRECTORY);

  if (fd == -1 || !is_foreign (fd))
    return fd;
  close (fd);
  return -1;
}

/* ---- Is the directory usable? ---- */

static enum fault
fault_of_errno (void)
{
  return errno == ENOSPC || errno == EDQUOT ? FULL : BROKEN;
}

/* statvfs shows freed space seconds before ZFS lets anyone use it. */
static enum fault
try_file (int directory)
{
  AUTO_CLOSE int fd =
      openat (directory, ".", O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600);

  return fd != -1 || errno == EOPNOTSUPP ? SOUND : fault_of_errno ();
}

/* FD is the directory if it EXISTS, and otherwise its nearest ancestor.  BROKEN
 * comes with errno.
 */
static enum fault
judge (int fd, bool exists)
{
  struct statvfs space;

  if (fd == -1 || fstatvfs (fd, &space) == -1)
    return fault_of_errno ();
  if (!is_on_pool (fd))
    return OFF_POOL;
  if (exists && is_foreign (fd))
    return FOREIGN;
  if (space.f_bavail * space.f_frsize < (nfs_is_in_ram () ? 2 : 1) * ROOM)
    return FULL;
  if (nfs_is_in_ram () || space.f_flag & ST_RDONLY)
    return try_file (fd);
  return SOUND;
}

static const char *
advice_for (const struct serve_config *config, enum fault fault)
{
  static char text[HEALTH_ADVICE_SIZE];

  if (fault == FOREIGN)
    snprintf (text, sizeof text,
              "users other than root can change %.160s; run chown -R root:root "
              "and chmod -R go-w on it",
              config->nfs);
  else if (fault == OFF_POOL)
    snprintf (text, sizeof text,
              "%.160s is not on a mounted ZFS dataset of a shared pool; mount "
              "the dataset, or correct serve-nfs=",
              config->nfs);
  else if (fault == FULL)
    snprintf (text, sizeof text, "%.160s has no space; free some", config->nfs);
  else
    snprintf (
        text, sizeof text,
        "%.160s is unusable (%m); make it a writable directory, and empty "
        "it if that does not help",
        config->nfs);
  return text;
}

#define COST "clients would lose their locks in a move, because "

static void
note (const struct serve_config *config, enum fault fault)
{
  if (fault == SOUND)
    unlink (NFS_UNUSABLE);
  else if (fault == FULL)
    serve_publish (NFS_UNUSABLE, "\n");
  else
    serve_publish (NFS_UNUSABLE, COST "%s\n", advice_for (config, fault));
}

/* The daemons would keep writing into a directory that was deleted. */
void
serve_state_measure (const struct serve_config *config)
{
  char path[PATH_MAX], *rest;
  enum fault fault;
  AUTO_CLOSE int fd = -1;

  memcpy (path, config->nfs, sizeof path);
  fd = open_existing (path, &rest);
  fault = judge (fd, !*rest);
  if (fault == SOUND && *rest && !nfs_is_in_ram ()) {
    fault = BROKEN;
    errno = ENOENT;
  }
  note (config, fault);
}

const char *
nfs_state_fault (char advice[HEALTH_ADVICE_SIZE])
{
  if (!nfs_is_in_ram ())
    return NULL;
  if (!host_line (NFS_UNUSABLE, advice, HEALTH_ADVICE_SIZE))
    snprintf (advice, HEALTH_ADVICE_SIZE,
              COST "their records are not back on the pool yet; if this "
                   "lasts, see the journal of the NFS unit");
  return advice[0] ? "the clients' records are in RAM"
                   : "no space for the clients' records";
}

/* *DIRECTORY is -1 if it cannot be created. */
static enum fault
open_on_pool (const struct serve_config *config, int *directory)
{
  char path[PATH_MAX], *rest;
  const char *name;
  int fd;

  memcpy (path, config->nfs, sizeof path);
  fd = open_existing (path, &rest);
  *directory = -1;
  if (fd != -1 && !is_on_pool (fd)) {
    close (fd);
    return OFF_POOL;
  }
  while (fd != -1 && (name = strsep (&rest, "/")))
    if (name[0]) {
      int parent = fd;

      fd = nfs_make_directory (parent, name, rest ? 0755 : 0700);
      close (parent);
    }
  *directory = fd;
  return judge (fd, true);
}

/* A server without the pool would give all clients stale file handles. */
static bool
has_pool (const struct serve_config *config)
{
  json_auto_t *exports = exports_configured (true);
  json_t *clients;
  const char *directory;
  bool mounted = false;

  json_object_foreach (exports, directory, clients) {
    AUTO_CLOSE int fd = open (directory, NFS_DIRECTORY);

    mounted |= fd != -1 && is_on_pool (fd);
  }
  return mounted &&
         access (host_path ("/dev/disk/by-id/twinlog-%s", config->volume),
                 F_OK) == 0;
}

/* ---- The changes ---- */

static int
enter_ram (const struct serve_config *config, int pool)
{
  char advice[HEALTH_ADVICE_SIZE];

  if (!nfs_ram_enter (pool) && !nfs_ram_enter (-1))
    return serve_complain (TL_FAILED, "cannot create " NFS_RAM ": %m");
  if (!host_line (NFS_UNUSABLE, advice, sizeof advice))
    return TL_DONE;
  return serve_complain (TL_DONE, "the clients' records are in RAM: %s",
                         advice[0] ? advice : advice_for (config, FULL));
}

static int
prepare_in_ram (void)
{
  AUTO_CLOSE int fd = open (NFS_RAM, NFS_DIRECTORY);

  if (fd == -1 || !nfs_state_fill (fd))
    return serve_complain (TL_FAILED, "cannot prepare " NFS_RAM ": %m");
  return TL_DONE;
}

int
serve_state_prepare (const struct serve_config *config)
{
  AUTO_CLOSE int pool = -1;
  enum fault fault;

  if (nfs_is_in_ram ())
    return prepare_in_ram ();
  fault = open_on_pool (config, &pool);
  if (fault == SOUND && !nfs_state_fill (pool))
    fault = fault_of_errno ();
  note (config, fault);
  if (pool == -1 && fault != FULL && !has_pool (config))
    return serve_complain (TL_FAILED, "%s: serve-nfs=%s", config->file,
                           advice_for (config, OFF_POOL));
  if (fault != SOUND &&
      enter_ram (config, fault == FOREIGN ? -1 : pool) != TL_DONE)
    return TL_FAILED;
  return nfs_is_in_ram () ? prepare_in_ram () : TL_DONE;
}

/* A directory that has become foreign was sound a moment ago, and its records
 * are those of the present clients.
 */
int
serve_state_move (const struct serve_config *config)
{
  AUTO_CLOSE int pool = -1;
  int status;
  enum fault fault = open_on_pool (config, &pool);

  if (!nfs_is_in_ram ()) {
    status = enter_ram (config, pool);
    if (status == TL_DONE && access (NFS_RAM "/statd/sm", F_OK) == -1)
      status = prepare_in_ram ();
  } else if (fault == SOUND && nfs_ram_leave (pool)) {
    tl_log (TL_INFO, "the clients' records are in %s again", config->nfs);
    status = TL_DONE;
  } else
    status = serve_complain (TL_FAILED, "the clients' records stay in RAM: %s",
                             advice_for (config, fault ?: fault_of_errno ()));
  return status;
}

/* The new database replaces the old one when the records return to the pool. */
bool
nfs_state_drop_database (const struct serve_config *config)
{
  if (!nfs_is_in_ram () && serve_state_move (config) != TL_DONE)
    return false;
  unlink (NFS_RAM "/" NFS_DATABASE "-journal");
  if (unlink (NFS_RAM "/" NFS_DATABASE) == -1)
    return false;
  serve_complain (TL_DONE, "trying nfsdcld without its database; NFSv4 clients "
                           "then lose their locks");
  return true;
}

static bool
bind_directory (const char *base, const char *name)
{
  char from[PATH_MAX + 16], to[PATH_MAX];

  snprintf (from, sizeof from, "%s/%s", base, name);
  snprintf (to, sizeof to, SERVE_NFS_RUN "/%s", name);
  umount2 (to, MNT_DETACH); /* nothing can be mounted on a deleted directory */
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
