#include "machine/disks/twins.h"
#include "lib/cleanup.h"

#include "lib/allocate.h"
#include "lib/host.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#define WWID_SIZE 256

struct unit {
  struct block block;
  char wwid[WWID_SIZE];
};

struct units {
  struct unit *at;
  unsigned n;
};

/* NVMe has no such file; its registrations belong to the host. */
static bool
identify (struct unit *unit)
{
  return block_text (unit->block, "device/wwid", unit->wwid, WWID_SIZE) &&
         unit->wwid[0];
}

static bool
match (const struct unit *a, const struct unit *b)
{
  return !block_same (a->block, b->block) && strcmp (a->wwid, b->wwid) == 0;
}

bool
twins_are (struct block a, struct block b)
{
  struct unit first = {.block = a}, second = {.block = b};

  return identify (&first) && identify (&second) && match (&first, &second);
}

static struct units
list_units (void)
{
  struct units units = {0};
  AUTO (globfree) glob_t names = {0};

  glob (host_path ("/sys/class/block/sd*"), 0, NULL, &names);
  for (size_t i = 0; i < names.gl_pathc; i++) {
    struct unit unit;

    snprintf (unit.block.name, BLOCK_NAME_SIZE, "%s",
              basename (names.gl_pathv[i]));
    if (identify (&unit))
      *APPEND (units.at, units.n) = unit;
  }
  return units;
}

static bool
has_twin (const struct disk *disk, struct units all, char why[DISK_WHY])
{
  struct block twin;
  struct unit unit;
  bool found;

  if (!block_find (disk->whole, &unit.block) || !identify (&unit))
    return false;
  snprintf (twin.name, sizeof twin.name, "%s", disk->twin);
  found = twins_are (unit.block, twin);
  for (unsigned i = 0; i < all.n && !found; i++)
    if ((found = match (&unit, &all.at[i])))
      twin = all.at[i].block;
  if (found)
    snprintf (
        why, DISK_WHY,
        "%.90s: it has the paths %.12s and %.12s, and a reservation would "
        "lock one out; run multipathd, and import the pool from the "
        "multipath devices",
        disk->whole, unit.block.name, twin.name);
  return found;
}

bool
twins_in (const struct labelled *pool, char why[DISK_WHY])
{
  struct units all = list_units ();
  bool found = false;

  for (unsigned i = 0; i < pool->n && !found; i++)
    found = pool->leaves[i].found && has_twin (&pool->disks[i], all, why);
  free (all.at);
  return found;
}
