/* The ZFS commands of rules/replay.h. */
#include "machine/here.h"
#include "machine/zfs/notes.h"
#include "machine/zfs/table.h"

/* Without mount.zfs, any mountpoint= and canmount= will do.  The mount ends
 * with its namespace, so /tmp is covered for nobody else.
 */
#define MOUNT "mount -n -i -t zfs \"$1\" /tmp -o "

enum {
  TYPE,
  MOUNTED,
  READONLY,
  KEY,
  VOLMODE,
  SYNC,
  TOKEN,
  GUID,
  NOTE,
  NAME,
  FIELDS
};

bool
machine_datasets (const char *pool, struct datasets *all)
{
  static const char columns[] = "type,mounted,readonly,keystatus,volmode,sync,"
                                "receive_resume_token,guid," STALE_NOTE ",name";
  struct zfs_query query = {.dataset = pool,
                            .columns = columns,
                            .patient = true,
                            .limit = here.options.timeout};
  struct zfs_table table = zfs_table_read (&query, FIELDS);

  *all = (struct datasets){.text = table.text};
  table.text = NULL;
  for (unsigned i = 0; i < table.n; i++) {
    char **field = table.rows[i];
    bool zvol = is (field[TYPE], "volume");

    if (!zvol && !is (field[TYPE], "filesystem"))
      continue;
    *APPEND (all->at, all->n) = (struct dataset){
        field[NAME], field[GUID],
        .facts = {.zvol = zvol,
                  .mounted = is (field[MOUNTED], "yes"),
                  .readonly = is (field[READONLY], "on"),
                  .locked = is (field[KEY], "unavailable"),
                  .hidden = zvol && is (field[VOLMODE], "none"),
                  .unlogged = is (field[SYNC], "disabled"),
                  .receiving = !is (field[TOKEN], "-"),
                  .stale = is (field[NOTE], field[GUID])}};
  }
  zfs_table_clear (&table);
  return table.status == 0;
}

static struct outcome
execute (const char *const *argv, int lock)
{
  struct run run = patient (argv);

  run.keep_fd = lock;
  if (run_one (&run) != 0 && !run.output[0])
    return (struct outcome){outcome_of (&run).status,
                            "the command fails or hangs"};
  run.output[strcspn (run.output, "\n")] = '\0';
  return outcome_of (&run);
}

/* As a slave, the namespace keeps no mount that the machine removes. */
static struct outcome
in_private (const struct dataset *dataset, const char *script, int lock)
{
  return execute (WORDS ("unshare", "--mount", "--propagation", "slave", "sh",
                         "-c", script, "sh", dataset->name),
                  lock);
}

/* A read-only mount replays too (zfsvfs_setup of OpenZFS), but two mounts must
 * have the same mode (zpl_mount_impl).  So this has the mode of zfs mount,
 * which may run meanwhile; the other mode joins the mount of a container.
 */
static struct outcome
replay (const struct dataset *dataset, int lock)
{
  return in_private (dataset,
                     dataset->facts.readonly ? MOUNT "ro || " MOUNT "rw"
                                             : MOUNT "rw || " MOUNT "ro",
                     lock);
}

/* zil_destroy clears a header only if that has a log block.  The read-only
 * mount fails if another mount has kept the file system open.
 */
static struct outcome
reset (const struct dataset *dataset, int lock)
{
  struct outcome end = in_private (
      dataset, MOUNT "rw && touch -c -r /tmp /tmp && sync /tmp", lock);

  if (end.status == 0)
    end = in_private (dataset, MOUNT "ro", lock);
  if (end.status == 0 && dataset->facts.stale)
    end = execute (WORDS ("zfs", "inherit", STALE_NOTE, dataset->name), lock);
  return end;
}

struct outcome
machine_change_dataset (enum dataset_verb verb, const struct dataset *dataset,
                        int lock)
{
  char note[sizeof STALE_NOTE + 24];

  if (verb != DATASET_NOTE_STALE)
    return (verb == DATASET_RESET ? reset : replay) (dataset, lock);
  snprintf (note, sizeof note, STALE_NOTE "=%s", dataset->guid);
  return execute (WORDS ("zfs", "set", note, dataset->name), lock);
}

/* See zil_claim.  A development version ends in .99. */
bool
machine_keeps_headers (void)
{
  char version[64];

  if (!host_line (host_path ("/sys/module/zfs/version"), version,
                  sizeof version) ||
      strstr (version, ".99"))
    return true;
  return strverscmp (version, "2.3.8") < 0 ||
         (strverscmp (version, "2.4") >= 0 &&
          strverscmp (version, "2.4.3") < 0);
}
