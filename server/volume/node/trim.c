#include "node/shared.h"
#include "node/fs_probe.h"

/* A probe takes longer than a small trim, so small trims share one. */
#define SMALL (256u << 10) /* bytes */
#define RECENT 200000      /* microseconds */

static void
read_store (void *store, uint64_t offset, size_t length, void *bytes)
{
  tl_store_read (store, offset, length, bytes);
}

/* With takeover=, the volume is a log even while it is blank. */
static void
probe (struct tl_node *node)
{
  bool is_log = node->config.fence != TL_FENCE_OFF ||
                tl_fs_has_zfs (read_store, node->store, node->config.size);

  node->trimming = (struct tl_trimming){is_log, tl_now ()};
}

void
tl_trim (struct tl_node *node, uint64_t offset, uint64_t length)
{
  if (length > SMALL || tl_now () >= node->trimming.probed + RECENT)
    probe (node);
  if (node->trimming.is_log)
    tl_store_wipe (node->store, offset, length);
  else
    tl_store_zero (node->store, offset, length);
}

void
tl_trim_look (struct tl_node *node)
{
  tl_lock (node);
  if (!node->over && tl_store_lacks_memory (node->store)) {
    probe (node);
    node->scrubbed = node->scrubbed && !node->trimming.is_log;
  }
  tl_unlock (node);
}

bool
tl_trim_refill (struct tl_node *node)
{
  return node->trimming.is_log && tl_store_refill (node->store);
}
