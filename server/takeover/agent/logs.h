/* One change of the logs on the volume, by
 * server/takeover/rules/write_through.h.  logs_look.c and logs_volume.c gather
 * the facts, and logs.c takes the steps.
 */
#ifndef TWINLOG_AGENT_LOGS_H
#define TWINLOG_AGENT_LOGS_H

#include "agent/agent.h"

#define LOGS_TEXT 768
#define LOGS_LIMIT 600000 /* milliseconds for a change that somebody awaits */
#define VIEW_LIMIT 30000  /* ... for the view: the peer may be stopping too */
#define WRITE_THROUGH_IS_ON                                                    \
  "write-through is on: no write depends on the volume"

/* What a change tells the watcher while it runs. */
struct logs_news {
  bool changes;     /* it has found something to do */
  char doing[512];  /* the present step */
  char detail[512]; /* of its obstacle, such as ZFS's message */
};

struct log {
  const struct listed_leaf *leaf;
  uint64_t guid, pool;
  unsigned partition; /* 0: the whole volume */
};

struct change {
  /* Set by the caller, as are GOAL and REPEATS of FACTS. */
  struct agent *a;
  struct logs_news *news;
  const char *only; /* the name of one pool; NULL: all */
  int64_t until;    /* by machine_now; 0: ZFS may take any time */
  bool yields;      /* to the holder of the volume's lock */

  struct tl_logs facts;
  struct tl_node_facts node;
  struct listing listing;
  struct log logs[LOGS_MAX];
  struct tl_pool_log log_facts[LOGS_MAX];
  struct tl_imports imports; /* in the order of LISTING */
  bool divided;              /* the logs are on several partitions */
  bool partitioned;          /* by this change */
  char other_data[256];      /* what that is */
  int lock;

  /* What cannot change under the lock, unless a step fails or a pool leaves. */
  struct {
    bool pools;            /* IMPORTS' GUIDs, and the notes ... */
    uint64_t stamp;        /* ... for these pools of the kernel */
    enum tl_fact stopping; /* a later shutdown waits for the lock */
  } known;
};

/* ---- logs.c ---- */

/* Take steps until the goal is reached or cannot be. */
enum tl_obstacle logs_change (struct change *c);

/* For people.  The result is TEXT. */
const char *logs_obstacle_text (enum tl_obstacle obstacle,
                                const struct logs_news *news,
                                char text[LOGS_TEXT]);

/* ---- logs_look.c ---- */

void logs_look (struct change *c);

/* After a step that has touched neither a pool nor the volume. */
void logs_look_at_node (struct change *c);

/* Has an imported pool a note of a log that the agent took offline? */
enum tl_fact logs_are_noted (struct agent *a);

/* NULL unless the pool is imported here. */
const struct tl_import *logs_find_pool (const struct change *c, uint64_t guid);

/* ---- logs_volume.c ---- */

/* Set READABLE, OTHER_DATA, and PLACE and EMPTY of each log. */
void logs_look_at_volume (struct change *c);

/* Divide the volume among the logs: the MiB of each partition, by its number.
 * No log shrinks unless the volume has, since a mirror refuses a smaller side.
 */
void logs_divide_volume (const struct change *c, uint64_t sizes[LOGS_MAX + 1]);

#endif
