/* The sectors that the content of a volume was made for.  Another client may
 * have had smaller ones than `twinlog attach` would choose: on larger ones
 * OpenZFS 2.3 panics, and the kernel finds no partitions.  Pure.
 */
#ifndef TWINLOG_ATTACH_SECTORS_H
#define TWINLOG_ATTACH_SECTORS_H

#include <stdint.h>

/* So many bytes at the beginning of a volume tell. */
#define SECTORS_HEAD (32 << 10)

/* Bytes of a sector: USUAL, or fewer where HEAD needs that. */
uint64_t sectors_needed (const unsigned char head[SECTORS_HEAD],
                         uint64_t usual);

#endif
