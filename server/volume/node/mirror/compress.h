/* Compression of what the mirror sends, feature 1 of twinlog-protocol(7): lz4.
 * This module has the format and the buffers of a connection; payoff.h decides
 * when to compress.  The core sees plain frames only.
 *
 * Threads: the part for sending belongs to the one that sends on the
 * connection, the part for receiving to its reader; no lock is needed.
 */
#ifndef TWINLOG_NODE_MIRROR_COMPRESS_H
#define TWINLOG_NODE_MIRROR_COMPRESS_H

#include "core/frame.h"

#include <stddef.h>
#include <stdint.h>

#define TL_COMPRESSED 128u /* flag of write and sync-chunk */

struct tl_compress;

/* Everything that a connection needs, in touched memory.  NULL where there is
 * none.
 */
struct tl_compress *tl_compress_new (void);
void tl_compress_free (struct tl_compress *compress);

/* ---- Sending ---- */

/* Can the frame with HEADER be compressed? */
bool tl_compress_may (const unsigned char *header);

/* Compress such a frame.  Returns the payload to send, in the buffer of
 * COMPRESS, with HEADER and LENGTH changed to fit it; or NULL if it does not
 * shrink.  Either way, the attempt TOOK so many nanoseconds.
 */
const unsigned char *tl_compress (struct tl_compress *compress,
                                  unsigned char *header, uint32_t *length,
                                  const void *payload, uint64_t *took);

/* Is this payload in the buffer of COMPRESS? */
bool tl_compress_holds (const struct tl_compress *compress,
                        const void *payload);

/* Bytes, before compression, that there is room for.  EMPTY: nothing of what
 * tl_compress returned is in use any more.
 */
size_t tl_compress_room (struct tl_compress *compress, bool empty);

/* ---- Receiving ---- */

/* As tl_frame_decode, of a compressed frame too: FRAME is what it is once it
 * is expanded, TRAVELS the bytes that follow the header, frame->checksum
 * theirs.
 */
const char *tl_expand_decode (struct tl_frame *frame, uint32_t *travels,
                              const void *header, uint64_t size);

/* Room for what is expanded; forgets what was before. */
void tl_expand_begin (struct tl_compress *compress);

/* Is there room for the payload of FRAME?  At the beginning for any. */
bool tl_expand_room (const struct tl_compress *compress,
                     const struct tl_frame *frame);

/* Expand TRAVELS bytes, whose checksum holds, to the payload of FRAME, which
 * stays until tl_expand_begin.  NULL where they are not well formed.
 */
const unsigned char *tl_expand (struct tl_compress *compress,
                                const struct tl_frame *frame, const void *bytes,
                                uint32_t travels);

#endif
