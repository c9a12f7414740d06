/* The node's own files become its user's; what stays root's is lent.  A file is
 * given away only if the node would take it as its own: not one that was named
 * by mistake.  Directories that are there stay root's.
 */
#include "unit/unit.h"
#include "query/control.h"

#include "file/file.h"
#include "file/rights.h"
#include "resources/cpu_latency.h"
#include "resources/paths.h"
#include "resources/socket.h"
#include "spool/site.h"
#include "spool/spool.h"
#include "state/state.h"
#include "lib/cleanup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdcountof.h>
#include <sys/file.h>
#include <string.h>
#include <unistd.h>

#define STATE_DIRECTORY "/var/lib/twinlog"
#define ALL (R_OK | W_OK | X_OK)

/* After the first failure nothing more is done. */
struct job {
  const struct tl_node_config *config;
  const struct passwd *user;
  int status;
};

/* Why the file FD is not the node's; NULL: it is. */
typedef const char *objection (const struct tl_node_config *config, int fd);

static void
fail (struct job *job, const char *path, const char *why)
{
  job->status = command_complain (TL_FAILED, "%s: not given to the user %s: %s",
                                  path, job->user->pw_name, why);
}

/* ---- What stays root's ---- */

/* Does the mode of FILE give them already? */
static bool
has (const struct job *job, const struct stat *file, int rights)
{
  int shift = file->st_uid == job->user->pw_uid   ? 6
              : file->st_gid == job->user->pw_gid ? 3
                                                  : 0;

  return job->user->pw_uid == 0 ||
         ((int)(file->st_mode >> shift) & rights) == rights;
}

/* In a directory, the sticky bit keeps the node from what root has there: the
 * state of other nodes, and the file that tells which process is an agent.
 */
static void
lend_open (struct job *job, const char *path, int fd, int rights)
{
  char way[TL_FD_PATH];
  struct stat file;
  int r = fstat (fd, &file);

  if (r == 0 && has (job, &file, rights))
    return;
  if (r == 0 && rights == ALL && !(file.st_mode & S_ISVTX))
    r = chmod (tl_fd_path (fd, way), (file.st_mode & 07777) | S_ISVTX);
  if (r == -1 ||
      tl_rights_user (fd, job->user->pw_uid, job->user->pw_gid, rights) == -1)
    fail (job, path, strerror (errno));
}

/* Of what is missing the node tells. */
static void
lend (struct job *job, const char *path, int rights)
{
  char why[TL_WHY];
  AUTO_CLOSE int fd = -1;

  if (job->status != TL_DONE)
    return;
  fd = tl_file_open (path, O_PATH, TL_FILE_ANY, why);
  if (fd != -1)
    lend_open (job, path, fd, rights);
  else if (errno != ENOENT)
    fail (job, path, why);
}

/* Those of all nodes.  The group of status-group= has to find the sockets. */
static void
lend_usual (struct job *job)
{
  struct stat run;

  mkdir (STATE_DIRECTORY, 0700);
  mkdir (CONTROL_DIRECTORY, 0755);
  if (stat (CONTROL_DIRECTORY, &run) == 0 && (run.st_mode & 05) != 05)
    chmod (CONTROL_DIRECTORY, (run.st_mode & 07777) | 055);
  lend (job, CONTROL_DIRECTORY, ALL);
  lend (job, STATE_DIRECTORY, ALL);
  if (strncmp (job->config->file, "/etc/twinlog/", 13) == 0)
    lend (job, "/etc/twinlog", X_OK);
}

static bool
is_of_node (const struct tl_node_config *config, const char *name)
{
  const char *const paths[] = {config->state,   config->store, config->spool,
                               config->control, config->nbd,   "lost+found"};

  for (size_t i = 0; i < countof (paths); i++) {
    const char *base = paths[i] ? basename (paths[i]) : NULL;

    if (base && strncmp (name, base, strlen (base)) == 0 &&
        strchr (".", name[strlen (base)])) /* or the end */
      return true;
  }
  return strcmp (name, ".") == 0 || strcmp (name, "..") == 0;
}

/* The directory of PATH, if it has nothing but files of this node. */
static void
lend_directory (struct job *job, const char *path, int rights)
{
  char why[TL_WHY];
  int fd = path && job->status == TL_DONE ? tl_file_directory (path, why) : -1;
  AUTO_CLOSEDIR DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;

  if (!all)
    return;
  do
    entry = readdir (all);
  while (entry && is_of_node (job->config, entry->d_name));
  if (!entry)
    lend_open (job, path, fd, rights);
}

/* ---- What becomes the node's ---- */

/* The node would make the directory of PATH, but may not. */
static void
make_directory (struct job *job, const char *key, const char *path)
{
  char error[1024];
  AUTO_CLOSE int fd = -1;

  if (job->status != TL_DONE ||
      tl_path_make_parent (key, path, error, sizeof error) != 1)
    return;
  fd = tl_file_directory (path, error);
  if (fd == -1)
    fail (job, path, error);
  else if (fchown (fd, job->user->pw_uid, job->user->pw_gid) == -1 ||
           (path == job->config->control && fchmod (fd, 0755) == -1))
    fail (job, path, strerror (errno));
}

static const char *
spool_content (const struct tl_node_config *config, int fd)
{
  const struct tl_spool_config spool = {.path = "spool=",
                                        .size = config->size,
                                        .volume = config->volume,
                                        .node = config->node};
  static char why[1024];

  return tl_spool_identify (&spool, fd, why, sizeof why) == 0
             ? NULL
             : why + strlen ("spool=: ");
}

static void
give_open (struct job *job, const char *path, int fd, objection *against)
{
  const struct passwd *user = job->user;
  const char *why = NULL;
  struct stat file;

  if (fstat (fd, &file) == -1)
    why = strerror (errno);
  else if (!S_ISREG (file.st_mode) &&
           !(S_ISBLK (file.st_mode) && against == spool_content))
    why = "it is not a regular file";
  else if (against)
    why = against (job->config, fd);
  if (why)
    fail (job, path, why);
  else if (S_ISBLK (file.st_mode))
    job->status = unit_lend_partition (job->config->file, path, fd, user);
  else if (fchown (fd, user->pw_uid,
                   file.st_gid ? file.st_gid : user->pw_gid) == -1)
    fail (job, path, strerror (errno));
}

/* The file BASE with END behind it.  With MAKE, one that is missing is made:
 * its directory may be root's.
 */
static void
give (struct job *job, const char *base, const char *end, bool make,
      objection *against)
{
  char path[PATH_MAX + 16], why[TL_WHY];
  int fd, flags = O_RDONLY | O_NONBLOCK;
  struct stat file;

  if (job->status != TL_DONE)
    return;
  snprintf (path, sizeof path, "%s%s", base, end);
  if (stat (path, &file) == -1)
    flags |= make && tl_site_of (path).kind != TL_SITE_NO_DEVICE ? O_CREAT : 0;
  else if (file.st_uid == job->user->pw_uid)
    return;
  else if (S_ISBLK (file.st_mode))
    flags |= O_EXCL; /* not one that is in use */
  fd = tl_file_open (path, flags, TL_FILE_DATA, why);
  if (fd != -1) {
    give_open (job, path, fd, against);
    close (fd);
  } else if (make || errno != ENOENT)
    fail (job, path, why);
}

static const char *
state_content (const struct tl_node_config *config, int fd)
{
  static char why[1024];
  struct tl_record record;
  char path[TL_FD_PATH];

  if (tl_state_load (tl_fd_path (fd, path), &record, why, sizeof why) != 0)
    return "it is not a valid state file; see twinlog check";
  return tl_record_check (&record, config->volume, config->node, config->size,
                          why, sizeof why)
             ? NULL
             : why;
}

static const char *
store_content (const struct tl_node_config *config, int fd)
{
  off_t size = lseek (fd, 0, SEEK_END);

  return size == 0 || (uint64_t)size == config->size
             ? NULL
             : "its size differs from the volume's; give that size=, or remove "
               "the file if its content is not needed";
}

/* No new spool goes under a mount point.  The unit fails instead, and starts
 * again until the file system is there.
 */
static void
give_spool (struct job *job)
{
  const struct tl_node_config *config = job->config;
  struct tl_record record;
  char why[1024];

  if (job->status == TL_DONE &&
      tl_site_of (config->spool).kind == TL_SITE_BARE &&
      tl_state_load (config->state, &record, why, sizeof why) == 0 &&
      record.spool != 0)
    job->status = command_complain (TL_FAILED, "spool=%s: " TL_SITE_UNMOUNTED,
                                    config->spool);
  give (job, config->spool, "", true, spool_content);
}

static void
make_room (struct job *job, const char *key, const char *socket)
{
  make_directory (job, key, socket);
  if (job->status == TL_DONE)
    tl_socket_clear (socket);
}

/* Root may have run twinlog-arbiter-disk first, which makes the lock file.  JOB
 * is a copy: the node starts without its arbiter, too.
 */
static void
give_arbiter (struct job job)
{
  char lock[PATH_MAX];

  snprintf (lock, sizeof lock, CONTROL_DIRECTORY "/%s@%s", job.config->volume,
            job.config->node);
  give (&job, lock, ".arbiter", false, NULL);
  unit_lend_arbiter (job.config, job.user);
}

/* The user cannot replace a registration that another user's node has left. */
static void
give_registration (struct job job)
{
  struct tl_registration registration;

  tl_registration_init (&registration, job.config);
  give (&job, registration.path, "", false, NULL);
}

int
unit_prepare (const struct tl_node_config *config, const struct passwd *user)
{
  struct job job = {config, user, unit_release (config->file)};
  /* Two units may start at once, and an ACL is read, changed and written. */
  int turn = open ("/run/twinlog.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);

  if (turn == -1)
    return command_complain (
        TL_FAILED, "cannot open /run/twinlog.lock: %m; run this as root");
  flock (turn, LOCK_EX);
  lend_usual (&job);
  if (config->limits_latency)
    lend (&job, TL_CPU_LATENCY_PATH, W_OK);
  close (turn);
  if (config->spool)
    give_spool (&job);
  if (config->store) {
    give (&job, config->store, "", true, store_content);
    give (&job, config->store, ".header", true, NULL);
  }
  give_registration (job);
  make_room (&job, "control", config->control);
  if (config->nbd)
    make_room (&job, "nbd", config->nbd);
  make_directory (&job, "state", config->state);
  give (&job, config->state, "", false, state_content);
  give (&job, config->state, ".lock", false, NULL);
  give (&job, config->state, ".peer", false, NULL);
  give (&job, config->state, ".new", false, NULL);
  give (&job, config->state, ".peer.new", false, NULL);
  give (&job, config->state, ".checkpoint", false, NULL);
  give (&job, config->state, ".checkpoint.new", false, NULL);
  give (&job, config->state, ".saved", false, NULL);
  give (&job, config->state, TL_OWN_KEY_SUFFIX, false, NULL);
  lend_directory (&job, config->spool, R_OK | X_OK);
  lend_directory (&job, config->store, R_OK | X_OK);
  lend_directory (&job, config->control, ALL);
  lend_directory (&job, config->nbd, ALL);
  lend_directory (&job, config->state, ALL);
  lend (&job, TL_NODE_FILE, R_OK);
  lend (&job, config->file, R_OK);
  if (config->arbiter_disks && job.status == TL_DONE)
    give_arbiter (job);
  return job.status;
}

int
unit_reload (const struct tl_node_config *config, const struct passwd *user)
{
  struct job job = {config, user, TL_DONE};

  if (config->spool && !unit_has_lent (config->file, config->spool))
    give_spool (&job);
  lend_directory (&job, config->spool, R_OK | X_OK);
  lend (&job, TL_NODE_FILE, R_OK);
  lend (&job, config->file, R_OK); /* an editor may have replaced it */
  if (config->arbiter_disks && job.status == TL_DONE)
    give_arbiter (job);
  return job.status;
}
