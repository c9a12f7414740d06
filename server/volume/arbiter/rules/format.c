/* The blocks of the disk arbiter: rule A2 of twinlog-views(7). */
#include "format.h"

#include "core/name_field.h"

#include <xxhash.h>

#define MAGIC "twinarb1"
#define MAGIC_SIZE 8
#define BODY 16  /* the offset after the magic and the checksum */
#define USED 768 /* the checksum covers the bytes from BODY up to here */
#define KIND_HEADER 3
#define BALLOT_LIMIT (UINT64_C (1) << 62)

unsigned
tl_ballot_ring (enum tl_ballot_kind kind)
{
  return kind == TL_BALLOT_VALUE ? 1 : 1 + TL_BALLOT_RING;
}

unsigned
tl_ballot_place (const struct tl_ballot_entry *entry)
{
  return tl_ballot_ring (entry->kind) +
         (unsigned)(entry->ballot % TL_BALLOT_RING);
}

bool
tl_ballot_record_valid (const char *record)
{
  size_t n = 0;

  while (record[n] > ' ' && record[n] < 127)
    n++;
  return record[n] == '\0' && n > 0 && n < TL_BALLOT_RECORD;
}

bool
tl_ballot_has_magic (const unsigned char block[TL_BALLOT_BLOCK])
{
  return memcmp (block, MAGIC, MAGIC_SIZE - 1) == 0;
}

static unsigned char *
begin (unsigned char *block, unsigned kind, uint64_t set, uint64_t ballot)
{
  unsigned char *at = block + BODY;

  memset (block, 0, TL_BALLOT_BLOCK);
  tl_put (&at, kind, 8);
  tl_put (&at, set, 8);
  tl_put (&at, ballot, 8);
  return at;
}

static void
seal (unsigned char *block)
{
  unsigned char *at = block;

  tl_put_bytes (&at, MAGIC, MAGIC_SIZE);
  tl_put (&at, XXH3_64bits (block + BODY, USED - BODY), 8);
}

static bool
unseal (struct tl_reader *in, const unsigned char *block)
{
  *in = (struct tl_reader){.at = block + MAGIC_SIZE, .left = USED - MAGIC_SIZE};
  return memcmp (block, MAGIC, MAGIC_SIZE) == 0 &&
         tl_get (in, 8) == XXH3_64bits (block + BODY, USED - BODY);
}

void
tl_ballot_encode_header (unsigned char block[TL_BALLOT_BLOCK],
                         const struct tl_ballot_header *header)
{
  unsigned char *at = begin (block, KIND_HEADER, header->set, header->since);

  tl_put (&at, header->index, 4);
  tl_put (&at, header->count, 4);
  tl_put_name (&at, header->node);
  tl_put_name (&at, header->volume);
  seal (block);
}

bool
tl_ballot_decode_header (struct tl_ballot_header *header,
                         const unsigned char block[TL_BALLOT_BLOCK])
{
  struct tl_reader in;

  if (!unseal (&in, block) || tl_get (&in, 8) != KIND_HEADER)
    return false;
  header->set = tl_get (&in, 8);
  header->since = tl_get (&in, 8);
  header->index = (unsigned)tl_get (&in, 4);
  header->count = (unsigned)tl_get (&in, 4);
  tl_get_name (&in, header->node);
  tl_get_name (&in, header->volume);
  return !in.failed && header->set != 0 && header->since < BALLOT_LIMIT &&
         (header->count == 1 || header->count == TL_BALLOT_DISKS) &&
         header->index < header->count && tl_name_valid (header->node) &&
         tl_name_valid (header->volume);
}

void
tl_ballot_encode_entry (unsigned char block[TL_BALLOT_BLOCK],
                        const struct tl_ballot_entry *entry)
{
  unsigned char *at = begin (block, entry->kind, entry->set, entry->ballot);

  tl_put (&at, entry->writer, 8);
  tl_put_name (&at, entry->node);
  for (unsigned i = 0; i < TL_BALLOT_DISKS; i++)
    tl_put (&at, entry->since[i], 8);
  tl_put_bytes (&at, entry->record,
                strnlen (entry->record, TL_BALLOT_RECORD - 1));
  seal (block);
}

bool
tl_ballot_decode_entry (struct tl_ballot_entry *entry, unsigned place,
                        const unsigned char block[TL_BALLOT_BLOCK])
{
  struct tl_reader in;
  uint64_t kind;

  if (!unseal (&in, block))
    return false;
  kind = tl_get (&in, 8);
  if (kind != TL_BALLOT_BID && kind != TL_BALLOT_VALUE)
    return false;
  entry->kind = (enum tl_ballot_kind)kind;
  entry->set = tl_get (&in, 8);
  entry->ballot = tl_get (&in, 8);
  entry->writer = tl_get (&in, 8);
  tl_get_name (&in, entry->node);
  for (unsigned i = 0; i < TL_BALLOT_DISKS; i++) {
    entry->since[i] = tl_get (&in, 8);
    if (entry->since[i] > entry->ballot)
      return false;
  }
  tl_get_bytes (&in, entry->record, TL_BALLOT_RECORD);
  return !in.failed && entry->ballot != 0 && entry->ballot < BALLOT_LIMIT &&
         tl_ballot_place (entry) == place &&
         (entry->node[0] == '\0' || tl_name_valid (entry->node)) &&
         entry->record[TL_BALLOT_RECORD - 1] == '\0' &&
         (entry->record[0] == '\0' || tl_ballot_record_valid (entry->record));
}
