/* The terms in which write_through_logs.c states its rules. */
#ifndef TWINLOG_RULES_WRITE_THROUGH_TERMS_H
#define TWINLOG_RULES_WRITE_THROUGH_TERMS_H

#include "rules/write_through.h"

static inline struct tl_logs_decision
end (enum tl_obstacle obstacle)
{
  return (struct tl_logs_decision){TL_LOGS_END, obstacle, 0};
}

static inline bool
has (unsigned taken, enum tl_logs_step step)
{
  return taken & 1U << step;
}

/* A step that is needed again has had no effect. */
static inline struct tl_logs_decision
once (unsigned taken, enum tl_logs_step step, enum tl_obstacle otherwise)
{
  return has (taken, step) ? end (otherwise)
                           : (struct tl_logs_decision){.step = step};
}

static inline struct tl_logs_decision
for_log (const struct tl_pool_log *log, enum tl_logs_step step)
{
  return once (log->progress.taken, step, TL_OBSTACLE_REFUSED);
}

static inline bool
is_reached (struct tl_logs_decision decision)
{
  return decision.step == TL_LOGS_END && decision.obstacle == TL_OBSTACLE_NONE;
}

/* ---- Sets of logs ---- */

typedef bool log_test (const struct tl_pool_log *log);
typedef struct tl_logs_decision log_rule (const struct tl_logs *l,
                                          const struct tl_pool_log *log);

/* The logs that pass TEST: in the vdev of BESIDE, or all if that is NULL. */
static inline unsigned
count (const struct tl_logs *l, const struct tl_pool_log *beside,
       log_test *test)
{
  unsigned n = 0;

  for (unsigned i = 0; i < l->n; i++)
    n += (!beside || l->logs[i].vdev == beside->vdev) && test (&l->logs[i]);
  return n;
}

/* The first step that RULE has for a log; else its first obstacle. */
static inline struct tl_logs_decision
each (const struct tl_logs *l, log_rule *rule)
{
  struct tl_logs_decision last = end (TL_OBSTACLE_NONE);

  for (unsigned i = 0; i < l->n; i++) {
    struct tl_logs_decision next = l->logs[i].progress.refused
                                       ? end (TL_OBSTACLE_REFUSED)
                                       : rule (l, &l->logs[i]);

    next.log = i;
    if (next.step != TL_LOGS_END)
      return next;
    if (is_reached (last))
      last = next;
  }
  return last;
}

static inline bool
is_any (const struct tl_pool_log *log)
{
  return true;
}

static inline bool
is_noted (const struct tl_pool_log *log)
{
  return log->noted;
}

static inline bool
is_misnamed (const struct tl_pool_log *log)
{
  return log->misnamed;
}

static inline bool
is_online (const struct tl_pool_log *log)
{
  return log->state == TL_LOG_ONLINE;
}

static inline bool
is_in_use (const struct tl_pool_log *log)
{
  return log->state != TL_LOG_OFFLINE;
}

static inline bool
is_online_side (const struct tl_pool_log *log)
{
  return log->side && is_online (log);
}

static inline bool
is_failed_side (const struct tl_pool_log *log)
{
  return log->side && log->state == TL_LOG_FAILED;
}

/* It was offline, and ZFS has not opened it since: it holds no block. */
static inline bool
never_opened (const struct tl_pool_log *log)
{
  return log->noted && (log->place > TL_PLACE_LABELLED ||
                        has (log->progress.taken, TL_LOGS_ONLINE));
}

static inline bool
has_failed (const struct tl_pool_log *log)
{
  return !log->side && log->state == TL_LOG_FAILED;
}

static inline bool
is_dead (const struct tl_pool_log *log)
{
  return has_failed (log) && !never_opened (log) && !log->empty;
}

#endif
