/* G2 for the pool.  As in module/zfs/zil.c of OpenZFS, each log block names the
 * next, and a replay stops at a block that has failed.  Writers that come after
 * the failure are acknowledged all the same, and are safe only once the next
 * transaction group is on disk.
 *
 * The core decides which requests fail.  Which of them may fail is taken from
 * rule T11 of twinlog-agent(7), without asking the core's rule.
 */
#include "sim.h"

#include "core/node_facts.h"

#include <errno.h>
#include <string.h>

void
zil_reset (struct sim *sim)
{
  struct zil *zil = &sim->zil;

  *zil = (struct zil){.wanted = zil->wanted};
  rng_seed (&zil->rng, sim->seed ^ 0x7a696c);
}

void
zil_start (struct sim *sim, struct node *node)
{
  struct chain *chain = &sim->zil.of[node->index];

  chain->spool_failed = chain->epoch = 0;
}

/* ---- What the manual promises ---- */

/* May NODE's log fail now, whatever the request? */
static bool
was_typed (const struct sim *sim, const struct node *node)
{
  return node->uses.core.policy == TL_POLICY_ERROR ||
         (sim->zil.of[node->index].disconnects && !sim->takeover);
}

/* May a node that refuses a request say so? */
static bool
may_refuse (struct sim *sim, struct node *node)
{
  const struct tl_status *s = node_status (sim, node);

  if (node->stopping)
    return false;
  return (s->role == TL_PRIMARY && !s->suspended) ||
         (s->view.n_members == 1 && !strcmp (s->view.primary, node->name)) ||
         (s->peer_known && s->peer_role != TL_PRIMARY &&
          s->peer_disk <= TL_DISK_OUTDATED);
}

/* on-spool-failure=error, for a failure that has lasted. */
static bool
may_fail (struct sim *sim, struct node *node, uint64_t now)
{
  uint64_t since = sim->zil.of[node->index].spool_failed;

  return node->uses.core.spool_required && !node->uses.core.spool_freezes &&
         since != 0 && now >= since + node->uses.core.deadline;
}

/* ---- The chain ---- */

static void
break_chain (struct sim *sim, struct node *node, bool promised)
{
  struct chain *chain = &sim->zil.of[node->index];

  if (chain->broken_at == 0 || sim->now >= chain->txg_at) {
    TRACE (sim, "zil: a log block fails on %s", node->name);
    sim_count (sim, T_ZIL_HOLES);
    chain->broken_at = sim->now;
    chain->promised = false;
    chain->txg_at =
        sim->now + rng_between (&sim->zil.rng, 1, 8) * sim->deadline;
  }
  chain->promised = chain->promised || promised;
}

/* The pool leaves NODE's machine without an export, and its log is replayed. */
static void
replay (struct sim *sim, struct node *node, const char *after)
{
  struct chain *chain = &sim->zil.of[node->index];
  uint64_t writers = (sim->now - chain->broken_at) / MS; /* one comes each */

  if (chain->broken_at != 0 && sim->now < chain->txg_at && writers > 0) {
    if (chain->promised)
      sim_violate (sim,
                   "G2: after %s the pool of %s lacks %llu acknowledged "
                   "writes, which came after a failed log block",
                   after, node->name, (unsigned long long)writers);
    sim_count (sim, T_ZIL_LOSSES);
  }
  chain->broken_at = 0;
}

void
zil_after_step (struct sim *sim, struct node *node,
                const struct tl_event *event)
{
  struct chain *chain = &sim->zil.of[node->index];
  const struct tl_status *s;

  if (!sim->zil.wanted)
    return;
  s = node_status (sim, node);
  if (chain->epoch != tl_core_epoch (node->core))
    chain->disconnects = false;
  chain->epoch = tl_core_epoch (node->core);
  if (event->type == TL_EV_COMMAND && (event->command.flags & TL_DISCONNECT))
    chain->disconnects = true;

  for (const struct tl_request *r = sim->update.done; r; r = r->next)
    if (r->error == ESHUTDOWN && tl_core_withholds (node->core, event->now))
      sim_count (sim, T_ZIL_WITHHELD);
    else if (r->error != 0 && r->op == TL_OP_WRITE &&
             ((const struct op *)r)->client >= 0)
      break_chain (sim, node,
                   !was_typed (sim, node) &&
                       !(r->error == EIO ? may_fail (sim, node, event->now)
                                         : may_refuse (sim, node)));

  if (s->spool != TL_SPOOL_FAILED && s->peer_spool != TL_SPOOL_FAILED)
    chain->spool_failed = 0;
  else if (chain->spool_failed == 0)
    chain->spool_failed = event->now;
  /* A fence takes its time. */
  if (s->role == TL_PRIMARY && !s->suspended && rng_percent (&sim->zil.rng, 5))
    replay (sim, node_other (sim, node), "a takeover");
  node->status_valid = false; /* the step's actions are still to come */
}

/* If the machine survives, its device follows the node's last verdict. */
void
zil_node_died (struct sim *sim, struct node *node, bool ram_lost)
{
  if (!sim->zil.wanted)
    return;
  if (ram_lost && rng_percent (&sim->zil.rng, 50))
    replay (sim, node, "a crash");
  else if (node_primary (sim, node) && clients_attached (sim, node) > 0 &&
           tl_core_hold (node->core) != TL_WAITS)
    break_chain (sim, node, !was_typed (sim, node));
}
