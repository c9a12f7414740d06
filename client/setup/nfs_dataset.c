/* The dataset for the NFS clients' records.  Outside of the pool's tree, no
 * chown, quota, export or rollback of the users' files reaches it.
 */
#include "setup/setup.h"
#include "lib/host.h"

static const char *
name_of (const struct setup_job *job)
{
  static char name[PATH_MAX];

  snprintf (name, sizeof name, "%s/twinlog-nfs", job->pool);
  return name;
}

static bool
is_configured (const struct setup_job *job)
{
  return !tl_text_differs (job->parameters.config.serve_nfs, SETUP_NFS_STATE);
}

enum state { ABSENT, MOUNTED, OTHER };

static enum state
state_of (const struct setup_job *job)
{
  struct run run = {.argv = WORDS ("zfs", "list", "-H", "-o",
                                   "name,mounted,mountpoint", name_of (job)),
                    .limit = SETUP_LIMIT,
                    .stderr_apart = true};
  size_t length = strlen (name_of (job));
  enum state state = ABSENT;

  if (run_one (&run) == 0 && strncmp (run.output, name_of (job), length) == 0)
    state = strcmp (run.output + length, "\tyes\t" SETUP_NFS_STATE "\n") == 0
                ? MOUNTED
                : OTHER;
  run_clear (&run);
  return state;
}

void
setup_create_nfs_dataset (const struct setup_job *job, bool only_shown)
{
  const char *mountpoint = "mountpoint=" SETUP_NFS_STATE;
  const char *const *argv =
      WORDS ("zfs", "create", "-o", mountpoint, "-o", "reservation=64M", "-o",
             "sharenfs=off", "-o", "sharesmb=off", "-o", "sync=standard", "-o",
             "readonly=off", name_of (job));
  enum state state = is_configured (job) ? state_of (job) : MOUNTED;

  if (state == MOUNTED)
    return;
  if (state == OTHER)
    GIVE_UP (TL_FAILED,
             "%s exists, but is not mounted at " SETUP_NFS_STATE
             "; mount it there, or rename it",
             name_of (job));
  if (only_shown)
    setup_print_words ("  ", argv);
  else
    setup_do (job, argv);
}

/* Without -r, ZFS refuses if the dataset has snapshots or children. */
void
setup_destroy_nfs_dataset (const struct setup_job *job)
{
  if (!is_configured (job) || state_of (job) != MOUNTED)
    return;
  if (host_has_entries (SETUP_NFS_STATE) != TL_NO ||
      setup_run (job, WORDS ("zfs", "destroy", name_of (job))) != 0)
    printf ("The dataset %s is now useless; destroy it.\n", name_of (job));
  else
    rmdir (host_path (SETUP_NFS_STATE));
}
