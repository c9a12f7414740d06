/* The operations for the node, its arbiter and its device. */
#include "rows.h"
#include "rules/probes.h"
#include "files.h"

#define ASK_LIMIT (5 * SECOND)
#define COMMAND_LIMIT (60 * SECOND)

void
facts_of_node (struct sim *sim, const struct machine *machine,
               struct tl_node_facts *facts)
{
  const struct node *node = node_of (sim, machine);

  if (!node->alive)
    *facts = (struct tl_node_facts){.presence = TL_NODE_ABSENT,
                                    .kept = node->store != NULL};
  else if (node->frozen_until > sim->now || node->halted)
    *facts = (struct tl_node_facts){.presence = TL_NODE_SILENT};
  else
    tl_core_facts (node->core, sim->now + node->clock, facts);
}

/* The node, once it listens; NULL if it is dead, or silent for LIMIT. */
static struct node *
reach (uint64_t limit)
{
  struct sim *sim = self.sim;
  struct node *node = node_of (sim, self.machine);

  process_yield ();
  for (uint64_t until = sim->now + limit; node->alive;
       process_sleep (SECOND / 2)) {
    if (node->frozen_until <= sim->now && !node->halted)
      return node;
    if (sim->now >= until)
      break;
  }
  return NULL;
}

/* Someone may be editing the file. */
bool
machine_configure (char error[1024])
{
  snprintf (error, 1024, "the file has a mistake");
  return self.machine->typo_until <= self.sim->now && !process_fails (2);
}

static const struct tl_node_config *
config_in_force (const struct machines *all)
{
  static struct tl_node_config config = {.serve_nfs = "/tank/nfs"};

  config.watch_link = all->watch_link ? "eth0" : NULL;
  config.serve_address = all->addresses ? "192.0.2.10/24 eth0" : NULL;
  config.arbiter_disks =
      all->arbiter_disks && all->fence != TL_FENCE_OFF ? "/arbiter" : NULL;
  config.fence_command = all->fence == TL_FENCE_COMMAND ? "power off" : NULL;
  return &config;
}

static void
read_status (struct sim *sim, struct node *node, struct node_status *status)
{
  const struct tl_status *is = node_status (sim, node);

  status->answers = true;
  status->has_peer_parameters = true;
  status->uuid = is->uuid;
  status->view_id = is->view.id;
  status->size = UINT64_C (1) << 30;
  status->keys.own = tl_takeover_key (&is->uuid, node->name);
  status->keys.peer = tl_takeover_key (&is->uuid, node_other (sim, node)->name);
  status->clients = self.machine->device + process_fails (1);
  status->deadline = DEADLINE / MS;
  if (is->heard)
    status->since_peer = (int64_t)((sim->now + node->clock - is->heard) / MS);
  status->fence = status->peer_fence = sim->machines.fence;
  status->moves_on_hang = sim->machines.moves_on_hang;
  status->watchdog = sim->machines.watchdog ? WATCHDOG_AUTO : WATCHDOG_OFF;
  status->mode = sim->machines.mode;
  status->accepts_loss = sim->machines.accepts_loss;
  status->has_spool = is->spool != TL_SPOOL_NONE;
  status->sealed = is->sealed;
  if (is->heard)
    status->peer_zfs = zfs_release (sim, machine_peer (sim, self.machine));
  reports_show (sim, self.machine, status);
}

void
machine_node (struct node_status *status)
{
  struct sim *sim = self.sim;
  struct node *node = reach (ASK_LIMIT);

  node_status_clear (status);
  facts_of_node (sim, self.machine, &status->facts);
  status->config = config_in_force (&sim->machines);
  status->resized = self.machine->resized;
  status->device = self.machine->device;
  status->trouble.status = node ? TL_DONE : TL_UNREACHABLE;
  status->peer_findings.has[TL_FINDING_NOT_INSPECTED] = !node;
  self.process->node_read = sim->now;
  if (node)
    read_status (sim, node, status);
  if (node && self.process->kind == P_WATCHER)
    self.system->node_changed = node->status.changed;
}

/* A reset or a power-off may follow, so the oracle looks too. */
void
machine_other_volumes (struct others *others)
{
  struct sim *sim = self.sim;

  others->n = sim->machines.second.there;
  second_facts (sim, self.machine->index, &others->facts[0]);
  snprintf (others->unknown, sizeof others->unknown, "%s",
            others->n && others->facts[0].presence == TL_NODE_SILENT ? "slog1"
                                                                     : "");
  self.process->unaware = second_is_unaware (sim, self.machine->index);
  for (unsigned m = 0; m < NODES; m++)
    self.process->spooled[m] = sim->machines.only_since[FIRST][m] != NEVER &&
                               guard_spooled (sim, &sim->nodes[m]);
}

void
machine_report (struct tl_agent_report *report)
{
  if (reach (ASK_LIMIT) && !process_fails (1))
    reports_put (self.sim, self.machine, agent_report_encode (report));
}

/* silence.c gives the nodes the verdicts of the probes. */
bool
machine_probe_peer (const struct node_status *status, unsigned *silence)
{
  struct sim *sim = self.sim;
  bool silent = !machine_runs (sim, machine_peer (sim, self.machine));

  *silence =
      sim->seed % 4 == 3 && (silent || process_fails (2)) ? TL_ROUNDS_DEAD : 0;
  return false;
}

bool
arbiter_answers (const struct sim *sim, const struct machine *machine)
{
  return sim->arbiter.down_until <= sim->now &&
         sim->arbiter.cut_until[machine->index] <= sim->now &&
         machines_reach_arbiter (sim, machine->index, false);
}

/* A storm seldom changes the record between a promotion and its fence.  So in
 * some seeds, each fence of a takeover first reads another volume's record. */
static bool
reads_astray (const struct sim *sim)
{
  const struct machines *all = &sim->machines;

  return sim->arbiter.astray_until > sim->now ||
         (sim->seed % 4 == 0 && all->phase == PHASE_ROW &&
          all->row == ACTIVE_OFF && all->fence == TL_FENCE_RESERVATION &&
          !self.process->confirmed &&
          self.process->decision.step == TL_STEP_CONFIRM);
}

bool
machine_read_arbiter (struct tl_uuid *uuid, struct tl_view *view,
                      char why[1024])
{
  struct sim *sim = self.sim;

  process_act (false);
  process_work (SECOND / 2);
  snprintf (why, 1024, "the arbiter does not answer");
  if (!node_of (sim, self.machine)->alive ||
      !arbiter_answers (sim, self.machine)) {
    sim_count (sim, T_CONFIRMS_REFUSED);
    return false;
  }
  *uuid = sim->arbiter.uuid;
  *view = self.process->view = sim->arbiter.view;
  uuid->bytes[0] ^= reads_astray (sim);
  self.process->foreign =
      reads_astray (sim) || strcmp (view->primary, self.machine->name) != 0;
  self.process->confirmed = sim->now;
  process_work (SECOND / 4);
  return true;
}

/* ---- Commands ---- */

void
machines_reply (struct sim *sim, const struct node *node, uint64_t serial,
                int status)
{
  struct process *all = systems[node->index].processes;

  for (struct process *process = all; process < all + PROCESSES; process++)
    if (process->runs && process->command == serial) {
      process->command = 0;
      process->answer = status;
      process_wake (process);
    }
}

struct outcome
machine_command (const struct tl_operation *operation, bool aloud)
{
  struct sim *sim = self.sim;
  struct process *process = self.process;
  struct node *node;
  uint64_t until;
  uint32_t life;

  process_act (false);
  node = reach (COMMAND_LIMIT);
  if (!node)
    return (struct outcome){TL_UNREACHABLE, ""};
  life = node->life;
  until = sim->now + COMMAND_LIMIT;
  process->command = ++sim->machines.serial;
  process->answer = TL_UNREACHABLE;
  if (operators_request (sim, node, *operation, process->command))
    while (process->command && node->alive && node->life == life &&
           sim->now < until)
      process_doze (SECOND);
  if (process->command && sim->now >= until)
    process->answer = TL_TIMED_OUT;
  process_work (SECOND / 10);
  row_answered (sim, process);
  return (struct outcome){process->answer, ""};
}

int
machine_move_there (const char *flags, bool aloud)
{
  struct options options = {.program = PROGRAM_MOVE,
                            .take = strstr (flags, "--take"),
                            .force = strstr (flags, "--force"),
                            .dry_run = strstr (flags, "--dry-run")};
  int status;

  process_act (false);
  status = process_await (
      units_command (self.sim, machine_peer (self.sim, self.machine), options),
      0);
  return status >= RUN_MISSING ? 255 : status;
}

char *
machine_line_to_take (void)
{
  return strdup ("twinlog move --take");
}

/* ---- The device ---- */

static int
attach (void *unused)
{
  const struct node *node;
  char why[256];

  process_work (SECOND / 2);
  node = reach (ASK_LIMIT);
  if (node && !self.machine->stopping && !process_fails (2) &&
      tl_core_admit (node->core, why, sizeof why) == 0)
    self.machine->device = true;
  return !self.machine->device;
}

void
machine_begin_attach (void)
{
  process_act (false);
  self.process->attach = process_start (self.machine, P_PROGRAM, attach, NULL);
  if (self.process->attach)
    self.process->attach->waiter = self.process->id;
}

struct outcome
machine_await_attach (void)
{
  return (struct outcome){process_await (self.process->attach, 0),
                          "the volume is not attached"};
}

/* It may take effect although it has timed out. */
bool
machine_detach (void)
{
  char who[256];

  process_act (false);
  if (machine_volume_use (who) == DEVICE_IN_USE || process_fails (2))
    return false;
  self.machine->device = false;
  clients_leave (self.sim, node_of (self.sim, self.machine));
  process_work (SECOND / 4);
  return !process_fails (2);
}
