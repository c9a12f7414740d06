/* What uses a node and its machine.  Without agents, only this tells the peer
 * that a pool is safe to import, or that nobody has attached the volume.
 */
#ifndef TWINLOG_NODE_CONTROL_USAGE_H
#define TWINLOG_NODE_CONTROL_USAGE_H

#include <jansson.h>

struct tl_usage {
  unsigned zfs; /* see host_zfs_release */
  bool has_clients;
  bool knows_pools;
  char pools[420]; /* the imported ones; a slash ends each name */
};

/* Replace USAGE.  True: it has changed.  It allocates nothing, and does not
 * wait for ZFS.
 */
bool tl_usage_look (struct tl_usage *usage, bool has_clients);

/* The key "usage" of a report frame. */
json_t *tl_usage_json (const struct tl_usage *usage);

/* Below every release, but unlike 0 it replaces one that an agent has stored.
 */
constexpr unsigned TL_ZFS_UNNAMED = 1;

/* The newest OpenZFS that may have written the log, which was BEFORE until a
 * primary reported USAGE.  That can be NULL.
 */
unsigned tl_usage_writer (const json_t *usage, unsigned before);

#endif
