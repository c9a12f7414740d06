/* The operations for the datasets that clients use.  Share N of a pool is the
 * dataset POOL/N.
 */
#include "service.h"

static struct pool *
pool_of (const char *name)
{
  return &self.sim->machines.pools[name[0] == name_of (1)[0]];
}

/* Each name is between newlines. */
static char *
names_of (const char *pool, unsigned shares)
{
  char text[64] = "";

  for (unsigned i = 0; i < SHARES; i++)
    if (shares >> i & 1)
      snprintf (text + strlen (text), sizeof text - strlen (text), "\n%s/%u\n",
                pool, i);
  return strdup (text);
}

static unsigned
shares_in (const char *names)
{
  unsigned shares = 0;

  for (; names && (names = strchr (names, '/')); names++)
    shares |= 1u << (names[1] - '0');
  return shares;
}

static unsigned
unlocked (const struct import *import)
{
  return UNENCRYPTED | import->keys;
}

static void
load_keys (const char *pool, struct import *import)
{
  if (key_is_there (self.sim, self.machine))
    import->keys |= pool_of (pool)->shares & KEYED;
}

struct mount_result
machine_mount (const struct mount_order *order, char missing[MISSING_SIZE])
{
  const struct pool *pool = pool_of (order->pool);
  struct import *import;
  unsigned noted, wanted;
  bool shares;

  process_work (SECOND);
  process_act (false);
  import = imported (order->pool);
  if (!import || import->suspended) {
    lack (missing, "zfs does not list the datasets of pool %s", order->pool);
    return (struct mount_result){0};
  }
  /* Only a note keeps it from a command, or after a failed export. */
  if (order->before || !self.process->options.follow)
    pool_of (order->pool)->withdrawn &= pool->noted;
  noted = order->follows_notes ? pool->noted : 0;
  wanted = pool->shares & (~noted | shares_in (order->before)) &
           (order->only ? shares_in (order->only) : ~0u);
  if (order->loads_keys)
    load_keys (order->pool, import);
  import->mounted |= !order->only;
  import->mounts |= wanted & unlocked (import);
  if (wanted & ~import->mounts)
    lack (missing, "a dataset is locked");
  shares = !order->only && noted == 0 && !process_fails (3);
  if (shares)
    import->exports = import->mounts;
  return (struct mount_result){names_of (order->pool, wanted & ~import->mounts),
                               shares};
}

bool
machine_share_mounted (const char *pool, const char *only,
                       char missing[MISSING_SIZE])
{
  struct import *import;

  process_act (false);
  import = imported (pool);
  if (!import || process_fails (3)) {
    lack (missing, "a dataset of pool %s is not shared", pool);
    return false;
  }
  import->exports |= import->mounts & (only ? shares_in (only) : ~0u);
  return true;
}

void
machine_load_keys (const char *pool, char missing[MISSING_SIZE])
{
  process_act (false);
  if (imported (pool))
    load_keys (pool, imported (pool));
}

char *
machine_mounted (const char *pool)
{
  return names_of (pool, imported (pool) ? imported (pool)->mounts : 0);
}

struct outcome
machine_share (const char *command)
{
  process_act (false);
  for (unsigned p = 0; p < POOLS; p++)
    self.machine->imports[p].exports = self.machine->imports[p].mounts;
  return (struct outcome){process_hangs () ? RUN_HUNG : process_fails (3), ""};
}

/* ---- The notes ---- */

uint64_t
machine_mount_stamp (void)
{
  const struct import *imports = self.machine->imports;
  uint64_t stamp = 1;

  for (unsigned p = 0; p < POOLS; p++)
    stamp =
        (stamp << SHARES | imports[p].mounts) << SHARES | imports[p].exports;
  return stamp;
}

enum tl_fact
machine_mounts_changed (void)
{
  uint64_t before = self.machine->mount_stamp;

  self.machine->mount_stamp = machine_mount_stamp ();
  return self.machine->mount_stamp == before ? TL_NO : TL_YES;
}

bool
machine_mount_facts (const char *name, struct datasets *all,
                     struct tl_mounting *facts)
{
  static const char *const names[POOLS][SHARES] = {
      {"tank/0", "tank/1", "tank/2", "tank/3"},
      {"data/0", "data/1", "data/2", "data/3"}};
  const struct pool *pool = pool_of (name);
  const struct import *import = zfs_asked () == 0 ? imported (name) : NULL;

  *all = (struct datasets){0};
  for (unsigned i = 0; i < SHARES && import; i++)
    if (pool->shares >> i & 1)
      *APPEND (all->at, all->n) = (struct dataset){
          .name = names[pool_named (name)][i],
          .mount = {.automatic = true,
                    .mounted = import->mounts >> i & 1,
                    .locked = !(unlocked (import) >> i & 1),
                    .declared = !(pool->withdrawn >> i & 1),
                    .unshared = (import->mounts & ~import->exports) >> i & 1,
                    .exported = import->exports >> i & 1,
                    .note =
                        pool->noted >> i & 1 ? TL_MOUNT_NO : TL_MOUNT_UNNOTED}};
  facts->any = import && import->mounts;
  all->newest = 1;
  all->known = pool->known;
  return import;
}

void
machine_explain_absence (const struct dataset *dataset, struct absence *into)
{
  if (dataset->mount.locked)
    snprintf (into->locked, sizeof into->locked, "%s", dataset->name);
}

bool
machine_note_mount (const char *dataset, enum tl_mount_note note, int lock)
{
  struct pool *pool = pool_of (dataset);

  if (zfs_asked () != 0 ||
      !imported (name_of ((unsigned)(pool - self.sim->machines.pools))))
    return false;
  pool->noted &= ~shares_in (dataset);
  pool->noted |= note == TL_MOUNT_NO ? shares_in (dataset) : 0;
  return true;
}

void
machine_note_known (const char *pool, uint64_t newest, int lock)
{
  if (zfs_asked () == 0 && imported (pool))
    pool_of (pool)->known = newest;
}
