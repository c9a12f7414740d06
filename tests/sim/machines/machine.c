/* A machine's life: it boots, stands still, shuts down and loses its power.
 * Its events are delivered here.
 */
#include "files.h"

#include <string.h>

void
machine_at (struct sim *sim, const struct machine *machine, uint64_t delay,
            enum happening what, unsigned who, uint64_t serial)
{
  struct entry entry = {
      .time = sim->now + delay,
      .kind = K_MACHINE,
      .node = -1,
      .a = (uint64_t)machine->index | who << 8 | what << 16,
      .b = serial,
  };

  queue_push (&sim->queue, &entry);
}

static void
start_node (struct sim *sim, const struct machine *machine)
{
  sim_at (sim, sim->now + rng_below (&sim->rng, 2 * SECOND), K_RESTART, NULL,
          (uint64_t)machine->index, node_of (sim, machine)->life);
}

static void
boot (struct sim *sim, struct machine *machine)
{
  if (machine->on || machine->held_off)
    return;
  TRACE (sim, "%s: boots", machine->name);
  machine->on = true;
  machine->booted_at = sim->now;
  machine->reset_on_disk = recorded_reset (machine);
  machine->boots++;
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    late_end (sim, machine, p);
  start_node (sim, machine);
  machine_at (sim, machine, rng_below (&sim->rng, 2 * SECOND), H_AGENT, 0,
              machine->boots);
  machine_at (sim, machine, SECOND, H_SYNC, 0, machine->boots);
}

/* The kernel runs for a while before the services, but not before the reset. */
uint64_t
machine_up_for (const struct sim *sim, const struct machine *machine)
{
  uint64_t kernel = 20 * SECOND;

  if (machine->off_at && machine->booted_at - machine->off_at < 2 * kernel)
    kernel = (machine->booted_at - machine->off_at) / 2;
  return sim->now - machine->booted_at + kernel + machine->condition.older;
}

/* Only the durable records remain. */
static void
end_system (struct system *system)
{
  for (unsigned i = 0; i < PROCESSES; i++)
    process_kill (&system->processes[i]);
  for (enum record record = RECORD_HELD; record < RECORDS; record++)
    system->records[record][0] = NULL;
  system->powered_off_in = system->watchdog_at = 0;
  system->inspections = 0;
  system->leaves = system->scanned = false;
  system->own.json = system->coming.json = NULL;
}

/* The machine loses its RAM, and boots again unless it is held off. */
void
machine_off (struct sim *sim, struct machine *machine, const char *how)
{
  struct node *node = node_of (sim, machine);
  uint64_t most = rng_percent (&sim->rng, 30) ? DEADLINE : 6 * DEADLINE;

  if (!machine->on)
    return;
  TRACE (sim, "%s: the machine %s", machine->name, how);
  late_begin (sim, machine);
  if (node->alive)
    node_kill (sim, node, how, true);
  else if (node->store)
    disk_power_cut (sim, node);
  ram_lose (sim, node);
  second_lose (sim, machine->index);
  machine->on = machine->device = machine->serving = false;
  machine->off_at = sim->now;
  machine->boots++;
  machine->still_until = 0;
  machine->requested = 0;
  machine->stopping = machine->stopped = machine->records_stop = false;
  machine->held_until = 0;
  machine->condition = (struct condition){0};
  machine->brake = (struct brake){0};
  machine->power = POWER_OBEYS;
  machine->import_failed = machine->served_unrecorded = false;
  memset (machine->keepers, 0, sizeof machine->keepers);
  memset (machine->writes, 0, sizeof machine->writes);
  memset (machine->zpools, 0, sizeof machine->zpools);
  memset (machine->imports, 0, sizeof machine->imports);
  end_system (&systems[machine->index]);
  machine_at (sim, machine, rng_between (&sim->rng, SECOND, most), H_BOOT, 0,
              machine->boots);
}

/* The pools have left, or could not: the node stops, and then the machine. */
void
machine_shut_down (struct sim *sim, struct machine *machine)
{
  struct node *node = node_of (sim, machine);

  if (node->alive && !node->stopping && !node->halted &&
      node->frozen_until <= sim->now) {
    sim_count (sim, T_STOPS);
    node_stop (sim, node);
  }
  machine_at (sim, machine, SECOND, H_OFF, 0, machine->boots);
}

void
machine_stand_still (struct sim *sim, struct machine *machine, uint64_t time)
{
  struct node *node = node_of (sim, machine);

  if (!machine_runs (sim, machine))
    return;
  TRACE (sim, "fault: machine %s stands still for %.0f ms", machine->name,
         (double)time / 1000);
  sim_count (sim, T_STANDSTILLS);
  late_begin (sim, machine);
  machine->still_until = sim->now + time;
  if (node->alive && node->frozen_until < machine->still_until)
    node->frozen_until = machine->still_until;
}

/* Whatever was kept from starting starts. */
void
machine_repair (struct sim *sim, struct machine *machine)
{
  if (machine->held_off)
    machine_at (sim, machine, rng_below (&sim->rng, DEADLINE), H_BOOT, 0,
                machine->boots);
  if (machine->node_held)
    start_node (sim, machine);
  machine->held_off = machine->node_held = false;
}

bool
machine_has_pool (const struct sim *sim, const struct machine *machine)
{
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place != TL_POOL_AWAY)
      return true;
  return false;
}

bool
machines_let_start (struct sim *sim, const struct node *node)
{
  const struct machine *machine = &sim->machines.of[node->index];

  if (!sim->machines.wanted)
    return true;
  if (machine->still_until > sim->now)
    sim_at (sim, machine->still_until, K_RESTART, NULL, (uint64_t)node->index,
            node->life);
  return machine_runs (sim, machine) && !machine->node_held;
}

static void
to_machine (struct sim *sim, struct machine *machine, enum happening what)
{
  switch (what) {
  case H_BOOT:
    boot (sim, machine);
    break;
  case H_AGENT:
    units_start_watcher (sim, machine);
    break;
  case H_SYNC:
    zfs_sync (sim, machine);
    break;
  case H_REPORT:
    reports_arrive (sim, machine);
    break;
  default:
    machine_off (sim, machine, "has shut down");
    break;
  }
}

void
machines_event (struct sim *sim, const struct entry *entry)
{
  struct machine *machine = &sim->machines.of[entry->a & 0xff];
  unsigned who = entry->a >> 8 & 0xff;
  enum happening what = (enum happening) (entry->a >> 16);

  if (machine->still_until > sim->now) {
    struct entry again = *entry;

    /* Any process may be the first to run when the machine wakes. */
    again.time = machine->still_until + rng_below (&sim->rng, SECOND / 4);
    queue_push (&sim->queue, &again);
  } else if (what == H_WAKE) {
    if (entry->b == systems[machine->index].processes[who].serial)
      process_resume (&systems[machine->index].processes[who]);
  } else if (entry->b == machine->boots) {
    to_machine (sim, machine, what);
  }
}

void
machine_notify (struct sim *sim, const struct machine *machine)
{
  struct system *system = &systems[machine->index];
  const struct node *node = node_of (sim, machine);

  if (!system->watcher || !node->alive ||
      system->node_changed == tl_core_changed (node->core))
    return;
  system->node_changed = tl_core_changed (node->core);
  process_wake (system->watcher);
}
