/* The changes of `twinlog setup --undo`.  Each can be repeated. */
#include "setup/undo.h"
#include "lib/block.h"
#include "machine/zfs/listing.h"
#include "machine/zfs/notes.h"
#include "serve/nfs.h"
#include "machine/zfs/table.h"

#include <fnmatch.h>
#include <glob.h>

#define GUID_SIZE 24

/* ---- The pool ---- */

/* One leaf; false if none is left.  A mirror keeps its other sides. */
static bool
remove_log (const struct setup_job *job)
{
  const char *verb = NULL;
  char guid[GUID_SIZE];
  AUTO (listing_clear) struct listing all = {};

  listing_with_guids (SETUP_LIMIT, &all);
  for (unsigned i = 0; i < all.n; i++) {
    const struct listed_leaf *leaf = &all.leaves[i];

    if (leaf->class == VDEV_LOG && strcmp (leaf->pool, job->pool) == 0 &&
        setup_is_on_volume (job, leaf->path)) {
      verb = leaf->needed > 1 ? "detach" : "remove";
      snprintf (guid, sizeof guid, "%" PRIu64, leaf->guid);
    }
  }
  if (verb)
    setup_do (job, WORDS ("zpool", verb, job->pool, guid));
  return verb;
}

/* To each disk that has a key of the pair. */
static void
send_to_disks (const struct undo *u, enum reservation_command command)
{
  struct labelled *pool = u->job->disks;
  AUTO_FREE enum tl_result *results = allocate (pool->n, sizeof *results);
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);

  for (unsigned i = 0; i < pool->n; i++)
    use[i] = setup_has_key (&pool->leaves[i]);
  reservation_send (command, u->keys, pool, use, SETUP_LIMIT, results);
  for (unsigned i = 0; i < pool->n; i++)
    if (use[i] && results[i] != TL_RESULT_DONE)
      GIVE_UP (TL_FAILED,
               "cannot change the reservation of %s (%s); check the disk, and "
               "run this again",
               pool->disks[i].whole, pool->disks[i].why);
}

/* Without -f, so that ZFS checks the host id again.  The command also fails if
 * a key is missing, so only the next look tells. */
static void
import (const struct setup_job *job)
{
  const struct labelled *pool = job->disks;
  const char **argv = allocate (2 * pool->n + 7, sizeof *argv), **end = argv;
  char guid[GUID_SIZE];

  *end++ = "zpool";
  *end++ = "import";
  *end++ = "-l";
  *end++ = "-o";
  *end++ = "cachefile=none";
  for (unsigned i = 0; i < pool->n; i++)
    if (pool->leaves[i].found) {
      *end++ = "-d";
      *end++ = pool->disks[i].path;
    }
  snprintf (guid, sizeof guid, "%" PRIu64, job->guid);
  *end = guid;
  setup_print_words ("+ ", argv);
  if (setup_run (job, argv) != 0)
    puts ("Warning: datasets may be missing; load their keys, and run zfs "
          "mount -a and zfs share -a.");
  free (argv);
}

/* A cache file would end the scan, and so the import of the other pools. */
static void
import_at_boot (const struct setup_job *job)
{
  if (undo_boot_scans ())
    return;
  setup_do (job, WORDS ("zpool", "set", "cachefile=", job->pool));
  if (!setup_unit_is ("is-enabled", "zfs-import-cache"))
    setup_do (job, WORDS ("systemctl", "enable", "zfs-import-cache",
                          "zfs-import.target", "zfs.target"));
}

/* ---- The services ---- */

static void
stop (const struct setup_job *job)
{
  char target[128], attach[128];

  snprintf (target, sizeof target, "twinlog-serving@%s.target", job->volume);
  snprintf (attach, sizeof attach, "twinlog-attach@%s", job->volume);
  setup_do (job, WORDS ("systemctl", "disable", job->pools_unit, attach,
                        job->node_unit));
  setup_do (job, WORDS ("systemctl", "stop", target, job->pools_unit, attach,
                        job->node_unit));
}

/* Services that the site has added run on, outside of the target. */
static void
start_added (const struct setup_job *job)
{
  AUTO (globfree) glob_t links = {0};

  glob (host_path ("/etc/systemd/system/twinlog-serving@%s.target.wants/*",
                   job->volume),
        0, NULL, &links);
  for (size_t i = 0; i < links.gl_pathc; i++) {
    const char *unit = basename (links.gl_pathv[i]);

    setup_run (job, WORDS ("systemctl", "start", "--no-block", unit));
    printf ("Starting %s.  For the next boot, run:", unit);
    setup_print_words (" ", WORDS ("systemctl", "reenable", unit));
  }
}

static void
keep_address (const struct setup_job *job, const struct serve_address *address)
{
  char text[INET6_ADDRSTRLEN + 16];
  const char *const *argv =
      WORDS ("ip", "address", "add", text, "dev", address->interface);

  snprintf (text, sizeof text, "%s/%u", address->text, address->prefix);
  setup_print_words ("+ ", argv);
  if (setup_run (job, argv) != 0)
    printf ("The clients of %s wait until you add that address.\n",
            address->text);
}

static void
serve (struct setup_job *job, bool server)
{
  const struct tl_node_config *config = &job->parameters.config;
  struct serve_addresses floating;

  if (config->serve_nfs) {
    setup_write_pending (job);
    setup_do (job, WORDS ("systemctl", "daemon-reload"));
    if (setup_unit_is ("is-enabled", "nfs-server"))
      setup_do (job, WORDS ("systemctl", "start", "nfs-server"));
    else if (server)
      setup_do (job, WORDS ("systemctl", "enable", "--now", "nfs-server"));
  }
  if (!server)
    return;
  serve_list_parse (&floating, config->serve_address);
  SERVE_FOR (one, &floating)
    if (!serve_address_is_here (one))
      keep_address (job, one);
  start_added (job);
}

/* ---- What remains ---- */

/* Write-through has also taken the other sides of a log mirror offline. */
static void
restore_logs (const struct setup_job *job, char *guids)
{
  AUTO (listing_clear) struct listing all = {};

  if (!listing_with_guids (SETUP_LIMIT, &all))
    setup_refuse (job, TL_SETUP_UNKNOWN);
  for (const char *guid; (guid = strsep (&guids, ","));)
    for (unsigned i = 0; i < all.n; i++)
      if (all.leaves[i].offline &&
          all.leaves[i].guid == strtoull (guid, NULL, 10))
        setup_do (job, WORDS ("zpool", "online", job->pool, guid));
}

static void
delete_property (const struct setup_job *job, const char *name,
                 const char *dataset, char *value)
{
  bool offline = fnmatch (OFFLINE_NOTE "*", name, 0) == 0;
  bool mount = strcmp (name, MOUNT_NOTE) == 0;

  setup_undo_property (job, name, dataset, value);
  if (offline)
    restore_logs (job, value);
  if (mount) {
    bool withheld = strncmp (value, "no", 2) == 0;

    printf ("An import now %s %s.  To change that, run:\n",
            withheld ? "mounts" : "does not mount", dataset);
    setup_print_words (
        "  ", WORDS ("zfs", "set", withheld ? "canmount=noauto" : "canmount=on",
                     dataset));
  }
  if (offline || mount || strcmp (name, KNOWN_NOTE) == 0)
    setup_do (job, WORDS ("zfs", "inherit", name, dataset));
  else if (strcmp (name, STALE_NOTE) == 0)
    printf (
        "%s keeps %s, because a crash can still lose its latest writes; see "
        "twinlog-recovery(7).\n",
        dataset, name);
}

static void
delete_properties (const struct setup_job *job)
{
  struct zfs_query query = {.dataset = job->pool,
                            .columns = "property,name,value",
                            .properties = "all",
                            .local = true,
                            .patient = true,
                            .limit = SETUP_LIMIT};
  AUTO (zfs_table_clear) struct zfs_table table = zfs_table_read (&query, 3);

  if (table.status != 0)
    GIVE_UP (TL_FAILED, "zfs get fails; see zpool status, and run this again");
  for (unsigned i = 0; i < table.n; i++)
    delete_property (job, table.rows[i][0], table.rows[i][1], table.rows[i][2]);
}

/* The directory of serve-nfs= may have files of the site too. */
static void
tidy (const struct setup_job *job)
{
  const char *state = job->parameters.config.serve_nfs;
  struct block map;

  delete_properties (job);
  if (state) {
    setup_delete (
        state, "/{cld/main.sqlite*,statd/state*,statd/{sm,sm.bak,recent}/*}");
    setup_delete (state, "/{connections," NFS_NAME "," NFS_TIMES
                         "," SERVE_NO_V42 "," NFS_ADDRESSES "}{,.new}");
    setup_delete (state, "{/cld,/statd/{sm,sm.bak,recent},/statd,}");
    setup_destroy_nfs_dataset (job);
  }
  for (unsigned i = 0; i < job->disks->n; i++)
    if (job->parameters.config.fence == TL_FENCE_RESERVATION &&
        block_find (job->disks->disks[i].whole, &map) &&
        block_is_multipath (map))
      setup_run (job, WORDS ("multipathd", "unsetprkey", "map", map.name));
}

static void
count_volume (void *count, const char *file, const char *volume)
{
  *(unsigned *)count += strcmp (volume, "example") != 0;
}

/* The record is last, because a later run finds the volume by it. */
static void
forget (const struct setup_job *job)
{
  const char *volume = job->volume;
  unsigned others = 0;

  printf ("+ delete %s and the volume's state\n", job->file);
  setup_delete (host_path ("/var/lib/twinlog/%s.", volume),
                "{pools,admitted,loss,peer-loss,maintenance,unfenced.[0-9]*}"
                "{,.new}");
  setup_delete (host_path ("/var/lib/twinlog/%s.%" PRIu64, volume, job->guid),
                ".txg{,.new}");
  setup_delete (host_path ("/run/twinlog-%s.", volume),
                "{settings,write-through,held,registering,stopped,disturbed,"
                "failed,required,serial.[0-9]*}");
  setup_move_mount_list (job, true);
  if (job->facts.file)
    setup_delete (job->parameters.config.state,
                  "{.saved,.peer,.key,.checkpoint,.lock,}{.new,}");
  setup_delete (job->file, "{.setup,}");
  if (volume_each_file (host_path (TL_CONFIG_DIRECTORY), "", ".conf",
                        count_volume, &others) &&
      others == 0) {
    setup_undo_options (job);
    setup_delete (host_path (TL_NODE_FILE), "{.setup,}");
  }
  setup_delete (host_path (SERVE_PENDING, volume), "{.setup,}");
  setup_delete (host_path (SETUP_UNDO, volume), "{.setup,}");
}

void
undo_take_step (struct undo *u, enum tl_undo_step step)
{
  struct setup_job *job = u->job;

  switch (step) {
  case TL_UNDO_DRAIN:
    setup_do (job, WORDS ("twinlog", "write-through", job->volume, "on"));
    break;
  case TL_UNDO_RECORD:
    undo_write_record (u);
    break;
  case TL_UNDO_REMOVE:
    while (remove_log (job))
      continue;
    break;
  case TL_UNDO_STOP:
    stop (job);
    break;
  case TL_UNDO_RETIRE:
    /* After a boot, this machine may be a new initiator. */
    send_to_disks (u, RESERVATION_REGISTER);
    undo_retire_arbiter (u);
    break;
  case TL_UNDO_RELEASE:
    puts ("+ clear the reservations");
    send_to_disks (u, RESERVATION_REGISTER);
    send_to_disks (u, RESERVATION_CLEAR);
    break;
  case TL_UNDO_IMPORT:
    import (job);
    break;
  case TL_UNDO_CACHE:
    import_at_boot (job);
    break;
  case TL_UNDO_SERVE:
    serve (job, tl_undo_part (&u->facts) == TL_UNDO_SERVER);
    break;
  case TL_UNDO_TIDY:
    tidy (job);
    break;
  default:
    forget (job);
  }
}
