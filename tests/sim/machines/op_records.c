/* The operations for locks and records. */
#include "machines.h"

static int
lock_named (const char *name)
{
  if (strcmp (name, VOLUME_LOCK) == 0)
    return LOCK_OF_VOLUME;
  if (strcmp (name, MOUNTS_LOCK) == 0)
    return LOCK_OF_MOUNTS;
  if (strcmp (name, EXPORT_LOCK) == 0)
    return LOCK_OF_EXPORT;
  if (strcmp (name, LEAVE_LOCK) == 0)
    return LOCK_OF_LEAVE;
  if (strcmp (name, LOGS_LOCK) == 0)
    return LOCK_OF_LOGS;
  return LOCK_OF_LOGS + 1 + (int)pool_named (name + strlen (IMPORT_LOCK));
}

int
machine_lock (const char *name, int64_t limit)
{
  int64_t until = machine_now () + limit;

  /* Whoever tests a lock holds it for a moment. */
  while (machine_is_locked (name) || (limit == 0 && process_fails (2))) {
    errno = EWOULDBLOCK;
    if (machine_now () >= until)
      return -1;
    process_sleep (rng_between (&self.sim->rng, 20 * MS, SECOND / 2));
  }
  process_hold (self.process, lock_named (name));
  return lock_named (name);
}

void
machine_unlock (int lock)
{
  if (lock == -1)
    return;
  if (!(self.process->locks >> lock & 1))
    sim_violate (self.sim, "%s releases a lock twice", self.machine->name);
  self.process->locks &= ~(1u << lock);
  self.system->holders[lock]--;
}

bool
machine_is_locked (const char *name)
{
  int lock = lock_named (name);

  process_yield ();
  if (lock > LOCK_OF_LOGS && self.system->holders[lock] > 0)
    self.process->import_seen = self.sim->now;
  return self.system->holders[lock] > 0;
}

bool
machine_is_importing (void)
{
  process_yield ();
  for (unsigned lock = LOCK_OF_LOGS + 1; lock < LOCKS; lock++)
    if (self.system->holders[lock] > 0)
      return true;
  return false;
}

uint64_t
machine_load_power_off (int lock, uint64_t key)
{
  return self.system->powered_off_by == key ? self.system->powered_off_in : 0;
}

bool
machine_store_power_off (int lock, uint64_t key, uint64_t view)
{
  if (process_fails (2))
    return false;
  self.system->powered_off_by = key;
  self.system->powered_off_in = view;
  return true;
}

/* ---- Records ---- */

static char **
place_of (enum record record, uint64_t guid)
{
  return &self.system->records[record][guid % FIRST_DISK % RECORD_GUIDS];
}

bool
machine_has_record (enum record record, uint64_t guid)
{
  return *place_of (record, guid) != NULL;
}

char *
machine_load (enum record record, uint64_t guid)
{
  const char *text = *place_of (record, guid);

  return text ? strdup (text) : NULL;
}

/* A full disk still lets a file be removed.  Any store can fail at its sync. */
bool
machine_store (enum record record, uint64_t guid, const char *text)
{
  char **place = place_of (record, guid);
  bool full;

  process_act (false);
  errno = ENOSPC;
  full = text && record < RECORD_DISTURBED &&
         self.machine->records_fail_until > self.sim->now;
  if (record == RECORD_SERVED)
    self.machine->served_unrecorded = full && !*place;
  if (full)
    return false;
  free (*place);
  *place = text ? strdup (text) : NULL;
  process_work (20 * MS);
  errno = EIO;
  return !process_fails (1);
}

const char *
machine_record_name (enum record record, uint64_t guid)
{
  return "a record";
}

uint64_t
machine_write_through_request (void)
{
  return self.machine->requested;
}

int64_t
machine_count_inspections (bool adding)
{
  return self.system->inspections += adding;
}
