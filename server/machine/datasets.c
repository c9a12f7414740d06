#include "machine/datasets.h"

#include <string.h>

/* Its value is the dataset's GUID, since children inherit a property. */
#define STALE "twinlog:stale-log"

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

static bool
is (const char *field, const char *word)
{
  return strcmp (field, word) == 0;
}

bool
datasets_list (const struct machine *m, unsigned p, struct datasets *all)
{
  static const char columns[] = "type,mounted,readonly,keystatus,volmode,sync,"
                                "receive_resume_token,guid," STALE ",name";
  char *field[FIELDS];

  *all =
      (struct datasets){.run = {.argv = WORDS ("zfs", "list", "-H", "-r", "-t",
                                               "filesystem,volume", "-o",
                                               columns, m->pools[p].is.name),
                                .limit = m->options.timeout,
                                .patient = true,
                                .stderr_apart = true}};
  run_one (&all->run);
  for (char *rest = all->run.output; zfs_next_row (&rest, field, FIELDS);) {
    bool zvol = is (field[TYPE], "volume");

    if (!zvol && !is (field[TYPE], "filesystem"))
      continue;
    *APPEND (all->at, all->n) =
        (struct dataset){field[NAME],
                         field[GUID],
                         {.zvol = zvol,
                          .mounted = is (field[MOUNTED], "yes"),
                          .readonly = is (field[READONLY], "on"),
                          .locked = is (field[KEY], "unavailable"),
                          .hidden = zvol && is (field[VOLMODE], "none"),
                          .unlogged = is (field[SYNC], "disabled"),
                          .receiving = !is (field[TOKEN], "-"),
                          .stale = is (field[NOTE], field[GUID])}};
  }
  return all->run.status == 0;
}

void
datasets_clear (struct datasets *all)
{
  free (all->at);
  run_clear (&all->run);
}

static bool
execute (struct machine *m, const char *const *argv, int lock)
{
  struct run run = {.argv = argv,
                    .limit = m->options.timeout,
                    .patient = true,
                    .keep_fd = lock};

  if (run_one (&run) != 0)
    fail (m, TL_FAILED, "%.*s", (int)strcspn (run.output, "\n"),
          run.output[0] ? run.output : "the command fails or hangs");
  run_clear (&run);
  return run.status == 0;
}

/* As a slave, the namespace keeps no mount that the machine removes. */
static bool
in_private (struct machine *m, const struct dataset *dataset,
            const char *script, int lock)
{
  return execute (m,
                  WORDS ("unshare", "--mount", "--propagation", "slave", "sh",
                         "-c", script, "sh", dataset->name),
                  lock);
}

/* A read-only mount replays too (zfsvfs_setup of OpenZFS), but two mounts must
 * have the same mode (zpl_mount_impl).  So this has the mode of zfs mount,
 * which may run meanwhile; the other mode joins the mount of a container.
 */
bool
dataset_replay (struct machine *m, const struct dataset *dataset, int lock)
{
  return in_private (m, dataset,
                     dataset->facts.readonly ? MOUNT "ro || " MOUNT "rw"
                                             : MOUNT "rw || " MOUNT "ro",
                     lock);
}

/* zil_destroy clears a header only if that has a log block.  The read-only
 * mount fails if another mount has kept the file system open.
 */
bool
dataset_reset (struct machine *m, const struct dataset *dataset, int lock)
{
  return in_private (m, dataset,
                     MOUNT "rw && touch -c -r /tmp /tmp && sync /tmp", lock) &&
         in_private (m, dataset, MOUNT "ro", lock) &&
         (!dataset->facts.stale ||
          execute (m, WORDS ("zfs", "inherit", STALE, dataset->name), lock));
}

bool
dataset_note_stale (struct machine *m, const struct dataset *dataset)
{
  char note[sizeof STALE + 24];

  snprintf (note, sizeof note, STALE "=%s", dataset->guid);
  return execute (m, WORDS ("zfs", "set", note, dataset->name), -1);
}

/* See zil_claim.  A development version ends in .99. */
bool
zfs_keeps_headers (void)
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
