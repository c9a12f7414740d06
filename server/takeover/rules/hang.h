/* A machine that hangs: rules U3 to U7 of twinlog-agent(7).  Pure. */
#ifndef TWINLOG_RULES_HANG_H
#define TWINLOG_RULES_HANG_H

#include <stdint.h>

#define TL_HANG_TIMEOUT                                                        \
  (40 * TL_SECOND_MS) /* of a node without the parameter */
#define TL_MOVE_HANGS (10 * TL_SECOND_MS)
#define TL_DOUBTFUL 15 /* timeouts, for a hang that may be work */
#define TL_RESTART_TAKES (20 * TL_SECOND_MS)     /* of the agent */
#define TL_UNRECORDED_AFTER (300 * TL_SECOND_MS) /* U5: of uptime */

struct tl_takeover;

struct tl_hang {
  bool moves;                 /* on-hang=move */
  uint64_t timeout;           /* 0: nothing is watched */
  uint64_t pool_for, nfs_for; /* the longest STILL_FOR of progress.h */
  uint64_t nfs_idle_for;      /* and its IDLE_FOR */

  /* From tl_hang_note. */
  bool leaving; /* a move has begun during the hang ... */
  uint64_t leaving_for;
  uint64_t better_for; /* the peer could do better */

  /* TL_GOAL_SENTINEL only. */
  uint64_t agent_for; /* the watcher has been silent */
  uint64_t uptime;
};

static inline bool
tl_hang_is_long (const struct tl_hang *hang, uint64_t time)
{
  return hang->timeout != 0 && time >= hang->timeout;
}

/* nfsd waits up to 30 seconds for a client that has stopped reading. */
bool tl_hang_of_nfs (const struct tl_hang *hang);

/* Of the pools and NFS, the longer time without progress. */
static inline uint64_t
tl_hang_lasts (const struct tl_hang *hang)
{
  return hang->pool_for > hang->nfs_for ? hang->pool_for : hang->nfs_for;
}

/* Can the lack of progress of a pool or of NFS be this machine's fault? */
bool tl_hang_is_judged (const struct tl_takeover *takeover);

/* Derive the rest of the facts, once the others are known. */
void tl_hang_note (struct tl_takeover *takeover, uint64_t now);

/* U6: a watcher that is silent for so long is restarted. */
uint64_t tl_hang_agent_limit (const struct tl_hang *hang);

/* U6: has this machine a pool that the sentinel has to guard? */
bool tl_hang_needs_sentinel (const struct tl_takeover *takeover);

/* T5: may a volume that the sentinel cannot ask have its only copy here? */
bool tl_hang_others_object (const struct tl_takeover *takeover);

#endif
