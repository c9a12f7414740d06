#include "node/resize.h"
#include "node/shared.h"

#include <inttypes.h>

int
tl_resize_open (struct tl_node *node, struct tl_record *record, char *error,
                size_t error_size)
{
  const struct tl_node_config *config = &node->config;
  uint64_t old = record->size;
  char why[1024];

  if (old == config->size || tl_record_blank (record))
    return 0;
  if (tl_resize_check (config, record, false, why, sizeof why) == -1 ||
      tl_resize_check_drained (config, record, why, sizeof why) == -1) {
    tl_trouble (node, TL_AT_SIZE,
                "size=%" PRIu64
                " is not in force, and the volume keeps %" PRIu64
                " bytes: %s; then restart this node while it is the standby",
                config->size, old, why);
    node->config.size = node->first_config.size = old;
    return 0;
  }
  if (tl_resize_discard (config, record, error, error_size) == -1)
    return -1;
  tl_lock (node);
  tl_log_add (node, TL_INFO,
              "the drained volume was resized from %" PRIu64 " to %" PRIu64
              " bytes",
              old, config->size);
  tl_unlock (node);
  return 0;
}

uint64_t
tl_node_size (const struct tl_node *node)
{
  return node->config.size;
}
