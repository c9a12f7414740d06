/* One attempt: read the facts, ask the core, take the step, and again. */
#include "agent/loss.h"
#include "machine/disks/leftover.h"
#include "lib/clock.h"

#include <string.h>
#include <unistd.h>

static void
skip (struct machine *m, struct tl_decision decision)
{
  struct pool *pool = &m->pools[decision.pool];
  const char *name = pool->is.name, *quote = strchr (name, ' ') ? "'" : "";

  if (decision.reason == TL_BECAUSE_LOG_REMOVED) {
    inform ("pool %s is left alone: %s", name,
            tl_reason_text (decision.reason));
    pool->log_removed = true;
    return;
  }
  m->obstacle = decision.reason;
  if (decision.reason == TL_BECAUSE_NO_DISKS ||
      decision.reason == TL_BECAUSE_NO_LABEL ||
      decision.reason == TL_BECAUSE_LOG_IN_DOUBT)
    lack (m, "pool %s is not imported: %s", name,
          tl_reason_text (decision.reason));
  else if (decision.reason == TL_BECAUSE_POOL_SUSPENDED)
    lack (m, "pool %s is %s: see zpool status", name, pool->health);
  else if (decision.reason == TL_BECAUSE_NOT_EXPORTED)
    lack (m,
          "pool %s was not exported by %s; once the other machine is off, run "
          "twinlog failover %s --fenced --pool %s%s%s",
          name, pool->is.hostname[0] ? pool->is.hostname : "its last machine",
          m->options.volume, quote, name, quote);
  else
    lack (m, "pool %s is not served: %s", name,
          tl_reason_text (decision.reason));
}

static enum tl_result
import (struct machine *m, struct tl_decision decision)
{
  bool reserves = m->facts.fence == TL_FENCE_RESERVATION;
  char line[DISK_PATH_SIZE];
  enum tl_result result;

  if (reserves)
    fence_name_gaps (m, decision.pool);
  result = zfs_import (m, decision);
  if (result != TL_RESULT_DONE && !reserves &&
      leftover_find (m->keys, &m->pools[decision.pool].is, DISK_LIMIT / 3,
                     line))
    lack (m, "%s", line);
  return result;
}

static enum tl_result
take_step (struct machine *m, struct tl_decision decision)
{
  switch (decision.step) {
  case TL_STEP_SKIP:
    skip (m, decision);
    return TL_RESULT_DONE;
  case TL_STEP_CONFIRM:
    return fence_confirm (m);
  case TL_STEP_POWER_OFF:
    return fence_power_off (m);
  case TL_STEP_READ_LOG:
    return pools_read_log (m);
  case TL_STEP_SCAN:
    return fence_scan (m, decision.pool);
  case TL_STEP_IMPORT:
  case TL_STEP_IMPORT_FORCED:
    return import (m, decision);
  case TL_STEP_ACCEPT_LOSS:
  case TL_STEP_ACCEPT_LOSS_FENCED:
    return loss_accept (m, decision.step == TL_STEP_ACCEPT_LOSS_FENCED);
  case TL_STEP_RETIRE_LOG:
    return loss_retire_log (m, decision.pool);
  case TL_STEP_MOUNT:
    return zfs_mount (m, decision.pool);
  case TL_STEP_EXPORT:
    return zfs_export (m, decision.pool);
  case TL_STEP_SERVE:
    return services_start (m);
  case TL_STEP_WITHDRAW:
    return services_stop (m, true);
  default:
    if (decision.reason == TL_BECAUSE_PRIMARY_AWAY && m->options.dry_run)
      inform (
          "only the arbiter knows whether this node may take over: it is not "
          "asked");
    return role_step (m, decision.step);
  }
}

/* False: the attempt has failed. */
static bool
step (struct machine *m, struct tl_decision decision)
{
  switch (decision.step) {
  case TL_STEP_REGISTER:
  case TL_STEP_READ_KEYS:
  case TL_STEP_PREEMPT:
  case TL_STEP_RESERVE:
  case TL_STEP_GIVE_BACK:
    fence_disks (m, decision);
    return true;
  default:
    return tl_takeover_done (&m->facts, decision, take_step (m, decision),
                             NULL);
  }
}

static struct tl_decision
decide (struct machine *m)
{
  struct tl_takeover *t = &m->facts;

  for (unsigned p = t->n_pools; p-- > 0;)
    if (m->pools[p].log_removed)
      pools_remove (m, p);
  node_look (m);
  tl_takeover_note_mark (t);
  if (t->power == TL_POWER_COMMAND || t->fence == TL_FENCE_COMMAND)
    node_look_at_others (m);
  for (unsigned p = 0; p < t->n_pools; p++)
    if (!t->pools[p].settled)
      pool_look (m, p, false);
  t->aborting = reservation_is_aborting (m->keys);
  return tl_takeover_next (t);
}

/* The lock file carries POWERED_OFF_IN to the next attempt, until a reboot. */
static void
carry_power (struct machine *m)
{
  uint64_t *view = &m->facts.powered_off_in, noted[2] = {m->keys.own, *view};

  if (*view == 0) {
    if (pread (m->lock, noted, sizeof noted, 0) == sizeof noted &&
        noted[0] == m->keys.own)
      *view = noted[1];
  } else if (!m->options.dry_run &&
             pwrite (m->lock, noted, sizeof noted, 0) == -1)
    inform ("cannot write to the lock file: %m");
}

struct tl_decision
attempt (struct machine *m, enum tl_goal goal)
{
  struct tl_decision decision;

  m->facts.goal = goal;
  carry_power (m);
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &m->pool_facts[p];

    *pool = (struct tl_pool_facts){.guid = pool->guid,
                                   .identified = pool->identified,
                                   .label = pool->label,
                                   .layout = pool->layout,
                                   .log = pool->log,
                                   .marked = pool->marked,
                                   .old_key = true,
                                   .claim = pool->claim,
                                   .leaves = pool->leaves,
                                   .n_leaves = pool->n_leaves};
  }
  for (bool done = true; done;) {
    int64_t began = clock_milliseconds ();

    decision = decide (m);
    m->failure_status = TL_DONE;
    if (decision.step == TL_STEP_WAIT || decision.step == TL_STEP_REFUSE)
      m->obstacle = decision.reason;
    if (decision.step == TL_STEP_NOTHING || decision.step == TL_STEP_WAIT ||
        decision.step == TL_STEP_REFUSE)
      break;
    done = step (m, decision);
    if (decision.step == TL_STEP_POWER_OFF)
      carry_power (m);
    m->spent[decision.step] += clock_milliseconds () - began;
  }
  role_await_attach (m); /* it must not outlive the lock */
  return decision;
}

void
attempt_say_times (const struct machine *m)
{
  const int64_t *spent = m->spent;
  int64_t all = 0, fence = 0;

  if (spent[TL_STEP_IMPORT] + spent[TL_STEP_IMPORT_FORCED] == 0 ||
      m->options.dry_run)
    return;
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    if (!m->pool_facts[p].usable)
      return;
  for (enum tl_step s = 0; s < TL_STEPS; s++) {
    all += spent[s];
    fence += s >= TL_STEP_REGISTER && s <= TL_STEP_POWER_OFF ? spent[s] : 0;
  }
  inform ("took over in %d ms: attach %d, labels %d, fence %d, import %d, "
          "services %d",
          (int)all, (int)(spent[TL_STEP_BEGIN_ATTACH] + spent[TL_STEP_ATTACH]),
          (int)(spent[TL_STEP_READ_LOG] + spent[TL_STEP_SCAN]), (int)fence,
          (int)(spent[TL_STEP_IMPORT] + spent[TL_STEP_IMPORT_FORCED]),
          (int)spent[TL_STEP_SERVE]);
}
