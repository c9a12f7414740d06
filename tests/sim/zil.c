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
  struct rng *rng = &zil->rng;

  *zil = (struct zil){.wanted = zil->wanted};
  if (!zil->wanted)
    return;
  rng_seed (rng, sim->seed ^ 0x7a696c);
  zil->content = rng_percent (rng, 85) ? TL_CONTENT_ZFS : TL_CONTENT_UNKNOWN;
  for (int i = 0; i < NODES; i++)
    if (sim->auto_promote && sim->policy == TL_POLICY_ARBITER &&
        (sim->machines.files || rng_percent (rng, 50)))
      zil->automation[i] = TL_AUTOMATION_TAKEOVER;
    else if (sim->auto_promote || rng_percent (rng, 50))
      zil->automation[i] =
          rng_percent (rng, 50) ? TL_AUTOMATION_POSSIBLE : TL_AUTOMATION_POOLS;
  zil->explicit_error = sim->policy == TL_POLICY_ERROR &&
                        (sim->with_arbiter || rng_percent (rng, 15));
  zil->spool_freezes = rng_percent (rng, 50);
}

void
zil_start (struct sim *sim, struct node *node)
{
  struct zil *zil = &sim->zil;
  struct chain *chain = &zil->of[node->index];
  struct tl_hold_facts facts = {.content = zil->content,
                                .own = zil->automation[node->index],
                                .peer = zil->automation[!node->index],
                                .explicit_error = zil->explicit_error,
                                .spool_freezes = zil->spool_freezes};

  if (!zil->wanted)
    return;
  if (facts.peer == TL_AUTOMATION_POSSIBLE && rng_percent (&zil->rng, 30))
    facts.peer = TL_AUTOMATION_UNKNOWN; /* its report never comes */
  tl_core_hold_facts (node->core, &facts);
  chain->spool_failed = chain->epoch = 0;
}

/* ---- What the manual promises ---- */

static bool
either_has (const struct zil *zil, enum tl_automation least)
{
  return zil->automation[0] >= least || zil->automation[1] >= least;
}

static bool
has_takeover (const struct sim *sim, const struct node *node)
{
  return sim->zil.automation[node->index] == TL_AUTOMATION_TAKEOVER;
}

static bool
freezes (const struct sim *sim, const struct node *node)
{
  return sim->zil.spool_freezes && node->uses.core.spool_required;
}

static bool
is_covered (const struct sim *sim, const struct node *node)
{
  const struct zil *zil = &sim->zil;
  const struct tl_change *uses = &node->uses.core;

  if (zil->explicit_error)
    return false;
  if (freezes (sim, node) || either_has (zil, TL_AUTOMATION_POOLS))
    return true;
  return zil->content == TL_CONTENT_ZFS &&
         (either_has (zil, TL_AUTOMATION_POSSIBLE) ||
          uses->policy == TL_POLICY_FREEZE ||
          (uses->spool_required && uses->spool_lag == 0));
}

bool
zil_may_wait (const struct sim *sim, const struct node *node)
{
  return is_covered (sim, node) || freezes (sim, node);
}

/* May NODE's log fail now, whatever the request? */
static bool
is_excepted (struct sim *sim, struct node *node)
{
  const struct tl_status *s = node_status (sim, node);

  if (!is_covered (sim, node))
    return true;
  if (has_takeover (sim, node) || freezes (sim, node) || s->peer_known)
    return false;
  return s->role == TL_PRIMARY &&
         (s->view.n_members == 1 ||
          (s->peer_stopped && node->uses.core.policy == TL_POLICY_ERROR));
}

static bool
was_disconnected (const struct sim *sim, const struct node *node)
{
  return sim->zil.of[node->index].disconnects && !has_takeover (sim, node);
}

/* May a node that refuses a request say so? */
static bool
may_refuse (struct sim *sim, struct node *node)
{
  const struct tl_status *s = node_status (sim, node);

  if (was_disconnected (sim, node))
    return true;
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

  return was_disconnected (sim, node) ||
         (node->uses.core.spool_required && !freezes (sim, node) &&
          since != 0 && now >= since + node->uses.core.deadline);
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
                   !is_excepted (sim, node) &&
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
           !tl_hold_waits (tl_core_hold (node->core)))
    break_chain (sim, node,
                 !is_excepted (sim, node) && !was_disconnected (sim, node));
}
