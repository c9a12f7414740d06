/* The operations for the volume's device.  Two pools have a partition each. */
#include "files.h"

const char *
machine_volume_path (void)
{
  return VOLUME_PATH;
}

enum device_use
machine_volume_use (char who[256])
{
  const struct machines *all = &self.sim->machines;

  if (!self.machine->device)
    return DEVICE_ABSENT;
  for (unsigned p = 0; p < all->n_pools && who; p++) {
    struct import *import = &self.machine->imports[p];

    if (import->place == TL_POOL_HERE &&
        (all->files ? slog_online (&import->slogs) != NULL
                    : all->pools[p].log == LOG_USED)) {
      snprintf (who, 256, "a pool has it open");
      return DEVICE_IN_USE;
    }
  }
  return DEVICE_IDLE;
}

/* A read waits for the node (T11). */
bool
machine_volume_is_readable (int64_t limit)
{
  int64_t until = machine_now () + limit;

  process_work (SECOND / 10);
  while (self.machine->device && !device_answers (self.sim, self.machine) &&
         machine_now () < until)
    process_sleep (SECOND);
  return device_answers (self.sim, self.machine) && !process_fails (1);
}

/* The label does not tell whether the pool still uses that log. */
static unsigned
labelled_log (unsigned p)
{
  return self.sim->machines.files
             ? device_read (self.sim, self.machine, p, LOG_LABEL).slog
             : self.sim->machines.pools[p].log_id;
}

bool
machine_scan_volume (int64_t limit, struct scan *scan, char why[DISK_WHY])
{
  *scan = (struct scan){0};
  snprintf (why, DISK_WHY, "no answer");
  if (!self.machine->device)
    return true;
  if (!machine_volume_is_readable (limit))
    return false;
  for (unsigned p = 0; p < self.sim->machines.n_pools; p++) {
    const struct pool *pool = &self.sim->machines.pools[p];
    unsigned id = labelled_log (p);
    struct labelled *found;

    if (id == 0)
      continue;
    found = APPEND (scan->pools, scan->n);
    *found = (struct labelled){
        .guid = guid_of (p),
        .txg = pool->log_txg,
        .log_label = pool->log_label,
        .log = {pool->log_txg, FIRST_LOG + id, FIRST_SLOG + id}};
    snprintf (found->name, sizeof found->name, "%s", name_of (p));
  }
  return true;
}

bool
machine_read_parts (int64_t limit, struct parts *parts)
{
  unsigned n = self.sim->machines.n_pools, first = n > 1;

  *parts = (struct parts){allocate (first + n, sizeof *parts->at), first + n};
  if (!machine_volume_is_readable (limit))
    return false;
  for (unsigned p = 0; p < n; p++) {
    unsigned id = labelled_log (p);

    parts->at[first + p] = (struct part){first + p, id ? FIRST_SLOG + id : 0,
                                         id ? guid_of (p) : 0, id != 0, ""};
  }
  /* The kernel may still have the partitions of a blank volume. */
  if (first && !labelled_log (0) && !labelled_log (1) &&
      rng_percent (&self.sim->rng, 70))
    parts->n = 1;
  return true;
}

/* The partitions never lose their names. */
bool
machine_link_partitions (void)
{
  return true;
}

void
machine_unlink_partitions (void)
{
}
