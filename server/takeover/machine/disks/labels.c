/* From the pairs of a label to struct label. */
#include "machine/disks/labels.h"

#include "lib/allocate.h"

#include <string.h>

#define DEEPEST 8 /* levels of vdevs; ZFS makes at most four */
#define BOOT_SIZE (UINT64_C (7) << 19)      /* VDEV_BOOT_SIZE */
#define DRAID_RESERVE (UINT64_C (32) << 20) /* VDEV_DRAID_REFLOW_RESERVE */

/* A vdev of the tree. */
struct vdev {
  char type[16];
  uint64_t id, parity, spares, log, removing, asize, metaslab_shift;
  uint32_t children;
};

static inline bool
is (const struct nv_pair *pair, const char *name, enum nv_type type)
{
  return pair->type == type && pair->name.left == strlen (name) &&
         memcmp (pair->name.at, name, strlen (name)) == 0;
}

static inline bool
number (struct nv_pair *pair, const char *name, uint64_t *value)
{
  if (!is (pair, name, NV_NUMBER))
    return false;
  *value = tl_get (&pair->value, 8);
  return true;
}

static inline bool
flag (struct nv_pair *pair, const char *name)
{
  uint64_t value = 0;

  return number (pair, name, &value) && value != 0;
}

/* False also if VALUE is too small, which then has the beginning. */
static bool
string (struct nv_pair *pair, const char *name, char *value, size_t size)
{
  struct tl_reader text;
  size_t length;

  if (!is (pair, name, NV_STRING))
    return false;
  text = nv_string (&pair->value);
  length = text.left < size ? text.left : size - 1;
  for (size_t i = 0; i < length; i++)
    value[i] = (char)(text.at[i] < ' ' || text.at[i] == 127 ? '?' : text.at[i]);
  value[length] = '\0';
  return length == text.left;
}

static bool
is_volume (const char *path)
{
  const char *base = strrchr (path, '/');

  return base && (strncmp (base, "/twinlog-", strlen ("/twinlog-")) == 0 ||
                  strncmp (path, "/dev/nbd", strlen ("/dev/nbd")) == 0 ||
                  strncmp (path, "/dev/ublkb", strlen ("/dev/ublkb")) == 0);
}

/* The leaves of this vdev are part of CHILD, unless it is the top-level vdev,
 * which has DEPTH 0.  A distributed spare of dRAID is a leaf that no device
 * has, so its child never counts as fenced.
 */
static struct vdev
decode_vdev (struct tl_reader *in, unsigned depth, /* NOLINT(*-no-recursion) */
             uint32_t child, struct label *label)
{
  char path[DISK_PATH_SIZE] = "";
  struct label_leaf leaf = {.child = child};
  struct vdev vdev = {.children = 0};
  struct nv_pair pair;

  in->failed |= depth >= DEEPEST;
  for (nv_begin (in); nv_next (in, &pair); in->failed |= pair.value.failed) {
    if (is (&pair, "children", NV_LISTS))
      for (uint32_t i = 0; i < pair.n && !pair.value.failed; i++) {
        decode_vdev (&pair.value, depth + 1, depth ? child : vdev.children,
                     label);
        vdev.children++;
      }
    string (&pair, "type", vdev.type, sizeof vdev.type);
    string (&pair, "path", path, sizeof path);
    number (&pair, "guid", &leaf.guid);
    number (&pair, "id", &vdev.id);
    number (&pair, "nparity", &vdev.parity);
    number (&pair, "draid_nspares", &vdev.spares);
    number (&pair, "is_log", &vdev.log);
    number (&pair, "removing", &vdev.removing);
    number (&pair, "asize", &vdev.asize);
    number (&pair, "metaslab_shift", &vdev.metaslab_shift);
    leaf.offline |= flag (&pair, "offline") || flag (&pair, "faulted") ||
                    flag (&pair, "removed") || flag (&pair, "not_present");
  }
  if (vdev.children == 0 && leaf.guid != 0) {
    leaf.volume = is_volume (path);
    leaf.distributed = strcmp (vdev.type, "dspare") == 0;
    *APPEND (label->leaves, label->n_leaves) = leaf;
    if (leaf.guid == label->guid)
      memcpy (label->path, path, sizeof path);
  }
  return vdev;
}

static bool
is_mirror (const struct vdev *vdev)
{
  return strcmp (vdev->type, "mirror") == 0 ||
         strcmp (vdev->type, "spare") == 0 ||
         strcmp (vdev->type, "replacing") == 0;
}

/* A label does not name the allocation class.  A pool needs a special or dedup
 * vdev like any other.
 */
static uint32_t
needed (const struct vdev *top)
{
  if (top->log || top->removing)
    return 0;
  if (strcmp (top->type, "disk") == 0 || strcmp (top->type, "file") == 0)
    return top->children == 0;
  if (is_mirror (top))
    return top->children;
  if ((strcmp (top->type, "raidz") == 0 || strcmp (top->type, "draid") == 0) &&
      top->parity > 0 && top->parity < top->children)
    return top->parity + 1;
  return 0;
}

/* As vdev_get_min_asize and vdev_open of OpenZFS compute it; 0 if unknown.  The
 * asize of a raidz grows only after an expansion, so the new child can only
 * lower the result.
 */
static uint64_t
least_size (const struct vdev *top)
{
  uint64_t size, shares = 1, reserved = 4 * LABEL_SIZE + BOOT_SIZE;

  if (top->asize == 0 || top->asize > INT64_MAX || top->metaslab_shift > 63)
    return 0;
  if (strcmp (top->type, "raidz") == 0 && top->children > 0)
    shares = top->children;
  else if (strcmp (top->type, "draid") == 0 && top->children > top->spares) {
    shares = top->children - top->spares;
    reserved += DRAID_RESERVE;
  } else if (top->children > 0 && !is_mirror (top))
    return 0;
  size = top->asize >> top->metaslab_shift << top->metaslab_shift;
  size = reserved + (size + shares - 1) / shares;
  return (size + LABEL_SIZE - 1) / LABEL_SIZE * LABEL_SIZE;
}

static void
decode_tree (struct tl_reader *in, struct label *label)
{
  struct vdev top = decode_vdev (in, 0, 0, label);

  in->failed |= top.id > UINT32_MAX;
  label->vdev = (uint32_t)top.id;
  label->needed = needed (&top);
  label->least_size = least_size (&top);
  label->log |= top.log != 0;
}

size_t
label_decode (const unsigned char *bytes, size_t length, struct label *label)
{
  bool state = false, txg = false, name = false, tree = false;
  struct tl_reader in = {bytes, length, false};
  struct nv_pair pair;

  *label = (struct label){0};
  if (tl_get (&in, 4) >> 24 != 1) /* XDR */
    return 0;
  for (nv_begin (&in); nv_next (&in, &pair); in.failed |= pair.value.failed) {
    if (is (&pair, "vdev_tree", NV_LIST)) {
      in.failed |= tree;
      tree = true;
      decode_tree (&pair.value, label);
    }
    state |= number (&pair, "state", &label->state);
    txg |= number (&pair, "txg", &label->txg);
    name |= string (&pair, "name", label->name, sizeof label->name);
    string (&pair, "hostname", label->hostname, sizeof label->hostname);
    string (&pair, "path", label->path, sizeof label->path);
    number (&pair, "pool_guid", &label->pool_guid);
    number (&pair, "hostid", &label->hostid);
    number (&pair, "guid", &label->guid);
    number (&pair, "vdev_children", &label->vdevs);
    label->log |= flag (&pair, "is_log");
    if (is (&pair, "hole_array", NV_NUMBERS))
      for (uint32_t i = 0; i < pair.n && !pair.value.failed; i++)
        *APPEND (label->holes, label->n_holes) = tl_get (&pair.value, 8);
  }
  if (label_is_auxiliary (label))
    in.failed |= label->guid == 0;
  else
    in.failed |= !state || !txg || !name || label->pool_guid == 0;
  if (label->log)
    label->needed = 0;
  if (!in.failed)
    return length - in.left;
  label_clear (label);
  return 0;
}

/* The labels at the end of a device that has grown or shrunk may be from
 * anything.
 */
bool
label_supersedes (const struct label *label, const struct label *best)
{
  return label->pool_guid == best->pool_guid && label->guid == best->guid &&
         (label->txg > best->txg ||
          (label->txg == best->txg && label->state == LABEL_ACTIVE));
}

void
label_clear (struct label *label)
{
  free (label->leaves);
  free (label->holes);
  *label = (struct label){0};
}

bool
label_is_auxiliary (const struct label *label)
{
  return label->state == LABEL_SPARE || label->state == LABEL_CACHE;
}

void
label_describe (const struct label *label, struct labelled *pool)
{
  *pool = (struct labelled){
      .guid = label->pool_guid, .txg = label->txg, .hostid = label->hostid};
  memcpy (pool->name, label->name, sizeof pool->name);
  memcpy (pool->hostname, label->hostname, sizeof pool->hostname);
}

enum tl_label
label_says (const struct label *label)
{
  return label->state == LABEL_EXPORTED ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
}
