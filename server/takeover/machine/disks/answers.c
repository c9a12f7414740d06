/* The layouts are in SPC-4 and in the NVMe Base Specification. */
#include "machine/disks/answers.h"

#include "lib/byte.h"

#include <endian.h>
#include <stdlib.h>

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

/* The header of both answers: the generation, and the length of the rest. */
static bool
scsi_header (struct tl_reader *in, uint32_t *generation)
{
  uint64_t length;

  *generation = (uint32_t)tl_get (in, 4);
  length = tl_get (in, 4);
  if (in->failed || length > in->left)
    return false;
  in->left = length;
  return true;
}

bool
answer_scsi_keys (const void *data, size_t length, struct reservation_keys keys,
                  struct tl_keys_facts *facts, uint32_t *generation)
{
  struct tl_reader in = {data, length, false};

  if (!scsi_header (&in, generation) || in.left % 8 != 0)
    return false;
  facts->own = facts->peer = facts->stranger = false;
  while (in.left > 0)
    add_key (tl_get (&in, 8), keys, facts);
  return true;
}

bool
answer_scsi_holder (const void *data, size_t length,
                    struct reservation_keys keys, struct tl_keys_facts *facts,
                    uint32_t *generation)
{
  struct tl_reader in = {data, length, false};
  bool our_type;

  if (!scsi_header (&in, generation) || (in.left != 0 && in.left != 16))
    return false;
  our_type = in.left > 0 && in.at[13] == SCSI_TYPE; /* and scope 0 */
  facts->holder =
      in.left == 0 ? TL_HOLDER_NONE : holder (tl_get (&in, 8), our_type, keys);
  return true;
}

bool
answer_scsi_capable (const void *data, size_t length, bool *capable)
{
  const unsigned char *bytes = data;

  if (length < 8 || bytes[0] != 0 || bytes[1] != 8)
    return false;
  *capable = !(bytes[3] & 0x80) || (bytes[4] & 1 << SCSI_TYPE);
  return true;
}

bool
answer_scsi_cache (const void *data, size_t length, bool ten, bool *cached)
{
  const unsigned char *bytes = data;
  size_t page = ten ? 8 : 4; /* after the header and the block descriptors */

  if (length < page)
    return false;
  page += ten ? bytes[6] << 8 | bytes[7] : bytes[3];
  if (length < page + 3 || (bytes[page] & 0x7f) != CACHING_PAGE)
    return false;
  *cached = bytes[page + 2] & 4;
  return true;
}

/* Pass WORD, with or without quotes, if it is next in the line. */
static bool
pass (const char **at, const char *word)
{
  const char *start = *at + strspn (*at, " \t\"");

  if (strncmp (start, word, strlen (word)) != 0 ||
      !strchr (" \t\"\n", start[strlen (word)]))
    return false;
  *at = start + strlen (word);
  return true;
}

/* The section of a map overrides the defaults. */
bool
answer_mpath_key_file (const char *text, const char *wwid)
{
  bool defaults = false, this_map = false, other_key = false, file = false;

  for (; *text && !(this_map && other_key); text = strchrnul (text, '\n')) {
    text += strspn (text, "\n");
    if (pass (&text, "defaults"))
      defaults = true;
    else if (pass (&text, "}"))
      defaults = this_map = other_key = false;
    else if (pass (&text, "wwid"))
      this_map = pass (&text, wwid);
    else if (pass (&text, "reservation_key")) {
      other_key = !pass (&text, "file");
      file = defaults ? !other_key : file;
    }
  }
  return file && !(this_map && other_key);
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

uint64_t
answer_nvme_key_of (const void *data, size_t length, bool extended,
                    const void *id)
{
  const size_t size = extended ? 64 : 24;
  const unsigned char *bytes = data;
  size_t n = length < size ? 0 : bytes[5] | bytes[6] << 8;
  uint64_t key = 0;

  for (size_t i = 1; i <= n && (i + 1) * size <= length && !key; i++)
    if (memcmp (bytes + i * size + (extended ? 16 : 8), id, 8 << extended) == 0)
      memcpy (&key, bytes + i * size + (extended ? 8 : 16), sizeof key);
  return le64toh (key);
}
