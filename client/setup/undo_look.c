/* The facts for setup/rules/undo.h. */
#include "setup/undo.h"
#include "query/facts.h"
#include "machine/inspect/inspect.h"
#include "serve/serve.h"

#include "file/file.h"
#include "machine/pools_file.h"

#include <sys/stat.h>

/* ---- The record ---- */

static const char *const parts[] = {[TL_UNDO_STANDBY] = "standby\n",
                                    [TL_UNDO_UNSERVED] = "unserved\n",
                                    [TL_UNDO_SERVER] = "server\n"};

static const char *
record_text (const struct setup_job *job, enum tl_undo_part part)
{
  static char text[SETUP_LINE];

  snprintf (text, sizeof text, "%s%s", lines_head (job), parts[part]);
  return text;
}

void
undo_write_record (const struct undo *u)
{
  setup_write (host_path (SETUP_UNDO, u->job->volume),
               record_text (u->job, tl_undo_part (&u->facts)), true);
}

static enum tl_undo_part
read_record (const struct setup_job *job)
{
  enum tl_undo_part part = TL_UNDO_SERVER;
  char text[SETUP_LINE];

  host_text (host_path (SETUP_UNDO, job->volume), text, sizeof text);
  while (part != TL_UNDO_NOT_BEGUN &&
         strcmp (text, record_text (job, part)) != 0)
    part--;
  return part;
}

/* ---- The pool ---- */

static void
look_at_labels (struct undo *u)
{
  const struct labelled *pool = u->job->disks;
  struct tl_pool_facts labels = {.layout = pool->layout,
                                 .leaves = pool->leaves,
                                 .n_leaves = pool->n,
                                 .unlabelled = true};

  u->facts.logged = tl_takeover_log_removed (&labels) ? TL_NO : TL_UNKNOWN;
  if (pool->label == TL_LABEL_EXPORTED)
    u->facts.elsewhere = TL_NO;
  else if (pool->label == TL_LABEL_ACTIVE &&
           (pool->hostid || inspect_host_id ()))
    u->facts.elsewhere = pool->hostid == inspect_host_id () ? TL_NO : TL_YES;
  else
    u->facts.elsewhere = TL_UNKNOWN;
}

/* The agent also knows the pools that are exported, or on the peer. */
static bool
knows_other_pool (const struct setup_job *job)
{
  AUTO (pools_file_clear) struct pools_file file = {};
  bool other = false;

  pools_file_read (job->volume, TL_FILE_ANY, &file);
  if (file.unknown)
    GIVE_UP (TL_FAILED,
             "cannot read %s; if no other pool has its log on %s, on either "
             "machine, delete the file, and run this again",
             host_path (POOLS_FILE, job->volume), job->volume);
  for (unsigned i = 0; i < file.n; i++)
    other |= file.pools[i].guid != job->guid;
  return other;
}

bool
undo_boot_scans (void)
{
  struct stat cache;

  return (stat (host_path ("/etc/zfs/zpool.cache"), &cache) == -1 ||
          cache.st_size == 0) &&
         setup_unit_is ("is-enabled", "zfs-import-scan");
}

static bool
find_importer (struct undo *u)
{
  struct inspection found = {0};
  const char *text;

  inspect_importers (u->job->disks, &found);
  text = inspect_detail (&found, TL_FINDING_IMPORTER);
  if (inspect_detail (&found, TL_FINDING_CACHEFILE))
    text = "/etc/zfs/zpool.cache; delete that file, and run zpool set "
           "cachefile= POOL for each pool that this machine has imported";
  else if (undo_boot_scans ())
    text = "zfs-import-scan; disable that unit, and run zpool set cachefile= "
           "POOL for each pool that this machine has imported";
  snprintf (u->importer, sizeof u->importer, "%s", text ?: "");
  return u->importer[0];
}

/* ---- The reservations ---- */

static const char *
peer_name (const struct tl_record *state)
{
  for (unsigned i = 0; i <= state->n_history; i++) {
    const struct tl_view *view = i ? &state->history[i - 1] : &state->view;

    for (unsigned k = 0; k < 2; k++)
      if (view->members[k][0] && strcmp (view->members[k], state->node) != 0)
        return view->members[k];
  }
  return "";
}

/* F8: the agent notes which of its reservations fence nobody. */
static bool
is_releasable (json_t *held, const char *disk)
{
  const char *device;
  json_t *entry;

  json_object_foreach (held, device, entry)
    if (tl_file_same (device, disk))
      return status_is_true (entry, "releasable");
  return false;
}

/* The note is first, because the agent drops an entry after the release. */
static void
look_at_keys (struct undo *u)
{
  const struct setup_job *job = u->job;
  const struct labelled *pool = job->disks;
  struct tl_undo_facts *f = &u->facts;
  json_auto_t *held =
      json_load_file (host_path ("/run/twinlog-%s.held", job->volume), 0, NULL);
  const struct disk *silent;

  u->keys.own = tl_takeover_key (&job->state.uuid, job->state.node);
  u->keys.peer = tl_takeover_key (&job->state.uuid, peer_name (&job->state));
  setup_add_spares (u->job, u->keys);
  silent = setup_read_keys (job->disks, u->keys);
  for (unsigned i = 0; i < pool->n; i++) {
    const struct tl_keys_facts *keys = &pool->leaves[i].keys;

    if (!pool->leaves[i].read)
      continue;
    if (setup_has_key (&pool->leaves[i]))
      f->reserved = TL_YES;
    if (keys->holder == TL_HOLDER_SELF)
      f->peer_left &= is_releasable (held, pool->disks[i].whole);
    if (keys->stranger || keys->holder == TL_HOLDER_PEER) {
      f->foreign = true;
      u->disk = pool->disks[i].whole;
    }
  }
  if (silent) {
    f->reserved = TL_UNKNOWN;
    u->disk = silent->whole;
  }
}

/* ---- The node ---- */

/* Both questions succeed if they hold for any of the units. */
static bool
has_units (const struct setup_job *job, const char *question)
{
  struct run run = {
      .argv = WORDS ("systemctl", question, job->node_unit, job->pools_unit),
      .limit = SETUP_LIMIT};

  run_one (&run);
  run_clear (&run);
  return run.status == 0 || run.status >= RUN_HUNG;
}

static void
look_at_node (struct undo *u)
{
  const char *control = u->job->parameters.config.control;
  json_auto_t *status = status_of (control, u->job->volume, NULL);
  struct tl_undo_facts *f = &u->facts;
  struct tl_node_facts node = {0};

  if (status)
    facts_of_status (status, &node);
  f->connected = node.connected;
  f->primary = status && node.role == TL_PRIMARY && !node.suspended;
  f->peer_primary = status && node.peer_role == TL_PRIMARY;
  f->drained = node.mark.kind == TL_MARK_DRAINED;
  f->empty = status && node.disk == TL_DISK_EMPTY && !node.reads_spool &&
             !u->job->parameters.config.spool;
  f->peer_left = node.peer_stopped;
  f->stopped &= volume_listener (control, NULL) == LISTENER_NO;
}

void
undo_look (struct undo *u)
{
  struct setup_job *job = u->job;
  struct tl_undo_facts *f = &u->facts;

  setup_look_at_pool (job);
  *f = (struct tl_undo_facts){.recorded = read_record (job),
                              .file = job->facts.file,
                              .pending = serve_is_pending (job->volume),
                              .created = TL_NO,
                              .imported = job->facts.imported,
                              .logged = job->facts.logged,
                              .shared = job->facts.taken == TL_YES ||
                                        knows_other_pool (job),
                              .stopped = !has_units (job, "is-enabled") &&
                                         !has_units (job, "is-active"),
                              .fenced = job->fenced,
                              .reserved = TL_NO};
  if (!f->file)
    return;
  if (f->imported == TL_NO)
    look_at_labels (u);
  setup_look_at_state (job);
  f->created = job->facts.created;
  look_at_node (u);
  if (tl_undo_part (f) == TL_UNDO_STANDBY)
    f->importer = find_importer (u);
  else if (f->created == TL_YES &&
           job->parameters.config.fence == TL_FENCE_RESERVATION)
    look_at_keys (u);
  f->no_arbiter = tl_undo_part (f) == TL_UNDO_SERVER && !f->stopped &&
                  undo_arbiter_fails (u);
}
