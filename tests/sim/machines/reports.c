/* Each node holds its agent's report, passes it on, and judges both reports. */
#include "machines.h"
#include "status/report.h"

#define REPEAT (2500 * MS)

/* -1 unless the first pool is here. */
static int
count_spares (const json_t *report)
{
  const json_t *pool = json_array_get (json_object_get (report, "pools"), 0);

  return status_says (pool, "place", "here") &&
                 status_says (pool, "name", name_of (0))
             ? (int)json_array_size (json_object_get (pool, "spares"))
             : -1;
}

/* One such report is possible, if the role is lost during a turn. */
static bool
claims_turn (const json_t *report)
{
  return status_is_true (report, "quiet") && status_is_true (report, "tried");
}

void
reports_put (struct sim *sim, struct machine *machine, json_t *report)
{
  struct system *system = &systems[machine->index];

  if (system->own.connection == (uint64_t)self.process->id &&
      sim->machines.pools[0].n == LEAVES && count_spares (report) == 0 &&
      count_spares (system->own.json) > 0)
    sim_violate (sim, "F1: %s forgets a spare", machine->name);
  if (claims_turn (report) && claims_turn (system->own.json))
    sim_violate (sim, "T12: %s has not noticed the end of its turn",
                 machine->name);
  json_decref (system->own.json);
  system->own =
      (struct kept_report){report, sim->now, node_of (sim, machine)->life,
                           .connection = (uint64_t)self.process->id};
  system->report_due = 0;
  reports_tick (sim, machine);
}

const json_t *
reports_own (const struct machine *machine, const char *key)
{
  return json_object_get (systems[machine->index].own.json, key);
}

/* F10.  Once a second the node looks at its kernel's pools, and tells its peer.
 * Some nodes cannot see them.
 */
void
reports_tell_usage (struct sim *sim, struct machine *machine)
{
  struct usage *told = &systems[!machine->index].peer_usage;
  struct node *from = node_of (sim, machine), *to = node_other (sim, from);

  if (sim->machines.fence != TL_FENCE_OFF || sim->now < told->next_at ||
      !machine_runs (sim, machine) || !node_connected (sim, from) ||
      !node_connected (sim, to) || from->session != to->session ||
      from->frozen_until > sim->now ||
      sim->network.down_until[machine->index] > sim->now)
    return;
  *told = (struct usage){
      .life = to->life,
      .connection = to->status.connections,
      .next_at = sim->now + rng_between (&sim->rng, SECOND / 2, 2 * SECOND),
      .known = !in_storm (sim) || rng_percent (&sim->rng, 90)};
  for (unsigned p = 0; p < POOLS; p++)
    told->has[p] = machine->imports[p].place != TL_POOL_AWAY;
  told->has[0] |= machine->namesake_until > sim->now;
}

static void
show_usage (struct sim *sim, struct node *node, struct node_status *status)
{
  const struct usage *told = &systems[node->index].peer_usage;

  if (!told->known || !node_connected (sim, node) || told->life != node->life ||
      told->connection != node->status.connections)
    return;
  status->peer_pools = json_array ();
  for (unsigned p = 0; p < POOLS; p++)
    if (told->has[p])
      json_array_append_new (status->peer_pools, json_string (name_of (p)));
}

/* One report travels at a time, so they keep their order. */
void
reports_tick (struct sim *sim, struct machine *machine)
{
  struct machine *peer = machine_peer (sim, machine);
  struct system *system = &systems[machine->index];
  struct kept_report *coming = &systems[peer->index].coming;
  struct node *from = node_of (sim, machine), *to = node_other (sim, from);

  if (sim->now < system->report_due || coming->json || !system->own.json ||
      system->own.life != from->life || !node_connected (sim, from) ||
      !node_connected (sim, to) || from->frozen_until > sim->now ||
      sim->network.down_until[machine->index] > sim->now)
    return;
  *coming =
      (struct kept_report){json_incref (system->own.json), system->own.made,
                           to->life, .connection = to->status.connections};
  system->report_due = sim->now + REPEAT;
  machine_at (sim, peer, network_delay (sim), H_REPORT, 0, peer->boots);
}

static bool
is_current (struct sim *sim, struct node *node, const struct kept_report *kept)
{
  return node_connected (sim, node) && kept->life == node->life &&
         kept->connection == node->status.connections;
}

bool
reports_peer_lists (struct sim *sim, const struct machine *machine, unsigned p)
{
  const struct kept_report *kept = &systems[machine->index].peer;
  struct node *node = node_of (sim, machine);
  const json_t *pool;
  size_t i;

  json_array_foreach (json_object_get (kept->json, "pools"), i, pool)
    if (status_says (pool, "name", name_of (p)) &&
        status_says (pool, "place", "here"))
      return node->alive && is_current (sim, node, kept);
  return false;
}

void
reports_arrive (struct sim *sim, struct machine *machine)
{
  struct system *system = &systems[machine->index];

  if (is_current (sim, node_of (sim, machine), &system->coming)) {
    if (system->watcher &&
        tl_report_differs (system->peer.json, system->coming.json))
      process_wake (system->watcher);
    json_decref (system->peer.json);
    system->peer = system->coming;
  }
  system->coming.json = NULL;
}

static void
show (struct sim *sim, struct node *node, struct kept_report *kept,
      bool current, struct tl_agent_report *report)
{
  if (!kept->json || kept->life != node->life)
    return;
  /* A report is read more often than it is made. */
  if (!kept->decoded.json)
    agent_report_decode (kept->json, &kept->decoded);
  *report = kept->decoded;
  json_incref (report->json);
  report->age = (sim->now - kept->made) / MS;
  report->current = current;
}

bool
reports_show (struct sim *sim, const struct machine *machine,
              struct node_status *status)
{
  struct system *system = &systems[machine->index];
  const struct tl_node_facts *is = &status->facts;
  struct node *node = node_of (sim, machine);
  struct tl_pair_facts pair = {.created = is->view != 0,
                               .connected = is->connected,
                               .two_copies = is->copies == 2 &&
                                             is->disk == TL_DISK_UPTODATE &&
                                             is->peer_disk == TL_DISK_UPTODATE,
                               .drained = is->drained,
                               .peer_parameters = true,
                               .arbiter_shared = TL_YES};
  struct tl_verdict verdict;
  bool ready = true;

  show (sim, node, &system->own, true, &status->own);
  show (sim, node, &system->peer, is_current (sim, node, &system->peer),
        &status->peer);
  show_usage (sim, node, status);
  if (sim->machines.fence == TL_FENCE_OFF)
    return true;
  report_facts (&status->own, is->view, &pair.machines[0]);
  report_facts (&status->peer, is->view, &pair.machines[1]);
  pair.machines[0].primary = is->role == TL_PRIMARY;
  pair.machines[1].primary = is->peer_role == TL_PRIMARY;
  pair.machines[1].distant = !is->connected;
  tl_readiness (&pair, &verdict);
  for (unsigned i = 0; i < verdict.n; i++) {
    struct tl_verdict_entry entry = verdict.entries[i];

    ready &= entry.weight < TL_WEIGHT_UNKNOWN ||
             tl_finding_is (entry.finding, TL_IS_PAST);
    if (entry.machine != 1 && entry.weight > TL_WEIGHT_WARNING)
      status->own_findings.has[entry.finding] = true;
    if (entry.machine == 1 && (entry.weight > TL_WEIGHT_WARNING ||
                               entry.finding == TL_FINDING_MOVE_ONLY)) {
      status->peer_findings.has[entry.finding] = true;
    }
    status->finding_texts[entry.finding] = tl_finding_word (entry.finding);
  }
  return ready;
}

static bool
is_ready (struct sim *sim, const struct machine *machine, bool proven)
{
  struct node_status status = {0};
  bool ready;

  node_status_clear (&status);
  facts_of_node (sim, machine, &status.facts);
  ready = reports_show (sim, machine, &status) &&
          !(proven && status.peer_findings.has[TL_FINDING_FAILED_BEFORE]);
  node_status_clear (&status);
  return ready;
}

bool
reports_say_ready (struct sim *sim, const struct machine *machine)
{
  return is_ready (sim, machine, false);
}

bool
reports_say_proven (struct sim *sim, const struct machine *machine)
{
  return is_ready (sim, machine, true);
}
