/* T16.  Some seeds end with a round of outages in which the administrator also
 * types twinlog maintenance.  An agent that has learnt of the last order obeys
 * it, across restarts and reboots, for exactly as long as it lasts.
 */
#include "service.h"
#include "status/report.h"

#define EVERY (80 * SECOND)  /* a new order, on average */
#define SLACK (5 * SECOND)   /* a report's way, and the rounding of a record */
#define LEARNS (30 * SECOND) /* an agent with a connection */
#define HANGS (100 * SECOND) /* long enough for a reset */
#define ENDS_EARLY (30 * SECOND) /* every order, before the round */

static uint64_t
reported_number (const struct machine *machine)
{
  return decimal_in (reports_own (machine, "maintenance-order"), "number");
}

/* It draws nothing unless it begins, and no other round follows it. */
bool
maintenance_begin (struct sim *sim)
{
  struct machines *all = &sim->machines;

  if (sim->seed % 4 != 0 || all->order.round || !outages_begin (sim))
    return false;
  all->order.round = true;
  all->rounds = all->resets = 0;
  return true;
}

static void
type (struct sim *sim, struct machine *machine)
{
  struct order *order = &sim->machines.order;
  struct connection *c = &systems[machine->index].connections[REQUESTS_MAX - 1];
  uint64_t most = sim->machines.phase_until - ENDS_EARLY - sim->now;
  uint64_t time = order->ends_at > sim->now && rng_percent (&sim->rng, 50)
                      ? 0
                      : rng_between (&sim->rng, SECOND, most);

  if (!machine_runs (sim, machine) || !systems[machine->index].watcher ||
      c->request.id || ailment_of (sim, machine) != WELL)
    return;
  TRACE (sim, "operator: twinlog maintenance %.0fs on %s",
         (double)time / SECOND, machine->name);
  *c = (struct connection){.request = {++sim->machines.serial,
                                       REQUEST_MAINTENANCE, 0,
                                       (uint32_t)(time / SECOND)},
                           .replies = json_array ()};
  *order = (struct order){.round = true, .typed_on = machine};
}

/* Without a reply, nobody knows which order is the last. */
static void
await_reply (struct sim *sim, struct order *order)
{
  struct connection *c =
      &systems[order->typed_on->index].connections[REQUESTS_MAX - 1];

  if (!c->closed)
    return;
  order->number = decimal_in (json_array_get (c->replies, 0), "number");
  order->ends_at = sim->now + c->request.seconds * SECOND;
  order->quiet_until = sim->now + SLACK;
  order->typed_on = NULL;
  *c = (struct connection){0};
  if (order->number)
    sim_count (sim, T_MAINTENANCE_ORDERS);
}

static void
check_agent (struct sim *sim, struct order *order, struct machine *machine)
{
  const struct system *system = &systems[machine->index];
  const struct machine *peer = machine_peer (sim, machine);
  struct node *node = node_of (sim, machine);
  bool lasts = reports_own (machine, "maintenance") != NULL;
  bool reports = system->own.json && system->own.made + SLACK > sim->now;
  unsigned m = (unsigned)machine->index;

  if (reports && order->knows[m] &&
      (reported_number (machine) != order->number ||
       (!lasts && sim->now + SLACK < order->ends_at)))
    sim_violate (sim, "T16: %s forgets the last order", machine->name);
  order->knows[m] |= reported_number (machine) == order->number;
  if (reports && order->knows[m] && lasts &&
      system->own.made > order->ends_at + SLACK)
    sim_violate (sim, "T16: maintenance does not end on %s", machine->name);
  if (order->knows[m] || !reports || !node->alive ||
      !node_connected (sim, node) || reported_number (peer) != order->number)
    order->unaware_for[m] = 0;
  else if ((order->unaware_for[m] += TICK) > LEARNS)
    sim_violate (sim, "T16: %s does not learn of the order", machine->name);
}

/* The hang ends before the order does, since hangs.c judges the others. */
static void
hang (struct sim *sim, struct order *order, struct machine *machine)
{
  if (!order->knows[0] || !order->knows[1] || rounds_server (sim) != machine ||
      sim->now + HANGS + SLACK > order->ends_at)
    return;
  TRACE (sim, "fault: %s hangs during maintenance", machine->name);
  machine->condition.ailment =
      rng_percent (&sim->rng, 50) ? POOL_HANGS : SYSTEM_HANGS;
  machine->condition.until = order->quiet_until = sim->now + HANGS;
  machine->condition.older += HOUR;
}

void
maintenance_tick (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct order *order = &all->order;
  struct machine *machine;

  if (!order->round)
    return;
  if (order->typed_on)
    await_reply (sim, order);
  for (machine = all->of; machine < all->of + NODES; machine++) {
    uint64_t until = (order->typed_on ? sim->now : order->ends_at) + SLACK;

    if (order->number)
      check_agent (sim, order, machine);
    if (order->knows[machine->index] || until > machine->maintained_until)
      machine->maintained_until = until;
  }
  if (all->phase != PHASE_OUTAGES || order->typed_on ||
      sim->now < order->quiet_until ||
      sim->now + 2 * ENDS_EARLY > all->phase_until)
    return;
  machine = &all->of[rng_below (&sim->rng, NODES)];
  if (!order->number || rng_below (&sim->rng, EVERY / TICK) == 0)
    type (sim, machine);
  else if (rng_below (&sim->rng, 2 * EVERY / TICK) == 0)
    hang (sim, order, machine);
}

/* Pools that cannot be served leave, and a machine without the role resets. */
void
maintenance_check (struct sim *sim, const struct process *process,
                   const struct tl_takeover *t, struct tl_decision next)
{
  const struct order *order = &sim->machines.order;
  bool suspended = next.step == TL_STEP_MOVE
                       ? next.reason != TL_BECAUSE_CANNOT_SERVE
                       : next.step == TL_STEP_RESET &&
                             !peer_serves (&t->node) &&
                             !tl_takeover_reset_is_forced (next.reason) &&
                             !(next.reason == TL_BECAUSE_DISKS_LOST &&
                               process->machine->stopping);

  if (suspended && order->knows[process->machine->index] &&
      sim->now < order->ends_at)
    sim_violate (sim, "T16: %s decides to %s (%s) during maintenance",
                 process->machine->name, tl_step_word (next.step),
                 tl_reason_word (next.reason));
}
