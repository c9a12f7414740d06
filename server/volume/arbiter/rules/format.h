/* The blocks of the disk arbiter: rule A2 of twinlog-views(7).  Pure,
 * any thread.
 */
#ifndef TWINLOG_ARBITER_RULES_FORMAT_H
#define TWINLOG_ARBITER_RULES_FORMAT_H

#include "ballot.h"

#define TL_BALLOT_BLOCK 4096
#define TL_BALLOT_RING 256
#define TL_BALLOT_SPACE (3 << 20) /* the smallest disk, in bytes */

/* The number of the first block of a ring, and of the block for ENTRY. */
unsigned tl_ballot_ring (enum tl_ballot_kind kind);
unsigned tl_ballot_place (const struct tl_ballot_entry *entry);

void tl_ballot_encode_header (unsigned char block[TL_BALLOT_BLOCK],
                              const struct tl_ballot_header *header);
void tl_ballot_encode_entry (unsigned char block[TL_BALLOT_BLOCK],
                             const struct tl_ballot_entry *entry);

/* False: BLOCK has none.  An entry is valid only in its own PLACE. */
bool tl_ballot_decode_header (struct tl_ballot_header *header,
                              const unsigned char block[TL_BALLOT_BLOCK]);
bool tl_ballot_decode_entry (struct tl_ballot_entry *entry, unsigned place,
                             const unsigned char block[TL_BALLOT_BLOCK]);

/* Does BLOCK begin like a block of any version, even if it is damaged? */
bool tl_ballot_has_magic (const unsigned char block[TL_BALLOT_BLOCK]);

/* 1 to 511 visible ASCII characters. */
bool tl_ballot_record_valid (const char *record);

#endif
