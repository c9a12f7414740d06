/* W6: names for the partitions that a blank volume lacks.
 *
 * After a manual zpool online or offline -t, the pool records its log as
 * needed.  An import refuses a log that it cannot open, and with -m it also
 * drops the intent log on the pool's disks.  But it passes a log that opens and
 * refuses writes, unless a dataset needs a block of that log:
 * spa_check_for_missing_logs and zil_check_log_chain of OpenZFS.  Only the pool
 * knows its partition, so every name leads to the whole volume meanwhile.
 */
#include "agent/logs.h"
#include "lib/facts.h"

#include <string.h>
#include <unistd.h>

#define PARTITIONS 128 /* of a GPT */

static const char *
name_of (const struct machine *m, unsigned partition)
{
  static char path[DISK_PATH_SIZE + 16];

  snprintf (path, sizeof path, "%s-part%u", m->log_device, partition);
  return path;
}

bool
logs_offer_partitions (struct machine *m, unsigned p)
{
  bool linked = false;

  if (!status_is_true (json_object_get (m->status, "mark"), "sealed"))
    return false;
  pool_look (m, p, false);
  if (m->pool_facts[p].place == TL_POOL_HERE)
    return false;
  inform ("trying again, in case pool %s expects a partition of the volume",
          m->pools[p].is.name);
  for (unsigned i = 1; i <= PARTITIONS; i++)
    linked |= symlink (basename (m->log_device), name_of (m, i)) == 0;
  return linked;
}

/* The links of udev lead to a device node, and not to another link. */
void
logs_unlink_partitions (const struct machine *m)
{
  for (unsigned i = 1; i <= PARTITIONS; i++) {
    char target[DISK_PATH_SIZE] = "";

    if (readlink (name_of (m, i), target, sizeof target - 1) > 0 &&
        strcmp (target, basename (m->log_device)) == 0)
      unlink (name_of (m, i));
  }
}
