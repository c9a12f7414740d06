/* The devices whose work shows that a pool makes progress (U1). */
#include "agent/watcher.h"

static void
add_device (struct pool_devices *all, struct range *own,
            const struct listed_leaf *leaf)
{
  struct pool_device *device = NULL;

  /* A spare in use is listed twice. */
  for (unsigned i = own->first; i < all->n_devices; i++)
    if (strcmp (all->devices[i].path, leaf->path) == 0)
      device = &all->devices[i];
  if (!device) {
    device = APPEND (all->devices, all->n_devices);
    *device = (struct pool_device){0};
    snprintf (device->path, sizeof device->path, "%s", leaf->path);
    own->n++;
  }
  device->needed |= leaf->open && leaf->class < VDEV_CACHE;
}

/* By zpool and not by the labels, since a slow disk may miss a scan. */
struct pool_devices
hang_devices (const struct listing *listing)
{
  struct pool_devices all = {0};

  for (unsigned p = 0; p < listing->n_pools; p++) {
    struct devices_of_pool *pool = APPEND (all.pools, all.n_pools);

    *pool = (struct devices_of_pool){.devices.first = all.n_devices};
    snprintf (pool->name, sizeof pool->name, "%s", listing->pools[p]);
    for (unsigned i = 0; i < listing->n; i++) {
      const struct listed_leaf *leaf = &listing->leaves[i];

      if (strcmp (leaf->pool, pool->name) == 0 && !leaf->on_volume &&
          leaf->path[0] == '/')
        add_device (&all, &pool->devices, leaf);
    }
  }
  return all;
}
