/* What the volume holds: its partitions, their labels, and its users. */
#include "agent/logs.h"
#include "attach/device.h"
#include "machine/disks/block.h"
#include "machine/disks/label_reads.h"

#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>

#define READ_LIMIT 20000 /* milliseconds */
#define MIB (UINT64_C (1) << 20)
#define RESERVED 9 /* ZFS leaves this partition of a whole disk unused */

/* In MiB. */
#define LOG_LEAST 64 /* ZFS refuses a smaller device */
#define LABELS 5     /* of each device, which zpool list does not count */
#define TABLES 2     /* of the GPT, with the alignment */

/* The first is the whole volume. */
struct parts {
  struct part {
    unsigned number;
    char path[DISK_PATH_SIZE];
  } * at;
  struct label_read *reads;
  unsigned n;
};

static void
add_part (struct parts *parts, uint64_t number, const char *path)
{
  struct part *part = APPEND (parts->at, parts->n);

  part->number = (unsigned)number;
  snprintf (part->path, sizeof part->path, "%.*s", DISK_PATH_SIZE - 1, path);
}

/* The kernel knows a partition before udev has made its link. */
static void
find_parts (const char *device, struct parts *parts)
{
  char path[DISK_PATH_SIZE + 8];
  struct blocks blocks = {0};
  struct block whole;
  glob_t files = {0};

  add_part (parts, 0, device);
  snprintf (path, sizeof path, "%s-part*", device);
  if (block_find (device, &whole))
    blocks = block_partitions (whole);
  else
    glob (path, 0, NULL, &files);
  for (unsigned i = 0; i < blocks.n; i++) {
    uint64_t number = block_number (blocks.at[i], "partition");

    block_node (blocks.at[i], path, DISK_PATH_SIZE);
    if (number != RESERVED ||
        block_number (blocks.at[i], "size") * 512 > 64 * MIB)
      add_part (parts, number, path);
  }
  for (size_t i = 0; i < files.gl_pathc; i++)
    add_part (parts, strtoull (strrchr (files.gl_pathv[i], 't') + 1, NULL, 10),
              files.gl_pathv[i]);
  free (blocks.at);
  globfree (&files);
}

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
    if (parts->at[k].number == log->partition &&
        parts->reads[k].result == LABEL_FOUND &&
        parts->reads[k].label.guid == log->guid &&
        parts->reads[k].label.pool_guid == log->pool)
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
    const struct label *label = &parts->reads[k].label;
    unsigned number = parts->at[k].number;

    if (number != 0 && !has_log (c, number) && !(number == 1 && has_log (c, 0)))
      OTHER_DATA (c, "partition %u is no log of an imported pool", number);
    /* An offline log keeps its label even if its pool is destroyed. */
    else if (parts->reads[k].result == LABEL_FOUND && label->txg != 0 &&
             label->state != LABEL_DESTROYED &&
             !logs_find_pool (c, label->pool_guid))
      OTHER_DATA (c, "it has a label of pool %.128s, which is not imported",
                  label->name);
  }
  for (unsigned i = 0; i < c->listing.n; i++)
    if (c->listing.leaves[i].class != VDEV_LOG &&
        pools_is_log (c->m, c->listing.leaves[i].path))
      OTHER_DATA (c, "pool %s uses it, and not as a log",
                  c->listing.leaves[i].pool);
}

/* An inspection has the device open for a moment. */
static void
find_other_users (struct change *c)
{
  int device = device_find (c->m->options.volume);
  char who[256];

  if (json_integer_value (json_object_get (c->m->status, "clients")) >
      (device >= 0))
    OTHER_DATA (c, "another NBD client is connected");
  for (unsigned i = 0; i < c->facts.n; i++)
    if (!c->log_facts[i].side && c->log_facts[i].state != TL_LOG_OFFLINE)
      return;
  for (unsigned tries = 0; tries < 30; tries++) {
    if (device < 0 || !device_in_use (device, who, sizeof who))
      return;
    poll (NULL, 0, 100);
  }
  OTHER_DATA (c, "%s", who);
}

/* In bytes; all 0 unless zpool has told. */
struct space {
  uint64_t allocated, free;
};

/* Only a top-level vdev has figures, and it precedes its leaves. */
static struct space
space_of (const struct change *c, const struct log *log)
{
  struct run run = {
      .argv = (const char *[]){"zpool", "list", "-Hpvg", log->leaf->pool, NULL},
      .limit = c->m->options.timeout,
      .patient = true};
  struct space vdev = {0}, found = {0};
  char *field[5]; /* indent, GUID, SIZE, ALLOC, FREE */

  run_one (&run);
  for (char *rest = run.output; zfs_next_row (&rest, field, 5);) {
    if (field[3][0] != '-')
      vdev = (struct space){strtoull (field[3], NULL, 10),
                            strtoull (field[4], NULL, 10)};
    if (strtoull (field[1], NULL, 10) == log->guid)
      found = vdev;
  }
  run_clear (&run);
  return found;
}

static void
find_empty_logs (struct change *c)
{
  for (unsigned i = 0; i < c->facts.n; i++)
    if (c->log_facts[i].state == TL_LOG_FAILED) {
      struct space space = space_of (c, &c->logs[i]);

      c->log_facts[i].empty = space.allocated == 0 && space.free != 0;
    }
}

void
logs_look_at_volume (struct change *c)
{
  struct parts parts = {0};

  logs_unlink_partitions (c->m);
  find_parts (c->m->log_device, &parts);
  parts.reads = allocate (parts.n, sizeof *parts.reads);
  for (unsigned k = 0; k < parts.n; k++)
    parts.reads[k].path = parts.at[k].path;
  labels_read (parts.reads, parts.n, READ_LIMIT, false);
  c->facts.readable = true;
  for (unsigned k = 0; k < parts.n; k++)
    c->facts.readable &= parts.reads[k].result != LABEL_HUNG &&
                         parts.reads[k].result != LABEL_UNREADABLE;
  if (c->facts.readable) {
    c->facts.other_data = TL_NO;
    find_places (c, &parts);
    find_empty_logs (c);
    find_other_data (c, &parts);
    find_other_users (c);
  }
  for (unsigned k = 0; k < parts.n; k++)
    label_clear (&parts.reads[k].label);
  free (parts.reads);
  free (parts.at);
}

/* In MiB: how much more than LOG_LEAST the old log needs. */
static uint64_t
excess_of (const struct change *c, const struct log *log)
{
  struct space space = space_of (c, log);
  uint64_t needed = (space.allocated + space.free) / MIB + LABELS;

  return needed > LOG_LEAST ? needed - LOG_LEAST : 0;
}

/* sfdisk takes a partition's number from the end of its name. */
char *
logs_partition_command (const struct change *c)
{
  uint64_t size =
      (uint64_t)json_integer_value (json_object_get (c->m->status, "size")) /
      MIB;
  uint64_t excess[LOGS_MAX + 1] = {0}, sum = 0, n = 0, spare = 0;
  char *text = NULL;
  size_t length;
  FILE *command = allocated (open_memstream (&text, &length));

  for (const struct log *log = c->logs; log < c->logs + c->facts.n; log++)
    if (log->partition <= LOGS_MAX)
      excess[log->partition] = excess_of (c, log);
  for (unsigned number = 1; number <= LOGS_MAX; number++) {
    n += has_log (c, number);
    sum += excess[number];
  }
  if (size > TABLES + n * LOG_LEAST)
    spare = size - TABLES - n * LOG_LEAST;
  fputs ("echo 'label: gpt\n", command);
  for (unsigned number = 1; number <= LOGS_MAX; number++)
    if (n > 0 && has_log (c, number))
      fprintf (command, "part%u : size=%" PRIu64 "MiB\n", number,
               LOG_LEAST + (sum ? spare * excess[number] / sum : spare / n));
  fputs ("' | sfdisk --quiet \"$1\" && { udevadm settle || true; }", command);
  fclose (command);
  return text;
}
