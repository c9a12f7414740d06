/* Which clients are served?  This looks at cables, kernels and keys, and never
 * at the facts of an agent.
 */
#include "service.h"

#define FLAP (40 * SECOND) /* the period of a loose cable ... */
#define HOLDS (5 * SECOND) /* ... and the part of it with a carrier */

bool
link_is_up (const struct sim *sim, const struct machine *machine, unsigned link)
{
  const struct cable *cable = &machine->links[link];

  return cable->down_until <= sim->now ||
         (cable->loose && sim->now % FLAP < HOLDS);
}

unsigned
links_up (const struct sim *sim, const struct machine *machine)
{
  unsigned links = 0;

  for (unsigned link = 0; link < sim->machines.n_links; link++)
    links |= (unsigned)link_is_up (sim, machine, link) << link;
  return links;
}

bool
key_is_there (const struct sim *sim, const struct machine *machine)
{
  return machine->key_away_until <= sim->now;
}

bool
nfs_fails (const struct sim *sim, const struct machine *machine)
{
  return machine->outage_until > sim->now &&
         machine->outage.state != TL_SERVICE_UP;
}

bool
services_fail (const struct sim *sim, const struct machine *machine)
{
  for (enum service service = 0; service < SERVICES; service++)
    if (machine->keepers[service].stopped ||
        machine->keepers[service].lost_until > sim->now)
      return true;
  return nfs_fails (sim, machine);
}

unsigned
clients_of (const struct sim *sim, unsigned p, unsigned shares, unsigned links)
{
  const struct pool *pool = &sim->machines.pools[p];
  unsigned clients = 0;

  for (unsigned link = 0; link < sim->machines.n_links; link++)
    if (links >> link & 1)
      clients |= (shares & pool->shares & ~pool->withdrawn)
                 << SHARES * (p * LINKS + link);
  return clients;
}

unsigned
clients_expected (const struct sim *sim)
{
  unsigned clients = 0;

  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    clients |= clients_of (sim, p, ~0u, ~0u);
  return clients;
}

unsigned
clients_served (struct sim *sim, const struct machine *machine)
{
  unsigned clients = 0;

  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (rounds_serves (sim, machine, p) && !services_fail (sim, machine))
      clients |= clients_of (sim, p, machine->imports[p].exports,
                             links_up (sim, machine));
  return clients;
}

unsigned
clients_removed (const struct sim *sim, const struct machine *machine)
{
  unsigned clients = 0;

  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    clients |= clients_of (sim, p, machine->imports[p].removed, ~0u);
  return clients;
}

unsigned
clients_in_reach (const struct sim *sim, const struct machine *machine,
                  bool has_key)
{
  unsigned clients = 0;

  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    clients |= clients_of (
        sim, p, UNENCRYPTED | machine->imports[p].keys | (has_key ? KEYED : 0),
        links_up (sim, machine));
  return clients;
}
