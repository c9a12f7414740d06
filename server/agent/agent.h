/* The agent behind twinlog-failover, twinlog-move and twinlog-pools.  It
 * gathers facts, asks server/core/takeover/takeover.h for the next step, and
 * carries it out.
 *
 * command.c has the three programs, and goals.c their attempts.  attempt.c is
 * the loop of one attempt, with the facts of node.c and pools.c, and the steps
 * of role.c, fence.c, zfs.c and services.c.  For twinlog-pools --follow see
 * watcher.h.  One thread.
 */
#ifndef TWINLOG_AGENT_AGENT_H
#define TWINLOG_AGENT_AGENT_H

#include "lib/in_force.h"
#include "machine/zfs/listing.h"
#include "lib/host.h"
#include "lib/allocate.h"
#include "machine/disks/disks.h"
#include "lib/run.h"

#include "config/parameters.h"
#include "core/exit.h"
#include "core/takeover/write_through.h"

#include <jansson.h>
#include <limits.h>

#define PARTLY 6 /* exit status: the pools are served, but not as a whole */

#define POOLS_MAX TL_POOLS_MAX
#define SPARES_MAX 64
#define VOLUMES_MAX 64
#define PATIENCE 60000   /* milliseconds for the lock, and for the arbiter */
#define SCAN_LIMIT 8000  /* ... for the labels of all disks */
#define DISK_LIMIT 15000 /* ... for a command to a disk */
#define KSTAT "/proc/spl/kstat/zfs"
#define WRITE_THROUGH_REQUEST "/run/twinlog-%s.write-through"
#define ZFS_SHARE "zfs share -a"

enum program { PROGRAM_FAILOVER, PROGRAM_MOVE, PROGRAM_POOLS };

struct options {
  enum program program;
  const char *name; /* of the program, as in the journal */
  bool by_script;   /* of that name */
  char **words;     /* after the name */
  const char *volume, *control, *config, *socket, *device;
  const char *search, *share, *fence, *other;
  const char *pools[POOLS_MAX]; /* as typed */
  unsigned n_pools;
  int64_t timeout, grace; /* milliseconds */
  bool control_given; /* to the script, and not by the file or to `twinlog` */
  bool dry_run, fenced, notify, take, force, follow, leave, drain, prepare;
  bool accept_loss, acknowledge_loss;
  const char *forget_pool;
};

struct pool {
  struct labelled is; /* its GUID is 0 if only the name is known */
  char health[32];
  ino_t checked;         /* the kstat directory for which zpool was asked ... */
  uint64_t checked_guid; /* ... and its answer, or 0 */
  bool listed;           /* by zpool, as imported with its log on the volume */
  bool served;           /* by a worker of twinlog-pools --follow */
  bool export_hangs;
  int64_t registered_at; /* by the watcher, for F5; 0: never */
  bool log_removed;      /* an attempt has found that it is not the volume's */
  uint64_t spares[SPARES_MAX]; /* and caches: their labels name no pool */
  unsigned n_spares;
  uint64_t
      layout; /* changes with its set of disks, by the machine that has it */
  uint64_t scanned_layout;
  bool all_found; /* by the last scan */
  bool fresh;     /* the disks were scanned after the peer was lost */
  char *mounted;  /* before an export: the datasets, each between newlines */
};

struct others {
  struct tl_node_facts facts[VOLUMES_MAX];
  unsigned n;
  char unknown[512];          /* the volumes that count as silent, and why */
  char stopped[TL_NAME_SIZE]; /* a volume without a process */
};

struct machine {
  struct options options;
  struct tl_parameters parameters; /* the file as it is, if FILE_USABLE */
  struct in_force settings;
  const struct tl_node_config *config; /* in force; NULL: there is no file */
  bool file_usable;
  bool control_by_name; /* so a restarted node may have another socket */
  char log_device[DISK_PATH_SIZE];

  json_t *status;               /* of the node; NULL: it does not answer */
  int unreachable;              /* then the exit status ... */
  char trouble[1024];           /* ... and the reason */
  struct reservation_keys keys; /* 0 until the node has named the volume */

  struct tl_takeover facts;
  struct others others;
  struct pool pools[POOLS_MAX];
  struct tl_pool_facts pool_facts[POOLS_MAX];

  bool disks_silent; /* no keys were read, so the disks get more time */

  /* Of one attempt. */
  int lock;
  struct run attach;
  struct child *attaching; /* NULL: no attach runs */
  int64_t inspected_since; /* both machines, on request; 0: not requested */
  bool serves_again, share_failed, detach_tried;
  bool beside_survey; /* which may be changing the kernel's partitions */
  bool must_drain;    /* --leave, whatever write-through= says */
  char missing[4096]; /* what is not served, for the last line */
  char failure[2048]; /* why a step failed */
  int failure_status;
  enum tl_reason obstacle; /* why the core last refused a pool or an attempt */
  int64_t spent[TL_STEPS]; /* milliseconds */
};

/* ---- options.c ---- */

/* -1: continue.  Else the exit status; the help or one line was printed. */
int options_parse (struct options *options, const char *verb, char **words);
int options_refuse (const struct options *options, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Split the value of --pool at commas and blanks: the next name, or NULL. */
const char *options_next_pool (const char **text, char name[POOL_NAME_SIZE]);

/* ---- say.c ---- */

void say_begin (const struct options *options);

/* A line for the operator and the system's log. */
void inform (const char *format, ...) __attribute__ ((format (printf, 1, 2)));

/* The same; STATUS is returned. */
int stop (int status, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Announce a step.  False in a dry run, which must not take it. */
bool announce (const struct machine *m, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Add to what is MISSING. */
void lack (struct machine *m, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Record the FAILURE of a step; TL_RESULT_FAILED. */
enum tl_result fail (struct machine *m, int status, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

/* Run a program and repeat its output, which then becomes one line. */
int run_aloud (struct run *run);

/* The same for a PROGRAM that has ended. */
int say_output (struct run *run, const char *program);

/* ---- host.c ---- */

bool host_has_systemd (void);
bool host_is_stopping (void);

/* Lock the file twinlog-VOLUME.SUFFIX within WAIT milliseconds.  A descriptor,
 * or -1 with errno; EWOULDBLOCK: another process has the lock.
 */
int host_lock (const char *volume, const char *suffix, int64_t wait);

/* True also if that cannot be found out. */
bool host_is_locked (const char *volume, const char *suffix);

/* The same, for the import lock of any pool. */
bool host_is_importing (const char *volume);

/* True only if a process is known to hold the lock. */
bool host_is_requested (const char *volume, const char *suffix);

/* Give the file PATH the line TEXT, atomically and durably.  False with errno.
 */
bool host_replace (const char *path, const char *text);
bool host_remove (const char *path);

/* Restart the machine at once.  Returns only if that fails, or in a test. */
void host_reset (void);

/* ---- node.c ---- */

/* Read the node's file and its status.  False, with FAILURE, if the file is
 * needed and unusable; CONFIG may still be known from root's record.
 */
bool node_configure (struct machine *m);

/* Read the facts of the node. */
void node_look (struct machine *m);

/* The same of any node.  An exit status; *NODE is the caller's. */
int node_ask (const char *volume, const char *control, json_t **node,
              struct tl_node_facts *facts, char error[1024]);

/* The peer machine's report, if it came on this connection; or NULL. */
json_t *node_peer_report (const struct machine *m);

/* ---- report.c ---- */

/* Read PEER of the facts from the node's status. */
void report_look (struct machine *m);

/* The report of twinlog-pools --follow on this machine; NULL if none runs. */
const json_t *report_of_own_agent (const struct machine *m);

/* Do the other machine's disks suffice only for a planned move? */
bool report_move_only (const struct machine *m);

/* The other machine's first finding that prevents a move, with its remedy. */
const char *report_obstacle_to_move (const struct machine *m);

/* ---- imports.c ---- */

struct tl_kernel_pools imports_of_kernel (void);

/* ---- others.c ---- */

/* Ask the nodes of all volumes but OWN.  Their answers are appended to the
 * array STATUSES, unless that is NULL.
 */
void others_find (struct others *others, const char *own, json_t *statuses);

/* The same into the facts; an unknown volume is logged. */
void node_look_at_others (struct machine *m);

/* ---- role.c ---- */

/* A step that concerns the node or its device. */
enum tl_result role_step (struct machine *m, enum tl_step step);

/* Wait for an attach that still runs; false if it fails. */
bool role_await_attach (struct machine *m);

/* Before a move takes the lock, beside which this machine is not inspected. */
void role_inspect_both (struct machine *m);

/* ---- pools.c ---- */

/* The index of the pool with this GUID, or else name; it is added if it is new.
 * -1: there are too many.
 */
int pools_add (struct machine *m, uint64_t guid, const char *name);
void pools_remove (struct machine *m, unsigned p);

/* The index of the pool with this GUID, or -1. */
int pools_find (const struct machine *m, uint64_t guid);

/* Add the pools of --pool. */
void pools_add_typed (struct machine *m);

/* Add the imported pools that have their log on the volume.  False if zpool
 * does not tell.  *LISTING, if given, gets its answer, to be cleared.
 */
bool pools_add_imported (struct machine *m, struct listing *listing);

/* Is PATH the volume's device or a partition of it, under any name? */
bool pools_is_log (const struct machine *m, const char *path);

/* Remove the pools that are elsewhere, and that neither the LOG, nor a mark,
 * nor the lost peer names. */
void pools_keep_labelled (struct machine *m, const struct scan *log);

/* TL_STEP_READ_LOG. */
enum tl_result pools_read_log (struct machine *m);

/* Read the PLACE of pool P.  With QUICK no program is run if the kernel tells.
 */
void pool_look (struct machine *m, unsigned p, bool quick);

/* Of the imported pool NAME; 0 if zpool does not tell. */
uint64_t pool_guid (const struct machine *m, const char *name);

/* The suffix of the lock that an import of pool P holds. */
const char *pool_import_lock (const struct machine *m, unsigned p);

/* ---- pools_disks.c ---- */

/* Take the disks of pool P out of SCAN; false if one is missing or too small.
 */
bool pool_take_disks (struct machine *m, unsigned p, const struct scan *scan);

/* Ask the disks of pool P that are too small for their size again.  True if
 * another scan could find more.
 */
bool pool_refresh_sizes (const struct machine *m, unsigned p, int64_t limit);

void pool_add_disk (struct machine *m, unsigned p, const struct disk *disk,
                    const struct tl_leaf *leaf);

/* ---- pools_imported.c ---- */

uint64_t pool_load_txg (const struct machine *m, unsigned p);

/* False if the old value remains.  A file that cannot be written is removed. */
bool pool_store_txg (const struct machine *m, unsigned p, uint64_t txg);

/* Before an import.  False, with MISSING, if it must not begin. */
bool pool_record_import (struct machine *m, unsigned p);

/* ---- pools_marked.c ---- */

/* Add the pools of the node's mark; true if one is new.  Until a scan has found
 * it, such a pool has its GUID as its name, which no real pool can have.
 */
bool pools_add_marked (struct machine *m);

/* twinlog-failover --forget-pool, with its exit status; and whether that
 * command is waiting for pool P now.
 */
int goal_forget_pool (struct machine *m);
bool pool_is_given_up (const struct machine *m, unsigned p);

/* A pool whose log is open has its label on the volume again.  One without an
 * open log and without a label is marked, so that both machines remember it.
 */
void pools_note_open_logs (struct machine *m, const struct listing *listing);

/* The logs of pool P that are on the volume. */
struct log_count {
  unsigned all, open, offline;
};
struct log_count pool_count_logs (const struct machine *m, unsigned p,
                                  const struct listing *listing);

/* Was the volume read, and has it no label of pool P? */
bool pool_lacks_label (const struct machine *m, unsigned p);

/* claims.c: add the pools that twinlog-pools --follow has stored. */
void claims_recall (struct machine *m);

/* ---- zfs.c: each returns the result of its step ---- */

enum tl_result zfs_import (struct machine *m, struct tl_decision decision);
enum tl_result zfs_mount (struct machine *m, unsigned p);
enum tl_result zfs_export (struct machine *m, unsigned p);

/* Load the keys of pool P that need no prompt. */
void zfs_load_keys (struct machine *m, unsigned p);

/* Split the next line of *REST, from zfs list -H, into N fields. */
bool zfs_next_row (char **rest, char **fields, unsigned n);

/* ---- services.c ---- */

enum tl_result services_start (struct machine *m);
enum tl_result services_stop (struct machine *m, bool wait);

/* ---- fence.c ---- */

enum tl_result fence_scan (struct machine *m, unsigned p);
enum tl_result fence_confirm (struct machine *m);
enum tl_result fence_power_off (struct machine *m);

/* Run the arbiter's command as WHO.  The caller clears the result. */
struct run fence_ask_arbiter (const struct tl_node_config *config,
                              const struct ucred *who, const char *verb,
                              const char *option, int64_t limit);

/* Send the decision's command to its disks, and tell the core the results.
 * False if a disk has failed.
 */
bool fence_disks (struct machine *m, struct tl_decision decision);

/* Before an import: log the disks of pool P that the fence has missed. */
void fence_name_gaps (const struct machine *m, unsigned p);

/* ---- keys.c ---- */

/* Set ADMITTED of the facts.  The watcher also ENDS an admission that is over.
 */
void keys_look_at_admission (struct machine *m, bool ends);

/* ---- release.c ---- */

/* Under the lock: clear the reservations that fence nobody, and that no pool
 * needs (F8).
 */
void release_disks (const struct machine *m);

/* Before F1: from now on the reservations of POOL may fence the peer. */
void release_forget (const struct machine *m, uint64_t pool);

/* ---- Write-through: write_through.c, logs.c and leave.c ---- */

/* The id of this machine's request, which each `twinlog write-through on`
 * changes.  0: none.
 */
uint64_t write_through_request (const char *volume);

/* Set the facts of THROUGH, except for STOPPING. */
void write_through_facts (const struct machine *m,
                          struct tl_write_through *through);

/* Drain the volume, and say how that ended. */
enum tl_obstacle write_through_now (struct machine *m);

/* After import -m: take the logs of pool P that did not open offline, so that
 * W7 renews them.  False with FAILURE.
 */
bool logs_discard (struct machine *m, unsigned p);

/* logs_links.c: the import of pool P has reported an error.  True if the links
 * exist now, and a second try could succeed.
 */
bool logs_offer_partitions (struct machine *m, unsigned p);
void logs_unlink_partitions (const struct machine *m);

/* Before the pools leave: W1.  False if a change of the logs does not end. */
bool leave_settle_logs (struct machine *m, enum tl_goal goal);

/* ---- attempt.c ---- */

/* Take steps until GOAL is reached or cannot be.  The caller holds the lock.
 * The last decision; if its step failed, FAILURE says why.
 */
struct tl_decision attempt (struct machine *m, enum tl_goal goal);

/* If the attempt has imported a pool, how long each part took. */
void attempt_say_times (const struct machine *m);

/* ---- goals.c: each says its last line, and returns an exit status ---- */

/* Take the lock, and check what every attempt needs. */
int goal_begin (struct machine *m);

int goal_take (struct machine *m, enum tl_goal goal);
int goal_end (struct machine *m, struct tl_decision end); /* of its attempt */
int goal_serve (struct machine *m);
int goal_give (struct machine *m, enum tl_goal goal);
int goal_follow (struct machine *m);  /* follow.c */
int goal_move (struct machine *m);    /* move.c */
int goal_leave (struct machine *m);   /* leave.c */
int goal_prepare (struct machine *m); /* leave.c */
int goal_drain (struct machine *m);   /* leave.c */

/* move.c: wait for the agent of the Primary; true if it serves everything. */
bool move_await_service (struct machine *m);

/* After goal_give: serve here again.  MISSING says what is not served. */
void goal_take_back (struct machine *m);

/* ---- resize.c ---- */

/* If the file has another size= than the node, request write-through until this
 * process exits.  A secondary also waits for the result.
 */
void resize_prepare (struct machine *m);

#endif
