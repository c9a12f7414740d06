/* Machines that hang, or are only slow: rules U1 to U7 of twinlog-agent(7).
 * As in rows.c, a case begins and lasts, and then the right machine must serve.
 */
#include "machines.h"

#define SPAN (90 * SECOND)
#define GIVES_UP (70 * SECOND)    /* a hung machine, at the latest */
#define DOUBT (600 * SECOND)      /* ... or after this, if it may be at work */
#define OTHERS_SEEN (11 * SECOND) /* the watcher has read other volumes */

enum ailment
ailment_of (const struct sim *sim, const struct machine *machine)
{
  return machine->condition.until > sim->now ? machine->condition.ailment
                                             : WELL;
}

void
hang_during (enum ailment ailment)
{
  while (ailment_of (self.sim, self.machine) == ailment)
    process_sleep (SECOND);
}

static void
afflict (struct sim *sim, struct machine *machine, enum ailment ailment,
         uint64_t until)
{
  TRACE (sim, "fault: %s has ailment %d until %.0f", machine->name, ailment,
         (double)until / 1000);
  machine->condition.ailment =
      ailment == SLOW_ROOT && !sim->machines.root_pools ? WELL : ailment;
  machine->condition.until = until;
}

void
hangs_strike (struct sim *sim, struct machine *machine)
{
  uint64_t until;

  if (!machine->on || ailment_of (sim, machine) != WELL)
    return;
  until = sim->now + rng_below (&sim->rng, 2 * SPAN);
  afflict (sim, machine, (enum ailment)rng_below (&sim->rng, AILMENTS), until);
  machine->condition.older += rng_percent (&sim->rng, 70) ? HOUR : 0;
  sim->machines.moves_on_hang ^= rng_percent (&sim->rng, 5); /* a reload */
}

/* A watchdog also runs while its machine stands still. */
void
hangs_tick (struct sim *sim, struct machine *machine)
{
  struct system *system = &systems[machine->index];
  enum ailment ailment = ailment_of (sim, machine);

  if (((ailment != WELL && ailment <= DISK_HANGS) || ailment == ROLLS_BACK ||
       ailment == ROLLS_BACK_IN_RAM) &&
      machine_runs (sim, machine))
    machine->condition.hung_for += TICK;
  if (system->restart_at && system->restart_at < sim->now &&
      machine_runs (sim, machine)) {
    TRACE (sim, "%s: systemd kills the silent watcher", machine->name);
    if (ailment == AGENT_HANGS)
      machine->condition.until = 0;
    units_kill_watcher (sim, machine);
  }
  if (!system->watchdog_at || system->watchdog_at > sim->now)
    return;
  if (machine_runs (sim, machine) &&
      (sim->machines.phase == PHASE_ROW || sim->machines.phase == PHASE_HANG))
    sim_violate (sim, "U7: nobody feeds the watchdog of %s", machine->name);
  guard_power (sim, machine, &system->feeder, machine);
  sim_count (sim, T_WATCHDOG_RESETS);
  machine_off (sim, machine, "is reset by its watchdog");
}

/* Slow is not hung, and neither is a pause of the whole machine. */
void
hangs_check_decision (struct sim *sim, const struct process *process,
                      struct tl_decision next)
{
  const struct machine *machine = process->machine;
  uint64_t reported = systems[machine->index].own.made;

  if (next.reason == TL_BECAUSE_AGENT_HANGS
          ? reported < process->node_read &&
                reported + TL_HANG_TIMEOUT * MS > process->node_read
          : machine->condition.hung_for < TL_HANG_TIMEOUT * MS / 2)
    sim_violate (sim, "%s has not hung, and says %s", machine->name,
                 tl_reason_word (next.reason));
}

/* ---- The cases ---- */

enum twist {
  PLAIN,
  WARNS,
  STARVED,
  JUST_BOOTED, /* and cannot record a reset */
  MOVED_BY_HAND,
  EXPORT_HANGS,
  UNLISTED, /* a new agent cannot list the pools */
  NO_ZFS,   /* on the standby, as are the next three */
  NO_INSPECTION,
  NO_DISK,
  CONTAGIOUS,
  STANDBY_DIES, /* while the machine hangs */
  OTHER_VOLUME, /* ... or that node falls silent */
  PAUSED,       /* the whole machine, during a short hang */
  FROZEN,       /* the kernel, with a watchdog */
  RELAPSE,
  TYPED_KEY,   /* the verdict is "not ready" before the hang */
  RIVAL_HANGS, /* the standby serves the second volume, as in the next two */
  RIVAL_FAILS, /* its reset is due at about the same time */
  CROSSED,     /* each machine is fenced from its pool */
};

static const struct hang_case {
  enum ailment ailment;
  enum twist twist;
  bool moves, resets;
  enum tl_reason reason; /* of the Primary at the end; NONE: any */
} cases[] = {
    {NFS_HANGS, PLAIN, true, true, TL_BECAUSE_NONE},
    {NFS_HANGS, STARVED, true, true, TL_BECAUSE_NONE},
    {NFS_HANGS, MOVED_BY_HAND, true, true, TL_BECAUSE_NONE},
    {NFS_HANGS, WARNS, false, false, TL_BECAUSE_HANG_WARNS},
    {NFS_HANGS, NO_ZFS, false, false, TL_BECAUSE_HANG_STAYS},
    {NFS_HANGS, OTHER_VOLUME, false, false, TL_BECAUSE_ONLY_COPY},
    {NFS_PAUSES, PLAIN, true, false, TL_BECAUSE_SERVES},
    {NFS_PAUSES, EXPORT_HANGS, true, true, TL_BECAUSE_NONE},
    {NFS_PAUSES, CONTAGIOUS, true, false, TL_BECAUSE_SAME_HANG},
    {POOL_HANGS, PLAIN, true, true, TL_BECAUSE_NONE},
    {POOL_HANGS, STARVED, true, true, TL_BECAUSE_NONE},
    {POOL_HANGS, JUST_BOOTED, false, false, TL_BECAUSE_NONE},
    {POOL_HANGS, WARNS, false, false, TL_BECAUSE_HANG_WARNS},
    {POOL_HANGS, NO_ZFS, false, false, TL_BECAUSE_HANG_STAYS},
    {POOL_HANGS, NO_INSPECTION, false, false, TL_BECAUSE_HANG_STAYS},
    {POOL_HANGS, NO_DISK, false, false, TL_BECAUSE_SAME_DISKS},
    {POOL_HANGS, CONTAGIOUS, true, true, TL_BECAUSE_SAME_HANG},
    {POOL_HANGS, STANDBY_DIES, false, false, TL_BECAUSE_HANG_STAYS},
    {POOL_HANGS, OTHER_VOLUME, false, false, TL_BECAUSE_ONLY_COPY},
    {POOL_HANGS, PAUSED, false, false, TL_BECAUSE_NONE},
    {POOL_HANGS, RELAPSE, false, true, TL_BECAUSE_RESET_RECENTLY},
    {DISK_HANGS, PLAIN, true, true, TL_BECAUSE_NONE},
    {SLOW_ROOT, PLAIN, false, false, TL_BECAUSE_SERVES},
    {SLOW_ROOT, UNLISTED, false, false, TL_BECAUSE_NONE},
    {SLOW_READS, PLAIN, false, false, TL_BECAUSE_SERVES},
    {SLOW_WRITES, PLAIN, false, false, TL_BECAUSE_SERVES},
    {SLOW_CPU, PLAIN, false, false, TL_BECAUSE_SERVES},
    {SLOW_UNCOUNTED, PLAIN, false, false, TL_BECAUSE_SERVES},
    {NO_HISTORY, PLAIN, false, false, TL_BECAUSE_SERVES},
    {NFS_BUSY, PLAIN, false, false, TL_BECAUSE_SERVES},
    {NFS_FILTERED, PLAIN, false, false, TL_BECAUSE_SERVES},
    {AGENT_HANGS, PLAIN, false, false, TL_BECAUSE_SERVES},
    {SYSTEM_HANGS, PLAIN, true, true, TL_BECAUSE_NONE},
    {SYSTEM_HANGS, STARVED, true, true, TL_BECAUSE_NONE},
    {SYSTEM_HANGS, WARNS, false, false, TL_BECAUSE_NONE},
    {SYSTEM_HANGS, JUST_BOOTED, false, false, TL_BECAUSE_NONE},
    {SYSTEM_HANGS, NO_ZFS, false, false, TL_BECAUSE_NONE},
    {SYSTEM_HANGS, STANDBY_DIES, false, false, TL_BECAUSE_NONE},
    {SYSTEM_HANGS, OTHER_VOLUME, false, false, TL_BECAUSE_NONE},
    {ROLLS_BACK, PLAIN, false, false, TL_BECAUSE_NFS_SILENT},
    {ROLLS_BACK_IN_RAM, PLAIN, false, false, TL_BECAUSE_NFS_SILENT},
    {POOL_HANGS, TYPED_KEY, false, false, TL_BECAUSE_HANG_STAYS},
    {SYSTEM_HANGS, TYPED_KEY, false, false, TL_BECAUSE_NONE},
    {POOL_HANGS, RIVAL_HANGS, false, false, TL_BECAUSE_SAME_HANG},
    {POOL_HANGS, RIVAL_FAILS, true, true, TL_BECAUSE_NONE},
    {SYSTEM_HANGS, RIVAL_FAILS, true, true, TL_BECAUSE_NONE},
    {WELL, CROSSED, true, true, TL_BECAUSE_NONE},
    {WELL, FROZEN, true, true, TL_BECAUSE_NONE},
};

static bool
applies (struct sim *sim, enum twist twist, const struct machine *active)
{
  const struct machines *all = &sim->machines;

  if (all->fence == TL_FENCE_OFF || all->moves_on_hang == (twist == WARNS) ||
      brake_is_set (sim))
    return false;
  switch (twist) {
  case JUST_BOOTED:
    return active->condition.older == 0 && sim->now < active->booted_at + SPAN;
  case NO_DISK:
    return active->imports[0].disks & 1;
  case OTHER_VOLUME:
  case RIVAL_HANGS ... CROSSED:
    return all->second.there;
  case PAUSED:
    return !all->watchdog;
  case FROZEN:
    return all->watchdog;
  default:
    return true;
  }
}

/* For how much longer than other hangs does the machine stay? */
static uint64_t
doubt_of (const struct hang_case *c)
{
  if (c->ailment == ROLLS_BACK || c->ailment == ROLLS_BACK_IN_RAM)
    return c->ailment == ROLLS_BACK ? DOUBT : DOUBT / 2;
  if ((c->ailment != NFS_HANGS && c->ailment != NFS_PAUSES) ||
      c->twist == MOVED_BY_HAND)
    return 0;
  return c->twist == EXPORT_HANGS ? 2 * DOUBT : DOUBT;
}

static void
add_rival (struct sim *sim, const struct hang_case *c, struct machine *active)
{
  struct second *second = &sim->machines.second;
  struct second_agent *agent = &second->of[!active->index].agent;

  second_move (sim, !active->index);
  agent->hangs = c->twist == RIVAL_HANGS;
  if (c->twist != CROSSED)
    agent->ails_since = sim->now + rng_between (&sim->rng, 11, 15) * SECOND +
                        (c->ailment == SYSTEM_HANGS ? 16 * SECOND : 0);
}

bool
hang_case_begin (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct machine *active = &all->of[all->active];
  struct machine *standby = machine_peer (sim, active);
  const struct hang_case *c;
  uint64_t until;

  all->row = (unsigned)rng_below (&sim->rng, sizeof cases / sizeof *cases);
  /* These cases are races. */
  if (all->second.there && rng_percent (&sim->rng, 30))
    while (cases[all->row].twist != RIVAL_FAILS)
      all->row = (unsigned)rng_below (&sim->rng, sizeof cases / sizeof *cases);
  c = &cases[all->row];
  if (!applies (sim, c->twist, active))
    return false;
  /* The sentinel stays disarmed until the watcher has seen a recovery. */
  if ((c->ailment == SYSTEM_HANGS || c->twist == FROZEN) && c->resets &&
      all->second.there && sim->now < all->second.degraded_at + OTHERS_SEEN)
    return false;
  TRACE (sim, "---- hang %u; %s is active ----", all->row, active->name);
  all->phase = PHASE_HANG;
  all->hours += HOUR;
  all->cue = (unsigned)active->boots;
  all->cue_since = sim->now;
  all->phase_until =
      sim->now + (c->twist == RELAPSE ? 3 : 2) * SPAN + doubt_of (c);
  until = all->phase_until + DEADLINE;
  active->condition.hung_for = 0;
  active->condition.starved = c->twist == STARVED;
  active->condition.older += c->twist == JUST_BOOTED ? 0 : HOUR;
  afflict (sim, active, c->twist == TYPED_KEY ? WELL : c->ailment,
           c->twist == PAUSED ? sim->now + SPAN : until);
  if (c->twist == TYPED_KEY) {
    active->locked_until = until;
    systems[active->index].inspections++;
  }
  if (c->twist >= RIVAL_HANGS)
    add_rival (sim, c, active);
  if (c->twist == UNLISTED)
    active->zpool_fails_until = until;
  if (c->twist == UNLISTED ||
      (c->twist == STARVED && c->ailment == SYSTEM_HANGS))
    units_kill_watcher (sim, active);
  if (c->twist == JUST_BOOTED)
    active->records_fail_until = until;
  if (c->twist == MOVED_BY_HAND)
    units_command (sim, active, (struct options){.program = PROGRAM_MOVE});
  if (c->twist == EXPORT_HANGS)
    active->condition.unmount_hangs = true;
  if (c->twist == NO_ZFS)
    standby->zpool_fails_until = until;
  if (c->twist == NO_INSPECTION)
    standby->inspection_hangs_until = until;
  if (c->twist == NO_DISK)
    all->pools[0].disks[0].silent_until[standby->index] = until;
  if (c->twist == FROZEN)
    machine_stand_still (sim, active, until - sim->now);
  return true;
}

static void
add_twist (struct sim *sim, const struct hang_case *c, struct machine *active)
{
  struct machines *all = &sim->machines;
  struct machine *standby = machine_peer (sim, active);
  uint64_t time = sim->now - all->cue_since,
           until = all->phase_until + DEADLINE;
  struct machine *server = rounds_server (sim);

  if (c->twist == STANDBY_DIES && time == 30 * SECOND) {
    machine_off (sim, standby, "crashes");
    standby->held_off = true;
  }
  if (c->twist == TYPED_KEY && time == 30 * SECOND)
    afflict (sim, active, c->ailment, until);
  if (c->twist == CROSSED && time == DEADLINE)
    all->second.of[standby->index].silent_until =
        node_of (sim, active)->frozen_until = sim->now + 8 * DEADLINE;
  if (c->twist == EXPORT_HANGS && time == SPAN + DOUBT)
    network_cut (sim, -1);
  if (c->twist == OTHER_VOLUME && time == 30 * SECOND)
    all->second.of[active->index].silent_until = until;
  for (unsigned m = 0; m < NODES && c->twist == PAUSED && time == 10 * SECOND;
       m++)
    machine_stand_still (sim, &all->of[m], SPAN - 15 * SECOND);
  if (!server || ailment_of (sim, server) != WELL ||
      !reports_say_ready (sim, server))
    return;
  if (c->twist == (server == standby ? CONTAGIOUS : RELAPSE))
    afflict (sim, server, c->ailment, until);
  else if (c->twist == RELAPSE && units_are_idle (server))
    units_command (sim, server, (struct options){.program = PROGRAM_MOVE});
}

/* A new connection changes the reason for some seconds.  The log waits for a
 * new view, so a hang is then timed again (U1). */
static bool
has_said (struct sim *sim, const struct machine *server, enum tl_reason reason)
{
  struct machines *all = &sim->machines;
  struct tl_node_facts node = {0};
  uint64_t valid = 3 * DEADLINE;

  facts_of_node (sim, server, &node);
  if (!reason || server->reason == reason) {
    all->said_at = sim->now;
    all->said_in = node.view;
  }
  if (reason != TL_BECAUSE_SERVES && node.view > all->said_in)
    valid += TL_HANG_TIMEOUT * MS;
  return all->said_at + valid >= sim->now;
}

/* After a pause of both machines, either may win at the arbiter.  With a
 * rival, either may reset first. */
bool
hang_case_continues (struct sim *sim)
{
  struct machines *all = &sim->machines;
  const struct hang_case *c = &cases[all->row];
  struct machine *active = &all->of[all->active];
  const struct machine *server = &all->of[all->active ^ c->moves];
  char what[64];
  bool said;

  add_twist (sim, c, active);
  said = has_said (sim, server, c->reason);
  if (c->moves && c->twist <= MOVED_BY_HAND &&
      sim->now > all->cue_since + GIVES_UP + doubt_of (c) &&
      machine_has_pool (sim, active))
    rounds_violate (sim, "a hung machine keeps its pools");
  if (sim->now < all->phase_until)
    return true;
  sim_count (sim, T_HANG_CASES);
  snprintf (what, sizeof what, "%s was active, hang %u", active->name,
            all->row);
  if (c->twist >= RIVAL_FAILS
          ? active->boots == all->cue &&
                machine_peer (sim, active)->self_reset_at < all->cue_since
          : c->twist != PAUSED &&
                (rounds_server (sim) != server ||
                 c->resets != (active->boots != all->cue) || !said))
    rounds_violate (sim, what);
  return false;
}
