/* What a process sends to the shared disks: a scan of their labels, and
 * reservation commands, each of which is an event of its own.
 */
#include "machines.h"

#define DISK_LIMIT (2 * SECOND)
#define TIMED_OUT 0x100u /* in H_DISK, beside pool and disk: it has arrived */

void
step_scan (struct sim *sim, struct machine *machine, struct process *process,
           unsigned p)
{
  const struct pool *pool = &sim->machines.pools[p];
  struct tl_pool_facts *facts = &process->pools[p];
  unsigned found = shelf_answering (sim, pool, machine->index);
  const struct shared_disk *newest;

  /* A watcher that has lost all disks keeps asking those that it knew. */
  if (process->facts.goal == TL_GOAL_WATCH)
    found = machine->scanned[p] = found ?: machine->scanned[p];
  newest = zfs_newest (pool, found);
  observe_labels (sim, process, p, newest);
  facts->n_leaves = newest ? pool->n : 0;
  facts->label = !newest                     ? TL_LABEL_UNKNOWN
                 : newest->host == NO_HOLDER ? TL_LABEL_EXPORTED
                                             : TL_LABEL_ACTIVE;
  for (unsigned d = 0; d < facts->n_leaves; d++)
    facts->leaves[d] = (struct tl_leaf){
        .vdev = pool->disks[d].vdev,
        .child = pool->disks[d].child,
        .needed = pool->disks[d].needed,
        .found = found >> d & 1,
    };
}

unsigned
used_disks (const struct process *process)
{
  const struct tl_pool_facts *pool = &process->pools[process->decision.pool];
  unsigned disks = 0;

  for (unsigned d = 0; d < pool->n_leaves; d++)
    if (tl_takeover_uses (&process->facts, process->decision, &pool->leaves[d]))
      disks |= 1u << d;
  return disks;
}

bool
step_send (struct sim *sim, struct machine *machine, struct process *process,
           unsigned p)
{
  unsigned disks = used_disks (process);

  for (unsigned d = 0; d < LEAVES; d++) {
    process->results[d] = TL_RESULT_FAILED;
    if (!(disks >> d & 1))
      continue;
    process->waiting++;
    machine_at (sim, machine, rng_below (&sim->rng, SECOND / 4), H_DISK,
                (unsigned)(process - machine->processes), p << 4 | d,
                process->serial);
  }
  return disks != 0;
}

/* A command that is reported as failed may have been carried out before. */
void
step_disk (struct sim *sim, struct machine *machine, struct process *process,
           unsigned detail)
{
  unsigned p = detail >> 4 & 0xf, d = detail & 0xf;
  struct shared_disk *disk = &sim->machines.pools[p].disks[d];
  struct tl_leaf *leaf = &process->leaves[p][d];
  enum tl_step step = process->decision.step;
  bool reads = step == TL_STEP_READ_KEYS;
  bool watches = process->facts.goal == TL_GOAL_WATCH && reads;
  uint64_t serial = process->serial;

  if (!(detail & TIMED_OUT)) {
    bool lost = in_storm (sim) && rng_percent (&sim->rng, 2);
    bool answers = shelf_answers (sim, disk, machine->index) &&
                   machine->no_keys_until <= sim->now;
    enum tl_result result = TL_RESULT_FAILED;
    uint64_t takes = 0;

    if (answers && (!lost || rng_percent (&sim->rng, 50)))
      result = shelf_command (sim, disk, machine->index, step, &leaf->keys);
    if (step == TL_STEP_PREEMPT && result == TL_RESULT_DONE) {
      guard_preempted (sim, machine, process, p, d);
      takes = late_abort (sim, disk, machine->index);
    }
    if (!watches)
      TRACE (sim, "%s:   %s, disk %u.%u: result %d%s; holder %d, keys %d %d",
             machine->name, step_name (step), p, d, result,
             lost ? ", no answer" : "", disk->holder, disk->keys[0],
             disk->keys[1]);
    if (reads)
      leaf->read = answers && !lost;
    if (answers && !lost && takes < DISK_LIMIT)
      process->results[d] = result;
    else
      takes = DISK_LIMIT;
    if (takes > 0) {
      machine_at (sim, machine, takes, H_DISK,
                  (unsigned)(process - machine->processes), detail | TIMED_OUT,
                  serial);
      return;
    }
  }
  if (--process->waiting > 0) {
    /* Between the commands to two disks. */
    if (!watches && rng_percent (&sim->rng, 30))
      storm_aim (sim, machine, process);
  } else if (watches) {
    agent_decide (sim, machine, process);
  } else {
    agent_done (sim, machine, process, TL_RESULT_DONE);
  }
}
