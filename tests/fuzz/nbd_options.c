/* The handshake of an NBD client.  The replies are well formed, nobody gets in
 * whom the node refuses, and it does not matter in which pieces the bytes come.
 *
 * Input: does the node refuse 1, bytes of a piece 1, what the client sends.
 */
#include "fuzz.h"

#include "core/frame.h"
#include "node/nbd/handshake.h"

/* The longest name and texts that there are, for the longest replies. */
#define VOLUME "v23456789012345678901234567890123456789012345678901234567890123"
#define TEXT VOLUME VOLUME VOLUME VOLUME VOLUME

static const struct tl_nbd_export volume = {VOLUME, 1 << 30, true};

struct course {
  struct tl_nbd_handshake h;
  enum tl_nbd_step step;
  size_t taken;
  uint64_t sum; /* of all replies */
};

/* Those to one option: the last is an ACK or an error, and no other is. */
static void
check_replies (const struct tl_nbd_handshake *h)
{
  struct tl_reader out = {.at = h->out, .left = h->out_length};

  while (out.left && h->option != TL_NBD_OPT_EXPORT_NAME) {
    uint64_t type, length;

    HOLDS (tl_get (&out, 8) == TL_NBD_REP_MAGIC);
    HOLDS (tl_get (&out, 4) == h->option);
    type = tl_get (&out, 4);
    length = tl_get (&out, 4);
    HOLDS (!out.failed && fuzz_part (&out, length).left == length);
    HOLDS ((type == TL_NBD_REP_ACK || type >> 31) == !out.left);
  }
}

/* One step with the LENGTH bytes that are there: how many it took. */
static size_t
step (struct course *c, const unsigned char *bytes, size_t length,
      const char *why)
{
  unsigned char *copy = malloc (length); /* so that its end is guarded */
  size_t used;

  HOLDS (copy);
  memcpy (copy, bytes, length);
  c->h.out_length = 0;
  c->step = tl_nbd_shake (&c->h, &volume, TEXT, copy, length, &used);
  free (copy);
  HOLDS (used <= length && c->step != TL_NBD_READY);
  HOLDS (used || c->step == TL_NBD_END || length < TL_NBD_INPUT_MAX);
  if (c->step == TL_NBD_ADMIT)
    c->step = tl_nbd_admit (&c->h, &volume, TEXT, why);
  HOLDS (!why || c->step != TL_NBD_READY);
  HOLDS (!c->h.allocation || c->h.structured);
  check_replies (&c->h);
  if (c->h.out_length)
    c->sum = c->sum * 31 + tl_payload_checksum (c->h.out, c->h.out_length);
  c->taken += used;
  return used;
}

static struct course
shake (const struct tl_reader *in, size_t piece, const char *why)
{
  struct course c = {.step = TL_NBD_MORE};
  size_t here = 0;

  tl_nbd_greet (&c.h);
  while (c.step == TL_NBD_MORE && here < in->left) {
    here = in->left - here < piece ? in->left : here + piece;
    while (c.step == TL_NBD_MORE && c.taken < here &&
           step (&c, in->at + c.taken, here - c.taken, why))
      ;
  }
  return c;
}

void
fuzz_one (struct tl_reader *in)
{
  const char *why = tl_get (in, 1) & 1 ? TEXT : NULL;
  size_t piece = tl_get (in, 1) + 1;
  struct course whole = shake (in, in->left, why);
  struct course cut = shake (in, piece + in->left / 256, why);

  HOLDS (cut.step == whole.step && cut.taken == whole.taken);
  HOLDS (cut.sum == whole.sum);
  HOLDS (cut.h.structured == whole.h.structured);
  HOLDS (cut.h.allocation == whole.h.allocation);
}

static void
seed_option (unsigned option, const char *data, size_t length)
{
  seed_number (TL_NBD_OPT_MAGIC, 8);
  seed_number (option, 4);
  seed_number (length, 4);
  seed_bytes (data, length);
}

#define DATA(literal) (literal), sizeof (literal) - 1

void
fuzz_seeds (void)
{
  static const char too_long[TL_NBD_OPT_MAX + 1];
  static const struct {
    unsigned option;
    const char *data;
    size_t length;
  } options[] = {
      {TL_NBD_OPT_EXPORT_NAME, DATA (VOLUME)},
      {TL_NBD_OPT_ABORT, DATA ("")},
      {TL_NBD_OPT_LIST, DATA ("")},
      {TL_NBD_OPT_LIST, too_long, sizeof too_long},
      {TL_NBD_OPT_STARTTLS, DATA ("")},
      {TL_NBD_OPT_INFO, DATA ("\0\0\0\77" VOLUME "\0\2\0\1\0\2")},
      {TL_NBD_OPT_LIST_META_CONTEXT, DATA ("\0\0\0\0\0\0\0\1\0\0\0\5base:")},
      {TL_NBD_OPT_SET_META_CONTEXT,
       DATA ("\0\0\0\0\0\0\0\1\0\0\0\17base:allocation")}};

  for (size_t i = 0; i < COUNT (options); i++) {
    seed_number (0, 1);
    seed_number (6, 1);
    seed_number (TL_NBD_FLAG_FIXED_NEWSTYLE, 4);
    seed_option (TL_NBD_OPT_STRUCTURED_REPLY, DATA (""));
    seed_option (options[i].option, options[i].data, options[i].length);
    seed_option (TL_NBD_OPT_GO, DATA ("\0\0\0\0\0\0"));
    seed_end ();
  }
}
