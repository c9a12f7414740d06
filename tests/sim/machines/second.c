/* A second volume on the same machines, for T5, T15 and F6.  It has no core:
 * only where its copies are, and what each of its nodes believes.
 */
#include "machines.h"

static void
fill (struct second *second)
{
  second->filled_at = 0;
  for (unsigned m = 0; m < NODES; m++) {
    second->of[m].copy = second->of[m].member = second->of[m].paired = true;
    second->of[m].alone = false;
  }
}

void
second_reset (struct sim *sim)
{
  struct second *second = &sim->machines.second;

  second->there = rng_percent (&sim->rng, 40);
  second->first = rng_percent (&sim->rng, 50);
  second->primary = (int)rng_below (&sim->rng, NODES);
  fill (second);
}

void
second_lose (struct sim *sim, int m)
{
  struct second *second = &sim->machines.second;

  second->of[m].agent = (struct second_agent){0};
  second->of[m].copy = second->of[m].member = false;
  second->of[m].alone = second->of[m].paired = false;
  second->filled_at = 0;
}

static bool
runs (const struct sim *sim, int m)
{
  return machine_runs (sim, &sim->machines.of[m]) &&
         sim->machines.second.of[m].silent_until <= sim->now;
}

/* The first node that asks continues alone. */
static void
ask_arbiter (struct sim *sim, int m)
{
  struct second *second = &sim->machines.second;

  if (sim->arbiter.down_until > sim->now ||
      sim->arbiter.cut_until[m] > sim->now || second->of[m].alone)
    return;
  second->of[m].member = second->of[m].alone = second->of[m].copy;
  if (!second->of[m].copy)
    return;
  TRACE (sim, "%s: has the second volume alone", sim->nodes[m].name);
  second->of[!m].copy = false;
  second->primary = m;
}

static void
connected (struct sim *sim)
{
  struct second *second = &sim->machines.second;
  bool both = second->of[0].copy && second->of[1].copy;

  for (int m = 0; m < NODES; m++) {
    second_hear (sim, m);
    second->of[m].heard = sim->now;
    second->of[m].member = second->of[m].copy;
    second->of[m].paired = both;
    if (!both)
      ask_arbiter (sim, m);
  }
  /* If both copies are lost, an operator creates the volume again. */
  if (!both && second->filled_at == 0)
    second->filled_at = sim->now + rng_below (&sim->rng, 4 * DEADLINE);
  else if (!both && second->filled_at <= sim->now)
    fill (second);
}

void
second_tick (struct sim *sim)
{
  struct second *second = &sim->machines.second;

  if (!second->there)
    return;
  for (int m = 0; m < NODES; m++)
    if (!runs (sim, m) || !second->of[m].paired)
      second->degraded_at = sim->now;
  for (unsigned m = 0; m < NODES; m++)
    second_act (sim, &sim->machines.of[m]);
  if (runs (sim, 0) && runs (sim, 1) &&
      sim->network.down_until[0] <= sim->now &&
      sim->network.down_until[1] <= sim->now) {
    connected (sim);
    return;
  }
  second->filled_at = 0;
  for (int m = 0; m < NODES; m++) {
    uint64_t silence = sim->now - second->of[m].heard;

    if (runs (sim, m) && silence > (second->primary == m ? 1 : 2) * DEADLINE)
      ask_arbiter (sim, m);
  }
}

/* It has two copies, and gives neither machine a reason to reset. */
bool
second_is_well (const struct sim *sim)
{
  const struct second *second = &sim->machines.second;

  for (int m = 0; m < NODES && second->there; m++)
    if (!second->of[m].paired || second->of[m].silent_until > sim->now ||
        second->of[m].agent.fenced || second->of[m].agent.ails_since)
      return false;
  return true;
}

/* Does the node not answer, or believe in a copy that it no longer has? */
bool
second_is_unaware (const struct sim *sim, int m)
{
  const struct second *second = &sim->machines.second;

  return second->of[m].silent_until > sim->now ||
         (second->of[m].member && !second->of[m].copy);
}

void
second_facts (const struct sim *sim, int m, struct tl_node_facts *facts)
{
  const struct second *second = &sim->machines.second;
  bool paired =
      second->of[m].paired && sim->now - second->of[m].heard < DEADLINE;
  bool primary = second->of[m].alone || second->primary == m;

  *facts = (struct tl_node_facts){.presence = TL_NODE_SILENT};
  if (second->of[m].silent_until > sim->now)
    return;
  facts->presence = TL_NODE_ANSWERS;
  facts->rival = second->of[m].agent.heard;
  facts->rival.age = (sim->now - second->of[m].agent.heard_at) / MS;
  facts->rival.current = facts->rival.age < DEADLINE / MS;
  facts->since_peer = sim->now - second->of[m].heard;
  facts->view = 1;
  facts->arbiter = true;
  facts->policy = TL_POLICY_ARBITER;
  facts->disk = TL_DISK_OUTDATED;
  if (!second->of[m].member)
    return;
  facts->role = primary ? TL_PRIMARY : TL_SECONDARY;
  facts->disk = primary || paired ? TL_DISK_UPTODATE : TL_DISK_CONSISTENT;
  facts->copies = paired ? 2 : 1;
  facts->connected = paired;
  facts->peer_role = paired && !primary ? TL_PRIMARY : TL_SECONDARY;
  facts->peer_disk = paired ? TL_DISK_UPTODATE : TL_DISK_UNKNOWN;
  facts->suspended = primary && !paired && !second->of[m].alone;
  facts->may_promote_unknown = !primary && !paired;
}
