/* The ZFS commands of rules/replay.h. */
#include "machine/here.h"
#include "machine/inspect/inspect.h"
#include "machine/zfs/notes.h"
#include "machine/zfs/table.h"

#include <errno.h>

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
  AUTO (zfs_table_clear)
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
                  .encrypted = !is (field[KEY], "-"),
                  .locked = is (field[KEY], "unavailable"),
                  .hidden = zvol && is (field[VOLMODE], "none"),
                  .unlogged = is (field[SYNC], "disabled"),
                  .receiving = !is (field[TOKEN], "-"),
                  .stale = is (field[NOTE], field[GUID])}};
  }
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

/* A read-only mount replays too, but does not empty the delete queue, which
 * would modify a replica (zfsvfs_setup of OpenZFS).  Two mounts must have the
 * same mode (zpl_mount_impl), so the second only joins that of a container.
 */
static struct outcome
replay (const struct dataset *dataset, int lock)
{
  return execute (
      IN_PRIVATE (MOUNT_ON_TMP "ro || " MOUNT_ON_TMP "rw", dataset->name),
      lock);
}

/* zil_destroy clears a header only if that has a log block.  The read-only
 * mount fails if another mount has kept the file system open.
 */
static struct outcome
reset (const struct dataset *dataset, int lock)
{
  struct outcome end = execute (
      IN_PRIVATE (MOUNT_ON_TMP "rw && touch -c -r /tmp /tmp && sync /tmp",
                  dataset->name),
      lock);

  if (end.status == 0)
    end = execute (IN_PRIVATE (MOUNT_ON_TMP "ro", dataset->name), lock);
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

/* Whether one of NAMES needs a reset.  With the LOCK of the logs they get it,
 * unless a move has begun, which takes the two locks in the other order.
 */
static enum tl_fact
visit_stale (const char *pool, const char *names, int lock)
{
  AUTO (datasets_clear) struct datasets all = {};
  enum tl_fact left = machine_datasets (pool, &all) ? TL_NO : TL_UNKNOWN;

  for (unsigned i = 0; i < all.n && left == TL_NO; i++) {
    const struct dataset *one = &all.at[i];
    struct outcome end;

    if (!dataset_is_in (names, one->name) ||
        tl_replay_next (&one->facts) != TL_REPLAY_RESET)
      continue;
    if (lock == -1 || machine_is_locked (VOLUME_LOCK))
      left = TL_YES;
    else if ((end = reset (one, lock)).status != 0)
      tl_log (TL_ERROR, "cannot reset the intent log of %s: %s", one->name,
              end.text);
  }
  return left;
}

bool
datasets_reset_stale (const char *pool, const char *names)
{
  enum tl_fact left = visit_stale (pool, names, -1);
  int lock;

  if (left == TL_YES && (lock = machine_lock (LOGS_LOCK, 0)) != -1) {
    left = visit_stale (pool, names, lock);
    machine_unlock (lock);
  }
  return left == TL_NO;
}

/* The warnings of zil_replay_error and zil_parse.  zil_parse also warns if
 * zpool import only lists a pool whose log device is on the other machine, but
 * with ENXIO.  EBADE is ZFS's ECKSUM.
 */
static bool
ends_replay (const char *warning, char dataset[256])
{
  char error[8];

  return sscanf (warning, "replay transaction error %*[^,], dataset %255[^,]",
                 dataset) == 1 ||
         (sscanf (warning, "read log block error %7[0-9], dataset %255[^,]",
                  error, dataset) == 2 &&
          (strtol (error, NULL, 10) == EBADE ||
           strtol (error, NULL, 10) == EIO));
}

/* The mount succeeds all the same, and only the kernel's log has a trace.  A
 * read of that log needs room for a whole record.
 */
char *
machine_failed_replays (uint64_t *cursor)
{
  FILE *log = fdopen (
      open (host_path ("/dev/kmsg"), O_RDONLY | O_NONBLOCK | O_CLOEXEC), "r");
  char buffer[8192], line[sizeof buffer], number[24], warning[512], name[256];
  char *text = NULL;
  size_t size;
  FILE *names = allocated (open_memstream (&text, &size));

  if (log)
    setvbuf (log, buffer, _IOFBF, sizeof buffer);
  while (log && fgets (line, sizeof line, log))
    if (sscanf (line, "4,%23[0-9],%*[^;];WARNING: ZFS %511[^\n]", number,
                warning) == 2 &&
        ends_replay (warning, name) && strtoull (number, NULL, 10) > *cursor) {
      *cursor = strtoull (number, NULL, 10);
      fprintf (names, "\n%s\n", name);
    }
  if (log)
    fclose (log);
  fclose (names);
  return text;
}

/* See spa_config_generate. */
struct own_zfs
machine_zfs (void)
{
  struct own_zfs own = {.release = host_zfs_release (),
                        .hostid = inspect_host_id ()};

  host_line (host_path ("/proc/sys/kernel/hostname"), own.hostname,
             sizeof own.hostname);
  return own;
}

/* See zil_claim.  A development version ends in .99. */
enum tl_fact
datasets_import_frees_logs (void)
{
  char version[64];

  if (!host_line (host_path ("/sys/module/zfs/version"), version,
                  sizeof version) ||
      strstr (version, ".99"))
    return TL_UNKNOWN;
  return strverscmp (version, "2.3.8") < 0 ||
                 (strverscmp (version, "2.4") >= 0 &&
                  strverscmp (version, "2.4.3") < 0)
             ? TL_NO
             : TL_YES;
}

bool
machine_keeps_headers (void)
{
  return datasets_import_frees_logs () != TL_YES;
}
