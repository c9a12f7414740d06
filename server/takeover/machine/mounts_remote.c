/* This machine's network mounts where a dataset is to be mounted. */
#include "machine/here.h"
#include "machine/zfs/file_systems.h"
#include "config/serve_address.h"
#include "file/mounts.h"

#include <fnmatch.h>

#define DETACH_LIMIT 20000 /* milliseconds */

unsigned
mounts_count_at (const char *point)
{
  struct tl_mount_table mounts = tl_mounts_open (host_path (TL_MOUNT_TABLE));
  unsigned n = 0;

  while (tl_mounts_next (&mounts))
    n += is (mounts.point, point);
  tl_mounts_close (&mounts);
  return n;
}

static bool
is_from_pair (const char *options)
{
  struct serve_addresses all;
  char option[64];

  if (serve_list_parse (&all, here.settings.config.serve_address))
    SERVE_FOR (one, &all) {
      snprintf (option, sizeof option, "addr=%s", one->text);
      if (tl_mounts_has_option (options, option))
        return true;
    }
  return false;
}

/* ZFS looks at a mountpoint first, and would wait there for the server that
 * this machine is about to become.  Only what comes from the pair is detached
 * without being hidden anyway.
 */
static bool
is_in_the_way (const struct tl_mount_table *mount,
               const struct file_systems *all)
{
  if (fnmatch ("@(nfs|nfs4|cifs|smb3)", mount->type, FNM_EXTMATCH) != 0)
    return false;
  FOR_FILE_SYSTEMS (one, all)
    if (one->wanted && is (one->point, mount->point)
            ? !one->facts.fresh || is_from_pair (mount->options)
            : one->wanted && host_is_below (one->point, mount->point) &&
                  is_from_pair (mount->options))
      return true;
  return false;
}

/* Open files continue when the server is back.  umount may wait for that too,
 * so the table tells when it has done its part.
 */
static void
detach (const char *point)
{
  struct run run = {.argv = WORDS ("umount", "-c", "-i", "-l", "--", point),
                    .limit = 1,
                    .patient = true};
  unsigned before = mounts_count_at (point);
  int64_t end = machine_now () + DETACH_LIMIT;
  struct child *child;

  if (before == 0)
    return;
  inform ("detaching the network mount %s, to mount a dataset there", point);
  child = run_start (&run);
  while (mounts_count_at (point) == before && machine_now () < end)
    machine_sleep (20);
  run_wait (&run, child);
  run_clear (&run);
}

void
mounts_detach_remote (const struct file_systems *all)
{
  struct tl_mount_table mounts = tl_mounts_open (host_path (TL_MOUNT_TABLE));

  while (tl_mounts_next (&mounts))
    if (is_in_the_way (&mounts, all))
      detach (mounts.point);
  tl_mounts_close (&mounts);
}
