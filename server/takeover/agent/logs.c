/* The steps that take the logs off the volume, and bring them back. */
#include "agent/logs.h"

static bool
explain (struct change *c, const char *text)
{
  snprintf (c->news->detail, sizeof c->news->detail, "%.500s", text);
  return false;
}

static int64_t
time_left (const struct change *c)
{
  int64_t left = c->until - machine_now ();

  return c->until == 0 ? 0 : left > 0 ? left : 1;
}

/* The program inherits the lock, since it may outlive this process. */
static bool
submit (struct change *c, const struct log *log, struct log_order order)
{
  bool pauses = c->facts.goal == TL_LOGS_PAUSE;
  struct outcome end;

  if (c->a->options.dry_run)
    return true;
  order.pool = log->leaf->pool;
  order.guid = log->guid;
  order.partition = c->divided ? log->partition : 0;
  order.limit = pauses ? c->a->options.timeout : time_left (c);
  order.patient = c->until == 0;
  order.routine = c->yields && !c->news->changes;
  order.lock = c->lock;
  end = machine_change_log (&order);
  if (end.status == 0)
    return true;
  c->known.pools = false;
  snprintf (c->news->detail, sizeof c->news->detail, "pool %s: %.500s",
            order.pool,
            end.status == RUN_HUNG ? "the command does not finish" : end.text);
  if (!pauses || order.verb == ZPOOL_SYNC)
    return false;
  if (end.status == RUN_HUNG)
    tl_log (TL_WARNING,
            "zpool offline does not finish for pool %s: see twinlog status",
            order.pool);
  else
    tl_log (TL_WARNING, "pool %s keeps its log: %s; export the pool if you can",
            order.pool, end.text);
  return false;
}

static bool
execute (struct change *c, const struct log *log, enum log_verb verb)
{
  return submit (c, log, (struct log_order){.verb = verb});
}

static void
tell (struct change *c, const char *verb, const struct log *log,
      const char *rest)
{
  snprintf (c->news->doing, sizeof c->news->doing, "%s %s of pool %s%s", verb,
            log->leaf->path, log->leaf->pool, rest);
  announce (c->a, "%s", c->news->doing);
}

static bool
write_note (struct change *c, const struct log *log, bool noted)
{
  uint64_t guids[LOGS_MAX];
  struct log_order order = {.verb = ZPOOL_NOTE, .numbers = guids};

  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->logs[i].leaf->pool == log->leaf->pool &&
        (&c->logs[i] == log ? noted : c->log_facts[i].noted))
      guids[order.n++] = c->logs[i].guid;
  c->log_facts[log - c->logs].noted = noted;
  return submit (c, log, order);
}

/* This closes the holes that errors have left in the log. */
static bool
sync_pool (struct change *c, const struct log *log)
{
  announce (c->a, "syncing pool %s", log->leaf->pool);
  execute (c, log, ZPOOL_SYNC);
  return true;
}

/* For a locked dataset, zpool offline says only "permission denied".  False. */
static bool
name_locked_dataset (struct change *c, const char *pool)
{
  char *name = machine_locked_dataset (pool);
  size_t used = strlen (c->news->detail);

  if (name)
    snprintf (c->news->detail + used, sizeof c->news->detail - used,
              "; the cause may be the locked dataset %s: load its key", name);
  free (name);
  return false;
}

/* W10.  ZFS never refuses a forced fault, which outlasts an import too.  But it
 * hides the state OFFLINE.
 */
static bool
discard (struct change *c, const struct log *log)
{
  const char *pool = log->leaf->pool;

  if (execute (c, log, ZPOOL_OFFLINE))
    return !log->leaf->faulted || execute (c, log, ZPOOL_CLEAR);
  if (!log->leaf->faulted)
    execute (c, log, ZPOOL_FAULT);
  return name_locked_dataset (c, pool);
}

/* The offline commits the log, and ZFS allocates no more blocks on it. */
static bool
take_offline (struct change *c, const struct log *log)
{
  struct tl_pool_log *facts = &c->log_facts[log - c->logs];
  const char *pool = log->leaf->pool;

  if (facts->state != TL_LOG_OFFLINE)
    tell (c, "taking", log, " offline");
  if (c->facts.goal == TL_LOGS_DISCARD ||
      (c->facts.goal != TL_LOGS_PAUSE && c->node.mark.kind == TL_MARK_LOST &&
       facts->state == TL_LOG_FAILED))
    return discard (c, log);
  if (c->facts.goal != TL_LOGS_PAUSE)
    return execute (c, log, ZPOOL_OFFLINE) || name_locked_dataset (c, pool);
  if (execute (c, log, ZPOOL_OFFLINE_TEMPORARY))
    facts->state = TL_LOG_OFFLINE;
  else
    sync_pool (c, log);
  return facts->state == TL_LOG_OFFLINE;
}

static bool
partition (struct change *c, const struct log *log)
{
  uint64_t sizes[LOGS_MAX + 1];

  logs_divide_volume (c, sizes);
  inform ("dividing the blank volume among its logs");
  c->partitioned = submit (c, log,
                           (struct log_order){.verb = ZPOOL_PARTITION,
                                              .numbers = sizes,
                                              .n = LOGS_MAX + 1});
  return c->partitioned;
}

static bool
renew (struct change *c, const struct log *log, enum log_verb verb)
{
  tell (c, "renewing the blank log", log, "");
  return execute (c, log, verb);
}

/* A fault from offline -f lasts through an import, which would ignore the log.
 * Its clearing has the same gap as zpool online, unless the fault is temporary.
 */
static bool
reopen (struct change *c, const struct log *log)
{
  tell (c, "reopening the failed log", log, "");
  return (!log->leaf->faulted || (execute (c, log, ZPOOL_FAULT_TEMPORARY) &&
                                  execute (c, log, ZPOOL_CLEAR))) &&
         execute (c, log, ZPOOL_ONLINE);
}

static bool
log_step (struct change *c, enum tl_logs_step step, const struct log *log)
{
  switch (step) {
  case TL_LOGS_OFFLINE:
    return take_offline (c, log);
  case TL_LOGS_SYNC:
    return sync_pool (c, log);
  case TL_LOGS_ENLIST:
    tell (c, "bringing", log, " online");
    return execute (c, log, ZPOOL_OFFLINE_TEMPORARY);
  case TL_LOGS_ONLINE:
    return execute (c, log, ZPOOL_ONLINE);
  case TL_LOGS_CLEAR:
    return execute (c, log, ZPOOL_CLEAR);
  case TL_LOGS_REOPEN:
    return reopen (c, log);
  case TL_LOGS_PARTITION:
    return partition (c, log);
  case TL_LOGS_ADD:
    return renew (c, log, ZPOOL_ADD);
  case TL_LOGS_REPLACE:
    return renew (c, log, ZPOOL_REPLACE) && write_note (c, log, false);
  case TL_LOGS_REMOVE:
    tell (c, "removing the old log", log, "");
    return execute (c, log, ZPOOL_REMOVE) && write_note (c, log, false);
  default:
    return write_note (c, log, step == TL_LOGS_NOTE);
  }
}

static bool
ask_node (struct change *c, struct tl_operation operation)
{
  struct outcome end = machine_command (&operation, false);

  return end.status == TL_DONE || explain (c, end.text);
}

/* The rules have checked that the pools fit. */
static bool
mark (struct change *c)
{
  struct tl_operation drain = {.command = TL_CMD_DRAIN, .stamp = c->node.stamp};

  for (unsigned i = 0; i < c->imports.n; i++)
    if (c->imports.pools[i].uses_log)
      drain.mark.pools[drain.mark.n_pools++] = c->imports.pools[i].guid;
  return ask_node (c, drain);
}

static bool
take_step (struct change *c, struct tl_logs_decision next)
{
  struct agent *a = c->a;

  switch (next.step) {
  case TL_LOGS_ATTACH:
    return role_step (a, TL_STEP_ATTACH) == TL_RESULT_DONE ||
           explain (c, a->failure);
  case TL_LOGS_CONFIRM:
    return fence_confirm (a) == TL_RESULT_DONE || explain (c, a->failure);
  case TL_LOGS_MARK:
    return mark (c);
  case TL_LOGS_UNMARK:
    return ask_node (c, (struct tl_operation){.command = TL_CMD_UNDRAIN});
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
  c->lock = machine_lock (LOGS_LOCK, time_left (c));
  return c->lock != -1 && !(c->yields && machine_is_locked (VOLUME_LOCK));
}

/* By the mark alone. */
static bool
expects_work (const struct change *c)
{
  bool drained = c->a->facts.node.mark.kind == TL_MARK_DRAINED;

  return c->facts.goal == (drained ? TL_LOGS_RESTORE : TL_LOGS_DRAIN);
}

/* A mark needs the stamp from before its confirmation.  A log can fail while
 * ZFS stores a note, which matters unless that was the last step.
 */
static void
look_after (struct change *c, enum tl_logs_step step)
{
  if (step != TL_LOGS_CONFIRM &&
      (step != TL_LOGS_FORGET || !c->known.pools || c->facts.n > 1))
    logs_look (c);
  else if (c->facts.goal == TL_LOGS_RESTORE)
    logs_look_at_node (c);
}

/* A routine look takes no lock, so a zpool status that hangs delays no move. */
static struct tl_logs_decision
take_steps (struct change *c)
{
  bool locks = c->facts.goal != TL_LOGS_PAUSE;
  bool contended = locks && machine_is_locked (LOGS_LOCK);
  struct tl_logs_decision next = {0};

  if (!contended && !expects_work (c)) {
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
    look_after (c, next.step);
  }
  return next;
}

/* A closed /dev/nbdN names no volume. */
static void
end_pause (struct change *c)
{
  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->log_facts[i].progress.taken == 1U << TL_LOGS_SYNC)
      tl_log (TL_WARNING,
              "pool %s keeps its log, which waits or has failed: see twinlog "
              "status",
              c->logs[i].leaf->pool);
  for (unsigned i = 0; i < c->listing.n && !c->facts.device; i++) {
    const struct listed_leaf *leaf = &c->listing.leaves[i];

    if (leaf->class == VDEV_LOG && !leaf->open && !leaf->offline &&
        !leaf->on_volume)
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
                log->leaf->path, log->leaf->pool, machine_volume_path (),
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
  machine_unlock (c->lock);
  listing_clear (&c->listing);
  return obstacle;
}

const char *
logs_obstacle_text (enum tl_obstacle obstacle, const struct logs_news *news,
                    char text[LOGS_TEXT])
{
  snprintf (text, LOGS_TEXT, "%s%s%s", tl_obstacle_text (obstacle),
            news->detail[0] ? ": " : "", news->detail);
  return text;
}

bool
logs_discard (struct agent *a, unsigned p)
{
  struct logs_news news = {0};
  char text[LOGS_TEXT];
  struct change c = {.a = a,
                     .news = &news,
                     .only = a->pools[p].is.name,
                     .until = machine_now () + LOGS_LIMIT,
                     .facts.goal = TL_LOGS_DISCARD};
  enum tl_obstacle obstacle =
      a->options.dry_run ? TL_OBSTACLE_NONE : logs_change (&c);

  if (obstacle != TL_OBSTACLE_NONE)
    fail (a, TL_FAILED, "the lost log of pool %s is not offline: %s", c.only,
          logs_obstacle_text (obstacle, &news, text));
  return obstacle == TL_OBSTACLE_NONE;
}
