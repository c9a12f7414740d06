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
  return zpool->runs && zpool->pool == p;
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
    if (runs_on (&machine->zpools[i], p) && machine->zpools[i].opens &&
        !machine->imports[p].stale)
      return true;
  return false;
}

/* G10 ends when the agent begins to bring the logs back. */
static bool
is_ending (const struct machine *machine)
{
  return !status_says (reports_own (machine, "write-through"), "state", "on") ||
         status_says (reports_own (machine, "write-through"), "cause",
                      tl_cause_word (TL_CAUSE_NONE));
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
    bool failed_in_a_rush;

    if (!runs_on (zpool, p) || !zpool->opens)
      continue;
    zpool->opens = false;
    zpool->failed = refused;
    if (!zpool->onlines)
      continue;
    /* The agent's clear leaves a log as needed as an operator has made it. */
    failed_in_a_rush = slog->rushed && slog->state == TL_LOG_FAILED;
    slog->typed = i == BY_HAND ||
                  (slog->typed && slog->state == TL_LOG_FAILED && refused);
    slog->state =
        !refused && device_read (sim, machine, p, LOG_LABEL).slog == slog->id
            ? TL_LOG_ONLINE
            : TL_LOG_FAILED;
    slog->refused = refused;
    slog->parked = false;
    slog->rushed = (slog->typed && (!refused || is_ending (machine))) ||
                   (failed_in_a_rush && slog->state == TL_LOG_FAILED);
    if (refused)
      sim_count (sim, T_ONLINES_REFUSED);
    sim_count (sim, i == BY_HAND ? T_ONLINES_BY_HAND : T_ONLINES);
  }
}

/* Z2: after import -m, an unmounted dataset still names the lost log. */
static bool
keeps_header (const struct sim *sim, const struct machine *machine, unsigned p)
{
  const struct tl_dataset *dataset = &sim->machines.pools[p].dataset;

  return sim->machines.keeps_headers && machine->imports[p].clears &&
         !machine->imports[p].replayed && tl_replay_can_reset (dataset);
}

static bool
offline (struct sim *sim, struct machine *machine, enum caller caller,
         struct slog *slog, bool temporary)
{
  const struct zpool *zpool = &machine->zpools[caller];
  enum tl_log_state was = slog->state;

  /* An operator does not undo the agent's offline -t. */
  if (caller == BY_HAND && slog->state != TL_LOG_ONLINE && !temporary)
    return false;
  if (was == TL_LOG_FAILED && keeps_header (sim, machine, zpool->pool))
    return false;
  if (slog->state == TL_LOG_ONLINE) {
    if (sim->machines.pools[zpool->pool].refuses_until > sim->now) {
      sim_count (sim, T_OFFLINES_REFUSED);
      return false;
    }
    if (!zfs_commit (sim, machine, zpool->pool))
      return false;
    zfs_label_log (sim, machine, zpool->pool, TL_LABEL_ACTIVE);
    /* The log may have come online since the operator typed the command. */
    sim->machines.pools[zpool->pool].meddled |= caller == BY_HAND;
    slog->parked = caller == BY_HAND && !slog->noted &&
                   !systems[machine->index].holders[LOCK_OF_LOGS];
  }
  slog->state = TL_LOG_OFFLINE;
  slog->temporary = temporary;
  slog->typed = slog->temporary && caller == BY_HAND;
  slog->rushed = slog->typed && was != TL_LOG_ONLINE &&
                 (!device_is_sealed (sim, machine) || is_ending (machine));
  return true;
}

struct command_line {
  enum caller caller;
  enum log_verb verb;
  unsigned noted[SLOGS];
  uint64_t import; /* its serial */
};

static bool
open_device (struct sim *sim, struct machine *machine, struct zpool *zpool,
             enum log_sector sector)
{
  zpool->opens = true;
  return machine->device &&
         device_write (sim, machine, zpool->pool, sector, zpool->slog);
}

static void
note (struct slogs *slogs, const unsigned noted[SLOGS])
{
  slogs->removed_noted = false;
  for (unsigned i = 0; i < SLOGS; i++)
    slogs->of[i].noted = false;
  for (unsigned i = 0; i < SLOGS && noted[i]; i++) {
    struct slog *slog = slog_find (slogs, noted[i]);

    if (slog)
      slog->noted = true;
  }
}

/* Without the device the command succeeds, and the log has failed. */
static bool
reopen (struct sim *sim, struct machine *machine, struct zpool *zpool,
        struct slog *slog)
{
  zpool->onlines = true;
  if (machine->device && !slog->faulted)
    return open_device (sim, machine, zpool, LOG_PROBE);
  slog->state = TL_LOG_FAILED;
  slog->refused = false;
  return true;
}

/* False if the command fails. */
static bool
begin (struct sim *sim, struct machine *machine,
       const struct command_line *line)
{
  struct zpool *zpool = &machine->zpools[line->caller];
  struct slogs *slogs = &machine->imports[zpool->pool].slogs;
  struct slog *slog = slog_find (slogs, zpool->slog);

  if (line->verb == ZPOOL_NOTE)
    note (slogs, line->noted);
  if (slog && slog->parked && line->caller == BY_AGENT &&
      line->verb != ZPOOL_OFFLINE && !machine->stopping)
    sim_violate (sim, "W7: %s changes a log that an operator took offline",
                 machine->name);
  if (line->verb == ZPOOL_ADD) {
    zpool->slog = ++sim->machines.slogs;
    return slog_find (slogs, 0) && !slog_online (slogs) &&
           open_device (sim, machine, zpool, LOG_LABEL);
  }
  if (!slog)
    return line->verb == ZPOOL_NOTE || line->verb == ZPOOL_SYNC;
  switch (line->verb) {
  case ZPOOL_OFFLINE:
  case ZPOOL_OFFLINE_TEMPORARY:
    return offline (sim, machine, line->caller, slog,
                    line->verb != ZPOOL_OFFLINE);
  case ZPOOL_ONLINE:
    return slog->state == TL_LOG_ONLINE || reopen (sim, machine, zpool, slog);
  case ZPOOL_PARTITION:
    return slog->state == TL_LOG_ONLINE ||
           open_device (sim, machine, zpool, LOG_PROBE);
  case ZPOOL_FAULT:
  case ZPOOL_FAULT_TEMPORARY:
    slog->faulted = true;
    slog->temporary = line->verb == ZPOOL_FAULT_TEMPORARY;
    if (slog->state == TL_LOG_ONLINE)
      slog->state = TL_LOG_FAILED;
    return true;
  case ZPOOL_CLEAR:
    slog->faulted = false;
    return slog->state != TL_LOG_FAILED || reopen (sim, machine, zpool, slog);
  case ZPOOL_REMOVE:
    if (sim->machines.pools[zpool->pool].refuses_until > sim->now)
      return false;
    if (slog->state == TL_LOG_ONLINE)
      device_write (sim, machine, zpool->pool, LOG_LABEL, 0);
    zfs_relabel (&machine->imports[zpool->pool]);
    slogs->removed_noted = slog->noted;
    slogs->removed = slog->id;
    *slog = (struct slog){0};
    return true;
  default:
    return line->verb != ZPOOL_REPLACE; /* no log is a mirror */
  }
}

/* ZFS uses a new log only when the pool's disks name it. */
static bool
finish (struct sim *sim, struct machine *machine, const struct zpool *zpool,
        bool adds)
{
  if (zpool->failed && !zpool->onlines)
    return false;
  if (zpool->onlines)
    zfs_label_log (sim, machine, zpool->pool, TL_LABEL_ACTIVE);
  if (!adds)
    return zfs_commit (sim, machine, zpool->pool);
  zfs_relabel (&machine->imports[zpool->pool]);
  sim_count (sim, T_RENEWED_LOGS);
  struct slog *unused = slog_find (&machine->imports[zpool->pool].slogs, 0);
  assert (unused);
  *unused = (struct slog){
      .id = zpool->slog, .state = TL_LOG_ONLINE, .added_at = sim->now};
  if (!zfs_commit (sim, machine, zpool->pool))
    return false;
  sim->machines.pools[zpool->pool].log = LOG_USED;
  zfs_commit (sim, machine, zpool->pool); /* it creates the metaslabs */
  zfs_label_log (sim, machine, zpool->pool, TL_LABEL_ACTIVE);
  return true;
}

/* A command waits for a suspended pool, and for the log's last write. */
static bool
await_pool (const struct machine *machine, unsigned p, uint64_t serial)
{
  const struct import *import = &machine->imports[p];

  do {
    process_work (SECOND);
    self.sim->machines.hung |= import->suspended || machine->stopping;
  } while (import->serial == serial &&
           (import->suspended || machine->writes[p].sector != LOG_IDLE));
  return import->serial == serial;
}

static int
run (void *argument)
{
  const struct command_line *line = argument;
  struct sim *sim = self.sim;
  struct machine *machine = self.machine;
  struct zpool *zpool = &machine->zpools[line->caller];
  bool ok = await_pool (machine, zpool->pool, line->import) &&
            begin (sim, machine, line) &&
            await_pool (machine, zpool->pool, line->import) &&
            finish (sim, machine, zpool, line->verb == ZPOOL_ADD);

  TRACE (sim, "%s: zpool command %d %s for log %u", machine->name, line->verb,
         ok ? "ends" : "fails", zpool->slog);
  zpool->runs = false;
  return !ok;
}

struct process *
zpool_run (struct machine *machine, enum caller caller,
           const struct log_order *order)
{
  unsigned p = pool_named (order->pool) % POOLS;
  struct command_line line = {
      caller, order->verb, {0}, machine->imports[p].serial};
  struct process *process;

  if (machine->zpools[caller].runs)
    return NULL;
  for (unsigned i = 0; order->verb == ZPOOL_NOTE && i < order->n && i < SLOGS;
       i++)
    line.noted[i] = (unsigned)(order->numbers[i] - FIRST_SLOG);
  process =
      process_start (machine, P_PROGRAM, run, heap_copy (&line, sizeof line));
  machine->zpools[caller] =
      (struct zpool){.runs = process != NULL,
                     .pool = p,
                     .slog = (unsigned)(order->guid - FIRST_SLOG)};
  return process;
}
