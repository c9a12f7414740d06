/* The steps that take the logs off the volume, and bring them back. */
#include "agent/logs.h"
#include "machine/zfs/offline.h"
#include "lib/clock.h"
#include "lib/control.h"

#include "state/mark.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define GUID_SIZE 24

static bool
explain (struct change *c, const char *text)
{
  snprintf (c->news->detail, sizeof c->news->detail, "%.500s", text);
  return false;
}

static int64_t
time_left (const struct change *c)
{
  int64_t left = c->until - clock_milliseconds ();

  return c->until == 0 ? 0 : left > 0 ? left : 1;
}

/* The program inherits the lock, since it may outlive this process. */
static bool
execute (struct change *c, const struct log *log, const char *const *argv)
{
  bool pauses = c->facts.goal == TL_LOGS_PAUSE;
  bool offline = strcmp (argv[1], "offline") == 0;
  struct run run = {.argv = argv,
                    .limit = pauses ? c->m->options.timeout : time_left (c),
                    .patient = c->until == 0,
                    .keep_fd = c->lock};

  if (c->m->options.dry_run)
    return true;
  if (offline)
    offline_run (&run, log->leaf->pool);
  else
    run_one (&run);
  if (say_output (&run, argv[0]) != 0)
    snprintf (
        c->news->detail, sizeof c->news->detail, "pool %s: %s", log->leaf->pool,
        run.status == RUN_HUNG ? "the command does not finish" : run.output);
  if (run.status != 0 && pauses && offline) {
    if (run.status == RUN_HUNG)
      inform ("zpool offline does not finish for pool %s: see twinlog status",
              log->leaf->pool);
    else
      inform ("pool %s keeps its log: %s; export the pool if you can",
              log->leaf->pool, run.output);
  }
  run_clear (&run);
  return run.status == 0;
}

static void
tell (struct change *c, const char *verb, const struct log *log,
      const char *rest)
{
  snprintf (c->news->doing, sizeof c->news->doing, "%s %s of pool %s%s", verb,
            log->leaf->path, log->leaf->pool, rest);
  announce (c->m, "%s", c->news->doing);
}

/* zfs set returns when the property is on the pool's disks. */
static bool
write_note (struct change *c, const struct log *log, bool noted)
{
  const char *property = logs_property (c->m), *pool = log->leaf->pool;
  char text[256 + LOGS_MAX * GUID_SIZE], separator = '=';
  int used = snprintf (text, sizeof text, "%s", property);

  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->logs[i].leaf->pool == pool &&
        (&c->logs[i] == log ? noted : c->log_facts[i].noted)) {
      used += snprintf (text + used, GUID_SIZE, "%c%" PRIu64, separator,
                        c->logs[i].guid);
      separator = ',';
    }
  return execute (
      c, log, WORDS ("zfs", separator == '=' ? "inherit" : "set", text, pool));
}

/* This closes the holes that errors have left in the log. */
static bool
sync_pool (struct change *c, const struct log *log)
{
  announce (c->m, "syncing pool %s", log->leaf->pool);
  execute (c, log, WORDS ("zpool", "sync", log->leaf->pool));
  return true;
}

/* For a locked dataset, zpool offline says only "permission denied".  False. */
static bool
name_locked_dataset (struct change *c, const char *pool)
{
  struct run run = {.argv = WORDS ("zfs", "list", "-H", "-r", "-t",
                                   "filesystem,volume", "-o", "keystatus,name",
                                   pool),
                    .limit = SCAN_LIMIT};
  size_t used = strlen (c->news->detail);
  char *field[2];

  run_one (&run);
  for (char *rest = run.output; zfs_next_row (&rest, field, 2);)
    if (strcmp (field[0], "unavailable") == 0) {
      snprintf (c->news->detail + used, sizeof c->news->detail - used,
                "; the cause may be the locked dataset %s: load its key",
                field[1]);
      break;
    }
  run_clear (&run);
  return false;
}

/* W10.  ZFS never refuses a forced fault, which outlasts an import too.  But it
 * hides the state OFFLINE.
 */
static bool
discard (struct change *c, const struct log *log, const char *guid)
{
  const char *pool = log->leaf->pool;

  if (execute (c, log, WORDS ("zpool", "offline", pool, guid)))
    return !log->leaf->faulted ||
           execute (c, log, WORDS ("zpool", "clear", pool, guid));
  if (!log->leaf->faulted)
    execute (c, log, WORDS ("zpool", "offline", "-f", pool, guid));
  return name_locked_dataset (c, pool);
}

/* The offline commits the log, and ZFS allocates no more blocks on it. */
static bool
take_offline (struct change *c, const struct log *log, const char *guid)
{
  struct tl_pool_log *facts = &c->log_facts[log - c->logs];
  const char *pool = log->leaf->pool;

  if (facts->state != TL_LOG_OFFLINE)
    tell (c, "taking", log, " offline");
  if (c->facts.goal == TL_LOGS_DISCARD ||
      (c->facts.goal != TL_LOGS_PAUSE && c->node.mark.kind == TL_MARK_LOST &&
       facts->state == TL_LOG_FAILED))
    return discard (c, log, guid);
  if (c->facts.goal != TL_LOGS_PAUSE)
    return execute (c, log, WORDS ("zpool", "offline", pool, guid)) ||
           name_locked_dataset (c, pool);
  if (execute (c, log, WORDS ("zpool", "offline", "-t", pool, guid)))
    facts->state = TL_LOG_OFFLINE;
  else
    sync_pool (c, log);
  return facts->state == TL_LOG_OFFLINE;
}

static bool
partition (struct change *c, const struct log *log)
{
  char *command = logs_partition_command (c);

  inform ("dividing the blank volume among its logs");
  c->partitioned =
      execute (c, log, WORDS ("sh", "-c", command, "sh", c->m->log_device));
  free (command);
  return c->partitioned;
}

/* -f allows another sector size and redundancy than the pool's.  A side of a
 * mirror must not have a larger ashift than the mirror.
 */
static bool
renew (struct change *c, const struct log *log, const char *replaced)
{
  const char *pool = log->leaf->pool;
  char path[DISK_PATH_SIZE + 16];

  if (c->divided && log->partition != 0)
    snprintf (path, sizeof path, "%s-part%u", c->m->log_device, log->partition);
  else
    snprintf (path, sizeof path, "%s", c->m->log_device);
  tell (c, "renewing the blank log", log, "");
  if (!replaced)
    return execute (
        c, log,
        WORDS ("zpool", "add", "-f", "-o", "ashift=12", pool, "log", path));
  return execute (c, log,
                  WORDS ("zpool", "replace", "-f", pool, replaced, path)) ||
         execute (c, log,
                  WORDS ("zpool", "replace", "-f", "-o", "ashift=9", pool,
                         replaced, path));
}

/* A fault from offline -f lasts through an import, which would ignore the log.
 * Its clearing has the same gap as zpool online, unless the fault is temporary.
 */
static bool
reopen (struct change *c, const struct log *log, const char *guid)
{
  const char *pool = log->leaf->pool;

  tell (c, "reopening the failed log", log, "");
  return (!log->leaf->faulted ||
          (execute (c, log, WORDS ("zpool", "offline", "-ft", pool, guid)) &&
           execute (c, log, WORDS ("zpool", "clear", pool, guid)))) &&
         execute (c, log, WORDS ("zpool", "online", pool, guid));
}

static bool
log_step (struct change *c, enum tl_logs_step step, const struct log *log)
{
  const char *pool = log->leaf->pool;
  char guid[GUID_SIZE]; /* zpool does not find a whole disk by its path */

  snprintf (guid, sizeof guid, "%" PRIu64, log->guid);
  switch (step) {
  case TL_LOGS_OFFLINE:
    return take_offline (c, log, guid);
  case TL_LOGS_SYNC:
    return sync_pool (c, log);
  case TL_LOGS_ENLIST:
    tell (c, "bringing", log, " online");
    return execute (c, log, WORDS ("zpool", "offline", "-t", pool, guid));
  case TL_LOGS_ONLINE:
    return execute (c, log, WORDS ("zpool", "online", pool, guid));
  case TL_LOGS_CLEAR:
    return execute (c, log, WORDS ("zpool", "clear", pool, guid));
  case TL_LOGS_REOPEN:
    return reopen (c, log, guid);
  case TL_LOGS_PARTITION:
    return partition (c, log);
  case TL_LOGS_ADD:
    return renew (c, log, NULL);
  case TL_LOGS_REPLACE:
    return renew (c, log, guid) && write_note (c, log, false);
  case TL_LOGS_REMOVE:
    tell (c, "removing the old log", log, "");
    return execute (c, log, WORDS ("zpool", "remove", pool, guid)) &&
           write_note (c, log, false);
  default:
    return write_note (c, log, step == TL_LOGS_NOTE);
  }
}

static bool
ask_node (struct change *c, json_t *request)
{
  json_t *answer = NULL;
  char error[1024];
  int status =
      control_request (c->m->settings.config.control, c->m->options.volume,
                       request, CONTROL_TIMEOUT, &answer, error, sizeof error);

  json_decref (answer);
  return status == TL_DONE || explain (c, error);
}

static bool
mark (struct change *c)
{
  json_t *pools = json_array ();

  for (unsigned i = 0; i < c->imports.n; i++)
    if (c->imports.pools[i].uses_log)
      json_array_append_new (pools, tl_decimal_json (c->imports.pools[i].guid));
  return ask_node (c,
                   json_pack ("{s:s, s:o, s:o}", "command", "drain", "stamp",
                              tl_decimal_json (c->node.stamp), "pools", pools));
}

static bool
take_step (struct change *c, struct tl_logs_decision next)
{
  struct machine *m = c->m;

  switch (next.step) {
  case TL_LOGS_ATTACH:
    return role_step (m, TL_STEP_ATTACH) == TL_RESULT_DONE ||
           explain (c, m->failure);
  case TL_LOGS_CONFIRM:
    return fence_confirm (m) == TL_RESULT_DONE || explain (c, m->failure);
  case TL_LOGS_MARK:
    return mark (c);
  case TL_LOGS_UNMARK:
    return ask_node (c, json_pack ("{s:s}", "command", "undrain"));
  default:
    return log_step (c, next.step, &c->logs[next.log]);
  }
}

/* A move takes the two locks in the other order, so one of the two sees the
 * other.
 */
static bool
lock (struct change *c)
{
  const char *volume = c->m->options.volume;

  c->lock = host_lock (volume, LOGS_LOCK, time_left (c));
  return c->lock != -1 && !(c->yields && host_is_locked (volume, "lock"));
}

/* Looking needs no lock, so a zpool status that hangs delays no move. */
static struct tl_logs_decision
take_steps (struct change *c)
{
  bool locks = c->facts.goal != TL_LOGS_PAUSE;
  bool contended = locks && host_is_locked (c->m->options.volume, LOGS_LOCK);
  struct tl_logs_decision next = {0};

  if (!contended) {
    logs_look (c);
    next = tl_logs_next (&c->facts);
    if (next.step == TL_LOGS_END)
      return next;
  }
  if (locks && !lock (c))
    return (struct tl_logs_decision){TL_LOGS_END, TL_OBSTACLE_BUSY, 0};
  if (locks)
    logs_look (c);
  while ((next = tl_logs_next (&c->facts)).step != TL_LOGS_END) {
    tl_logs_done (&c->facts, next, take_step (c, next));
    if (next.step != TL_LOGS_CONFIRM || c->facts.goal == TL_LOGS_RESTORE)
      logs_look (c);
  }
  return next;
}

/* A closed /dev/nbdN names no volume. */
static void
end_pause (struct change *c)
{
  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->log_facts[i].progress.taken == 1U << TL_LOGS_SYNC)
      inform ("pool %s keeps its log, which waits or has failed: see twinlog "
              "status",
              c->logs[i].leaf->pool);
  for (unsigned i = 0; i < c->listing.n && !c->facts.device; i++) {
    const struct listed_leaf *leaf = &c->listing.leaves[i];

    if (leaf->class == VDEV_LOG && !leaf->open && !leaf->offline &&
        !pools_is_log (c->m, leaf->path))
      sync_pool (c, &(struct log){.leaf = leaf});
  }
}

static void
explain_name (struct change *c)
{
  for (unsigned i = 0; i < c->facts.n; i++) {
    const struct log *log = &c->logs[i];

    if (c->log_facts[i].misnamed)
      snprintf (c->news->detail, sizeof c->news->detail,
                "remove %s from pool %s, and add it as %.255s%s%.0u",
                log->leaf->path, log->leaf->pool, c->m->log_device,
                log->partition ? "-part" : "", log->partition);
  }
}

enum tl_obstacle
logs_change (struct change *c)
{
  enum tl_obstacle obstacle;

  c->lock = -1;
  obstacle = take_steps (c).obstacle;
  if (obstacle == TL_OBSTACLE_OTHER_DATA)
    explain (c, c->facts.other_data == TL_YES ? c->other_data
                                              : "something writes to it");
  if (obstacle == TL_OBSTACLE_LOG_NAME)
    explain_name (c);
  if (c->facts.goal == TL_LOGS_PAUSE)
    end_pause (c);
  if (c->lock != -1)
    close (c->lock);
  listing_clear (&c->listing);
  return obstacle;
}

const char *
logs_obstacle_text (enum tl_obstacle obstacle, const struct logs_news *news)
{
  static char text[LOGS_TEXT];

  snprintf (text, sizeof text, "%s%s%s", tl_obstacle_text (obstacle),
            news->detail[0] ? ": " : "", news->detail);
  return text;
}

bool
logs_discard (struct machine *m, unsigned p)
{
  struct logs_news news = {0};
  struct change c = {.m = m,
                     .news = &news,
                     .only = m->pools[p].is.name,
                     .until = clock_milliseconds () + LOGS_LIMIT,
                     .facts.goal = TL_LOGS_DISCARD};
  enum tl_obstacle obstacle =
      m->options.dry_run ? TL_OBSTACLE_NONE : logs_change (&c);

  if (obstacle != TL_OBSTACLE_NONE)
    fail (m, TL_FAILED, "the lost log of pool %s is not offline: %s", c.only,
          logs_obstacle_text (obstacle, &news));
  return obstacle == TL_OBSTACLE_NONE;
}
