/* The clauses for the pool, its datasets, its log, and the volume's device. */
#include "contract.h"

static bool
is_imported (void)
{
  return machine_pool_state (POOL).named == TL_YES;
}

/* The kernel's statistics take no lock, and show OFFLINE while ZFS reopens the
 * disks.  zed asks for that after udev's events, as after an import.
 */
static bool
has_health (const char *health)
{
  return same (machine_pool_state (POOL).health, health);
}

static bool
import_with (struct import_order order)
{
  struct labelled pool = scanned ();

  order.pool = &pool;
  return machine_import (&order).status == 0;
}

#define IMPORT(...) import_with ((struct import_order){.lock = -1, __VA_ARGS__})

static bool
export_pool (void)
{
  return machine_export (POOL, true, -1).status == 0;
}

static bool
attach (void)
{
  machine_begin_attach ();
  return machine_await_attach ().status == 0;
}

/* All 0 if the pool has no log. */
static struct listed_leaf
listed_log (void)
{
  struct listing listing;

  EVENTUALLY (machine_list (true, &listing));
  for (unsigned i = 0; i < listing.n; i++)
    if (listing.leaves[i].class == VDEV_LOG)
      return listing.leaves[i];
  return (struct listed_leaf){0};
}

/* All 0 if the volume has no label. */
static struct labelled
on_volume (void)
{
  struct scan scan;
  char why[DISK_WHY];

  EXPECT (machine_scan_volume (LIMIT, &scan, why));
  return scan.n ? scan.pools[0] : (struct labelled){0};
}

static int
change_within (enum log_verb verb, uint64_t guid, int64_t limit)
{
  struct log_order order = {verb,      POOL,  guid, 0,     &guid,
                            guid != 0, limit, true, false, -1};

  return machine_change_log (&order).status;
}

#define CHANGE(verb, guid) (change_within (ZPOOL_##verb, guid, LIMIT) == 0)

/* ZFS may give the log a partition. */
void
listing_agrees_with_labels (void)
{
  struct labelled pool = scanned ();
  struct listed_leaf log = listed_log ();
  char value[PROPERTY_SIZE];
  struct listing listing;
  struct parts parts;
  struct part last;
  unsigned n = 0;

  EVENTUALLY (has_health ("ONLINE"));
  EXPECT (machine_pool_property (POOL, "guid", value) == 0 &&
          strtoull (value, NULL, 10) == pool.guid);
  EXPECT (!machine_pool_property (NULL, "name", value) && same (value, POOL));
  EXPECT (machine_list (true, &listing) && listing.n_pools == 1);
  for (unsigned i = 0; i < listing.n; i++)
    for (unsigned d = 0; d < pool.n; d++)
      n += listing.leaves[i].guid == pool.disks[d].guid &&
           listing.leaves[i].needed == pool.leaves[d].needed;
  EXPECT (n == pool.n && pool.label == TL_LABEL_ACTIVE);
  EXPECT (machine_list (false, &listing) && listing.leaves[0].guid == 0);
  EXPECT (log.open && log.on_volume && log.by_id);
  EXPECT (log.partition == 0 || log.partition == 1);
  EXPECT (machine_log_space (POOL, log.guid).free > 0);
  EXPECT (on_volume ().guid == pool.guid);
  EXPECT (machine_read_parts (LIMIT, &parts));
  last = parts.at[parts.n - 1];
  EXPECT (last.live && last.leaf == log.guid && last.pool == pool.guid);
}

void
open_log_prevents_detach (void)
{
  uint64_t log = listed_log ().guid;
  char who[256];

  EXPECT (machine_volume_use (who) == DEVICE_IN_USE && !machine_detach ());
  EXPECT (attach () && node_now ().clients == 1 && CHANGE (OFFLINE, log));
  EVENTUALLY (machine_volume_use (who) == DEVICE_IDLE && machine_detach ());
  EVENTUALLY (!node_now ().device);
  EXPECT (machine_volume_use (who) == DEVICE_ABSENT && machine_detach ());
  EXPECT (!machine_volume_is_readable (LIMIT) && !on_volume ().guid);
  EXPECT (attach () && machine_volume_is_readable (LIMIT));
  EXPECT (CHANGE (ONLINE, log) && listed_log ().open);
}

/* No import mounts the last dataset. */
static struct tl_dataset
dataset_after (enum dataset_verb verb)
{
  struct datasets all;

  EXPECT (machine_datasets (POOL, &all));
  EXPECT (machine_change_dataset (verb, &all.at[all.n - 1], -1).status == 0);
  EXPECT (machine_datasets (POOL, &all));
  return all.at[all.n - 1].facts;
}

void
dataset_keeps_note (void)
{
  EXPECT (!dataset_after (DATASET_REPLAY).mounted);
  EXPECT (dataset_after (DATASET_NOTE_STALE).stale);
  EXPECT (dataset_after (DATASET_REPLAY).stale);
  EXPECT (!dataset_after (DATASET_RESET).stale);
}

void
export_changes_labels (void)
{
  struct tl_kernel_pools kernel = machine_kernel_pools ();
  struct labelled before = scanned (), after;
  char value[PROPERTY_SIZE];

  EXPECT (kernel.read && kernel.n == 1 && !IMPORT ());
  EXPECT (export_pool () && !is_imported () && !export_pool ());
  EXPECT (machine_kernel_pools ().n == 0 && !listed_log ().guid);
  EXPECT (machine_pool_property (POOL, "health", value) == 1);
  after = scanned ();
  EXPECT (after.label == TL_LABEL_EXPORTED && after.txg > before.txg);
  EXPECT (on_volume ().log_label == TL_LABEL_EXPORTED);
  EXPECT (on_volume ().txg == after.txg);
}

static struct bytes
begin_import (void *state)
{
  contract_open (1);
  import_with (
      (struct import_order){.lock = machine_lock (IMPORT_LOCK POOL, LIMIT)});
  return linger (state);
}

/* The import may have ended before the kill.  The kernel may name the pool
 * before the import ends, and zpool then waits.
 */
void
import_survives_caller (void)
{
  struct job job = start_job (begin_import);
  char value[PROPERTY_SIZE];

  EXPECT (machine_is_importing ());
  kill_job (job);
  EVENTUALLY (!machine_is_importing () || is_imported ());
  EXPECT (is_imported () && !machine_pool_property (POOL, "health", value) &&
          same (value, "ONLINE"));
  EVENTUALLY (!machine_is_importing ());
  EXPECT (on_volume ().log_label == TL_LABEL_ACTIVE);
}

void
each_import_has_new_serial (void)
{
  uint64_t serial = machine_pool_state (POOL).serial;
  uint64_t stamp = machine_kernel_pools ().stamp;

  for (unsigned i = 0; i < 2; i++) {
    EXPECT (export_pool () && IMPORT ());
    EXPECT (machine_pool_state (POOL).serial != serial);
    EXPECT (machine_kernel_pools ().stamp != stamp);
  }
}

/* A label has the txg of the last change to its own vdev, or to all vdevs. */
void
log_label_can_be_newer (void)
{
  uint64_t log = listed_log ().guid, txg = scanned ().txg;

  EXPECT (CHANGE (OFFLINE, log) && CHANGE (ONLINE, log));
  EXPECT (scanned ().txg == txg && on_volume ().txg > txg);
  EXPECT (CHANGE (REMOVE, log) && scanned ().txg > txg);
  EXPECT (CHANGE (ADD, 0) && scanned ().txg < on_volume ().txg);
}

/* An export cannot label a log that is offline. */
void
offline_lasts_unless_temporary (void)
{
  uint64_t log = listed_log ().guid, noted[LOGS_MAX];

  EXPECT (CHANGE (NOTE, log) && CHANGE (OFFLINE, log) && CHANGE (OFFLINE, log));
  EXPECT (export_pool () && on_volume ().log_label == TL_LABEL_ACTIVE);
  EXPECT (IMPORT (.forced = true) && listed_log ().offline);
  EXPECT (machine_noted_logs (POOL, noted) == 1 && noted[0] == log);
  EXPECT (CHANGE (NOTE, 0) && machine_noted_logs (POOL, noted) == 0);
  EXPECT (CHANGE (OFFLINE_TEMPORARY, log) && listed_log ().offline);
  EXPECT (export_pool () && IMPORT (.forced = true) && listed_log ().open);
  EXPECT (CHANGE (ONLINE, log) && CHANGE (SYNC, 0) &&
          !CHANGE (ONLINE, log + 9));
}

/* A fault hides the state OFFLINE. */
void
fault_lasts_unless_temporary (void)
{
  uint64_t log = listed_log ().guid;

  EXPECT (CHANGE (FAULT, log) && listed_log ().faulted);
  EXPECT (export_pool () && IMPORT (.forced = true) && listed_log ().faulted);
  EXPECT (CHANGE (OFFLINE, log) && listed_log ().faulted);
  EXPECT (CHANGE (CLEAR, log) && listed_log ().offline);
  EXPECT (CHANGE (ONLINE, log) && listed_log ().open);
  EXPECT (CHANGE (FAULT, log) && CHANGE (FAULT_TEMPORARY, log));
  EXPECT (export_pool () && IMPORT (.forced = true) && listed_log ().open);
}

static bool
command (enum tl_command verb)
{
  struct tl_operation operation = {.command = verb};

  operation.mark.pools[operation.mark.n_pools++] = scanned ().guid;
  operation.stamp = node_now ().facts.stamp;
  return machine_command (&operation, false).status == TL_DONE;
}

void
sealed_volume_fails_log (void)
{
  uint64_t log = listed_log ().guid;

  EXPECT (CHANGE (OFFLINE, log));
  EVENTUALLY (has_health ("DEGRADED"));
  EXPECT (command (TL_CMD_DRAIN) && node_now ().sealed);
  EXPECT (CHANGE (ONLINE, log) && listed_log ().faulted);
  EXPECT (export_pool () && IMPORT (.forced = true) && listed_log ().faulted);
  EXPECT (CHANGE (OFFLINE, log) && listed_log ().offline);
  EXPECT (command (TL_CMD_UNDRAIN) && !node_now ().sealed);
  EXPECT (CHANGE (ONLINE, log) && listed_log ().open);
}

void
import_needs_log (void)
{
  struct listed_leaf log;

  EXPECT (export_pool ());
  EVENTUALLY (machine_detach ());
  EXPECT (!IMPORT () && !is_imported () && IMPORT (.without_log = true));
  log = listed_log ();
  EXPECT (log.guid && !log.open && !log.offline && !log.faulted);
  EXPECT (CHANGE (ONLINE, log.guid) && !listed_log ().open);
  EXPECT (attach () && CHANGE (CLEAR, log.guid) && listed_log ().open);
}

/* The note is a property, and outlasts its log. */
void
log_is_removed_and_added (void)
{
  uint64_t old = listed_log ().guid, noted[LOGS_MAX];

  EXPECT (!CHANGE (ADD, 0));
  EXPECT (CHANGE (NOTE, old) && CHANGE (REMOVE, old) && !listed_log ().guid);
  EXPECT (machine_noted_logs (POOL, noted) == 1);
  EXPECT (!on_volume ().guid);
  EXPECT (CHANGE (ADD, 0) && listed_log ().guid != old);
  listing_agrees_with_labels ();
}

/* A command for such a pool hangs, or fails. */
void
preempted_pool_suspends (void)
{
  char value[PROPERTY_SIZE];

  EXPECT (change_within (ZPOOL_NOTE, 1, 500) != 0);
  EVENTUALLY (has_health ("SUSPENDED"));
  EXPECT (machine_pool_property (POOL, "health", value) == 0 &&
          same (value, "SUSPENDED"));
}

void
active_pool_needs_force (void)
{
  EXPECT (attach () && !IMPORT () && !is_imported ());
}

void
forced_import_opens_log (void)
{
  EXPECT (attach () && IMPORT (.forced = true));
  listing_agrees_with_labels ();
}

/* U1.  An idle pool has no pending transaction group for long. */
void
scan_counts_as_work (void)
{
  struct pool_device device = {.needed = true};
  struct tl_pool_work before;
  uint64_t txg;

  memcpy (device.path, scanned ().disks[0].path, sizeof device.path);
  before = machine_pool_work (&device, 1, (struct tl_awaited_disk){0});
  scanned ();
  EXPECT (before.known &&
          machine_pool_work (&device, 1, before.awaited).reads > before.reads);
  EXPECT (machine_pending_txg ("none", &txg) == TL_UNKNOWN);
  EVENTUALLY (machine_pending_txg (POOL, &txg) == TL_YES && txg == 0);
}
