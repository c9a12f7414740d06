/* sg_persist and nvme print the disk's own bytes, whose layout is in SPC-4 and
 * in the NVMe Base Specification.  mpathpersist only prints its own text.
 */
#include "disks/answers.h"

#include "core/byte.h"

#include <endian.h>
#include <stdlib.h>

#define SCSI_MOST 8192 /* sg_persist's allocation length */

/* "Write exclusive, registrants only" */
#define SCSI_TYPE 5
#define NVME_TYPE 3
#define MPATH_TYPE "scope = LU_SCOPE, type = Write Exclusive, registrants only"

static void
add_key (uint64_t key, struct reservation_keys keys,
         struct tl_keys_facts *facts)
{
  facts->own |= key == keys.own;
  facts->peer |= key == keys.peer;
  facts->stranger |= key != keys.own && key != keys.peer;
}

static enum tl_holder
holder (uint64_t key, bool our_type, struct reservation_keys keys)
{
  return our_type && key == keys.own    ? TL_HOLDER_SELF
         : our_type && key == keys.peer ? TL_HOLDER_PEER
                                        : TL_HOLDER_STRANGER;
}

/* Pass white space and then WORDS. */
static bool
pass (const char **at, const char *words)
{
  *at += strspn (*at, " \t\n");
  if (strncmp (*at, words, strlen (words)) != 0)
    return false;
  *at += strlen (words);
  return true;
}

static bool
at_end (const char *at)
{
  return pass (&at, "") && *at == '\0';
}

/* Pass WORDS and a number of LEAST to MOST digits. */
static bool
pass_number (const char **at, const char *words, int base, size_t least,
             size_t most, uint64_t *value)
{
  char digits[17] = "";
  size_t n;

  if (!pass (at, words))
    return false;
  n = strspn (*at, base == 16 ? "0123456789abcdef" : "0123456789");
  if (n < least || n > most)
    return false;
  *value = strtoull (memcpy (digits, *at, n), NULL, base);
  *at += n;
  return true;
}

/* TEXT is nothing but bytes in hexadecimal. */
static struct tl_reader
unhex (const char *text, unsigned char bytes[SCSI_MOST])
{
  uint64_t byte;
  size_t n = 0;

  while (n < SCSI_MOST && pass_number (&text, "", 16, 2, 2, &byte))
    bytes[n++] = (unsigned char)byte;
  return (struct tl_reader){bytes, n, !at_end (text)};
}

/* The header of both answers: the generation, and the length of the rest. */
static bool
scsi_header (struct tl_reader *in, uint32_t *generation)
{
  uint64_t length;

  *generation = (uint32_t)tl_get (in, 4);
  length = tl_get (in, 4);
  return !in->failed && length == in->left;
}

bool
answer_sg_keys (const char *text, struct reservation_keys keys,
                struct tl_keys_facts *facts, uint32_t *generation)
{
  unsigned char bytes[SCSI_MOST];
  struct tl_reader in = unhex (text, bytes);

  if (!scsi_header (&in, generation) || in.left % 8 != 0)
    return false;
  facts->own = facts->peer = facts->stranger = false;
  while (in.left > 0)
    add_key (tl_get (&in, 8), keys, facts);
  return true;
}

bool
answer_sg_holder (const char *text, struct reservation_keys keys,
                  struct tl_keys_facts *facts, uint32_t *generation)
{
  unsigned char bytes[SCSI_MOST];
  struct tl_reader in = unhex (text, bytes);
  bool our_type;

  if (!scsi_header (&in, generation) || (in.left != 0 && in.left != 16))
    return false;
  our_type = in.left > 0 && in.at[13] == SCSI_TYPE; /* and scope 0 */
  facts->holder =
      in.left == 0 ? TL_HOLDER_NONE : holder (tl_get (&in, 8), our_type, keys);
  return true;
}

/* One line: the offset 00, and 8 bytes.  The first two are their number. */
bool
answer_sg_capable (const char *text, bool *capable)
{
  unsigned char bytes[SCSI_MOST];
  struct tl_reader in = unhex (text, bytes);
  const unsigned char *data = bytes + 1;

  if (in.failed || in.left != 9 || tl_get (&in, 3) != 8)
    return false;
  *capable = !(data[3] & 0x80) || (data[4] & 1 << SCSI_TYPE);
  return true;
}

static bool
mpath_header (const char **at, uint32_t *generation)
{
  uint64_t value;

  if (!pass_number (at, "PR generation=0x", 16, 1, 8, &value))
    return false;
  *generation = (uint32_t)value;
  return pass (at, ",");
}

bool
answer_mpath_keys (const char *text, struct reservation_keys keys,
                   struct tl_keys_facts *facts, uint32_t *generation)
{
  struct tl_keys_facts found = {.holder = facts->holder};
  uint64_t n, key;

  if (!mpath_header (&text, generation) ||
      !pass_number (&text, "", 10, 1, 9, &n) || !pass (&text, "registered"))
    return false;
  text = strchrnul (text, '\n');
  for (; n > 0 && pass_number (&text, "0x", 16, 1, 16, &key); n--)
    add_key (key, keys, &found);
  if (n > 0 || *text != '\n' || !at_end (text))
    return false;
  *facts = found;
  return true;
}

bool
answer_mpath_holder (const char *text, struct reservation_keys keys,
                     struct tl_keys_facts *facts, uint32_t *generation)
{
  uint64_t key;

  if (!mpath_header (&text, generation))
    return false;
  if (pass (&text, "there is NO reservation held")) {
    if (!at_end (text))
      return false;
    facts->holder = TL_HOLDER_NONE;
    return true;
  }
  if (!pass (&text, "Reservation follows:") ||
      !pass_number (&text, "Key = 0x", 16, 1, 16, &key) || !pass (&text, "") ||
      strncmp (text, "scope", 5) != 0 || strchr (text, '\n') == NULL)
    return false;
  facts->holder = holder (key, pass (&text, MPATH_TYPE) && at_end (text), keys);
  return true;
}

bool
answer_mpath_key_file (const char *text)
{
  for (; pass (&text, "") && *text; text = strchrnul (text, '\n')) {
    const char *at = text;

    if (pass (&at, "reservation_key") &&
        (pass (&at, "file") || pass (&at, "\"file")))
      return true;
  }
  return false;
}

bool
answer_nvme_report (const void *data, size_t length, bool extended,
                    struct reservation_keys keys, struct tl_keys_facts *facts)
{
  /* The header and the entry of each controller have the same size. */
  const size_t size = extended ? 64 : 24, key_at = extended ? 8 : 16;
  const unsigned char *bytes = data;
  struct tl_keys_facts found = {.holder = TL_HOLDER_NONE};
  size_t n = length < size ? 0 : bytes[5] | bytes[6] << 8;

  if (length < (n + 1) * size)
    return false;
  for (size_t i = 1; i <= n; i++) {
    const unsigned char *entry = bytes + i * size;
    uint64_t key;

    memcpy (&key, entry + key_at, sizeof key);
    add_key (le64toh (key), keys, &found);
    if (entry[2] & 1) {
      enum tl_holder who = holder (le64toh (key), bytes[4] == NVME_TYPE, keys);

      found.holder = found.holder == TL_HOLDER_NONE || found.holder == who
                         ? who
                         : TL_HOLDER_STRANGER;
    }
  }
  if ((bytes[4] != 0) != (found.holder != TL_HOLDER_NONE))
    return false;
  *facts = found;
  return true;
}

/* Bit N of the field RESCAP is for type N. */
bool
answer_nvme_capable (const void *data, size_t length, bool *capable)
{
  if (length != 4096)
    return false;
  *capable = ((const unsigned char *)data)[31] & 1 << NVME_TYPE;
  return true;
}
