/* zpool import. */
#include "machine/here.h"
#include "machine/lost_logs.h"

#include <glob.h>
#include <inttypes.h>

/* A command that searches the devices of an order. */
struct command {
  const char **argv;
  unsigned n;
  char *search, guid[24];
  glob_t logs;
};

static void
add (struct command *command, const char *word)
{
  *APPEND (command->argv, command->n) = word;
}

static void
add_device (struct command *command, const char *path)
{
  add (command, "-d");
  add (command, path);
}

/* With OPTIONS it imports the pool, and with NULL it only lists the pools. */
static struct run
prepare (struct command *command, const struct import_order *order,
         const char *const *options)
{
  const struct labelled *pool = order->pool;
  char *rest = allocated (strdup (here.options.search));
  struct run run;

  *command = (struct command){.search = rest};
  add (command, "zpool");
  add (command, "import");
  if (options && order->forced)
    add (command, "-f");
  for (unsigned i = 0; options && options[i]; i++)
    add (command, options[i]);
  if (order->with_volumes)
    glob ("/dev/disk/by-id/twinlog-*", 0, NULL, &command->logs);
  else if (here.plain_device && !order->use) /* no directory has a link to it */
    glob (host_path ("/dev/%s{,p*}", basename (here.log_device)), GLOB_BRACE,
          NULL, &command->logs);
  for (size_t i = 0; i < command->logs.gl_pathc; i++)
    add_device (command, command->logs.gl_pathv[i]);
  for (unsigned i = 0; order->use && i < pool->n; i++)
    if (order->use[i])
      add_device (command, pool->disks[i].path);
  for (const char *path; !order->use && (path = strsep (&rest, " \t\n"));)
    if (path[0])
      add_device (command, path);
  snprintf (command->guid, sizeof command->guid, "%" PRIu64, pool->guid);
  if (options)
    add (command, pool->guid ? command->guid : pool->name);
  add (command, NULL);
  run = patient (command->argv);
  run.keep_fd = order->lock;
  return run;
}

static struct outcome
finish (struct command *command, struct run *run)
{
  free (command->argv);
  free (command->search);
  globfree (&command->logs);
  return outcome_of (run);
}

#define USUAL "-N", "-o", "cachefile=none"

/* ---- Rule Z5 of twinlog-agent(7) ---- */

/* NAMING is the variable that selects the names of the vdevs. */
static struct outcome
list (const struct import_order *order, const char *naming,
      struct listing *listing)
{
  struct command command;
  struct run run = prepare (&command, order, NULL);

  run.env = naming;
  run_one (&run);
  listing_parse (allocated (strdup (run.output)), listing);
  return finish (&command, &run);
}

struct outcome
import_list (const struct import_order *order, struct listing *listing)
{
  struct outcome end = list (order, "ZPOOL_VDEV_NAME_PATH=1", listing);
  AUTO (listing_clear) struct listing guids = {0};

  if (end.status == 0)
    end = list (order, "ZPOOL_VDEV_NAME_GUID=1", &guids);
  if (end.status == 0 && !listing_take_guids (listing, &guids))
    end = (struct outcome){1, "its disks have changed during the import"};
  listing_find_volume (listing, here.options.volume, here.log_device);
  return end;
}

static bool
is_missing_log (const struct listed_leaf *leaf, const char *pool)
{
  return leaf->class == VDEV_LOG && !leaf->open && !leaf->offline &&
         !leaf->faulted && is (leaf->pool, pool);
}

#define HISTORY_EVENT "sysevent.fs.zfs.history_event"
#define EVENT_SIZE 96

/* EVENT gets the time and class of the event for the last record in the pool's
 * history, or stays as it is.
 */
static struct outcome
last_record (const char *pool, char event[EVENT_SIZE])
{
  struct run run = patient (WORDS ("zpool", "events", "-H", pool));
  const char *line;

  run_one (&run);
  for (line = run.output; *line; line += strspn (line, "\n")) {
    int length = (int)strcspn (line, "\n");

    if (memmem (line, (size_t)length, HISTORY_EVENT, strlen (HISTORY_EVENT)))
      snprintf (event, EVENT_SIZE, "%.*s", length, line);
    line += length;
  }
  return outcome_of (&run);
}

/* zpool accepts this version, and the kernel refuses it only after the claim:
 * spa_import and spa_prop_validate.  So no import with a blank log can remain,
 * whenever this process dies.
 *
 * zpool exits with 1 after any failure.  The evidence of the claim is the
 * record "open", which spa_load_impl adds to the history once the claim is on
 * disk.  It is not required if the load MAY_FAIL for lack of another log.
 */
static struct outcome
load (const struct import_order *order, bool may_fail)
{
  const char *pool = order->pool->name;
  char before[EVENT_SIZE] = "", after[EVENT_SIZE] = "";
  struct outcome end = last_record (pool, before);
  struct command command;
  struct run run;

  if (end.status != 0)
    return end;
  inform ("loading pool %s with a blank log first", pool);
  run = prepare (&command, order, WORDS (USUAL, "-o", "version=5000"));
  run_one (&run);
  end = finish (&command, &run);
  if (end.status == 0)
    return machine_export (pool, true, order->lock);
  last_record (pool, after);
  if (end.status == 1 && (may_fail || (after[0] && !is (before, after))))
    return (struct outcome){0};
  /* The further lines may recommend -m. */
  end.text[strcspn (end.text, "\n")] = '\0';
  return end;
}

static struct outcome
claim_logs (const struct import_order *order)
{
  const struct labelled *pool = order->pool;
  AUTO (listing_clear) struct listing all = {};
  struct outcome end = import_list (order, &all);
  AUTO_FREE int *blanks = allocate (all.n, sizeof *blanks);
  bool any = false, others = false;

  for (unsigned i = 0; i < all.n; i++) {
    const struct listed_leaf *leaf = &all.leaves[i];

    blanks[i] = -1;
    if (end.status != 0 || !is_missing_log (leaf, pool->name))
      continue;
    if (!leaf->by_id || !leaf->on_volume) {
      others = true;
      continue;
    }
    /* udev removes the name of a volume that was just detached, whatever that
     * name then leads to.
     */
    run_succeeds (0, WORDS ("udevadm", "settle", "--timeout=10"));
    any = true;
    blanks[i] = blank_log_open (leaf->path, pool->guid, leaf->guid);
    if (blanks[i] == -1) {
      end.status = 1;
      snprintf (end.text, sizeof end.text,
                "cannot make a loop device for its lost log %s: %m; make sure "
                "that modprobe loop works",
                leaf->path);
    }
  }
  if (any && end.status == 0)
    end = load (order, others);
  for (unsigned i = 0; i < all.n; i++)
    if (blanks[i] != -1)
      blank_log_close (all.leaves[i].path, blanks[i]);
  return end;
}

static struct outcome
label_logs (const struct import_order *order)
{
  AUTO (listing_clear) struct listing all = {};
  struct outcome end = import_list (order, &all);

  return end.status == 0 ? lost_logs_label (order->pool, &all) : end;
}

struct outcome
machine_import (const struct import_order *order)
{
  struct command command;
  struct outcome end = {0};
  struct run run;

  /* Until the process ends: mounts and services await transaction groups too.
   */
  scan_time_lower ();
  if (order->blank_log)
    end = label_logs (order);
  else if (order->without_log && datasets_import_frees_logs () != TL_NO)
    end = claim_logs (order);
  if (end.status != 0)
    return end;
  run = prepare (&command, order,
                 order->without_log ? WORDS ("-m", USUAL) : WORDS (USUAL));
  run_aloud (&run);
  return finish (&command, &run);
}
