/* The facts and commands of rules/mounts.h. */
#include "machine/here.h"
#include "machine/inspect/require.h"
#include "machine/zfs/file_systems.h"
#include "file/mounts.h"

#include <inttypes.h>
#include <poll.h>
#include <sys/stat.h>
#include <xxhash.h>

/* A read of the table takes a lock of each dataset, but a poll does not; see
 * proc(5).  A file that stands for the table is replaced instead.
 */
enum tl_fact
machine_mounts_changed (void)
{
  static struct pollfd table = {.fd = -1, .events = POLLPRI};
  struct stat st;

  if (table.fd != -1) {
    if (fstat (table.fd, &st) == 0 && st.st_nlink > 0)
      return poll (&table, 1, 0) != 0 ? TL_YES : TL_NO;
    close (table.fd);
  }
  table.fd = open (host_path (TL_MOUNT_TABLE), O_RDONLY | O_CLOEXEC);
  return table.fd == -1 ? TL_UNKNOWN : TL_YES;
}

/* [SOURCE, READ-ONLY] for each mount point of a dataset. */
static json_t *
read_table (void)
{
  struct tl_mount_table mounts = tl_mounts_open (host_path (TL_MOUNT_TABLE));
  json_t *table = json_object ();

  while (tl_mounts_next (&mounts))
    if (is (mounts.type, "zfs") && !strchr (mounts.source, '@'))
      json_object_set_new_nocheck (
          table, mounts.point,
          json_pack ("[s, b]", mounts.source,
                     tl_mounts_has_option (mounts.options, "ro")));
  tl_mounts_close (&mounts);
  return table;
}

uint64_t
machine_mount_stamp (void)
{
  json_t *table = read_table (), *entry;
  const char *point;
  uint64_t sum = 0;

  json_object_foreach (table, point, entry) {
    const char *source = require_text (entry, 0);

    sum += XXH64 (point, strlen (point),
                  XXH64 (source, strlen (source),
                         json_is_true (json_array_get (entry, 1))));
  }
  json_decref (table);
  return sum;
}

static struct tl_mount
facts_of (const struct file_system *one, const json_t *table)
{
  struct tl_mount facts = one->facts;
  char real[PATH_MAX];

  if (facts.manual && facts.mounted) {
    const json_t *entry =
        json_object_get (table, realpath (one->point, real) ?: one->point);

    facts.in_place = is (require_text (entry, 0), one->name);
    facts.readonly = json_is_true (json_array_get (entry, 1));
  }
  return facts;
}

bool
machine_mount_facts (const char *pool, struct datasets *all,
                     struct tl_mounting *facts)
{
  struct file_systems listed;
  int status = file_systems_list (pool, here.options.timeout, &listed);
  json_auto_t *table = read_table ();

  *all = (struct datasets){
      .text = listed.text, .newest = listed.newest, .known = listed.known};
  facts->any = listed.any;
  facts->site_mounts = require_may_mount (&(struct subject){
      .volume = here.options.volume, .share = here.options.share});
  FOR_FILE_SYSTEMS (one, &listed)
    *APPEND (all->at, all->n) =
        (struct dataset){.name = one->name, .mount = facts_of (one, table)};
  free (listed.at);
  return status == 0;
}

static bool
change (const char *verb, const char *setting, const char *dataset, int lock)
{
  struct run run = patient (WORDS ("zfs", verb, setting, dataset));

  run.keep_fd = lock;
  run_aloud (&run);
  return outcome_of (&run).status == 0;
}

bool
machine_note_mount (const char *dataset, enum tl_mount_note note, int lock)
{
  const char *verb = note == TL_MOUNT_UNNOTED ? "inherit" : "set";
  char setting[sizeof MOUNT_NOTE + 8] = MOUNT_NOTE;

  if (note != TL_MOUNT_UNNOTED)
    snprintf (setting, sizeof setting, MOUNT_NOTE "=%s",
              mount_note_words[note]);
  inform ("noting the state of a mount: zfs %s %s %s", verb, setting, dataset);
  return change (verb, setting, dataset, lock);
}

void
machine_note_known (const char *pool, uint64_t newest, int lock)
{
  char setting[sizeof KNOWN_NOTE + 24];

  snprintf (setting, sizeof setting, KNOWN_NOTE "=%" PRIu64, newest);
  change ("set", setting, pool, lock);
}
