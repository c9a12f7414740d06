#include "node/shared.h"
#include "node/fs_probe.h"

#include <stdio.h>
#include <string.h>

#define EXTERNAL (TL_FS_XFS_LOG | TL_FS_EXT4_JOURNAL)

static const struct kind {
  enum tl_fs flag;
  const char *name, *repair;
} kinds[] = {
    {TL_FS_XFS_LOG, "an XFS log",
     "mount and unmount the XFS, then run xfs_repair -l LOG DISK (with -L if "
     "the mount fails)"},
    {TL_FS_EXT4_JOURNAL, "an ext4 journal", "run e2fsck -f -j JOURNAL DISK"},
    {TL_FS_XFS, "an XFS",
     "mount and unmount the XFS, then run xfs_repair -n DEVICE"},
    {TL_FS_EXT4, "an ext4", "run e2fsck -f DEVICE"},
};

/* The names of all that were FOUND, or their REPAIRS. */
static const char *
list (unsigned found, bool repairs, char *text, size_t size)
{
  size_t length = 0;

  for (size_t i = 0; i < sizeof kinds / sizeof *kinds && length < size; i++)
    if (found & kinds[i].flag)
      length += (size_t)snprintf (text + length, size - length, "%s%s",
                                  length ? " and " : "",
                                  repairs ? kinds[i].repair : kinds[i].name);
  return text;
}

/* May this node be promoted with a checkpoint that lacks acknowledged writes?
 * A peer with data in its RAM replaces the checkpoint.
 */
static bool
may_roll_back (const struct tl_status *s)
{
  return s->disk == TL_DISK_RESTORED &&
         !((s->restored.closed || s->restored.lossless) &&
           s->restored_counts) &&
         (!s->peer_known || s->peer_disk == TL_DISK_EMPTY ||
          s->peer_disk == TL_DISK_RESTORED);
}

void
tl_fs_warning_make (struct tl_fs_warning *warning, unsigned found, uint64_t lag,
                    const struct tl_status *status)
{
  char names[64], repairs[212];
  const char *harm;

  warning->lag[0] = warning->repair[0] = '\0';
  if (!found)
    return;
  /* A whole file system is rolled back together with its log. */
  harm = found & EXTERNAL ? "corrupt the file system"
                          : "lose writes that fsync has confirmed";
  list (found, false, names, sizeof names);
  if (lag != 0)
    snprintf (warning->lag, sizeof warning->lag,
              "the volume holds %s, and spool-lag is not 0: a crash of both "
              "machines can %s; set spool-lag=0 on both nodes",
              names, harm);
  /* A checkpoint without the lossless mark does not record its lag. */
  if (may_roll_back (status))
    snprintf (warning->repair, sizeof warning->repair,
              "the volume holds %s: a rollback to the restored checkpoint can "
              "%s%s. After the promotion and before any use, %s",
              names, harm,
              lag == 0 && status->restored_counts
                  ? ", unless spool-lag was already 0 at the crash"
                  : "",
              list (found, true, repairs, sizeof repairs));
}

static void
read_store (void *store, uint64_t offset, size_t length, void *bytes)
{
  tl_store_read (store, offset, length, bytes);
}

void
tl_fs_warning_update (struct tl_node *node)
{
  struct tl_fs_warning *old = &node->fs_warning, new;
  struct tl_status status;
  unsigned found;

  if (!node->config.spool || node->over)
    return;
  found = tl_fs_probe (read_store, node->store, node->config.size);
  tl_core_status (node->core, tl_now (), &status);
  tl_fs_warning_make (&new, found, node->config.spool_lag, &status);
  if (new.lag[0] && strcmp (new.lag, old->lag) != 0)
    tl_log_add (node, TL_WARNING, "warning: %s", new.lag);
  if (new.repair[0] && strcmp (new.repair, old->repair) != 0)
    tl_log_add (node, TL_WARNING, "warning: %s", new.repair);
  *old = new;
}
