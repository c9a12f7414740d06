/* The on-disk form of a label: a list of pairs in XDR, as libnvpair packs it,
 * and a checksum in the last 40 bytes.
 */
#include "machine/disks/labels.h"

#include <endian.h>
#include <gnutls/crypto.h>

#define CHECKSUM_MAGIC UINT64_C (0x0210da7ab10c7a11)

bool
label_begins (const unsigned char *bytes)
{
  /* XDR; the writer's byte order; two reserved bytes; version 0 */
  return bytes[0] == 1 && memcmp (bytes + 2, "\0\0\0\0\0", 6) == 0;
}

/* SHA-256 of all bytes, with the label's offset in place of the checksum.  All
 * five words are in the writer's byte order.
 */
bool
label_is_intact (unsigned char *bytes, uint64_t offset)
{
  uint64_t words[5], digest[4], place[4] = {0};
  unsigned char *tail = bytes + LABEL_BYTES - LABEL_CHECKSUM;
  bool big, intact;

  memcpy (words, tail, sizeof words);
  big = be64toh (words[0]) == CHECKSUM_MAGIC;
  if (!big && le64toh (words[0]) != CHECKSUM_MAGIC)
    return false;
  place[0] = big ? htobe64 (offset) : htole64 (offset);
  memcpy (tail + 8, place, sizeof place);
  intact =
      gnutls_hash_fast (GNUTLS_DIG_SHA256, bytes, LABEL_BYTES, digest) == 0;
  memcpy (tail, words, sizeof words);
  for (int i = 0; i < 4 && intact; i++)
    intact = be64toh (digest[i]) ==
             (big ? be64toh (words[i + 1]) : le64toh (words[i + 1]));
  return intact;
}

/* In memory, a pair has 16 bytes before its name. */
static void
put_number (unsigned char **at, const char *name, uint64_t value)
{
  size_t length = strlen (name), padded = (length + 3) / 4 * 4;

  tl_put (at, 28 + padded, 4);
  tl_put (at, (16 + length + 8) / 8 * 8 + 8, 4);
  tl_put (at, length, 4);
  tl_put_bytes (at, name, length);
  *at += padded - length;
  tl_put (at, NV_NUMBER, 4);
  tl_put (at, 1, 4);
  tl_put (at, value, 8);
}

bool
label_make (unsigned char *bytes, uint64_t pool, uint64_t leaf)
{
  unsigned char *at = bytes, digest[32];

  memset (bytes, 0, LABEL_BYTES);
  tl_put (&at, UINT32_C (1) << 24, 4); /* XDR */
  tl_put (&at, 1, 8);                  /* version 0; the names are unique */
  put_number (&at, "state", LABEL_ACTIVE);
  put_number (&at, "pool_guid", pool);
  put_number (&at, "top_guid", leaf);
  put_number (&at, "guid", leaf);
  put_number (&at, "ashift", 9); /* for sectors_needed; ZFS knows its own */
  at = bytes + LABEL_BYTES - LABEL_CHECKSUM;
  tl_put (&at, CHECKSUM_MAGIC, 8);
  tl_put (&at, LABEL_SKIP, 8);
  if (gnutls_hash_fast (GNUTLS_DIG_SHA256, bytes, LABEL_BYTES, digest) != 0)
    return false;
  memcpy (bytes + LABEL_BYTES - sizeof digest, digest, sizeof digest);
  return true;
}

static struct tl_reader
part (struct tl_reader *in, uint64_t length)
{
  struct tl_reader taken = {in->at, length, in->failed || length > in->left};

  if (taken.failed)
    return *in = (struct tl_reader){in->at, 0, true};
  in->at += length;
  in->left -= length;
  return taken;
}

struct tl_reader
nv_string (struct tl_reader *in)
{
  struct tl_reader text = part (in, tl_get (in, 4));

  part (in, (4 - text.left % 4) % 4);
  return text;
}

/* A list begins with its version and flags. */
void
nv_begin (struct tl_reader *in)
{
  if (tl_get (in, 8) >> 32 != 0)
    in->failed = true;
}

/* A pair begins with its size, which includes nested lists, and its size in
 * memory.  Two zeroes end the list.  An array of numbers repeats its length.
 */
bool
nv_next (struct tl_reader *in, struct nv_pair *pair)
{
  uint64_t size = tl_get (in, 8) >> 32;

  if (size == 0)
    return false;
  pair->value = part (in, size < 8 ? UINT64_MAX : size - 8);
  pair->name = nv_string (&pair->value);
  pair->type = tl_get (&pair->value, 4);
  pair->n = tl_get (&pair->value, 4);
  if (pair->type == NV_NUMBERS && pair->n > 0)
    in->failed |= tl_get (&pair->value, 4) != pair->n;
  in->failed |= pair->value.failed;
  return !in->failed;
}
