/* What an agent observes of the model: the kernel's pools, the answers of
 * zpool, the labels, and the peer's report.  Each can be stale, refused or
 * missing, and core/takeover/facts.c derives the facts.
 */
#include "machines.h"

#define ROOT_POOL                                                              \
  99 /* the GUID of a pool that has nothing to do with the pair */
#define LOG_TXG 1
#define INSPECT_EVERY (36 * SECOND) /* longer than T4 waits */

uint64_t
observe_since (uint64_t now, uint64_t start)
{
  return start == NEVER ? 0 : (now - start) * (TL_SECOND_US / SECOND);
}

static bool
zpool_answers (const struct sim *sim, const struct machine *machine)
{
  return machine->zpool_fails_until <= sim->now;
}

/* ---- Labels ---- */

/* The label on the volume does not tell whether the pool still uses it. */
void
observe_log (struct sim *sim, struct process *process, unsigned p)
{
  struct tl_pool_facts *facts = &process->pools[p];
  uint64_t log =
      FIRST_LOG + sim->machines.pools[p].logs_added + process->labels[p];

  facts->log = (struct tl_label_entry){LOG_TXG, log, 1000 + log};
  if (sim->machines.pools[p].log == LOG_USED)
    facts->log.txg += sim->machines.pools[p].log_txg;
  if (sim->machines.files && process->labels[p] == 0)
    facts->log = (struct tl_label_entry){0};
}

void
observe_labels (struct sim *sim, struct process *process, unsigned p,
                const struct shared_disk *newest)
{
  struct tl_pool_facts *facts = &process->pools[p];
  const struct tl_progress *done = &process->facts.progress;

  if (done->log_read || !done->attach_begun)
    observe_log (sim, process, p);
  facts->layout = (struct tl_layout){.entries = &process->holes[p]};
  if (!newest)
    return;
  facts->layout.txg = LOG_TXG + newest->txg;
  facts->layout.n = newest->hole != 0;
  process->holes[p] =
      (struct tl_label_entry){facts->layout.txg, newest->hole, 0};
}

/* ---- This machine ---- */

static struct tl_kernel_pools
kernel_pools (const struct sim *sim, const struct machine *machine)
{
  struct tl_kernel_pools kernel = {.read = true, .n = sim->machines.root_pools};

  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place == TL_POOL_HERE) {
      kernel.n++;
      kernel.stamp += machine->imports[p].serial << 32 * p;
    }
  return kernel;
}

/* In a storm the survey is slow, and zpool may withhold a GUID. */
static void
survey (struct sim *sim, struct machine *machine, uint64_t view)
{
  struct tl_imports *imports = &machine->listing.imports;

  if (machine->lock || !zpool_answers (sim, machine) ||
      (in_storm (sim) && rng_percent (&sim->rng, 70)))
    return;
  machine->listing =
      (struct tl_listing){.imports.complete = true,
                          .stamp = kernel_pools (sim, machine).stamp,
                          .view = view};
  if (sim->machines.root_pools)
    imports->pools[imports->n++] = (struct tl_import){ROOT_POOL, false};
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place == TL_POOL_HERE)
      imports->pools[imports->n++] = (struct tl_import){
          in_storm (sim) && rng_percent (&sim->rng, 10) ? 0 : guid_of (p),
          sim->machines.pools[p].log == LOG_USED};
}

void
observe_imports (struct sim *sim, struct machine *machine,
                 struct tl_takeover *facts)
{
  facts->importing = false;
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    facts->importing |= machine->imports[p].place == TL_POOL_IMPORTING;
  survey (sim, machine, facts->node.view);
  tl_takeover_imports (facts, &machine->listing, kernel_pools (sim, machine));
}

void
observe_pool (struct sim *sim, struct machine *machine, struct process *process,
              unsigned p)
{
  struct tl_pool_facts *pool = &process->pools[p];
  const struct import *import = &machine->imports[p];
  bool watches = process->facts.goal == TL_GOAL_WATCH;
  bool namesake = p == 0 && machine->namesake_until > sim->now;
  struct tl_pool_seen seen = {
      .named = namesake || import->place == TL_POOL_HERE ? TL_YES : TL_NO,
      .ailing = namesake || import->suspended,
      .importing = import->place == TL_POOL_IMPORTING};

  if (seen.named == TL_YES && zpool_answers (sim, machine))
    seen.guid = namesake ? ROOT_POOL : guid_of (p);
  pool->guid = guid_of (p);
  pool->identified = machine->identified[p];
  tl_takeover_place (pool, seen, watches);
  machine->identified[p] = pool->identified;
}

/* The watcher reads from the disks if none has told its keys. */
void
observe_disks (struct sim *sim, const struct machine *machine,
               struct process *process, unsigned p)
{
  struct tl_pool_facts *pool = &process->pools[p];
  unsigned answering =
      shelf_answering (sim, &sim->machines.pools[p], machine->index);

  for (unsigned d = 0; d < pool->n_leaves; d++)
    if (pool->leaves[d].read)
      return;
  for (unsigned d = 0; d < pool->n_leaves; d++)
    if (pool->leaves[d].found && pool->leaves[d].needed > 0)
      pool->leaves[d].readable = answering >> d & 1 ? TL_YES : TL_NO;
}

/* An attempt gives away only the pools that zpool lists with their log. */
void
observe_pools_to_give (struct sim *sim, struct machine *machine,
                       struct process *process)
{
  bool answers = zpool_answers (sim, machine);

  process->facts.listed = answers || kernel_pools (sim, machine).n == 0;
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    process->pools[p].settled =
        !answers || sim->machines.pools[p].log != LOG_USED;
}

/* ---- Reports ---- */

/* A machine inspects itself now and then, and its result ages meanwhile. */
static void
inspect (struct sim *sim, struct machine *machine)
{
  const struct machines *all = &sim->machines;

  if (machine->lock) {
    machine->ready = TL_UNKNOWN;
    return;
  }
  if (machine->ready != TL_UNKNOWN &&
      sim->now < machine->inspected_at + INSPECT_EVERY)
    return;
  machine->inspected_at = sim->now;
  machine->ready =
      zpool_answers (sim, machine) && machine->no_keys_until <= sim->now
          ? TL_YES
          : TL_NO;
  for (unsigned p = 0; p < all->n_pools; p++)
    if (!shelf_suffice (&all->pools[p],
                        shelf_answering (sim, &all->pools[p], machine->index)))
      machine->ready = TL_NO;
}

/* That release forgets a pool that has given up its log, and is then "idle". */
static void
as_earlier_release (const struct sim *sim, struct tl_agent_report *report)
{
  report->imports = (struct tl_imports){0};
  report->n_pools = 0;
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (sim->machines.pools[p].log == LOG_USED) {
      report->quiet = report->quiet && report->pools[p].away;
      report->pools[report->n_pools++] = report->pools[p];
    }
}

void
observe_send_report (struct sim *sim, struct machine *machine,
                     const struct tl_takeover *facts)
{
  struct machine *peer = machine_peer (sim, machine);
  unsigned slot = machine->reports_sent++ % OUTBOX;
  struct tl_peer_seen *sent = &machine->outbox[slot].seen;

  if (!facts->node.connected ||
      sim->network.down_until[machine->index] > sim->now)
    return;
  tl_takeover_report (facts, &sent->report);
  sent->report.accepts_loss = machine->accepts_until > sim->now;
  machine->outbox[slot].number = machine->reports_sent;
  machine->outbox[slot].requested = machine->requested;
  for (unsigned p = 0; p < POOLS; p++)
    machine->outbox[slot].marked[p] = machine->marked[p];
  inspect (sim, machine);
  sent->ready_for_crash = sent->ready_for_move = machine->ready;
  sent->inspection_age = observe_since (sim->now, machine->inspected_at);
  sent->earlier = machine->earlier;
  if (machine->earlier)
    as_earlier_release (sim, &sent->report);
  machine_at (sim, peer, network_delay (sim), H_REPORT, 0, slot, peer->boots);
}

void
observe_receive_report (struct sim *sim, struct machine *machine, unsigned slot)
{
  const struct report *sent = &machine_peer (sim, machine)->outbox[slot];

  /* A connection keeps their order. */
  if (!node_connected (sim, machine_node (sim, machine)) ||
      sent->number < machine->report.number)
    return;
  machine->report = *sent;
  machine->report_life = machine_node (sim, machine)->life;
  machine->report_at = sim->now;
}

void
observe_peer (struct sim *sim, const struct machine *machine,
              struct tl_takeover *facts)
{
  if (facts->node.presence != TL_NODE_ANSWERS || machine->report_at == 0 ||
      machine_node (sim, machine)->life != machine->report_life) {
    facts->peer = (struct tl_peer_seen){0};
    return;
  }
  facts->peer = machine->report.seen;
  facts->peer.current = facts->node.connected;
  facts->peer.age = observe_since (sim->now, machine->report_at);
  facts->peer.inspection_age += facts->peer.age;
  facts->peer.takes_over = facts->fence != TL_FENCE_OFF;
}
