#include "machine/lost_logs.h"
#include "attach/device.h"
#include "machine/disks/labels.h"
#include "machine/here.h"

static bool
is_closed_log (const struct listed_leaf *leaf)
{
  return leaf->class == VDEV_LOG && !leaf->open;
}

/* It opens if an earlier run has labelled it, and imported nothing. */
static bool
is_log_on_volume (const struct listed_leaf *leaf)
{
  return leaf->class == VDEV_LOG && leaf->on_volume;
}

/* The /dev/nbdN or /dev/ublkbN that has LEAF; or DEVICE_NONE. */
static int
device_of (const struct listed_leaf *leaf)
{
  char path[DEVICE_NAME_SIZE];

  snprintf (path, sizeof path, "%.*s", (int)strcspn (leaf->path, "p"),
            leaf->path);
  return device_parse (path);
}

static bool
is_named (const struct options *o, const char *pool)
{
  for (unsigned i = 0; i < o->n_pools; i++)
    if (is (o->pools[i], pool))
      return true;
  return false;
}

static void
add_pool (struct options *o, const char *pool)
{
  if (!is_named (o, pool) && o->n_pools < POOLS_MAX)
    o->pools[o->n_pools++] = allocated (strdup (pool));
}

/* A name like /dev/nbd0 does not tell the volume.  It counts only if this
 * machine has no other volume, and the pools miss no other such device.
 */
static int
only_device (const struct listing *all)
{
  AUTO_FREE struct others *others = allocate (1, sizeof *others);
  int found = DEVICE_NONE;
  bool sure;

  machine_other_volumes (others);
  sure = others->n == 0;
  for (unsigned i = 0; i < all->n; i++) {
    int device = device_of (&all->leaves[i]);

    if (!is_closed_log (&all->leaves[i]) || device == DEVICE_NONE)
      continue;
    sure &= found == DEVICE_NONE || found == device;
    found = device;
  }
  return sure ? found : DEVICE_NONE;
}

/* If only the nodes have crashed, the rules must see the blocked pool. */
static void
add_imported (struct options *o)
{
  AUTO (listing_clear) struct listing all = {};

  machine_list (false, &all);
  for (const struct listed_leaf *leaf = all.leaves; leaf < all.leaves + all.n;
       leaf++)
    if (leaf->class == VDEV_LOG &&
        (leaf->on_volume || device_of (leaf) != DEVICE_NONE))
      add_pool (o, leaf->pool);
}

void
lost_logs_find (struct options *o)
{
  static char path[DEVICE_NAME_SIZE];
  AUTO (scan_clear) struct scan scan = {0};
  AUTO (listing_clear) struct listing all = {};
  bool typed = o->n_pools > 0;
  int device;

  /* zpool does not find partitions that this kernel has not read. */
  machine_scan (!o->dry_run, SCAN_LIMIT, &scan);
  import_list (
      &(struct import_order){.pool = &(struct labelled){0}, .lock = -1}, &all);
  for (unsigned i = 0; i < all.n && !typed; i++)
    if (is_log_on_volume (&all.leaves[i]))
      add_pool (o, all.leaves[i].pool);
  device = o->n_pools == 0 ? only_device (&all) : DEVICE_NONE;
  for (const struct listed_leaf *leaf = all.leaves; leaf < all.leaves + all.n;
       leaf++) {
    if (!(is_closed_log (leaf) || is_log_on_volume (leaf)) ||
        device_of (leaf) == DEVICE_NONE)
      continue;
    if (device_of (leaf) == device)
      add_pool (o, leaf->pool);
    if (is_named (o, leaf->pool) && !o->device) {
      snprintf (path, sizeof path, "/dev/%s",
                device_word (device_of (leaf)).text);
      here.options.device = o->device = path;
    }
  }
  if (o->n_pools == 0)
    add_imported (o);
}

/* 1: it has the label of an empty log now; 0: it has other content, which
 * stays; -1 with errno.
 */
static int
label_if_blank (const struct listed_leaf *leaf, uint64_t pool)
{
  AUTO_FREE unsigned char *old = allocate (LABEL_BYTES, 1);
  AUTO_FREE unsigned char *label = allocate (LABEL_BYTES, 1);
  AUTO_CLOSE int fd = open (leaf->path, O_RDWR | O_CLOEXEC | O_DSYNC);

  if (fd == -1 || pread (fd, old, LABEL_BYTES, LABEL_SKIP) != LABEL_BYTES ||
      !label_make (label, pool, leaf->guid))
    return -1;
  if (memcmp (old, label, LABEL_BYTES) == 0)
    return 1;
  if (old[0] || memcmp (old, old + 1, LABEL_BYTES - 1) != 0)
    return 0;
  return pwrite (fd, label, LABEL_BYTES, LABEL_SKIP) == LABEL_BYTES ? 1 : -1;
}

struct outcome
lost_logs_label (const struct labelled *pool, const struct listing *vdevs)
{
  struct outcome end = {0};
  bool whole = false;

  for (const struct listed_leaf *leaf = vdevs->leaves;
       leaf < vdevs->leaves + vdevs->n; leaf++) {
    if (!is_log_on_volume (leaf) || !is (leaf->pool, pool->name))
      continue;
    switch (label_if_blank (leaf, pool->guid)) {
    case 1:
      inform ("gave pool %s an empty log on %s", pool->name, leaf->path);
      whole |= leaf->partition == 0;
      break;
    case -1:
      end.status = 1;
      snprintf (end.text, sizeof end.text, "cannot label its log %s: %m%s",
                leaf->path,
                leaf->partition > 0
                    ? "; create the volume's partitions with their former sizes"
                    : "");
      return end;
    default:
      break;
    }
  }
  if (!whole || here.plain_device)
    return end;
  /* The label asks for the small sectors that suit every ashift. */
  if (!machine_detach ())
    return (struct outcome){1, "the volume cannot be detached; see above"};
  machine_begin_attach ();
  return machine_await_attach ();
}
