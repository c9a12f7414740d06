/* The agent of the second volume.  It imports its pool at once, and resets its
 * machine when the core says so: after a fence, a hang or the loss of its
 * disks. It sees the first volume's real node, with the real agent's reports.
 */
#include "machines.h"

void
second_strike (struct sim *sim, struct machine *machine)
{
  struct second_agent *agent = &sim->machines.second.of[machine->index].agent;

  if (!agent->has_pool || agent->ails_since)
    return;
  TRACE (sim, "fault: the second volume's pool fails on %s", machine->name);
  agent->ails_since = sim->now;
  agent->hangs = rng_percent (&sim->rng, 30);
}

/* A planned move, which takes no time. */
void
second_move (struct sim *sim, int to)
{
  struct second *second = &sim->machines.second;

  second->primary = to;
  second->of[!to].agent.has_pool = false;
}

static uint64_t
ails_for (const struct sim *sim, const struct second_agent *agent)
{
  return agent->ails_since && agent->ails_since < sim->now
             ? sim->now - agent->ails_since
             : 0;
}

void
second_hear (struct sim *sim, int m)
{
  struct second_agent *own = &sim->machines.second.of[m].agent;
  const struct second_agent *peer = &sim->machines.second.of[!m].agent;

  if (own->heard_at + 2 * SECOND > sim->now && rng_percent (&sim->rng, 50))
    return;
  own->heard = (struct tl_rival){
      .has_pool = peer->has_pool,
      .hangs = peer->hangs && ails_for (sim, peer) >= 10 * SECOND,
      .announced = peer->reset != 0,
      .uptime = machine_up_for (sim, &sim->machines.of[!m]) / MS,
      .first = sim->machines.second.first};
  own->heard_at = sim->now;
  own->peer_reset = peer->reset;
  own->peer_seen = peer->peer_reset;
}

static struct tl_node_facts
first_volume (struct sim *sim, const struct machine *machine)
{
  struct node_status status = {0};
  struct tl_node_facts facts;

  node_status_clear (&status);
  status.fence = sim->machines.fence;
  facts_of_node (sim, machine, &status.facts);
  facts = status.facts;
  if (facts.presence != TL_NODE_ANSWERS)
    return facts;
  reports_show (sim, machine, &status);
  node_status_as_other (&status, !sim->machines.second.first, &facts);
  node_status_clear (&status);
  return facts;
}

static struct tl_decision
decide (struct sim *sim, const struct machine *machine)
{
  const struct second_agent *agent =
      &sim->machines.second.of[machine->index].agent;
  const struct tl_node_facts first = first_volume (sim, machine);
  uint64_t time = ails_for (sim, agent);
  struct tl_leaf disk = {.needed = 1,
                         .read = true,
                         .keys.holder =
                             agent->fenced ? TL_HOLDER_PEER : TL_HOLDER_SELF};
  struct tl_pool_facts pool = {.guid = 1,
                               .place = TL_POOL_HERE,
                               .identified = true,
                               .suspended = time && !agent->hangs,
                               .leaves = &disk,
                               .n_leaves = 1};
  struct tl_takeover t = {
      .fence = TL_FENCE_RESERVATION,
      .others = &first,
      .n_others = 1,
      .pools = &pool,
      .n_pools = 1,
      .peer = {.report =
                   {.view = 1,
                    .failed = TL_NO,
                    .seen = agent->peer_seen,
                    .has_step = true,
                    .uptime = agent->heard.uptime,
                    .n_pools = 1,
                    .pools = {{.guid = 1, .place = TL_POOL_AWAY, .vdevs = 1}}},
               .age = (sim->now - agent->heard_at) / MS,
               .takes_over = true,
               .ready_for_crash = agent->heard.has_pool ? TL_NO : TL_YES,
               .reads_disks = TL_YES},
      .memory.reset = agent->reset,
      .derived.since_reset = NEVER,
      .derived.lost_for = agent->hangs ? 0 : time / MS,
      .derived.hang = {.moves = true,
                       .timeout = TL_HANG_TIMEOUT,
                       .pool_for = agent->hangs ? time / MS : 0,
                       .better_for = time / MS}};

  second_facts (sim, machine->index, &t.node);
  t.peer.current = t.node.connected;
  return tl_takeover_next (&t);
}

/* As in the real agent, some time passes between a decision and its reset. */
void
second_act (struct sim *sim, struct machine *machine)
{
  struct second *second = &sim->machines.second;
  int m = machine->index;
  struct second_agent *agent = &second->of[m].agent;
  struct second_agent *peer = &second->of[!m].agent;
  struct process as = {.looked = agent->decided_at};
  enum tl_step step = TL_STEP_NOTHING;

  if (!machine_runs (sim, machine) || sim->machines.fence == TL_FENCE_OFF)
    return;
  if (agent->decided_at) {
    as.spooled[m] = agent->spooled;
    sim_count (sim, T_RESETS_SECOND);
    guard_reset (sim, machine, &as);
    machine_off (sim, machine, "resets itself for the second volume");
    return;
  }
  if (!agent->has_pool && second->primary == m && second->of[m].copy) {
    agent->has_pool = true;
    peer->fenced = peer->has_pool;
  }
  if (agent->fenced || agent->ails_since)
    step = decide (sim, machine).step;
  if (step < TL_STEP_ANNOUNCE_RESET)
    agent->reset = 0;
  else if (step == TL_STEP_ANNOUNCE_RESET && !agent->reset)
    agent->reset = ++sim->machines.serial;
  if (step != TL_STEP_RESET)
    return;
  agent->decided_at = sim->now;
  agent->spooled = sim->machines.only_since[FIRST][m] != NEVER &&
                   guard_spooled (sim, node_of (sim, machine));
}
