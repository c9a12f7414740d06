/* The RDMA devices that librdmacm keeps open for this process.  Unless a driver
 * can revoke its device, a removal waits until no process has the device open
 * or mapped, and so does the card's error recovery.  Loop thread.
 */
#ifndef TWINLOG_NODE_MIRROR_CARDS_H
#define TWINLOG_NODE_MIRROR_CARDS_H

#include "rdma/verbs.h"

#include <uv.h>

#define TL_CARDS 32

/* All 0 at first. */
struct tl_cards {
  struct tl_verbs_files at[TL_CARDS];
  unsigned n;
  uv_fs_t closing; /* in progress while its data is set */
};

/* Remember the device of a connection that has ended. */
void tl_cards_add (struct tl_cards *cards, const struct tl_verbs_files *files);

/* Release a device that is being removed, unless its inode is IN_USE.  No
 * connection may be starting, because the library may then close devices too.
 */
void tl_cards_release (struct tl_cards *cards, uv_loop_t *loop, ino_t in_use);

#endif
