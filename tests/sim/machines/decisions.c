/* The oracle overhears each decision of the agent: the linker leads the agent's
 * calls of tl_takeover_next here.
 */
#include "files.h"
#include "rows.h"
#include "service.h"

#define STEPS_MAX 400 /* of one process */

/* The other machine may have crashed since its report.  The newer of two
 * imports is rightful, unless its node has been superseded since.
 */
static bool
has_second_import (struct sim *sim, const struct machine *machine)
{
  bool superseded = sim->arbiter.view.primary[0] != machine->name[0];

  for (unsigned p = 0; p < sim->machines.n_pools; p++) {
    const struct import *own = &machine->imports[p];
    const struct import *other = &machine_peer (sim, machine)->imports[p];

    if (own->place != TL_POOL_AWAY &&
        (own->stale || own->txg == 0 ||
         (other->place != TL_POOL_AWAY &&
          (superseded || other->view >= own->view))))
      return true;
  }
  return false;
}

/* zpool could start at any moment while its lock is held. */
static bool
has_begun_import (const struct process *process)
{
  return process->import_seen >= process->node_read;
}

/* T3, T4 and T14: a healthy machine does not reset itself. */
static void
check_reset (struct sim *sim, const struct process *process, enum tl_reason why)
{
  struct machine *actor = process->machine;

  if (why != TL_BECAUSE_DISKS_LOST && has_begun_import (process))
    return;
  if (why == TL_BECAUSE_POOL_BUSY)
    return; /* see needed.c */
  if (why == TL_BECAUSE_POOL_ON_BOTH) {
    /* The peer can lose its power between the decision and the reset. */
    if (has_second_import (sim, actor))
      actor->doubled_at = sim->now;
    else if (!actor->doubled_at || actor->doubled_at + SECOND < sim->now)
      sim_violate (sim, "T14: %s resets itself without a second import",
                   actor->name);
  } else if (why == TL_BECAUSE_FENCED
                 ? !machine_has_pool (sim, actor)
                 : !guard_is_ailing (sim, actor) &&
                       actor->ailing_at + SECOND < process->keys_read) {
    sim_violate (sim, "T4: %s is healthy, and resets itself", actor->name);
  }
}

/* T2 and T8: only the log's label makes a pool the volume's.  A takeover begins
 * with its scan, when the peer is lost, and cannot know of a later removal. */
static void
check_fence (struct sim *sim, const struct tl_takeover *t,
             struct tl_decision next)
{
  bool imports =
      next.step == TL_STEP_IMPORT || next.step == TL_STEP_IMPORT_FORCED;
  bool takes = next.step == TL_STEP_REGISTER || next.step == TL_STEP_CONFIRM ||
               (imports && t->pools[next.pool].n_leaves > 0);
  uint64_t p = takes ? t->pools[next.pool].guid - 1 : POOLS;

  if (t->task.goal == TL_GOAL_REFENCE) {
    if (next.step == TL_STEP_REGISTER && !self.machine->imports[p].claimed &&
        !in_storm (sim) && self.machine->imports[p].mounted)
      sim_violate (sim, "F9: %s registers on a disk that ZFS can open",
                   self.machine->name);
    return;
  }
  if (t->task.goal == TL_GOAL_FOLLOW && !t->progress.log_read &&
      (takes || next.step == TL_STEP_PREEMPT || next.step == TL_STEP_RESERVE ||
       next.step == TL_STEP_POWER_OFF))
    sim_violate (sim, "T2: %s fences before it has read the log",
                 self.machine->name);
  if (p < POOLS && !t->task.named &&
      sim->machines.pools[p].log == LOG_REMOVED &&
      t->pools[next.pool].layout.txg >= sim->machines.pools[p].raced_txg)
    sim_violate (sim, "T8: %s takes pool %d, whose log was removed",
                 self.machine->name, (int)p);
}

/* W1: after an undisturbed takeover, no client writes to a single RAM. */
static void
check_service (struct sim *sim, const struct tl_takeover *t)
{
  const struct machines *all = &sim->machines;
  bool complete = true;

  if (!all->files || all->fence == TL_FENCE_OFF || all->phase != PHASE_ROW ||
      all->row != ACTIVE_OFF || self.machine->serving || t->node.connected ||
      all->mode == TL_WRITE_THROUGH_OFF)
    return;
  for (unsigned p = 0; p < all->n_pools; p++) {
    struct import *import = &self.machine->imports[p];

    if (import->place != TL_POOL_HERE)
      complete = false;
    else if (slog_online (&import->slogs))
      sim_violate (sim, "W1: %s serves from a single RAM", self.machine->name);
  }
  if (complete && !tl_view_marked (&sim->arbiter.view))
    sim_violate (sim, "W1: %s serves before the mark", self.machine->name);
}

/* T4: the attempt may hang in a suspended pool from now on, and the watcher may
 * have seen nothing of the import.
 */
static void
check_import_known (struct sim *sim, const struct tl_pool_facts *pool)
{
  if (sim->machines.phase == PHASE_ROW && pool->progress.usable &&
      !machine_has_record (RECORD_SERIAL, pool->guid))
    sim_violate (sim, "T4: %s does not record its import", self.machine->name);
}

static void
count (struct sim *sim, struct tl_decision next)
{
  if (next.reason == TL_BECAUSE_ONLY_COPY)
    sim_count (sim, T_RESETS_WITHHELD);
  if (next.reason == TL_BECAUSE_PEER_HAS_ONLY_COPY ||
      next.reason == TL_BECAUSE_OTHER_UNDECIDED)
    sim_count (sim, T_POWER_OFFS_WITHHELD);
  if (next.step == TL_STEP_GIVE_BACK || next.step == TL_STEP_HOLD)
    sim_count (sim, next.step == TL_STEP_HOLD ? T_HOLDS : T_GIVE_BACKS);
  if (next.reason == TL_BECAUSE_PEER_HAS_POOL)
    sim_count (sim, T_PEER_HAS_POOL);
  if (next.step == TL_STEP_IMPORT_FORCED && !sim->takeover &&
      self.process->options.program == PROGRAM_FAILOVER &&
      !self.process->options.fenced && !self.process->options.fence)
    sim_count (sim, T_PEER_LACKS_POOL);
  if (next.step != TL_STEP_MOVE)
    return;
  sim->machines.moves++;
  sim_count (sim, next.reason == TL_BECAUSE_LINK_DOWN       ? T_LINK_MOVES
                  : next.reason == TL_BECAUSE_SERVICE_FAILS ? T_SERVICE_MOVES
                                                            : T_HAND_BACKS);
}

static void
overhear (struct sim *sim, struct process *process, const struct tl_takeover *t,
          struct tl_decision next)
{
  if (process->decision.step == TL_STEP_IMPORT_FORCED && !t->task.dry_run &&
      process->decision.pool < t->n_pools)
    check_import_known (sim, &t->pools[process->decision.pool]);
  if (next.step != process->decision.step ||
      next.reason != process->decision.reason) {
    TRACE (sim, "%s: [%d] decides on step %d, %s (%s)", self.machine->name,
           process->id, next.step, tl_step_word (next.step),
           tl_reason_word (next.reason));
    count (sim, next);
  }
  process->decision = next;
  process->withholds = false;
  process->looked = process->node_read;
  if (process->kind == P_WATCHER) {
    self.machine->reason = next.reason;
  } else if (next.step > TL_STEP_REFUSE) {
    if (process->decisions++ == 0)
      sim_count (sim, T_ATTEMPTS);
    if (process->decisions > STEPS_MAX)
      sim_violate (sim, "an attempt of %s does not end", self.machine->name);
  }
  if (t->task.dry_run)
    return;
  if (next.reason >= TL_BECAUSE_NFS_HANGS)
    hangs_check_decision (sim, process, next);
  else if (next.step == TL_STEP_RESET)
    check_reset (sim, process, next.reason);
  if (next.step == TL_STEP_ACCEPT_LOSS ||
      next.step == TL_STEP_ACCEPT_LOSS_FENCED)
    files_give_up (sim, self.machine);
  if (next.step == TL_STEP_IMPORT || next.step == TL_STEP_IMPORT_FORCED)
    mistakes_check_import (sim, process, t->pools[next.pool].guid);
  brake_overhear (sim, process, next);
  truthful_check (sim, process, next);
  needed_check (sim, process, next);
  obedient_check (sim, process, next);
  maintenance_check (sim, process, t, next);
  if (next.step == TL_STEP_SERVE)
    check_service (sim, t);
  check_fence (sim, t, next);
}

void
decisions_check_stop (void)
{
  if (self.process->withholds)
    sim_violate (self.sim, "%s stops serving after a failed assertion",
                 self.machine->name);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
struct tl_decision __real_tl_takeover_next (const struct tl_takeover *t);
const char *__real_tl_takeover_check (const struct tl_takeover *t,
                                      struct tl_decision next);

struct tl_decision
__wrap_tl_takeover_next (const struct tl_takeover *t)
{
  struct tl_decision next = __real_tl_takeover_next (t);
  const char *assertion = __real_tl_takeover_check (t, next);

  if (assertion)
    sim_violate (self.sim, "the assertion %s fails for step %d", assertion,
                 next.step);
  if (self.process)
    overhear (self.sim, self.process, t, next);
  if (self.process && self.sim->violated)
    process_sleep (0); /* the seed ends */
  return next;
}

/* In the storms of some seeds, assertions fail as if the agent had a bug. */
const char *
__wrap_tl_takeover_check (const struct tl_takeover *t, struct tl_decision next)
{
  bool risky = next.step == TL_STEP_IMPORT_FORCED ||
               next.step == TL_STEP_RESET || next.step == TL_STEP_WITHDRAW ||
               next.step == TL_STEP_EXPORT || next.step == TL_STEP_SWITCHOVER;

  if (self.sim->seed % 16 != 9 || t->task.dry_run || !risky ||
      !process_fails (30))
    return __real_tl_takeover_check (t, next);
  self.process->withholds = true;
  return "a fault of the simulator";
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
