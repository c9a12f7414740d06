/* All that the agent can ask of its machine, apart from inform.  This folder
 * implements it for Linux, and tests/sim/machines for the simulator.
 *
 * An operation blocks its process, and any time may pass between two of them.
 * Whatever can hang has a time limit: a LIMIT in milliseconds, --timeout for
 * ZFS, or a fixed one.  A process has one volume, and one thread.
 */
#ifndef TWINLOG_MACHINE_MACHINE_H
#define TWINLOG_MACHINE_MACHINE_H

#include "machine/types.h"

/* Before any other operation. */
void machine_open (const struct options *options);

/* ---- host.c ---- */

int64_t machine_now (void);      /* monotonic milliseconds; never 0 */
int64_t machine_calendar (void); /* seconds */
uint64_t machine_uptime (void);  /* milliseconds; 0: unknown */
uint64_t machine_random (void);  /* never 0 */
void machine_sleep (int time);

/* Is the machine shutting down?  Are units that may use the pools stopping? */
bool machine_is_stopping (void);
bool machine_units_are_ending (void);

/* The state for systemctl status. */
void machine_tell_manager (bool ready, const char *text);

/* Have the caller restarted unless it calls again within LIMIT; 0: never. */
void machine_keep_alive (int64_t limit);

/* Begin an orderly reboot. */
void machine_reboot (void);

/* Run the COMMAND that powers the other machine off; its exit status. */
int machine_power_off (const char *command, int64_t limit);

/* ---- reset.c and watchdog.c: these need no disk and no new process ---- */

/* Keep the memory of this process in RAM, with some to spare. */
void machine_lock_memory (void);

/* Log this REASON for a reset, and give the line time to reach a disk. */
void machine_prepare_reset (const char *reason);

/* Restart the machine at once.  Returns only if that fails. */
void machine_reset (void);

/* The calling job runs ahead of all others, and outlives its parent. */
void machine_become_sentinel (void);
enum parent_state machine_parent (void);

/* DEVICE, as in struct node_status, resets the machine unless this is called
 * again within LIMIT.  0 disarms it, also after the death of an earlier caller.
 */
enum watchdog_state machine_watchdog (int device, int64_t limit);

/* ---- progress.c and nfs_call.c: these never wait ---- */

/* Set *TXG as in struct tl_pool_progress.  TL_NO: ZFS keeps no history. */
enum tl_fact machine_pending_txg (const char *pool, uint64_t *txg);

/* Of the N DEVICES of a pool, the one that was AWAITED stays so until it
 * completes a request.
 */
struct tl_pool_work machine_pool_work (const struct pool_device *devices,
                                       unsigned n,
                                       struct tl_awaited_disk awaited);

/* What has become of the last call to the kernel's NFS server?  Unless that is
 * still unanswered, send another to PORT.  Port 0 ends the calls.
 */
struct tl_nfs_seen machine_call_nfs (unsigned port);

/* ---- jobs.c ---- */

/* Call FUNCTION in a new process, with a copy of STATE.  The process ends with
 * its parent, but its programs may not.  In a job that OUTWAITS ZFS, --timeout
 * does not apply: otherwise each job would leave a zpool that hangs.  False
 * with errno.
 */
bool machine_start_job (struct job *job, job_function *function, void *state,
                        bool outwaits);

/* If the job has ended, *RESULT is the DATA that its function has returned, to
 * be freed; NULL after a failure.
 */
bool machine_job_has_ended (struct job *job, void **result);

/* It may take any time to end. */
void machine_cancel_job (const struct job *job);

/* Zeroed memory, of which later jobs get no copy: they share it. */
void *machine_shared_memory (size_t size);

/* The watcher sleeps until the node or a report changes, a job ends, or a
 * command calls.  False: LIMIT has passed instead.
 */
bool machine_await (int limit);

/* Any other process sleeps until the node or a report may have changed. */
void machine_await_node (void);

/* run_set_deadline, by machine_now. */
void machine_set_deadline (int64_t at);

/* ---- locks.c ---- */

/* Take a lock within LIMIT.  It ends with machine_unlock or the process, but
 * not before an operation that was given the lock has ended.  -1 with errno;
 * EWOULDBLOCK: another process has it.
 */
[[nodiscard]] int machine_lock (const char *name, int64_t limit);
void machine_unlock (int lock); /* -1 is ignored */

/* Both are true also in doubt.  The second is for any IMPORT_LOCK. */
bool machine_is_locked (const char *name);
bool machine_is_importing (void);

/* The view in which the node with KEY last powered the other machine off, or 0.
 * It is kept with VOLUME_LOCK until a reboot.  False with errno.
 */
uint64_t machine_load_power_off (int lock, uint64_t key);
[[nodiscard]] bool machine_store_power_off (int lock, uint64_t key,
                                            uint64_t view);

/* ---- records.c: GUID is 0 unless the record has one ---- */

bool machine_has_record (enum record record, uint64_t guid);

/* The text, to be freed; NULL if there is none, or it is unreadable. */
char *machine_load (enum record record, uint64_t guid);

/* Atomically; NULL removes the record.  After false, with errno, it has the old
 * or the new text.
 */
[[nodiscard]] bool machine_store (enum record record, uint64_t guid,
                                  const char *text);

/* For a message.  It keeps errno. */
const char *machine_record_name (enum record record, uint64_t guid);

/* Each `twinlog write-through on` changes this id.  0: there is no request. */
uint64_t machine_write_through_request (void);

/* The requests for an inspection since the boot, after ADDING one; or -1. */
int64_t machine_count_inspections (bool adding);

/* ---- requests.c and listener.c: from a command to the watcher ---- */

/* The request lasts until it is withdrawn, or either process ends.  Repeat the
 * call to reach a watcher that was away.
 */
void machine_request (enum request_kind kind, uint64_t pool);
void machine_withdraw (enum request_kind kind);

/* The number of the request, as machine_count_inspections. */
int64_t machine_request_inspection (void);

/* For the watcher: the requests that stand now.  It does not wait. */
void machine_requests (struct requests *requests);

/* LINE is used up.  The LAST one ends the request.  False if it is not sent. */
bool machine_reply (uint64_t request, json_t *line, bool last);

/* ---- node.c ---- */

/* Read the node's file.  False, with ERROR, if it is unusable. */
bool machine_configure (char error[1024]);

/* Replace STATUS, which is all 0 at first. */
void machine_node (struct node_status *status);

void machine_other_volumes (struct others *others);

/* Both of the above without any disk.  A node that does not answer counts as
 * silent, and a volume whose node has left nothing in /run is missed.
 */
void machine_running_nodes (struct node_status *status, struct others *others);

/* Give REPORT to the node, which passes it on to the peer.  The machine adds
 * its probes and its events.
 */
void machine_report (struct tl_agent_report *report);

/* The arbiter's record; view 0 if it is malformed.  False with WHY. */
bool machine_read_arbiter (struct tl_uuid *uuid, struct tl_view *view,
                           char why[1024]);

/* Keep pinging the other machine.  True if that calls for a new report.
 * *SILENCE: the rounds without an answer, once they have led to a verdict; or
 * 0.
 */
bool machine_probe_peer (const struct node_status *status, unsigned *silence);

/* Fill INTO.  The serving machine also lists its requirements.  It takes
 * seconds, and only once in a process.
 */
void machine_inspect (struct subject *subject, struct inspection *into);

/* ---- commands.c ---- */

/* Promote, degrade, switch over, drain or undrain.  STATUS is an exit status.
 * Unless it is TL_REFUSED, a command that has failed may still take effect.
 */
struct outcome machine_command (const struct tl_operation *operation,
                                bool aloud);

/* The attach runs beside the caller, who must await it. */
void machine_begin_attach (void);
struct outcome machine_await_attach (void);

/* It fails while a pool has the device open. */
bool machine_detach (void);

/* Run this move with FLAGS through --other; its exit status.  There is no time
 * limit, since ssh may ask for a password.
 */
int machine_move_there (const char *flags, bool aloud);

/* What an operator would type there for the second half; to be freed. */
char *machine_line_to_take (void);

/* ---- device.c: the volume as a block device ---- */

const char *machine_volume_path (void);
bool machine_volume_is_readable (int64_t limit);

/* The search for a user is slow, and is left out if WHO is NULL. */
enum device_use machine_volume_use (char who[256]);

/* As scan_log. */
bool machine_scan_volume (int64_t limit, struct scan *scan, char why[DISK_WHY]);

/* False unless every label could be read. */
bool machine_read_parts (int64_t limit, struct parts *parts);

/* Let the name of each missing partition lead to the whole volume; true if any
 * was missing.
 */
bool machine_link_partitions (void);
void machine_unlink_partitions (void);

/* ---- disks.c: as disks/disks.h describes ---- */

void machine_scan (bool reread, int64_t limit, struct scan *scan);
void machine_probe_disks (struct labelled *pool, int64_t limit);

/* Only the disks that have these PARTITIONS, with blanks between them. */
void machine_scan_beside (const char *partitions, struct scan *scan);

/* ZFS cannot open DISK until this process has ended, which now outlives its
 * parent.  False with errno, as when ZFS has the disk open.
 */
bool machine_claim_disk (const struct disk *disk);

/* reservation_send, or with HURRY reservation_hurry. */
void machine_reserve (enum reservation_command command,
                      struct reservation_keys keys, struct labelled *pool,
                      const bool *use, bool hurry, int64_t limit,
                      enum tl_result *results);
bool machine_can_reserve (struct labelled *pool, int64_t limit,
                          char why[DISK_WHY]);
bool machine_is_aborting (struct reservation_keys keys);
bool machine_find_leftover (struct reservation_keys keys, struct labelled *pool,
                            int64_t limit, char line[DISK_PATH_SIZE]);
struct trial_paths machine_try_paths (enum trial_command command,
                                      const struct disk *disk, uint64_t key,
                                      int64_t limit);

/* Ask the disks that are too small for their size again; or look for new LUNs
 * beside the disks of N POOLS.  True if another scan could find more.
 */
bool machine_refresh_sizes (const struct labelled *pool, int64_t limit);
bool machine_find_luns (struct labelled *const *pools, unsigned n,
                        int64_t limit);

/* PATH without links, to be freed; NULL if the device is gone. */
char *machine_resolve (const char *path);
uint64_t machine_sectors (const char *path); /* 0: unknown */

/* ---- pools.c ---- */

/* These two never wait, not even while zpool hangs. */
struct tl_kernel_pools machine_kernel_pools (void);
struct pool_state machine_pool_state (const char *pool);

/* The "guid", "health" or "name" of an imported POOL, or with NULL of the
 * first. The exit status of zpool, which is 1 without such a pool.
 */
int machine_pool_property (const char *pool, const char *property,
                           char value[PROPERTY_SIZE]);

/* listing_with_guids or listing_read, and listing_find_volume. */
bool machine_list (bool guids, struct listing *listing);
bool machine_list_again (struct listing *listing); /* with listing_update */

/* Both continue after RUN_HUNG, and after the caller's death.  An import mounts
 * nothing, and its status does not tell whether the pool is imported.
 */
struct outcome machine_import (const struct import_order *order);
struct outcome machine_export (const char *pool, bool aloud, int lock);

/* A pool in the cache file would be imported at boot, without any fence. */
void machine_keep_out_of_cache (const char *pool);

/* Add DISK to POOL, if its label is that of a spare or cache. */
void machine_add_auxiliary (const char *pool, const struct disk *disk,
                            char missing[MISSING_SIZE]);

/* ---- holders.c ---- */

/* Would POOL or its log's device be busy even after the services have stopped?
 * False in doubt.  WHO is a clause that names one holder.  True takes three
 * seconds, since the holder may go away.
 */
bool machine_pool_holder (const char *pool, char who[256]);

/* ---- mounts.c ---- */

/* Mount what is expected, and share it if that is quick.  The caller frees
 * UNMOUNTED.  Each list of datasets is as in dataset_is_in.
 */
struct mount_result machine_mount (const struct mount_order *order,
                                   char missing[MISSING_SIZE]);

/* Share the mounted datasets of POOL, or ONLY these.  False with MISSING. */
bool machine_share_mounted (const char *pool, const char *only,
                            char missing[MISSING_SIZE]);

/* What is mounted now, to be freed. */
char *machine_mounted (const char *pool);

/* ---- keys.c ---- */

/* Load the keys that need no prompt. */
void machine_load_keys (const char *pool, char missing[MISSING_SIZE]);

/* To be freed; or NULL. */
char *machine_locked_dataset (const char *pool);

/* ---- mount_notes.c: for rules/mounts.h ---- */

/* Set LOCKED and OCCUPIED for a DATASET of machine_mount_facts. */
void machine_explain_absence (const struct dataset *dataset,
                              struct absence *into);

/* Has any mount or share changed since the last call?  This never waits for
 * ZFS. */
enum tl_fact machine_mounts_changed (void);

/* A digest of the mounted datasets. */
uint64_t machine_mount_stamp (void);

/* Set NAME and MOUNT of each dataset, and ANY and SITE_MOUNTS of FACTS.  False
 * if ZFS does not list them; ALL is to be cleared either way.
 */
bool machine_mount_facts (const char *pool, struct datasets *all,
                          struct tl_mounting *facts);

/* Each command inherits LOCK. */
bool machine_note_mount (const char *dataset, enum tl_mount_note note,
                         int lock);
void machine_note_known (const char *pool, uint64_t newest, int lock);

/* ---- datasets.c: for rules/replay.h ---- */

/* False if zfs does not tell.  ALL is to be cleared in any case. */
bool machine_datasets (const char *pool, struct datasets *all);
struct outcome machine_change_dataset (enum dataset_verb verb,
                                       const struct dataset *dataset, int lock);

/* The datasets of any pool whose replay ZFS has ended early since *CURSOR,
 * which is 0 at first, and advances.  To be freed.
 */
char *machine_failed_replays (uint64_t *cursor);

struct own_zfs machine_zfs (void);

/* Does import -m leave the headers of the dropped logs?  True if unknown. */
bool machine_keeps_headers (void);

/* ---- logs.c ---- */

/* It returns when the change is on the pool's disks. */
struct outcome machine_change_log (const struct log_order *order);

/* The number of GUIDS, or -1. */
int machine_noted_logs (const char *pool, uint64_t guids[LOGS_MAX]);

/* Of the top-level vdev with the leaf GUID. */
struct space machine_log_space (const char *pool, uint64_t guid);

/* ---- services.c ---- */

/* The units that twinlog-serving@VOLUME.target wants.  They need systemd. */
bool machine_has_services (void);
bool machine_set_services (enum services_verb verb);

struct outcome machine_share (const char *command);
struct health machine_health (enum service service, bool configured);

/* By serve_carrier, so it never waits.  CONFIG may be NULL. */
struct tl_links machine_links (const struct tl_node_config *config);

#endif
