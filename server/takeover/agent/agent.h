/* The agent behind twinlog failover, move and pools.  It gathers facts, asks
 * rules/takeover.h for the next step, and has machine/machine.h carry
 * it out.  It does no I/O and has no static state, so the simulator links it as
 * it is.
 *
 * run.c has the three commands, and goals.c their attempts.  attempt.c is the
 * loop of one attempt, with the facts of node.c and pools.c, and the steps of
 * role.c, fence.c, zfs.c and services.c.  For the daemon see watcher.h.
 */
#ifndef TWINLOG_AGENT_AGENT_H
#define TWINLOG_AGENT_AGENT_H

#include "agent/require_send.h"
#include "agent/run.h"
#include "machine/machine.h"
#include "state/mark.h"
#include "status/report.h"

#define SPARES_MAX 64
#define LOSS_SIZE 512

struct pool {
  struct labelled is; /* its GUID is 0 if only the name is known */
  char health[PROPERTY_SIZE];
  uint64_t serial;       /* of its import, at the last look; 0: unknown */
  uint64_t checked;      /* the serial for which zpool was asked ... */
  uint64_t checked_guid; /* ... and its answer, or 0 */
  bool listed;           /* by zpool, as imported with its log on the volume */
  bool served;           /* by a worker of twinlog pools follow */
  bool export_hangs;
  int64_t registered_at; /* by the watcher, for F5; 0: never */
  bool log_removed;      /* an attempt has found that it is not the volume's */
  uint64_t spares[SPARES_MAX]; /* and caches: their labels name no pool */
  unsigned n_spares;
  uint64_t
      layout; /* changes with its set of disks, by the machine that has it */
  uint64_t scanned_layout; /* at first, unlike any LAYOUT */
  bool all_found;          /* by the last scan */
  bool fresh;              /* the disks were scanned after the peer was lost */
  bool exported;           /* before this import, for a handover */
  char *mounted;           /* machine_mounted, before an export */
  char *unmounted;         /* these two: struct mount_result of this attempt */
  bool shared_by_mount;
  bool recalled;        /* an earlier attempt has served this import ... */
  bool shared, started; /* ... and has shared it, and started the target */
  struct tl_pool_progress progress;
};

/* What identifies a pool, wherever it is: see struct pool. */
struct pool_entry {
  uint64_t guid, layout;
  char name[POOL_NAME_SIZE];
  bool marked;
  uint64_t spares[SPARES_MAX];
  unsigned n_spares;
};

struct agent {
  struct options options;
  struct node_status node;
  struct tl_agent_report no_report; /* in which all is unknown */
  struct requests requests;         /* to the watcher */
  struct reservation_keys keys;     /* 0 until the node has named the volume */

  struct tl_takeover facts;
  struct others others;
  struct pool pools[POOLS_MAX];
  struct tl_pool_facts pool_facts[POOLS_MAX];
  struct requirements required; /* by the serving machine, of the standby */

  bool disks_silent; /* no keys were read, so the disks get more time */

  const char *failed_assertion; /* of the last decision, or NULL */

  /* Of one attempt. */
  int lock;
  bool attaching;
  int64_t inspected_since; /* both machines, on request; 0: not requested */
  bool serves_again, share_failed, detach_tried;
  bool start_failed;  /* the target; SHARE_FAILED is set too */
  bool keeps_stop;    /* a move has failed during the administrator's stop */
  bool unrecorded;    /* RECORD_SERVED could not be written */
  bool waits;         /* it has ended with TL_STEP_WAIT */
  char holder[256];   /* what keeps a pool busy */
  bool beside_survey; /* which may be changing the kernel's partitions */
  bool must_drain;    /* pools leave, whatever write-through= says */
  char missing[MISSING_SIZE]; /* what is not served, for the last line */
  char failure[2048];         /* why a step failed */
  int failure_status;
  enum tl_reason obstacle; /* why the core last refused a pool or an attempt */
  int64_t spent[TL_STEPS]; /* milliseconds */

  /* What this process has found before it wrote the record of a loss. */
  struct {
    bool recorded;
    bool accepted; /* by this process, so no earlier one has dropped a log */
    bool dropped;  /* a log that ZFS had in use */
    char before[LOSS_SIZE];
    char replay[LOSS_SIZE]; /* the loss by a replay that has ended early */
  } loss;
};

/* ---- say.c ---- */

/* Announce a step.  False in a dry run, which must not take it. */
bool announce_as (enum tl_level level, const struct agent *a,
                  const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
#define announce(...) announce_as (TL_INFO, __VA_ARGS__)

/* Record the FAILURE of a step; TL_RESULT_FAILED. */
enum tl_result fail (struct agent *a, int status, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

/* False if an assertion forbids the step.  That is logged, but not repeated. */
bool step_is_permitted (struct agent *a, struct tl_decision decision);

/* ---- node.c ---- */

/* Read the node's file and its status.  False, with FAILURE, if the file is
 * needed and unusable; CONFIG may still be known from root's record.
 */
bool node_configure (struct agent *a);

/* Read the facts of the node. */
void node_look (struct agent *a);

/* Read the facts of the other volumes, and log any unknown volume. */
void node_look_at_others (struct agent *a);

/* ---- report.c ---- */

/* Read PEER of the facts from the node's status. */
void report_look (struct agent *a);

/* Does twinlog pools follow report on this machine? */
bool own_agent_runs (const struct agent *a);

/* Its report, and that of the peer's agent on this connection; or NO_REPORT. */
const struct tl_agent_report *report_of_own_agent (const struct agent *a);
const struct tl_agent_report *report_of_peer (const struct agent *a);

/* Do the other machine's disks suffice only for a planned move? */
bool report_move_only (const struct agent *a);

/* The first finding that prevents a move, with its remedy. */
const char *report_obstacle_to_move (const struct agent *a);

/* ---- requests.c ---- */

/* Does a command wait with this request?  POOL is 0 unless its kind has one. */
bool request_stands (const struct agent *a, enum request_kind kind,
                     uint64_t pool);

/* ---- role.c ---- */

/* A step that concerns the node or its device. */
enum tl_result role_step (struct agent *a, enum tl_step step);

/* Wait for an attach that still runs. */
struct outcome role_await_attach (struct agent *a);

/* Before a move takes the lock, beside which this machine is not inspected. */
void role_inspect_both (struct agent *a);

/* ---- pools.c ---- */

/* The index of the pool with this GUID, or else name; it is added if it is new.
 * -1: there are too many.
 */
int pools_add (struct agent *a, uint64_t guid, const char *name);
void pools_remove (struct agent *a, unsigned p);
void pools_remove_all (struct agent *a);

/* The index of the pool with this GUID, or -1. */
int pools_find (const struct agent *a, uint64_t guid);

/* Add the pools of --pool. */
void pools_add_typed (struct agent *a);

/* Add the imported pools that have their log on the volume.  False if zpool
 * does not tell.
 */
bool pools_add_imported (struct agent *a);
bool pool_uses_volume (const struct listing *listing, const char *name);

/* Would something that no move stops keep a pool busy?  HOLDER names it. */
bool pools_are_held (struct agent *a);

/* The pools, as an inspection takes them. */
struct subject pools_as_subject (struct agent *a);

/* Remove the pools that are elsewhere, and that neither the LOG, nor a mark,
 * nor the lost peer names. */
void pools_keep_labelled (struct agent *a, const struct scan *log);

/* TL_STEP_READ_LOG. */
enum tl_result pools_read_log (struct agent *a);

/* Read the PLACE of pool P.  With QUICK no program is run if the kernel tells.
 */
void pool_look (struct agent *a, unsigned p, bool quick);

/* After an import and that look: tell the watcher which pool this is. */
void pool_record_serial (const struct pool *pool);

/* Of the imported pool NAME; 0 if zpool does not tell. */
uint64_t pool_guid (const char *name);

/* The lock that an import of pool P holds. */
struct import_lock {
  char name[160];
} pool_import_lock (const struct agent *a, unsigned p);

/* ---- pools_entry.c ---- */

struct pool_entry pool_entry_of (const struct agent *a, unsigned p);

/* Add or update the pool.  Its index; -1 if ENTRY is unusable. */
int pools_add_entry (struct agent *a, const struct pool_entry *entry);

/* Forget the pools that are neither here nor among the N GUIDS. */
void pools_keep (struct agent *a, const uint64_t *guids, unsigned n);

/* ---- pools_disks.c ---- */

/* Take the disks of pool P out of SCAN; false if one is missing or too small.
 */
bool pool_take_disks (struct agent *a, unsigned p, const struct scan *scan);

/* Has the imported POOL more of them than its last scan has found? */
bool pool_lacks_spare (const struct pool *pool);
bool pool_lacks_vdev (const struct pool *pool, const struct listing *listing);

/* Does the serving machine use a disk that the last scan has not found? */
bool pools_lack_required_disk (struct agent *a);

void pool_add_disk (struct agent *a, unsigned p, const struct disk *disk,
                    const struct tl_leaf *leaf);

/* ---- pools_imported.c ---- */

uint64_t pool_load_txg (const struct agent *a, unsigned p);

/* False if the old value remains.  A file that cannot be written is removed. */
bool pool_store_txg (const struct agent *a, unsigned p, uint64_t txg);

/* Before an import.  False, with MISSING, if it must not begin. */
bool pool_record_import (struct agent *a, unsigned p);

/* ---- pools_marked.c ---- */

/* Add the pools of the node's mark; true if one is new.  Until a scan has found
 * it, such a pool has its GUID as its name, which no real pool can have.
 */
bool pools_add_marked (struct agent *a);

/* twinlog forget-pool, with its exit status; and whether that command is
 * waiting for pool P now.
 */
int goal_forget_pool (struct agent *a);
bool pool_is_given_up (const struct agent *a, unsigned p);

/* A pool whose log is open has its label on the volume again.  One without an
 * open log and without a label is marked, so that both machines remember it.
 */
void pools_note_open_logs (struct agent *a, const struct listing *listing);

/* claims.c: add the pools that twinlog pools follow has stored.  If pools are
 * named, add only their claims.
 */
void claims_recall (struct agent *a);

/* ---- zfs.c: each returns the result of its step ---- */

enum tl_result zfs_import (struct agent *a, struct tl_decision decision);
enum tl_result zfs_mount (struct agent *a, unsigned p);
enum tl_result zfs_export (struct agent *a, unsigned p);

/* ---- mounts.c ---- */

/* Z3.  Before a handover, note the mounts that the watcher has not noted. */
void mounts_note_last (const struct agent *a);

/* ---- services.c ---- */

/* SET or remove a record without content. */
void services_note (const struct agent *a, enum record record, bool set);

/* T2: does the administrator's stop of the services stand? */
bool services_are_stopped (void);

/* From now on, a stop of the target is the administrator's. */
void services_expect_stop (const struct agent *a);

/* RECORD_SERVED, for the present import of each pool, by its index. */
struct served_record {
  struct served_pool {
    char *unmounted; /* NULL: no attempt has served this import */
    bool shared, started, exported; /* as in struct pool */
  } pools[POOLS_MAX];
};

struct served_record served_load (const struct agent *a);
void served_clear (struct served_record *record);

/* After a repair of POOL. */
void served_set_unmounted (const struct pool *pool, const char *unmounted);

/* Run COMMAND.  False with MISSING. */
bool services_share (struct agent *a, const char *command);

enum tl_result services_start (struct agent *a);
enum tl_result services_stop (struct agent *a, bool wait);

/* ---- fence.c ---- */

enum tl_result fence_scan (struct agent *a, unsigned p);
enum tl_result fence_confirm (struct agent *a);
enum tl_result fence_power_off (struct agent *a);

/* Send the decision's command to its disks, and tell the core the results.
 * False if a disk has failed.
 */
bool fence_disks (struct agent *a, struct tl_decision decision);

/* Before an import: log the disks of pool P that the fence has missed. */
void fence_name_gaps (const struct agent *a, unsigned p);

/* ---- keys.c ---- */

/* Set ADMITTED of the facts.  The watcher also ENDS an admission that is over.
 */
void keys_look_at_admission (struct agent *a, bool ends);

/* ---- release.c ---- */

/* Under the lock: clear the reservations that fence nobody, and that no pool
 * needs (F8).
 */
void release_disks (const struct agent *a);

/* Before F1: from now on the reservations of POOL may fence the peer. */
void release_forget (uint64_t pool);

/* ---- Write-through: write_through.c, logs.c and leave.c ---- */

/* Set the facts of THROUGH, except for STOPPING. */
void write_through_facts (const struct agent *a,
                          struct tl_write_through *through);

/* Drain the volume within LIMIT milliseconds, and say how that ended.  While
 * the view cannot be changed, try AGAIN for so long.
 */
enum tl_obstacle write_through_now (struct agent *a, int64_t limit,
                                    int64_t again);

/* After import -m: take the logs of pool P that did not open offline, so that
 * W7 renews them.  False with FAILURE.
 */
bool logs_discard (struct agent *a, unsigned p);

/* Before the pools leave: W1.  False if a change of the logs does not end. */
bool leave_settle_logs (struct agent *a, enum tl_goal goal);

/* ---- attempt.c ---- */

/* Take steps until GOAL is reached or cannot be.  The caller holds the lock.
 * The last decision; if its step failed, FAILURE says why.
 */
struct tl_decision attempt (struct agent *a, enum tl_goal goal);

/* If the attempt has imported a pool, how long each part took. */
void attempt_say_times (const struct agent *a);

/* ---- goals.c: each says its last line, and returns an exit status ---- */

/* Take the lock, and check what every attempt needs. */
int goal_begin (struct agent *a);

int goal_end (struct agent *a, struct tl_decision end); /* of its attempt */
int goal_serve (struct agent *a);
int goal_give (struct agent *a, enum tl_goal goal);
int goal_follow (struct agent *a);  /* daemon.c */
int goal_move (struct agent *a);    /* move.c */
int goal_leave (struct agent *a);   /* leave.c */
int goal_prepare (struct agent *a); /* leave.c */
int goal_drain (struct agent *a);   /* leave.c */

/* move.c: wait for the agent of the Primary; true if it serves everything. */
bool move_await_service (struct agent *a);

/* After goal_give: serve here again.  MISSING says what is not served. */
void goal_take_back (struct agent *a);

/* ---- resize.c ---- */

/* If the file has another size= than the node, request write-through until this
 * process exits.  A secondary also waits for the result.
 */
void resize_prepare (struct agent *a);

#endif
