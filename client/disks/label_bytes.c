/* The on-disk form of a label: a list of pairs in XDR, as libnvpair packs it,
 * and a checksum in the last 40 bytes.  zdb reads the same, but it first starts
 * a whole ZFS with hundreds of threads, for each device.
 */
#include "disks/labels.h"

#include "core/byte.h"

#include <endian.h>
#include <gnutls/crypto.h>
#include <inttypes.h>

#define CHECKSUM_MAGIC UINT64_C (0x0210da7ab10c7a11)
#define DEEPEST 16

/* data_type_t of libnvpair; a label needs no others. */
enum type { NUMBER = 8, STRING = 9, NUMBERS = 16, LIST = 19, LISTS = 20 };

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

static struct tl_reader
string (struct tl_reader *in)
{
  struct tl_reader text = part (in, tl_get (in, 4));

  part (in, (4 - text.left % 4) % 4);
  return text;
}

/* No byte of a name or a value may end its line. */
static void
print_text (struct tl_reader text, FILE *out)
{
  for (size_t i = 0; i < text.left; i++)
    fputc (text.at[i] < ' ' ? '?' : text.at[i], out);
}

static bool print_list (struct tl_reader *in, int depth, FILE *out);

static bool
print_pair (struct tl_reader in, int depth, /* NOLINT(*-no-recursion) */
            FILE *out)
{
  struct tl_reader name = string (&in);
  uint64_t type = tl_get (&in, 4), n = tl_get (&in, 4);
  bool array = type == NUMBERS || type == LISTS;

  if (!array && type != NUMBER && type != STRING && type != LIST)
    return !in.failed;
  if (type == NUMBERS && n > 0 && tl_get (&in, 4) != n)
    return false;
  for (uint64_t i = 0; i < (array ? n : 1) && !in.failed; i++) {
    fprintf (out, "%*s", 4 * depth, "");
    print_text (name, out);
    if (array)
      fprintf (out, "[%" PRIu64 "]", i);
    if (type == STRING) {
      fputs (": '", out);
      print_text (string (&in), out);
      fputs ("'\n", out);
    } else if (type == NUMBER || type == NUMBERS)
      fprintf (out, ": %" PRIu64 "\n", tl_get (&in, 8));
    else if (fputs (":\n", out) < 0 || !print_list (&in, depth + 1, out))
      return false;
  }
  return !in.failed;
}

/* A list has a version and flags.  A pair begins with its size, which includes
 * nested lists, and its size in memory.  Two zeroes end the list.
 */
static bool
print_list (struct tl_reader *in, int depth, /* NOLINT(*-no-recursion) */
            FILE *out)
{
  if (depth > DEEPEST || tl_get (in, 8) >> 32 != 0)
    return false;
  for (;;) {
    uint64_t size = tl_get (in, 8) >> 32;

    if (size == 0)
      return !in->failed;
    if (size < 8 || !print_pair (part (in, size - 8), depth, out))
      return false;
  }
}

bool
label_print (const unsigned char *bytes, size_t length, FILE *out)
{
  struct tl_reader in = {bytes, length, false};

  return tl_get (&in, 4) >> 24 == 1 && print_list (&in, 1, out);
}
