/* What the resource agent does for a node that Pacemaker manages: the rules M1
 * to M6 of twinlog-agent(7).  Pure: the agent in server/ocf gathers the
 * facts, asks for a step, carries it out, and asks again.
 */
#ifndef TWINLOG_OCF_RULES_H
#define TWINLOG_OCF_RULES_H

#include "rules/takeover.h"

/* What Pacemaker's fencer says of the peer's machine.  Times are seconds of the
 * wall clock, and 0 if there is no such operation.
 */
struct tl_fencing {
  bool known;    /* the fencer has answered */
  bool pending;  /* an operation has not ended */
  int64_t off;   /* when the last successful power-off or reboot ended */
  int64_t ended; /* when the last operation of any kind ended */
};

/* M2: every operation that ends after TIME was requested after SESSION began.
 */
struct tl_fence_mark {
  bool set;
  uint64_t session;
  int64_t time;
};

struct tl_managed {
  struct tl_node_facts node;
  uint64_t session; /* identifies the node's present or last session */
  unsigned clients;
  bool peer_waits; /* the peer does not continue alone by its own decision */

  bool promoted; /* by Pacemaker */
  /* The node was connected at some time since Pacemaker started here. */
  bool watched;
  bool overdue;    /* the peer has had its time to reconnect */
  bool log_waited; /* T11 applied when the node was last seen as Primary */
  struct tl_fencing fencing;
  struct tl_fence_mark mark;
};

enum tl_managed_step {
  TL_MANAGED_NOTHING,
  TL_MANAGED_WAIT,
  TL_MANAGED_REFUSE,
  TL_MANAGED_FENCE, /* ask Pacemaker to fence the peer */
  TL_MANAGED_DEGRADE,
  TL_MANAGED_DEMOTE,
  TL_MANAGED_PROMOTE,
  TL_MANAGED_PROMOTE_FENCED,
  TL_MANAGED_PROMOTE_RESTORED,
};

/* Promotion scores.  A node with none must not be promoted. */
enum {
  TL_SCORE_NONE = 0,
  TL_SCORE_UNKNOWN = 100, /* the arbiter decides */
  TL_SCORE_COMPLETE = 1000,
  TL_SCORE_UPTODATE = 5000,
  TL_SCORE_PRIMARY = 10000,
};

/* Must the caller read FENCING before it calls tl_managed_note?  PROMOTING: the
 * action is a promotion.
 */
bool tl_managed_needs_fencing (const struct tl_managed *m, bool promoting);

/* Update WATCHED and MARK, which the caller keeps for the next action.  SESSION
 * was read before FENCING, and NOW is the wall clock.  If FENCING was read,
 * read the node again before asking for a step.
 */
void tl_managed_note (struct tl_managed *m, int64_t now);

/* The next step of a monitor action, and of a promote action. */
enum tl_managed_step tl_managed_monitor (const struct tl_managed *m);
enum tl_managed_step tl_managed_promote (const struct tl_managed *m);

/* M6: does the pool wait for a log that only the peer has?  IN_USE: the
 * volume's device.  Unknown until a restarted node has connected.
 */
enum tl_fact tl_managed_log_is_lost (const struct tl_managed *m, bool in_use);

struct tl_cluster_facts {
  enum tl_fact all_managed; /* Pacemaker manages every resource */
  bool fences;              /* stonith-enabled */
  bool peer_available;      /* online, not in standby, and not shutting down */
};

/* M6: would Pacemaker fence this machine too, and then use the peer's? */
bool tl_managed_cluster_recovers (struct tl_cluster_facts cluster);

/* M6: would each of the machine's N OTHERS volumes survive its fence? */
bool tl_managed_others_survive (const struct tl_node_facts *others, unsigned n);

/* Is the resource Promoted, as Pacemaker means it? */
bool tl_managed_is_promoted (const struct tl_managed *m);

int tl_managed_score (const struct tl_managed *m);

#endif
