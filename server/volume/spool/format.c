#include "format.h"

#include "core/name_field.h"

#include <xxhash.h>

#define SUPER_MAGIC UINT64_C (0x746c2d73706f6f6c)  /* tl-spool */
#define RECORD_MAGIC UINT64_C (0x746c2d6d6f6d656e) /* tl-momen */
#define VERSION 3

/* The marks of a moment. */
#define CLOSED 1u
#define LOSSLESS 2u

#define SUMMED 16 /* the checksum is of what follows from here */

/* A log that is as long as a table costs as much to write as that.  These are
 * for small volumes, so that they do not fill it with every few writes.
 */
#define LOG_LEAST 16

/* Even where each block of the volume was put since the last moment, one more
 * can be, and a few at once.
 */
#define SPARE 256

void
tl_spool_lay_out (struct tl_spool_layout *layout, uint64_t size)
{
  uint64_t blocks = size / TL_BLOCK;
  uint64_t table_blocks = (blocks + TL_SPOOL_ENTRIES - 1) / TL_SPOOL_ENTRIES;

  layout->blocks = blocks;
  layout->table_blocks = table_blocks;
  layout->table[0] = 2;
  layout->table[1] = layout->table[0] + table_blocks;
  layout->log = layout->table[1] + table_blocks;
  layout->log_blocks = table_blocks + LOG_LEAST;
  layout->content = layout->log + layout->log_blocks;
  layout->content_blocks = 2 * blocks + SPARE;
}

uint64_t
tl_spool_space (uint64_t size)
{
  struct tl_spool_layout layout;

  tl_spool_lay_out (&layout, size);
  return (layout.content + layout.content_blocks) * TL_BLOCK;
}

static void
seal (unsigned char *bytes, uint64_t magic, size_t length)
{
  unsigned char *at = bytes;

  tl_put (&at, magic, 8);
  tl_put (&at, XXH3_64bits (bytes + SUMMED, length - SUMMED), 8);
}

static bool
holds (const unsigned char *bytes, size_t length)
{
  struct tl_reader in = {.at = bytes + 8, .left = 8};

  return tl_get (&in, 8) == XXH3_64bits (bytes + SUMMED, length - SUMMED);
}

static void
put_moment (unsigned char **at, const struct tl_spool_moment *moment)
{
  tl_put (at, moment->id, 8);
  tl_put (at, moment->view, 8);
  tl_put (at, moment->position, 8);
  tl_put (at, (moment->closed ? CLOSED : 0) | (moment->lossless ? LOSSLESS : 0),
          8);
  tl_put (at, moment->time, 8);
}

static void
get_moment (struct tl_reader *in, struct tl_spool_moment *moment)
{
  uint64_t marks;

  moment->id = tl_get (in, 8);
  moment->view = tl_get (in, 8);
  moment->position = tl_get (in, 8);
  marks = tl_get (in, 8);
  moment->closed = marks & CLOSED;
  moment->lossless = marks & LOSSLESS;
  moment->time = tl_get (in, 8);
}

/* The earliest version that has all that SUPER says. */
static uint64_t
version_of (const struct tl_spool_super *super)
{
  if (super->moment.lossless)
    return VERSION;
  return tl_uuid_zero (&super->uuid) ? 1 : 2;
}

void
tl_spool_encode_super (const struct tl_spool_super *super,
                       unsigned char block[TL_BLOCK])
{
  unsigned char *at = block + SUMMED;

  memset (block, 0, TL_BLOCK);
  tl_put (&at, version_of (super), 8);
  tl_put (&at, super->id, 8);
  tl_put (&at, super->epoch, 8);
  put_moment (&at, &super->moment);
  tl_put (&at, super->size, 8);
  tl_put (&at, super->table, 8);
  tl_put (&at, super->table_sum, 8);
  tl_put_name (&at, super->volume);
  tl_put_name (&at, super->node);
  memcpy (at, super->uuid.bytes, sizeof super->uuid.bytes);
  seal (block, SUPER_MAGIC, TL_BLOCK);
}

enum tl_spool_found
tl_spool_decode_super (struct tl_spool_super *super,
                       const unsigned char block[TL_BLOCK])
{
  struct tl_reader in = {.at = block, .left = TL_BLOCK};
  uint64_t version;

  if (block[0] == 0 && memcmp (block, block + 1, TL_BLOCK - 1) == 0)
    return TL_SPOOL_BLANK;
  if (tl_get (&in, 8) != SUPER_MAGIC) /* only the magic may be damaged */
    return holds (block, TL_BLOCK) ? TL_SPOOL_BROKEN : TL_SPOOL_FOREIGN;
  if (!holds (block, TL_BLOCK))
    return TL_SPOOL_BROKEN;
  tl_get (&in, 8); /* the checksum */
  version = tl_get (&in, 8);
  super->id = tl_get (&in, 8);
  super->epoch = tl_get (&in, 8);
  get_moment (&in, &super->moment);
  super->size = tl_get (&in, 8);
  super->table = tl_get (&in, 8);
  super->table_sum = tl_get (&in, 8);
  tl_get_name (&in, super->volume);
  tl_get_name (&in, super->node);
  for (size_t i = 0; i < sizeof super->uuid.bytes; i++)
    super->uuid.bytes[i] = version == 1 ? 0 : (uint8_t)tl_get (&in, 1);
  if (version < 1 || version > VERSION)
    return TL_SPOOL_NEWER;
  if (in.failed || super->table > 1 || !tl_name_valid (super->volume) ||
      !tl_name_valid (super->node))
    return TL_SPOOL_BROKEN;
  return TL_SPOOL_GOOD;
}

uint64_t
tl_spool_record_blocks (uint64_t changes)
{
  return (TL_SPOOL_RECORD + changes * TL_SPOOL_CHANGE + TL_BLOCK - 1) /
         TL_BLOCK;
}

void
tl_spool_encode_record (const struct tl_spool_record *record,
                        unsigned char *bytes)
{
  unsigned char *at = bytes + SUMMED;

  tl_put (&at, record->id, 8);
  tl_put (&at, record->epoch, 8);
  put_moment (&at, &record->moment);
  tl_put (&at, record->changes, 8);
  seal (bytes, RECORD_MAGIC,
        tl_spool_record_blocks (record->changes) * TL_BLOCK);
}

bool
tl_spool_decode_record (struct tl_spool_record *record,
                        const unsigned char block[TL_BLOCK])
{
  struct tl_reader in = {.at = block, .left = TL_BLOCK};

  if (tl_get (&in, 8) != RECORD_MAGIC)
    return false;
  tl_get (&in, 8); /* the checksum */
  record->id = tl_get (&in, 8);
  record->epoch = tl_get (&in, 8);
  get_moment (&in, &record->moment);
  record->changes = tl_get (&in, 8);
  return true;
}

bool
tl_spool_record_holds (const struct tl_spool_record *record,
                       const unsigned char *bytes)
{
  return holds (bytes, tl_spool_record_blocks (record->changes) * TL_BLOCK);
}
