/* The watcher of twinlog-pools --follow.  It never waits for zpool: workers and
 * the survey are processes of their own.
 */
#ifndef TWINLOG_AGENT_WATCHER_H
#define TWINLOG_AGENT_WATCHER_H

#include "agent/logs.h"
#include "machine/inspect/require.h"
#include "probes/probes.h"
#include "agent/proof.h"
#include "serve/health.h"

#include "state/mark.h"

/* Milliseconds. */
#define KEYS_ALERT 1000 /* between two looks at the disks around a takeover */
#define RETRY_FIRST 1000

/* The inspections of inspect.h. */
struct inspector {
  pid_t child;
  int fd;
  int64_t child_began, due_at;
  bool overtaken; /* the circumstances have changed since the child began */
  bool requested; /* by twinlog check, on either machine */
  bool child_requested;
  int64_t requests, peer_requests;
  uint64_t circumstances, symptoms;

  json_t *result;            /* of the last one that ended */
  int64_t began, changed_at; /* the latter: its findings */
  bool valid;
  json_t *cache; /* what one inspection leaves for the next */

  struct requirements own, received;
  int64_t scan_after; /* the disks must be scanned from then on, first */
  int64_t peer_first; /* until then, the serving machine inspects first */
};

/* The changes of logs.h. */
struct changer {
  struct tl_write_through rules;
  pid_t child;
  struct logs_news *news; /* shared with the child */
  uint64_t request, peer_request;
  bool unrestored;          /* a log may wait for W7 */
  bool surveyed;            /* the last survey could tell whether one does */
  char obstacle[LOGS_TEXT]; /* of the last change */
  const char *state;
  int64_t state_since;
};

/* The serving machine's reservation: F7. */
struct holder {
  char gap[DISK_PATH_SIZE]; /* a disk outside of it, when the keys were read */
  bool gap_matters;         /* ... with data, and free to be reserved */
  bool gap_is_foreign;      /* ... or reserved by another machine */
  char why[DISK_WHY];       /* it cannot be reserved */
  unsigned held;            /* disks inside of it */
  int64_t announce_at, pause, registering_until;
};

/* The passes of replay.c. */
struct replayer {
  pid_t child;
  int fd;
  uint64_t pools; /* the sum of their GUIDs */
  bool outdated;  /* they have changed since the child began */
  json_t *left;   /* by the last pass; NULL: there was none */
  int64_t due_at;
};

/* Times are those of clock_milliseconds; 0: never, or not now. */
struct watcher {
  struct machine *m;
  int64_t now;

  pid_t worker;
  enum tl_goal worker_goal;
  int worker_fd;
  bool node_changed; /* since the worker started */
  struct tl_turn turn;
  bool incomplete; /* the last worker has left something for an operator */
  bool exported;   /* a pool, by the attempt that holds the lock */
  bool by_hand;    /* that attempt is not a worker */
  enum tl_reason obstacle; /* ... and why */
  bool withdrawn;          /* the services were stopped */
  int64_t retry_at, retry_pause;
  int64_t primary_lost_at;

  pid_t surveyor;
  int survey_fd;
  bool surveyed; /* at least once */
  bool scan_wanted;
  bool luns_wanted;  /* look for new LUNs, if a disk is missing */
  bool survey_stale; /* an attempt ran beside it */
  int64_t survey_at, survey_began, scan_began, scanned_at;
  uint64_t surroundings; /* changes when a pool or a user of the log comes */
  struct tl_listing listing;
  uint64_t mark_digest; /* of the pools that were last taken from a mark */
  int64_t refuse_at, remind_at; /* the next lines of loss_turn */
  int64_t copy_at; /* the next try to store the peer's record of a loss */

  int64_t keys_at, keys_read_at, lost_since;
  bool keys_are_new; /* they were read since the last turn */
  enum tl_fact peer_needs_key;
  struct holder holder;
  int64_t evict_at, evict_pause; /* while the peer is disconnected */
  uint64_t renewals;             /* of the mark, since RENEWED_AT */
  int64_t renewed_at;
  int64_t release_at;
  int64_t link_down_since;
  bool link_was_up;
  struct health services[SERVICES];

  int64_t reset_at; /* seconds of the calendar: the last reset by T4 */
  char *stored;     /* the content of the claims file */
  int64_t report_at;
  int64_t txg_at; /* no txg is stored before, since a write has failed */

  struct inspector inspector;
  struct changer changer;
  struct replayer replayer;
  int64_t resize_until; /* the request of a resize ends */
  struct prover prover;
  struct prober probes;
};

/* ---- look.c ---- */

void look_all (struct watcher *w);
void look_at_node (struct watcher *w);
void look_at_pools (struct watcher *w);

/* Has the primary only just been lost?  A scan would then slow down a promotion
 * that follows at once, and end too late for its worker.
 */
bool may_be_promoted (const struct watcher *w);

void look_at_mark (struct watcher *w); /* pools_marked.c */

/* Read the keys of the pools' disks, if that is due. */
void look_at_disks (struct watcher *w);
void forget_keys (struct tl_pool_facts *pool);

/* ---- keys.c ---- */

/* Read the facts of F5 and F7, after the keys. */
void keys_look (struct watcher *w);

/* Take a step of those rules, if it is still due under the lock. */
void keys_act (struct watcher *w, struct tl_decision decision);

/* Add to the own REPORT, which has its "proof" already; and read the peer's. */
void keys_report (const struct watcher *w, json_t *report);
void keys_of_report (const json_t *theirs, struct tl_agent_report *report);

/* ---- release.c ---- */

/* Note the reservations that fence nobody, and clear those without a use. */
void release_turn (struct watcher *w);

/* ---- service_watch.c ---- */

void services_look (struct watcher *w);

/* Add their states to REPORT, which has the other findings already. */
void services_report (const struct watcher *w, json_t *report);

/* ---- write_through.c ---- */

/* Take the result of a change that has ended.  If the watcher is IDLE, start
 * one that is due.
 */
void write_through_turn (struct watcher *w, bool idle);
void write_through_report (const struct watcher *w, json_t *report);

/* In the survey: has an earlier agent left a log of LISTING offline? */
enum tl_fact write_through_survey (const struct watcher *w,
                                   const struct listing *listing);
void write_through_take_survey (struct watcher *w, enum tl_fact found);

/* ---- replay.c ---- */

/* Take the result of a pass that has ended.  If the watcher is IDLE, start one
 * that is due.
 */
void replay_turn (struct watcher *w, bool idle);

/* Add the findings to REPORT, which has the others already. */
void replay_report (const struct watcher *w, json_t *report);

/* ---- worker.c ---- */

void start_worker (struct watcher *w, enum tl_goal goal);
void reap_worker (struct watcher *w);

/* What a worker does; its exit status. */
int run_worker (struct machine *m, enum tl_goal goal);

/* ---- survey.c ---- */

/* Start a survey if one is due, and take its result if one has ended. */
void survey_turn (struct watcher *w);

/* ---- imports.c ---- */

/* From the LISTING of pools_add_imported, whose pools are marked LISTED. */
void imports_of_listing (struct machine *m, const struct listing *listing,
                         struct tl_imports *imports);
json_t *imports_json (const struct tl_imports *imports);
void imports_of_json (const json_t *object, struct tl_imports *imports);

/* ---- survey_disks.c: the scan of pool P, from the survey to the watcher ----
 */

json_t *survey_disks_json (const struct machine *m, unsigned p);
void survey_take_disks (struct machine *m, unsigned p, json_t *scan);

/* ---- inspector.c ---- */

/* Start an inspection if one is due, and take its result if one has ended. */
void inspector_turn (struct watcher *w);

/* Add the machine's findings to its REPORT. */
void inspector_report (const struct watcher *w, json_t *report);

/* ---- claims.c: the pools that the machine knows, across a reboot ---- */

void claims_load (struct watcher *w);

/* If they have changed; durably.  False if that failed. */
bool claims_store (struct watcher *w);

/* ---- pools_imported.c ---- */

/* Record the imports that no attempt of this machine has recorded. */
void look_at_txgs (struct watcher *w);

/* ---- report.c ---- */

/* Learn the pools from the machine that serves them. */
void report_read (struct watcher *w);

/* A machine that knows no pool learns them from any peer. */
void report_borrow_pools (struct machine *m);

/* Tell the node, and through it the peer machine, what comes NEXT. */
void report_send (struct watcher *w, struct tl_decision next);

/* The inverse of tl_decimal_json; 0 if TEXT is no string. */
uint64_t report_number_of (const json_t *text);

/* A pool's GUID, name, layout and spares; and the reverse: its index, or -1. */
json_t *report_pool (const struct machine *m, unsigned p);
int report_take_pool (struct machine *m, const json_t *entry);

/* Forget the pools that are not in LIST, unless they are on this machine. */
void report_keep_pools (struct machine *m, const json_t *list);

/* ---- resize.c ---- */

bool resize_is_requested (struct watcher *w);

#endif
