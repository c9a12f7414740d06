#include "node/nbd/handshake.h"

#include "lib/byte.h"
#include "core/frame.h"
#include "core/map.h"

#include <assert.h>
#include <stdio.h>

#define ALLOCATION "base:allocation"
#define FLAGS (TL_NBD_FLAG_FIXED_NEWSTYLE | TL_NBD_FLAG_NO_ZEROES)

/* ---- What is sent ---- */

static void
put (struct tl_nbd_handshake *h, uint64_t value, unsigned bytes)
{
  unsigned char *at = h->out + h->out_length;

  assert (bytes <= sizeof h->out - h->out_length);
  tl_put (&at, value, bytes);
  h->out_length += bytes;
}

static size_t
text_length (const char *text)
{
  return strnlen (text, TL_NBD_TEXT_MAX);
}

static void
put_text (struct tl_nbd_handshake *h, const char *text)
{
  size_t length = text_length (text);

  assert (length <= sizeof h->out - h->out_length);
  memcpy (h->out + h->out_length, text, length);
  h->out_length += length;
}

/* The header of a reply to the last option; LENGTH bytes of data follow. */
static void
reply (struct tl_nbd_handshake *h, uint32_t type, size_t length)
{
  put (h, TL_NBD_REP_MAGIC, 8);
  put (h, h->option, 4);
  put (h, type, 4);
  put (h, length, 4);
}

static enum tl_nbd_step
accept_option (struct tl_nbd_handshake *h)
{
  reply (h, TL_NBD_REP_ACK, 0);
  return TL_NBD_MORE;
}

static enum tl_nbd_step
refuse (struct tl_nbd_handshake *h, uint32_t error, const char *why)
{
  reply (h, error, text_length (why));
  put_text (h, why);
  return TL_NBD_MORE;
}

static enum tl_nbd_step
refuse_data (struct tl_nbd_handshake *h)
{
  return refuse (h, TL_NBD_REP_ERR_INVALID,
                 "the data of the option is malformed");
}

static enum tl_nbd_step
refuse_name (struct tl_nbd_handshake *h, const struct tl_nbd_export *export)
{
  char why[TL_NBD_TEXT_MAX + 1];

  snprintf (why, sizeof why, "no such export; there are \"\" and \"%s\"",
            export->volume);
  return refuse (h, TL_NBD_REP_ERR_UNKNOWN, why);
}

/* ---- What is read ---- */

/* Text in the input; no NUL ends it. */
struct text {
  const unsigned char *at;
  size_t length;
};

/* Its length, then the text. */
static struct text
get_text (struct tl_reader *in)
{
  uint64_t length = tl_get (in, 4);
  struct text text = {.at = in->at};

  if (length > in->left) {
    in->failed = true;
    in->left = 0;
    return text;
  }
  text.length = length;
  in->at += length;
  in->left -= length;
  return text;
}

static bool
is (struct text text, const char *word)
{
  return text.length == strlen (word) &&
         memcmp (text.at, word, text.length) == 0;
}

static bool
is_export (struct text name, const struct tl_nbd_export *export)
{
  return name.length == 0 || is (name, export->volume);
}

/* ---- The options ---- */

static enum tl_nbd_step
list (struct tl_nbd_handshake *h, const char *description)
{
  reply (h, TL_NBD_REP_SERVER, 4 + text_length (description));
  put (h, 0, 4); /* the name "" */
  put_text (h, description);
  return accept_option (h);
}

static void
put_export (struct tl_nbd_handshake *h, const struct tl_nbd_export *export)
{
  uint64_t flags = TL_NBD_FLAG_HAS_FLAGS | TL_NBD_FLAG_SEND_FUA |
                   TL_NBD_FLAG_SEND_TRIM | TL_NBD_FLAG_SEND_WRITE_ZEROES |
                   TL_NBD_FLAG_CAN_MULTI_CONN | TL_NBD_FLAG_SEND_CACHE |
                   TL_NBD_FLAG_SEND_FAST_ZERO;

  if (export->flush)
    flags |= TL_NBD_FLAG_SEND_FLUSH;
  if (h->structured)
    flags |= TL_NBD_FLAG_SEND_DF;
  put (h, export->size, 8);
  put (h, flags, 2);
}

static void
put_info (struct tl_nbd_handshake *h, enum tl_nbd_info info, const char *text)
{
  reply (h, TL_NBD_REP_INFO, 2 + text_length (text));
  put (h, info, 2);
  put_text (h, text);
}

static enum tl_nbd_step
inform (struct tl_nbd_handshake *h, const struct tl_nbd_export *export,
        const char *description)
{
  reply (h, TL_NBD_REP_INFO, 12);
  put (h, TL_NBD_INFO_EXPORT, 2);
  put_export (h, export);
  if (h->name)
    put_info (h, TL_NBD_INFO_NAME, h->by_volume ? export->volume : "");
  if (h->description)
    put_info (h, TL_NBD_INFO_DESCRIPTION, description);
  reply (h, TL_NBD_REP_INFO, 14);
  put (h, TL_NBD_INFO_BLOCK_SIZE, 2);
  put (h, 1, 4);
  put (h, TL_BLOCK, 4);
  put (h, TL_PAYLOAD_MAX, 4); /* one frame, one deadline */
  return accept_option (h);
}

/* The protocol demands that INFO and GO have the same outcome. */
static enum tl_nbd_step
info_or_go (struct tl_nbd_handshake *h, const struct tl_nbd_export *export,
            struct tl_reader *in)
{
  struct text name = get_text (in);
  uint64_t n = tl_get (in, 2);

  if (in->failed || in->left != 2 * n)
    return refuse_data (h);
  if (!is_export (name, export))
    return refuse_name (h, export);
  h->by_volume = name.length > 0;
  h->name = h->description = false;
  while (n-- > 0) {
    uint64_t info = tl_get (in, 2);

    h->name |= info == TL_NBD_INFO_NAME;
    h->description |= info == TL_NBD_INFO_DESCRIPTION;
  }
  return TL_NBD_ADMIT;
}

/* To LIST_META_CONTEXT "base:" means every context, and so does no query at
 * all; to SET_META_CONTEXT both mean none.
 */
static enum tl_nbd_step
contexts (struct tl_nbd_handshake *h, const struct tl_nbd_export *export,
          struct tl_reader *in)
{
  bool set = h->option == TL_NBD_OPT_SET_META_CONTEXT, found;
  struct text name = get_text (in);
  uint64_t n = tl_get (in, 4);

  found = !set && n == 0;
  while (n-- > 0 && !in->failed) {
    struct text query = get_text (in);

    found |= is (query, ALLOCATION) || (!set && is (query, "base:"));
  }
  if (in->failed || in->left != 0)
    return refuse_data (h);
  if (set && !h->structured)
    return refuse (h, TL_NBD_REP_ERR_INVALID,
                   "ask for structured replies first");
  if (!is_export (name, export))
    return refuse_name (h, export);
  if (found) {
    reply (h, TL_NBD_REP_META_CONTEXT, 4 + strlen (ALLOCATION));
    put (h, set ? TL_NBD_ALLOCATION : 0, 4);
    put_text (h, ALLOCATION);
  }
  h->allocation |= set && found;
  return accept_option (h);
}

static enum tl_nbd_step
answer (struct tl_nbd_handshake *h, const struct tl_nbd_export *export,
        const char *description, struct tl_reader *in)
{
  switch (h->option) {
  case TL_NBD_OPT_EXPORT_NAME:
    return is_export ((struct text){in->at, in->left}, export) ? TL_NBD_ADMIT
                                                               : TL_NBD_END;
  case TL_NBD_OPT_LIST:
    return in->left ? refuse_data (h) : list (h, description);
  case TL_NBD_OPT_INFO:
  case TL_NBD_OPT_GO:
    return info_or_go (h, export, in);
  case TL_NBD_OPT_STRUCTURED_REPLY:
    if (in->left)
      return refuse_data (h);
    h->structured = true;
    return accept_option (h);
  case TL_NBD_OPT_LIST_META_CONTEXT:
  case TL_NBD_OPT_SET_META_CONTEXT:
    return contexts (h, export, in);
  case TL_NBD_OPT_STARTTLS:
    return refuse (h, TL_NBD_REP_ERR_UNSUP, "this server has no TLS");
  default:
    return refuse (h, TL_NBD_REP_ERR_UNSUP,
                   "this server does not know the option");
  }
}

/* ---- The course ---- */

void
tl_nbd_greet (struct tl_nbd_handshake *h)
{
  memset (h, 0, sizeof *h);
  put (h, TL_NBD_MAGIC, 8);
  put (h, TL_NBD_OPT_MAGIC, 8);
  put (h, FLAGS, 2);
}

static enum tl_nbd_step
take_flags (struct tl_nbd_handshake *h, struct tl_reader *in)
{
  uint32_t flags = (uint32_t)tl_get (in, 4);

  h->begun = true;
  h->fixed = flags & TL_NBD_FLAG_FIXED_NEWSTYLE;
  h->zeroes = !(flags & TL_NBD_FLAG_NO_ZEROES);
  return flags & ~FLAGS ? TL_NBD_END : TL_NBD_MORE;
}

/* Leave out what is left of an option that is too long, then say so. */
static enum tl_nbd_step
skip (struct tl_nbd_handshake *h, size_t length, size_t *used)
{
  *used = length < h->skip ? length : h->skip;
  h->skip -= (uint32_t)*used;
  return h->skip ? TL_NBD_MORE
                 : refuse (h, TL_NBD_REP_ERR_TOO_BIG, "the option is too long");
}

enum tl_nbd_step
tl_nbd_shake (struct tl_nbd_handshake *h, const struct tl_nbd_export *export,
              const char *description, const unsigned char *input,
              size_t length, size_t *used)
{
  struct tl_reader in = {.at = input, .left = length};
  uint32_t size;

  *used = 0;
  if (h->skip)
    return skip (h, length, used);
  if (!h->begun) {
    if (length < 4)
      return TL_NBD_MORE;
    *used = 4;
    return take_flags (h, &in);
  }
  if (length >= 8 && tl_get (&in, 8) != TL_NBD_OPT_MAGIC)
    return TL_NBD_END;
  if (length < TL_NBD_OPT_SIZE)
    return TL_NBD_MORE;
  h->option = (uint32_t)tl_get (&in, 4);
  size = (uint32_t)tl_get (&in, 4);
  if (h->option == TL_NBD_OPT_ABORT) {
    accept_option (h); /* whatever its data */
    return TL_NBD_END;
  }
  if (h->option == TL_NBD_OPT_SET_META_CONTEXT)
    h->allocation = false; /* even if it fails */
  if (size > TL_NBD_OPT_MAX) {
    *used = TL_NBD_OPT_SIZE;
    h->skip = size;
    return h->option == TL_NBD_OPT_EXPORT_NAME ? TL_NBD_END : TL_NBD_MORE;
  }
  if (in.left < size)
    return TL_NBD_MORE;
  *used = TL_NBD_OPT_SIZE + size;
  in.left = size;
  if (!h->fixed && h->option != TL_NBD_OPT_EXPORT_NAME)
    return refuse (h, TL_NBD_REP_ERR_INVALID,
                   "the option needs the flag for fixed newstyle");
  return answer (h, export, description, &in);
}

enum tl_nbd_step
tl_nbd_admit (struct tl_nbd_handshake *h, const struct tl_nbd_export *export,
              const char *description, const char *why)
{
  if (h->option == TL_NBD_OPT_EXPORT_NAME) {
    if (why)
      return TL_NBD_END;
    put_export (h, export);
    for (unsigned i = 0; h->zeroes && i < TL_NBD_ZEROES; i += 4)
      put (h, 0, 4);
    return TL_NBD_READY;
  }
  if (why)
    return refuse (h, TL_NBD_REP_ERR_UNKNOWN, why);
  inform (h, export, description);
  return h->option == TL_NBD_OPT_GO ? TL_NBD_READY : TL_NBD_MORE;
}
