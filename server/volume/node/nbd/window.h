/* Where writes wait before the core has them: see window.c.  On the loop. */
#ifndef TWINLOG_NODE_NBD_WINDOW_H
#define TWINLOG_NODE_NBD_WINDOW_H

#include "node/nbd/nbd.h"

/* REQUEST starts, perhaps IN_PIECES of TL_NBD_PIECE.  True: it waits, until
 * tl_window_next returns it, perhaps after pieces of it that are requests of
 * their own.  BATCHED bytes are about to go to the core.
 */
bool tl_window_holds (struct tl_nbd_request *request, bool in_pieces,
                      uint64_t batched);
struct tl_nbd_request *tl_window_next (struct tl_node *node, uint64_t batched);

/* REQUEST has ended.  Returns the request to answer now, or NULL. */
struct tl_nbd_request *tl_window_ended (struct tl_nbd_request *request);

/* Would REQUEST, a large write, pass at once, and is there room to guard it? */
bool tl_window_is_open (const struct tl_nbd_request *request);

/* It has passed, and the core has it.  If it was placed, its range is guarded
 * against writes and zeroes until tl_window_unguard.
 */
void tl_window_passed (struct tl_nbd_request *request);
void tl_window_unguard (struct tl_nbd_request *request);

/* Would REQUEST change a guarded range? */
bool tl_window_guards (const struct tl_nbd_request *request);

#endif
