/* Where large writes wait on a full link: see window.c.  On the loop. */
#ifndef TWINLOG_NODE_NBD_WINDOW_H
#define TWINLOG_NODE_NBD_WINDOW_H

#include "node/mirror/meter.h"
#include "node/nbd/nbd.h"

/* Bytes of writes that keep this link full; UINT64_MAX if it is not the limit.
 */
uint64_t tl_window_size (const struct tl_meter *meter);

/* REQUEST starts, perhaps IN_PIECES of TL_NBD_PIECE.  True: it waits, until
 * tl_window_next returns it.  BATCHED bytes are about to go to the core.
 */
bool tl_window_holds (struct tl_nbd_request *request, bool in_pieces,
                      uint64_t batched);
struct tl_nbd_request *tl_window_next (struct tl_node *node, uint64_t batched);
void tl_window_ended (const struct tl_nbd_request *request);

#endif
