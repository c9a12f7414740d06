/* The dataset for the NFS clients' records.  Outside of the pool's tree, no
 * chown, quota, export or rollback of the users' files reaches it.
 */
#include "setup/setup.h"
#include "lib/host.h"
#include "machine/zfs/table.h"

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
  struct zfs_query query = {.dataset = name_of (job),
                            .columns = "name,mounted,mountpoint",
                            .alone = true,
                            .limit = SETUP_LIMIT};
  AUTO (zfs_table_clear) struct zfs_table table = zfs_table_read (&query, 3);
  char **row = table.status == 0 && table.n > 0 ? table.rows[0] : NULL;

  if (!row || strcmp (row[0], query.dataset) != 0)
    return ABSENT;
  return strcmp (row[1], "yes") == 0 && strcmp (row[2], SETUP_NFS_STATE) == 0
             ? MOUNTED
             : OTHER;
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
