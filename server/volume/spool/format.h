/* A spool on the disk, version 3.  All is in blocks of TL_BLOCK bytes, numbers
 * are big endian.
 *
 *   2 superblocks    the same, but while they are being written
 *   2 tables         an entry of 16 bytes for each block of the volume
 *   the log          a record for each moment since the table was written
 *   the content      twice as many blocks as the volume has, and a few
 *
 * An entry is the block of the disk that has the content, and its XXH3-64.  Two
 * zeroes stand for a block without content.
 *
 * Version 2 adds the volume's UUID at the end of the superblock.  A superblock
 * without a UUID is written as version 1.
 *
 * Version 3 adds the lossless mark, as bit 1 of the word whose bit 0 is the
 * clean mark.  An earlier release would take it for that, so a superblock has
 * version 3 while it has the mark.  A record has the marks of its superblock.
 *
 * Superblocks and records begin with their magic and the XXH3-64 of all that
 * follows.  This and the version behind it stay in every later format.
 */
#ifndef TWINLOG_SPOOL_FORMAT_H
#define TWINLOG_SPOOL_FORMAT_H

#include "core/map.h"
#include "core/view.h"
#include "spool.h"

struct tl_spool_entry {
  uint64_t at, sum;
};

/* Bytes of one, and how many a block of a table has. */
#define TL_SPOOL_ENTRY 16
#define TL_SPOOL_ENTRIES (TL_BLOCK / TL_SPOOL_ENTRY)

/* Where the parts are, in blocks of the disk. */
struct tl_spool_layout {
  uint64_t blocks; /* of the volume */
  uint64_t table_blocks, table[2];
  uint64_t log_blocks, log;
  uint64_t content, content_blocks;
};

void tl_spool_lay_out (struct tl_spool_layout *layout, uint64_t size);

struct tl_spool_super {
  uint64_t id;    /* random: of this spool, and in each of its records */
  uint64_t epoch; /* number of the moment, 0: none yet */
  struct tl_spool_moment moment;
  uint64_t size;      /* of the volume */
  uint64_t table;     /* which one counts */
  uint64_t table_sum; /* its checksum */
  char volume[TL_NAME_SIZE], node[TL_NAME_SIZE];
  struct tl_uuid uuid; /* of the volume; zero: unknown */
};

enum tl_spool_found {
  TL_SPOOL_BLANK,   /* zeroes */
  TL_SPOOL_FOREIGN, /* no superblock */
  TL_SPOOL_BROKEN,  /* one whose checksum does not hold, or of no sense */
  TL_SPOOL_NEWER,   /* one of a later format */
  TL_SPOOL_GOOD
};

void tl_spool_encode_super (const struct tl_spool_super *super,
                            unsigned char block[TL_BLOCK]);
enum tl_spool_found tl_spool_decode_super (struct tl_spool_super *super,
                                           const unsigned char block[TL_BLOCK]);

/* A record: this, and then the number and the entry of each changed block. */
struct tl_spool_record {
  uint64_t id, epoch;
  struct tl_spool_moment moment;
  uint64_t changes;
};

#define TL_SPOOL_RECORD 80 /* bytes before the changes */
#define TL_SPOOL_CHANGE 24 /* bytes of each */

/* Blocks of a record with so many changes. */
uint64_t tl_spool_record_blocks (uint64_t changes);

/* Encode it at BYTES, where its changes are already, and what lies behind them
 * up to the end of the last block is zero.
 */
void tl_spool_encode_record (const struct tl_spool_record *record,
                             unsigned char *bytes);

/* Does a record begin with this block?  Its checksum is another question. */
bool tl_spool_decode_record (struct tl_spool_record *record,
                             const unsigned char block[TL_BLOCK]);
bool tl_spool_record_holds (const struct tl_spool_record *record,
                            const unsigned char *bytes);

#endif
