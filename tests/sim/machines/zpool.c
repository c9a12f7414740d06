/* The zpool commands for log devices, after module/zfs/vdev.c and spa.c of
 * OpenZFS.  Each changes the kernel's state first, and the pool's disks only
 * with a later transaction group.
 */
#include "files.h"

struct slog *
slog_find (struct slogs *slogs, unsigned id)
{
  for (unsigned i = 0; i < SLOGS; i++)
    if (slogs->of[i].id == id)
      return &slogs->of[i];
  return NULL;
}

struct slog *
slog_online (struct slogs *slogs)
{
  for (unsigned i = 0; i < SLOGS; i++)
    if (slogs->of[i].state == TL_LOG_ONLINE)
      return &slogs->of[i];
  return NULL;
}

static bool
runs_on (const struct zpool *zpool, unsigned p)
{
  return zpool->verb != TL_LOGS_END && zpool->pool == p;
}

bool
zpool_uses (const struct machine *machine, unsigned p)
{
  return runs_on (&machine->zpools[BY_AGENT], p) ||
         runs_on (&machine->zpools[BY_HAND], p);
}

bool
zpool_opens (const struct machine *machine, unsigned p)
{
  for (unsigned i = 0; i < CALLERS; i++)
    if (runs_on (&machine->zpools[i], p) &&
        machine->zpools[i].stage == ZPOOL_OPENS)
      return true;
  return false;
}

static void
take_time (struct sim *sim, struct machine *machine, enum caller caller)
{
  bool slow = in_storm (sim) && rng_percent (&sim->rng, 10);

  machine_at (sim, machine, rng_below (&sim->rng, (slow ? 20 : 1) * SECOND),
              H_ZPOOL, 0, caller, machine->boots);
}

void
zpool_run (struct sim *sim, struct machine *machine,
           const struct process *process, enum tl_logs_step verb, unsigned p,
           unsigned slog)
{
  enum caller caller = process ? BY_AGENT : BY_HAND;

  if (machine->zpools[caller].verb != TL_LOGS_END)
    return;
  machine->zpools[caller] =
      (struct zpool){.verb = verb,
                     .pool = p,
                     .slog = slog,
                     .import = machine->imports[p].serial,
                     .caller = process ? process->serial : NEVER};
  take_time (sim, machine, caller);
}

/* G10 ends when the agent begins to bring the logs back. */
static bool
is_ending (const struct machine *machine)
{
  const struct process *changer = &machine->processes[CHANGER];

  return changer->runs && changer->change.facts.goal == TL_LOGS_RESTORE;
}

/* ZFS has written to the device, and now reads its label.  If the write was
 * REFUSED, the log is faulted.
 */
void
zpool_opened (struct sim *sim, struct machine *machine, unsigned p,
              bool refused)
{
  for (unsigned i = 0; i < CALLERS; i++) {
    struct zpool *zpool = &machine->zpools[i];
    struct slog *slog = slog_find (&machine->imports[p].slogs, zpool->slog);

    if (!runs_on (zpool, p) || zpool->stage != ZPOOL_OPENS)
      continue;
    zpool->stage = ZPOOL_SYNCS;
    zpool->failed = refused;
    if (zpool->verb != TL_LOGS_ONLINE)
      continue;
    slog->state =
        !refused && device_read (sim, machine, p, LOG_LABEL).slog == slog->id
            ? TL_LOG_ONLINE
            : TL_LOG_FAILED;
    slog->parked = false;
    slog->typed = i == BY_HAND;
    slog->rushed = slog->typed && (!refused || is_ending (machine));
    if (refused)
      sim_count (sim, T_ONLINES_REFUSED);
    sim_count (sim, i == BY_HAND ? T_ONLINES_BY_HAND : T_ONLINES);
  }
}

static bool
offline (struct sim *sim, struct machine *machine, enum caller caller,
         struct slog *slog)
{
  const struct zpool *zpool = &machine->zpools[caller];
  enum tl_log_state was = slog->state;

  /* An operator does not undo the agent's offline -t. */
  if (caller == BY_HAND && slog->state != TL_LOG_ONLINE &&
      zpool->verb == TL_LOGS_OFFLINE)
    return false;
  if (slog->state == TL_LOG_ONLINE) {
    if (sim->machines.pools[zpool->pool].refuses_until > sim->now) {
      sim_count (sim, T_OFFLINES_REFUSED);
      return false;
    }
    if (!zfs_commit (sim, machine, zpool->pool))
      return false;
    slog->parked = caller == BY_HAND && !slog->noted &&
                   !machine->processes[CHANGER].runs && !machine->lock &&
                   machine->zpools[BY_AGENT].verb == TL_LOGS_END;
  }
  slog->state = TL_LOG_OFFLINE;
  slog->temporary = zpool->verb == TL_LOGS_ENLIST;
  slog->typed = slog->temporary && caller == BY_HAND;
  slog->rushed = slog->typed && was != TL_LOG_ONLINE &&
                 (!device_is_sealed (sim, machine) || is_ending (machine));
  return true;
}

static bool
open_device (struct sim *sim, struct machine *machine, struct zpool *zpool)
{
  bool adds = zpool->verb == TL_LOGS_ADD;

  if (adds)
    zpool->slog = ++sim->machines.slogs;
  zpool->stage = ZPOOL_OPENS;
  return machine->device &&
         device_write (sim, machine, zpool->pool, adds ? LOG_LABEL : LOG_PROBE,
                       zpool->slog);
}

/* False if the command fails. */
static bool
begin (struct sim *sim, struct machine *machine, enum caller caller)
{
  struct zpool *zpool = &machine->zpools[caller];
  struct slogs *slogs = &machine->imports[zpool->pool].slogs;
  struct slog *slog = slog_find (slogs, zpool->slog);

  if (!slog)
    return false;
  if (slog->parked && caller == BY_AGENT && zpool->verb != TL_LOGS_OFFLINE)
    sim_violate (sim, "W7: %s changes a log that an operator took offline",
                 machine->name);
  zpool->stage = ZPOOL_SYNCS;
  switch (zpool->verb) {
  case TL_LOGS_OFFLINE:
  case TL_LOGS_ENLIST:
    return offline (sim, machine, caller, slog);
  case TL_LOGS_ADD:
    return slog_find (slogs, 0) && open_device (sim, machine, zpool);
  case TL_LOGS_ONLINE:
  case TL_LOGS_PARTITION:
    return slog->state == TL_LOG_ONLINE || open_device (sim, machine, zpool);
  case TL_LOGS_CLEAR:
    return true;
  case TL_LOGS_REMOVE:
    if (sim->machines.pools[zpool->pool].refuses_until > sim->now)
      return false;
    slogs->removed = slog->id;
    *slog = (struct slog){0};
    return true;
  default:
    slog->noted = zpool->verb == TL_LOGS_NOTE;
    return true;
  }
}

/* ZFS uses a new log only when the pool's disks name it. */
static bool
finish (struct sim *sim, struct machine *machine, const struct zpool *zpool)
{
  if (zpool->failed && zpool->verb != TL_LOGS_ONLINE)
    return false;
  if (zpool->verb == TL_LOGS_ADD) {
    sim_count (sim, T_RENEWED_LOGS);
    *slog_find (&machine->imports[zpool->pool].slogs, 0) = (struct slog){
        .id = zpool->slog, .state = TL_LOG_ONLINE, .added_at = sim->now};
  }
  return zfs_commit (sim, machine, zpool->pool);
}

static void
end (struct sim *sim, struct machine *machine, struct zpool *zpool, bool ok)
{
  TRACE (sim, "%s: zpool %s for log %u", machine->name, ok ? "ends" : "fails",
         zpool->slog);
  zpool->verb = TL_LOGS_END;
  machines_reply (sim, machine_node (sim, machine), zpool->caller,
                  ok ? TL_DONE : TL_FAILED);
}

void
zpool_continues (struct sim *sim, struct machine *machine, enum caller caller)
{
  struct zpool *zpool = &machine->zpools[caller];
  const struct import *import = &machine->imports[zpool->pool];
  bool waits =
      import->suspended || machine->writes[zpool->pool].sector != LOG_IDLE;
  bool here = import->serial == zpool->import;

  if (here && !waits && zpool->stage == ZPOOL_SYNCS)
    end (sim, machine, zpool, finish (sim, machine, zpool));
  else if (here && (waits || begin (sim, machine, caller)))
    take_time (sim, machine, caller);
  else
    end (sim, machine, zpool, false);
}
