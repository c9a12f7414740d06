/* The facts and commands of rules/mounts.h. */
#include "machine/here.h"
#include "machine/inspect/require.h"
#include "machine/zfs/file_systems.h"
#include "file/mounts.h"
#include "serve/exports.h"

#include <inttypes.h>
#include <poll.h>
#include <sys/stat.h>
#include <xxhash.h>

/* zfs share and zfs unshare change no mount. */
static uint64_t
stamp_of_shares (void)
{
  struct stat shares = {};

  stat (host_path (ZFS_EXPORTS), &shares);
  return (uint64_t)shares.st_size;
}

/* A read of the table takes a lock of each dataset, but a poll does not; see
 * proc(5).  A file that stands for the table is replaced instead.
 */
enum tl_fact
machine_mounts_changed (void)
{
  static struct pollfd table = {.fd = -1, .events = POLLPRI};
  static uint64_t shares;
  uint64_t before = shares;
  struct stat st;

  shares = stamp_of_shares ();
  if (table.fd != -1) {
    if (fstat (table.fd, &st) == 0 && st.st_nlink > 0)
      return poll (&table, 1, 0) != 0 || shares != before ? TL_YES : TL_NO;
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
  uint64_t sum = stamp_of_shares ();

  json_object_foreach (table, point, entry) {
    const char *source = require_text (entry, 0);

    sum += XXH64 (point, strlen (point),
                  XXH64 (source, strlen (source),
                         json_is_true (json_array_get (entry, 1))));
  }
  json_decref (table);
  return sum;
}

/* What the configuration asks of the mounts. */
struct needs {
  json_t *ways;    /* the exported directories, and all above them */
  json_t *crossed; /* the exports with crossmnt */
  json_t *shared;  /* by ZFS; NULL before OpenZFS 2.0, which has no such file */
};

static struct needs
read_needs (void)
{
  struct needs needs = {.ways = json_object (), .crossed = json_object ()};
  json_auto_t *exports = exports_by_real_path ();
  const char *directory, *client;
  json_t *clients, *options;

  require_add_way (needs.ways, here.settings.config.serve_nfs ?: "");
  json_object_foreach (exports, directory, clients) {
    require_add_way (needs.ways, directory);
    json_object_foreach (clients, client, options)
      if (strstr (json_string_value (options), ",crossmnt,"))
        json_object_set_new_nocheck (needs.crossed, directory, json_true ());
  }
  if (access (host_path (ZFS_EXPORTS), R_OK) == 0)
    exports_read (host_path (ZFS_EXPORTS), needs.shared = json_object ());
  return needs;
}

static void
needs_clear (struct needs *needs)
{
  json_decref (needs->ways);
  json_decref (needs->crossed);
  json_decref (needs->shared);
}

/* ZFS may remove the directory of an unmounted dataset. */
static const char *
resolve (const char *point, char real[PATH_MAX])
{
  const char *name = strrchr (point, '/');
  char parent[PATH_MAX];

  if (point[0] != '/')
    return point;
  if (realpath (point, real))
    return real;
  snprintf (parent, sizeof parent, "%.*s", (int)(name - point), point);
  if (!realpath (parent, real) || strlen (real) + strlen (name) >= PATH_MAX)
    return point;
  return strcat (real, name);
}

static struct tl_mount
facts_of (const struct file_system *one, const json_t *table,
          const struct needs *needs)
{
  char buffer[PATH_MAX];
  const char *own = here.settings.config.serve_nfs ?: "",
             *real = resolve (one->point, buffer);
  bool exported = json_object_get (needs->ways, one->point) ||
                  json_object_get (needs->ways, real) ||
                  require_nearest (needs->crossed, real, NULL);
  struct tl_mount facts = one->facts;

  facts.locked = one->locked;
  facts.declared = one->nfs || exported;
  facts.unshared = facts.mounted && one->nfs && needs->shared &&
                   !json_object_get (needs->shared, one->point);
  facts.exported = facts.mounted && !is (one->point, own) &&
                   (exported || one->smb || (one->nfs && !needs->shared));
  if (facts.manual && facts.mounted) {
    const json_t *entry = json_object_get (table, real);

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
  AUTO (needs_clear) struct needs needs = read_needs ();

  *all = (struct datasets){
      .text = listed.text, .newest = listed.newest, .known = listed.known};
  facts->any = listed.any;
  facts->site_mounts = require_may_mount (&(struct subject){
      .volume = here.options.volume, .share = here.options.share});
  FOR_FILE_SYSTEMS (one, &listed)
    *APPEND (all->at, all->n) =
        (struct dataset){.name = one->name,
                         .mount = facts_of (one, table, &needs),
                         .point = one->point};
  free (listed.at);
  return status == 0;
}

void
machine_explain_absence (const struct dataset *dataset, struct absence *into)
{
  AUTO (run_clear)
  struct run run = {.argv = WORDS ("zfs", "get", "-H", "-o", "value",
                                   "encryptionroot", dataset->name),
                    .limit = PATIENCE,
                    .stderr_apart = true};

  if (!dataset->mount.mounted &&
      (dataset->mount.automatic || dataset->mount.manual) &&
      mounts_would_hide (dataset->point))
    snprintf (into->occupied, sizeof into->occupied, "%s", dataset->point);
  if (!dataset->mount.locked)
    return;
  if (run_one (&run) == 0)
    *strchrnul (run.output, '\n') = '\0';
  snprintf (into->locked, sizeof into->locked, "%s",
            run.status == 0 && run.output[0] ? run.output : dataset->name);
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
