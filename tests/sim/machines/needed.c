/* Needed: each move, reset and power-off has a cause that still holds, and
 * leaves no client worse off.  decisions.c and hangs.c check the causes of
 * resets.
 */
#include "service.h"

#define SEEN_IN (5 * SECOND)       /* a link, by the other machine */
#define INSPECTED_IN (90 * SECOND) /* a key */
#define EPISODE (150 * SECOND)     /* a fault that returns sooner has lasted */
#define LINK_WAIT (60 * SECOND)
#define SERVICE_WAIT (30 * SECOND)

static bool
is_recent (const struct sim *sim, uint64_t time)
{
  return time && sim->now < time + INSPECTED_IN;
}

/* No inspection shows that NFS or an import will fail there, and the last one
 * may be older than the loss of a key file, or than a typed key.
 */
static bool
seems_better (struct sim *sim, const struct machine *machine, unsigned served)
{
  const struct machine *peer = machine_peer (sim, machine);
  unsigned offered = clients_in_reach (sim, peer,
                                       key_is_there (sim, peer) ||
                                           is_recent (sim, peer->key_lost_at));

  if (is_recent (sim, sim->machines.typed_at))
    offered |= clients_of (sim, 0, TYPED, links_up (sim, peer));
  return (served & ~offered) == 0 && (offered & ~served) != 0;
}

/* What the administrator has unmounted or unshared is no cause for a move. */
static bool
has_only_mistakes (struct sim *sim, const struct machine *machine)
{
  return rounds_server (sim) == machine && !services_fail (sim, machine) &&
         links_up (sim, machine) == (1u << sim->machines.n_links) - 1 &&
         (clients_served (sim, machine) | clients_removed (sim, machine)) ==
             clients_expected (sim);
}

void
needed_tick (struct sim *sim, struct machine *machine)
{
  struct node *node = node_of (sim, machine);
  bool primary = node->alive && node_primary (sim, node);

  if (links_up (sim, machine) != (1u << sim->machines.n_links) - 1)
    machine->link_down_at = sim->now;
  for (unsigned p = 0; p < sim->machines.n_pools && primary; p++)
    if (sim->machines.pools[p].exported_by != machine)
      sim->machines.pools[p].exported_by = NULL;
  if (!clients_served (sim, machine))
    machine->unserved_at = sim->now;
  if (sim->now > machine->worse_at + EPISODE)
    machine->worse_for = 0;
  if (!primary || has_only_mistakes (sim, machine) ||
      !seems_better (
          sim, machine,
          guard_is_ailing (sim, machine) ? 0 : clients_served (sim, machine)))
    return;
  machine->worse_at = sim->now;
  machine->worse_for += TICK;
}

/* An agent cannot tell an operation that fails from one that only says so. */
static bool
is_calm (const struct sim *sim)
{
  enum phase phase = sim->machines.phase;

  return phase == PHASE_ROW || phase == PHASE_OUTAGES || phase == PHASE_SCENE;
}

static void
check_departure (struct sim *sim, const struct process *process,
                 struct tl_decision next)
{
  const struct machine *machine = process->machine;
  uint64_t wait = next.reason == TL_BECAUSE_LINK_DOWN       ? LINK_WAIT
                  : next.reason == TL_BECAUSE_SERVICE_FAILS ? SERVICE_WAIT
                                                            : 0;
  const char *word = tl_reason_word (next.reason);

  if (next.reason == TL_BECAUSE_LINK_DOWN &&
      machine->link_down_at + SECOND < process->looked)
    sim_violate (sim, "Needed: %s moves for a link that is up", machine->name);
  else if (!is_calm (sim))
    return;
  else if (next.reason == TL_BECAUSE_POOL_BUSY &&
           machine->unserved_at + SEEN_IN < process->looked)
    sim_violate (sim, "Needed: %s reboots, although it serves", machine->name);
  else if (machine->worse_at + SEEN_IN < process->looked)
    sim_violate (sim, "Needed: %s leaves (%s), and its peer is no better",
                 machine->name, word);
  else if (machine->worse_for + SEEN_IN + wait / 8 < wait)
    sim_violate (sim,
                 "Needed: %s moves (%s) to a peer that has been better for "
                 "only %.0f ms",
                 machine->name, word, (double)machine->worse_for / 1000);
}

void
needed_check (struct sim *sim, const struct process *process,
              struct tl_decision next)
{
  if (next.step == TL_STEP_POWER_OFF && is_calm (sim) &&
      !process->options.fence) {
    bool needed = false;

    for (unsigned p = 0; p < sim->machines.n_pools; p++)
      needed |= process->machine->imports[p].place == TL_POOL_AWAY &&
                sim->machines.pools[p].exported_by != process->machine;
    if (!needed)
      sim_violate (sim, "Needed: %s powers its peer off, for its own export",
                   process->machine->name);
  }
  if (process->kind == P_WATCHER && next.reason < TL_BECAUSE_NFS_HANGS &&
      (next.step == TL_STEP_MOVE ||
       (next.step == TL_STEP_RESET &&
        !tl_takeover_reset_is_forced (next.reason) &&
        node_primary (sim, node_of (sim, process->machine)))))
    check_departure (sim, process, next);
}
