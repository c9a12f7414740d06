/* Ahead frames, feature 32 of twinlog-protocol(7): the first bytes of a write
 * travel while the rest is still being read, checksummed and numbered.  The
 * receiver joins the two frames and verifies the checksum of the whole write.
 * The core sees only that write.
 */
#ifndef TWINLOG_NODE_MIRROR_AHEAD_H
#define TWINLOG_NODE_MIRROR_AHEAD_H

#include "core/frame.h"

struct tl_call;
struct tl_conn;
struct tl_node;

#define TL_REST 32u /* flag of write: its first bytes were sent ahead */

/* If the link is idle, send the first LENGTH bytes of CALL, a write that has
 * not begun and perhaps never will.  Lock not held.
 */
void tl_ahead_send (struct tl_node *node, struct tl_call *call,
                    uint32_t length);

/* FRAME, a write of CALL, is about to be queued: remove from it what the peer
 * has already.  Returns the number of these bytes.  Lock held.
 */
uint32_t tl_ahead_omit (const struct tl_conn *conn, const struct tl_call *call,
                        struct tl_frame *frame);

bool tl_ahead_is_rest (const unsigned char *header);

/* For the reader, when a header has arrived behind an ahead frame: make one
 * write of the two, or else drop the ahead frame.
 */
void tl_ahead_join (struct tl_conn *conn);

#endif
