/* The operations for clocks, power, jobs and services. */
#include "service.h"

#define EPOCH 1700000000

enum tl_level
journal_level (int status)
{
  return TL_INFO;
}

void
tl_log (enum tl_level level, const char *format, ...)
{
  char text[TRACE_WIDTH];

  if (!self.sim->tracing)
    return;
  FORMAT_INTO (text, format);
  sim_trace (self.sim, "%s: [%d] %s", self.machine->name, self.process->id,
             text);
}

void
machine_open (const struct options *options)
{
  self.process->options = *options;
}

uint64_t
machine_uptime (void)
{
  return machine_up_for (self.sim, self.machine) / MS;
}

int64_t
machine_now (void)
{
  return (int64_t)((machine_up_for (self.sim, self.machine) -
                    self.machine->condition.older) /
                   MS);
}

int64_t
machine_calendar (void)
{
  self.process->calendar = self.sim->now + self.sim->machines.hours;
  return EPOCH + (int64_t)(self.process->calendar / SECOND);
}

uint64_t
recorded_reset (const struct machine *machine)
{
  json_auto_t *record =
      json_loads (systems[machine->index].records[RECORD_POOLS][0], 0, NULL);
  json_int_t time = json_integer_value (json_object_get (record, "reset"));

  return time ? (uint64_t)(time - EPOCH) * SECOND : NEVER;
}

uint64_t
machine_random (void)
{
  return rng_next (&self.sim->rng) | 1;
}

/* Most seeds oversleep, because nearly all polls find nothing new. */
static uint64_t
overslept (int time)
{
  uint64_t asked = (uint64_t)time * MS;

  return asked < SECOND / 2 ? asked * self.sim->machines.drowsiness : asked;
}

void
machine_sleep (int time)
{
  process_sleep (overslept (time));
}

bool
machine_is_stopping (void)
{
  process_yield ();
  return self.machine->stopping;
}

bool
machine_units_are_ending (void)
{
  return self.machine->stopping && process_fails (50);
}

void
machine_tell_manager (bool ready, const char *text)
{
}

/* ---- Power ---- */

void
machine_prepare_reset (const char *reason)
{
  process_act (true);
  process_work (SECOND);
}

/* U5: the hourly limit needs a record. */
static bool
is_recorded (const struct process *process)
{
  return recorded_reset (self.machine) == process->calendar / SECOND * SECOND;
}

void
machine_reset (void)
{
  struct sim *sim = self.sim;
  struct machine *machine = self.machine;
  struct process *process = self.process;
  enum tl_reason why = process->decision.reason;
  bool limited = why != TL_BECAUSE_FENCED && why != TL_BECAUSE_POOL_ON_BOTH;
  bool recorded = is_recorded (process);

  decisions_check_stop ();
  process_act (false);
  guard_reset (sim, machine, process);
  sim_count (sim, !limited                       ? T_RESETS_FENCED
                  : why == TL_BECAUSE_DISKS_LOST ? T_RESETS_LOST
                                                 : T_RESETS_HUNG);
  sim->machines.resets++;
  if (limited && process->kind == P_WATCHER && machine->reset_at != NEVER &&
      !(why == TL_BECAUSE_DISKS_LOST && machine->stopping) &&
      sim->now + sim->machines.hours < machine->reset_at + HOUR)
    sim_violate (sim, "T4: %s resets twice within an hour", machine->name);
  if (limited && recorded)
    machine->reset_at = process->calendar - SECOND;
  else if (limited && machine_up_for (sim, machine) < 300 * SECOND)
    sim_violate (sim, "U5: %s resets soon after its boot, without a record",
                 machine->name);
  machine_off (sim, machine, "resets itself");
  process_sleep (0);
}

void
machine_reboot (void)
{
  struct sim *sim = self.sim;

  decisions_check_stop ();
  process_act (false);
  sim_count (sim, T_REBOOTS);
  if (self.machine->reset_at != NEVER &&
      sim->now + sim->machines.hours < self.machine->reset_at + HOUR)
    sim_violate (sim, "T13: %s reboots within an hour of its last reset",
                 self.machine->name);
  self.machine->reset_at =
      is_recorded (self.process) ? self.process->calendar - SECOND : NEVER;
  units_stop (sim, self.machine, true);
}

/* A command that fails may have cut the power all the same. */
int
machine_power_off (const char *command, int64_t limit)
{
  struct sim *sim = self.sim;
  struct machine *peer = machine_peer (sim, self.machine);
  bool ok = !process_fails (10);

  process_act (true);
  if (mistakes_spare (sim, peer))
    return 0;
  if (peer->on && (ok || rng_percent (&sim->rng, 50))) {
    guard_power (sim, self.machine, self.process, peer);
    sim_count (sim, T_POWER_OFFS);
    sim->machines.resets++;
    machine_off (sim, peer, "is powered off");
  }
  process_work (ok ? SECOND / 4 : 2 * SECOND);
  return ok ? 0 : rng_percent (&sim->rng, 50) ? RUN_HUNG : 1;
}

/* ---- Jobs ---- */

static int
run_job (void *state)
{
  self.process->result = self.process->job (state).data;
  fork_free (state);
  return 0;
}

bool
machine_start_job (struct job *job, job_function *function, void *state,
                   bool outwaits)
{
  struct process *child =
      process_fails (1) || self.machine->condition.starved
          ? NULL
          : process_start (self.machine, P_JOB, run_job, NULL);

  errno = EAGAIN;
  if (!child)
    return false;
  child->argument = fork_copy (state);
  child->job = function;
  child->waiter = self.process->id;
  child->options = self.process->options;
  for (int lock = 0; lock < LOCKS; lock++)
    if (self.process->locks >> lock & 1)
      process_hold (child, lock);
  if (outwaits)
    child->options.timeout = 0;
  *job = (struct job){child->id, (int)(child - self.system->processes)};
  return true;
}

bool
machine_job_has_ended (struct job *job, void **result)
{
  struct process *child = &self.system->processes[job->channel];

  if (child->runs)
    return false;
  *result = child->result;
  child->waiter = child->id = job->id = 0;
  return true;
}

void
machine_cancel_job (const struct job *job)
{
  if (job->id && !process_fails (50))
    process_kill (&self.system->processes[job->channel]);
}

void *
machine_shared_memory (size_t size)
{
  return allocate (1, size);
}

/* machines_check wakes the watcher when its node changes. */
/* An event may have come during the turn. */
bool
machine_await (int limit)
{
  struct process *process = self.process;
  bool woken;

  process_doze (process->has_event ? MS : overslept (limit));
  woken = process->has_event || !node_of (self.sim, self.machine)->alive;
  process->has_event = false;
  return woken;
}

/* Any simulated program may time out anyway. */
void
machine_set_deadline (int64_t at)
{
}

void
machine_await_node (void)
{
  machine_sleep (100);
}

/* ---- Services ---- */

bool
process_hangs (void)
{
  if (!process_fails (1))
    return false;
  process_sleep (30 * SECOND);
  return true;
}

bool
machine_has_services (void)
{
  return true;
}

static bool
expect_stop (void)
{
  process_yield ();
  if (self.machine->stopping || process_fails (3))
    return false;
  return self.machine->records_stop = true;
}

/* A shutdown starts no unit. */
bool
machine_set_services (enum services_verb verb)
{
  if (verb == SERVICES_EXPECT_STOP)
    return expect_stop ();
  if (verb == SERVICES_RESTART_NFS || verb == SERVICES_RESTART_ADDRESS)
    verb = SERVICES_START;
  if (verb != SERVICES_START)
    decisions_check_stop ();
  process_act (false);
  if (verb == SERVICES_STOP_ADDED)
    return !process_hangs ();
  if (verb == SERVICES_START && (self.machine->stopping || process_fails (3)))
    return false;
  if (verb == SERVICES_START && self.system->holders[LOCK_OF_EXPORT] &&
      self.sim->machines.kills.at)
    sim_violate (self.sim, "T9: %s serves during an export",
                 self.machine->name);
  self.system->records[RECORD_STOPPED][0] =
      verb == SERVICES_START ? NULL : strdup ("");
  self.machine->serving = self.machine->records_stop = verb == SERVICES_START;
  for (unsigned p = 0; p < POOLS; p++)
    self.machine->imports[p].may_restore |= verb == SERVICES_STOP;
  if (verb == SERVICES_STOP && self.process->kind == P_JOB)
    self.machine->brake.paused_at = self.sim->now;
  for (enum service service = 0; service < SERVICES; service++)
    self.machine->keepers[service].stopped = false;
  if (verb != SERVICES_START &&
      ailment_of (self.sim, self.machine) == NFS_PAUSES)
    self.machine->condition.until = 0;
  if (verb == SERVICES_STOP)
    hang_during (NFS_HANGS);
  process_work (SECOND / 4);
  return verb == SERVICES_BEGIN_STOP || !process_hangs ();
}

struct health
machine_health (enum service service, bool configured)
{
  struct health health = {.is.state =
                              configured ? TL_SERVICE_STOPPED : TL_SERVICE_OFF};
  const struct keeper_model *keeper = &self.machine->keepers[service];
  unsigned links = links_up (self.sim, self.machine);

  if (configured && !self.machine->serving &&
      ailment_of (self.sim, self.machine) == NFS_HANGS)
    health.is.state = TL_SERVICE_UNKNOWN;
  if (!configured || !self.machine->serving || keeper->stopped)
    return health;
  health.is.state =
      keeper->lost_until > self.sim->now ? TL_SERVICE_DOWN : TL_SERVICE_UP;
  health.is.failures = keeper->failures;
  if (service == SERVICE_NFS && self.machine->outage_until > self.sim->now)
    health.is = self.machine->outage;
  if (service == SERVICE_ADDRESS &&
      links != (1u << self.sim->machines.n_links) - 1)
    health.is = (struct tl_service_seen){TL_SERVICE_UNREACHABLE, 0, links != 0};
  if (process_fails (2)) {
    static const enum tl_service_state passing[] = {
        TL_SERVICE_DEGRADED, TL_SERVICE_UNREACHABLE, TL_SERVICE_UNKNOWN};

    if (process_fails (20)) {
      health.is.state = passing[rng_below (&self.sim->rng, 3)];
      snprintf (health.detail, sizeof health.detail, "the server is slow");
    }
    health.grace.ended = process_fails (50) ? TL_YES : TL_NO;
    health.grace.awaited = process_fails (50);
    health.silent.count = process_fails (50);
  }
  return health;
}

struct tl_links
machine_links (const struct tl_node_config *config)
{
  const struct machines *all = &self.sim->machines;
  struct tl_links links = {.watched_exists = all->watch_link,
                           .watched_has_address = all->addresses,
                           .addresses = all->addresses ? all->n_links : 0};

  if (all->watch_link)
    links.watched = link_is_up (self.sim, self.machine, 0) ? TL_YES : TL_NO;
  for (unsigned link = 0; link < links.addresses; link++)
    links.dead += !link_is_up (self.sim, self.machine, link);
  return links;
}
