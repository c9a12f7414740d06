/* The commands for the logs of a pool. */
#include "machine/here.h"
#include "machine/zfs/notes.h"
#include "machine/zfs/offline.h"
#include "machine/zfs/table.h"

#include <ctype.h>
#include <inttypes.h>

#define GUID_SIZE 24

/* The name of a property has no capitals. */
static const char *
property (void)
{
  static char name[TL_NAME_SIZE + 32];

  snprintf (name, sizeof name, OFFLINE_NOTE "%s", here.options.volume);
  for (char *at = name; *at; at++)
    *at = (char)tolower ((unsigned char)*at);
  return name;
}

static struct outcome
execute (const struct log_order *order, const char *const *argv)
{
  struct run run = {.argv = argv,
                    .limit = order->limit,
                    .patient = order->patient,
                    .keep_fd = order->lock};
  int lowered = order->routine ? -1 : scan_time_lower ();

  if (is (argv[1], "offline"))
    offline_run (&run, order->pool);
  else
    run_one (&run);
  scan_time_restore (lowered);
  say_output (&run, argv[0]);
  return outcome_of (&run);
}

static struct outcome
write_note (const struct log_order *order)
{
  char text[256 + LOGS_MAX * GUID_SIZE];
  int used = snprintf (text, sizeof text, "%s", property ());

  for (unsigned i = 0; i < order->n; i++)
    used += snprintf (text + used, GUID_SIZE, "%c%" PRIu64, i ? ',' : '=',
                      order->numbers[i]);
  return execute (
      order, WORDS ("zfs", order->n ? "set" : "inherit", text, order->pool));
}

/* sfdisk takes a partition's number from the end of its name. */
static struct outcome
partition (const struct log_order *order)
{
  AUTO_FREE char *text = NULL;
  size_t length;
  FILE *command = allocated (open_memstream (&text, &length));

  fputs ("echo 'label: gpt\n", command);
  for (unsigned number = 1; number < order->n; number++)
    if (order->numbers[number])
      fprintf (command, "part%u : size=%" PRIu64 "MiB\n", number,
               order->numbers[number]);
  fputs ("' | sfdisk --quiet \"$1\" && { udevadm settle || true; }", command);
  fclose (command);
  return execute (order, WORDS ("sh", "-c", text, "sh", here.log_device));
}

/* -f allows another sector size and redundancy than the pool's.  A side of a
 * mirror must not have a larger ashift than the mirror.
 */
static struct outcome
renew (const struct log_order *order, const char *guid)
{
  const char *pool = order->pool;
  char path[DISK_PATH_SIZE + 16];
  struct outcome end;

  snprintf (path, sizeof path, "%s%s%.0u", here.log_device,
            order->partition ? "-part" : "", order->partition);
  if (order->verb == ZPOOL_ADD)
    return execute (order, WORDS ("zpool", "add", "-f", "-o", "ashift=12", pool,
                                  "log", path));
  end = execute (order, WORDS ("zpool", "replace", "-f", pool, guid, path));
  if (end.status == 0 || end.status == RUN_HUNG)
    return end;
  return execute (order, WORDS ("zpool", "replace", "-f", "-o", "ashift=9",
                                pool, guid, path));
}

struct outcome
machine_change_log (const struct log_order *order)
{
  static const char *const words[] = {
      [ZPOOL_OFFLINE] = "offline", [ZPOOL_OFFLINE_TEMPORARY] = "-t",
      [ZPOOL_FAULT] = "-f",        [ZPOOL_FAULT_TEMPORARY] = "-ft",
      [ZPOOL_ONLINE] = "online",   [ZPOOL_CLEAR] = "clear",
      [ZPOOL_REMOVE] = "remove"};
  const char *pool = order->pool;
  char guid[GUID_SIZE]; /* zpool does not find a whole disk by its path */

  snprintf (guid, sizeof guid, "%" PRIu64, order->guid);
  switch (order->verb) {
  case ZPOOL_OFFLINE_TEMPORARY:
  case ZPOOL_FAULT:
  case ZPOOL_FAULT_TEMPORARY:
    return execute (order,
                    WORDS ("zpool", "offline", words[order->verb], pool, guid));
  case ZPOOL_SYNC:
    return execute (order, WORDS ("zpool", "sync", pool));
  case ZPOOL_ADD:
  case ZPOOL_REPLACE:
    return renew (order, guid);
  case ZPOOL_NOTE:
    return write_note (order);
  case ZPOOL_PARTITION:
    return partition (order);
  default:
    return execute (order, WORDS ("zpool", words[order->verb], pool, guid));
  }
}

int
machine_noted_logs (const char *pool, uint64_t guids[LOGS_MAX])
{
  struct run run =
      patient (WORDS ("zfs", "get", "-H", "-o", "value", property (), pool));
  int n = 0;

  run.stderr_apart = true;
  run_one (&run);
  for (char *rest = run.output, *word;
       n < LOGS_MAX && (word = strsep (&rest, ","));) {
    guids[n] = strtoull (word, NULL, 10);
    n += guids[n] != 0;
  }
  run_clear (&run);
  return run.status == 0 ? n : -1;
}

/* Only a top-level vdev has figures, and it precedes its leaves. */
struct space
machine_log_space (const char *pool, uint64_t guid)
{
  AUTO (run_clear)
  struct run run = patient (WORDS ("zpool", "list", "-Hpvg", pool));
  struct space vdev = {0}, found = {0};
  AUTO (zfs_table_clear) struct zfs_table table = {};

  run_one (&run);
  table = zfs_table_parse (run.output, 5);
  for (unsigned i = 0; i < table.n; i++) {
    char **field = table.rows[i]; /* indent, GUID, SIZE, ALLOC, FREE */

    if (field[3][0] != '-')
      vdev = (struct space){strtoull (field[3], NULL, 10),
                            strtoull (field[4], NULL, 10)};
    if (strtoull (field[1], NULL, 10) == guid)
      found = vdev;
  }
  return found;
}
