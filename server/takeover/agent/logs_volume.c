/* What the volume holds: its partitions, their labels, and its users. */
#include "agent/logs.h"

#define READ_LIMIT 20000 /* milliseconds */
#define MIB (UINT64_C (1) << 20)

/* In MiB. */
#define LOG_LEAST 64 /* ZFS refuses a smaller device */
#define LABELS 5     /* of each device, which zpool list does not count */
#define TABLES 2     /* of the GPT, with the alignment */

static bool
has_part (const struct parts *parts, unsigned number)
{
  for (unsigned k = 0; k < parts->n; k++)
    if (parts->at[k].number == number)
      return true;
  return false;
}

static bool
has_log (const struct change *c, unsigned partition)
{
  for (unsigned i = 0; i < c->facts.n; i++)
    if (!c->log_facts[i].side && c->logs[i].partition == partition)
      return true;
  return false;
}

static bool
is_labelled (const struct parts *parts, const struct log *log)
{
  for (unsigned k = 0; k < parts->n; k++)
    if (parts->at[k].number == log->partition && parts->at[k].leaf != 0 &&
        parts->at[k].leaf == log->guid && parts->at[k].pool == log->pool)
      return true;
  return false;
}

/* ZFS decides whether a new log on the whole volume gets a partition. */
static enum tl_log_place
place_of (const struct change *c, const struct parts *parts,
          const struct log *log)
{
  if (is_labelled (parts, log))
    return TL_PLACE_LABELLED;
  for (const struct log *other = c->logs; other < c->logs + c->facts.n; other++)
    if (other->pool == log->pool && is_labelled (parts, other) &&
        (other->partition == log->partition || other->partition == 0 ||
         log->partition == 0 || !has_part (parts, log->partition)))
      return TL_PLACE_SUCCEEDED;
  return TL_PLACE_BLANK;
}

/* The kernel may still have the partitions of a volume that is now blank. */
static void
find_places (struct change *c, const struct parts *parts)
{
  const struct log *first = NULL;
  bool has_table = c->partitioned;

  c->divided = false;
  for (unsigned i = 0; i < c->facts.n; i++) {
    struct tl_pool_log *log = &c->log_facts[i];

    if (log->side)
      continue;
    log->place = place_of (c, parts, &c->logs[i]);
    has_table |= log->place == TL_PLACE_LABELLED || log->state == TL_LOG_ONLINE;
    if (log->place == TL_PLACE_SUCCEEDED)
      continue;
    first = first ?: &c->logs[i];
    c->divided |= first->partition != c->logs[i].partition ||
                  first->pool != c->logs[i].pool;
  }
  for (unsigned i = 0; i < c->facts.n && c->divided && !has_table; i++)
    if (!c->log_facts[i].side)
      c->log_facts[i].place = TL_PLACE_MISSING;
}

#define OTHER_DATA(c, ...)                                                     \
  do {                                                                         \
    (c)->facts.other_data = TL_YES;                                            \
    snprintf ((c)->other_data, sizeof (c)->other_data, __VA_ARGS__);           \
  } while (0)

/* An interrupted zpool add may leave partition 1 where a log had the whole. */
static void
find_other_data (struct change *c, const struct parts *parts)
{
  for (unsigned k = 0; k < parts->n; k++) {
    const struct part *part = &parts->at[k];
    unsigned number = part->number;

    if (number != 0 && !has_log (c, number) && !(number == 1 && has_log (c, 0)))
      OTHER_DATA (c, "partition %u is no log of an imported pool", number);
    /* An offline log keeps its label even if its pool is destroyed. */
    else if (part->live && !logs_find_pool (c, part->pool))
      OTHER_DATA (c, "it has a label of pool %.128s, which is not imported",
                  part->name);
  }
  for (unsigned i = 0; i < c->listing.n; i++)
    if (c->listing.leaves[i].class != VDEV_LOG &&
        c->listing.leaves[i].on_volume)
      OTHER_DATA (c, "pool %s uses it, and not as a log",
                  c->listing.leaves[i].pool);
}

/* An inspection has the device open for a moment. */
static void
find_other_users (struct change *c)
{
  char who[256];

  if (c->a->node.clients > (machine_volume_use (NULL) != DEVICE_ABSENT))
    OTHER_DATA (c, "another NBD client is connected");
  for (unsigned i = 0; i < c->facts.n; i++)
    if (!c->log_facts[i].side && c->log_facts[i].state != TL_LOG_OFFLINE)
      return;
  for (unsigned tries = 0; tries < 30; tries++) {
    if (machine_volume_use (who) != DEVICE_IN_USE)
      return;
    machine_sleep (100);
  }
  OTHER_DATA (c, "%s", who);
}

static void
find_empty_logs (struct change *c)
{
  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->log_facts[i].state == TL_LOG_FAILED) {
      struct space space =
          machine_log_space (c->logs[i].leaf->pool, c->logs[i].guid);

      c->log_facts[i].empty = space.allocated == 0 && space.free != 0;
    }
}

void
logs_look_at_volume (struct change *c)
{
  struct parts parts = {0};

  machine_unlink_partitions ();
  c->facts.readable = machine_read_parts (READ_LIMIT, &parts);
  if (c->facts.readable) {
    c->facts.other_data = TL_NO;
    find_places (c, &parts);
    find_empty_logs (c);
    find_other_data (c, &parts);
    find_other_users (c);
  }
  free (parts.at);
}

/* In MiB: how much more than LOG_LEAST the old log needs. */
static uint64_t
excess_of (const struct log *log)
{
  struct space space = machine_log_space (log->leaf->pool, log->guid);
  uint64_t needed = (space.allocated + space.free) / MIB + LABELS;

  return needed > LOG_LEAST ? needed - LOG_LEAST : 0;
}

void
logs_divide_volume (const struct change *c, uint64_t sizes[LOGS_MAX + 1])
{
  uint64_t size = c->a->node.size / MIB;
  uint64_t excess[LOGS_MAX + 1] = {0}, sum = 0, n = 0, spare = 0;

  for (const struct log *log = c->logs; log < c->logs + c->facts.n; log++)
    if (log->partition <= LOGS_MAX)
      excess[log->partition] = excess_of (log);
  for (unsigned number = 1; number <= LOGS_MAX; number++) {
    n += has_log (c, number);
    sum += excess[number];
  }
  if (size > TABLES + n * LOG_LEAST)
    spare = size - TABLES - n * LOG_LEAST;
  memset (sizes, 0, sizeof excess);
  for (unsigned number = 1; number <= LOGS_MAX; number++)
    if (n > 0 && has_log (c, number))
      sizes[number] =
          LOG_LEAST + (sum ? spare * excess[number] / sum : spare / n);
}
