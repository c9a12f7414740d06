/* W6: how an agent knows the pools of a volume that may be blank.  The
 * counterpart of server/agent/pools_marked.c.
 */
#include "files.h"

/* The watcher keeps MARKED on its disk, and follows a peer that serves. */
void
marked_observe (struct sim *sim, struct machine *machine,
                struct process *process)
{
  struct tl_takeover *facts = &process->facts;
  bool watches = facts->goal == TL_GOAL_WATCH;

  for (unsigned p = 0; p < facts->n_pools && watches; p++) {
    struct import *import = &machine->imports[p];

    if (facts->node.peer_role == TL_PRIMARY && facts->peer.current &&
        import->place == TL_POOL_AWAY)
      facts->pools[p].marked = machine->report.marked[p];
    if (facts->node.role == TL_PRIMARY && slog_online (&import->slogs))
      facts->pools[p].marked = false;
  }
  tl_takeover_note_mark (facts);
  for (unsigned p = 0; p < facts->n_pools && watches; p++)
    machine->marked[p] = facts->pools[p].marked;
}

/* A pool that neither a label nor a mark names stays unknown to the attempt. */
bool
marked_read_log (struct sim *sim, struct machine *machine,
                 struct process *process)
{
  enum tl_mark_kind mark = process->facts.node.mark.kind;

  if (mark != TL_MARK_LOST && !device_answers (sim, machine))
    return false;
  for (unsigned p = 0; p < sim->machines.n_pools; p++) {
    struct tl_pool_facts *pool = &process->pools[p];

    if (mark != TL_MARK_LOST)
      process->labels[p] = device_read (sim, machine, p, LOG_LABEL).slog;
    pool->settled = pool->place == TL_POOL_AWAY && !pool->marked &&
                    (mark != TL_MARK_NONE || process->labels[p] == 0);
    if (pool->settled)
      TRACE (sim, "%s: the attempt does not know pool %u", machine->name, p);
  }
  return true;
}
