/* What the tests of the handshake have in common: an NBD client, and the owner
 * of its socket.
 */
#ifndef TWINLOG_UNIT_NBD_CLIENT_H
#define TWINLOG_UNIT_NBD_CLIENT_H

#include "core/frame.h"
#include "node/nbd/handshake.h"

#include "unit.h"

/* Bytes with their number, for a literal that has NULs in it. */
#define B(literal) (literal), sizeof (literal) - 1

#define DESCRIPTION "twinlog slog0"
#define MAGIC "\0\3\xe8\x89\4\x55\x65\xa9"
#define ACK(option) MAGIC "\0\0\0" option "\0\0\0\1\0\0\0\0"
#define INVALID(option) MAGIC "\0\0\0" option "\x80\0\0\3"
#define UNKNOWN(option) MAGIC "\0\0\0" option "\x80\0\0\6"
#define INFO(option, length) MAGIC "\0\0\0" option "\0\0\0\3\0\0\0" length
#define CONTEXT(option, id)                                                    \
  MAGIC "\0\0\0" option "\0\0\0\4\0\0\0\x13\0\0\0" id "base:allocation"

/* 8 GiB, and what its clients may send: without DF and with it. */
#define EXPORT "\0\0\0\2\0\0\0\0\x0d\x6d"
#define EXPORT_DF "\0\0\0\2\0\0\0\0\x0d\xed"
#define SIZES "\0\3\0\0\0\1\0\0\x10\0\0\x10\0\0"

struct bytes {
  unsigned char at[1 << 16];
  size_t length;
};

static struct tl_nbd_export volume = {
    .volume = "slog0", .size = UINT64_C (8) << 30, .flush = true};

/* A client, and what the node has sent to it. */
static struct tl_nbd_handshake h;
static struct bytes got;
static const char *why; /* the node refuses */
static unsigned asked;  /* how often it was asked to let the client in */

static inline void
add (struct bytes *to, const void *bytes, size_t length)
{
  ck_assert_uint_le (length, sizeof to->at - to->length);
  memcpy (to->at + to->length, bytes, length);
  to->length += length;
}

static inline void
add_option (struct bytes *to, unsigned option, const void *data, size_t length)
{
  unsigned char head[] = {'I', 'H', 'A', 'V', 'E', 'O', 'P', 'T',
                          0,   0,   0,   0,   0,   0,   0,   0};

  head[11] = (unsigned char)option;
  head[13] = (unsigned char)(length >> 16);
  head[14] = (unsigned char)(length >> 8);
  head[15] = (unsigned char)length;
  add (to, head, sizeof head);
  add (to, data, length);
}

static inline void
send_out (void)
{
  ck_assert_uint_le (h.out_length, sizeof h.out);
  add (&got, h.out, h.out_length);
  h.out_length = 0;
}

/* Be the owner of the socket, which has INPUT, until the handshake is over or
 * wants more.  *TAKEN: how much of it the handshake took.
 */
static inline enum tl_nbd_step
take (const unsigned char *input, size_t length, size_t *taken)
{
  enum tl_nbd_step step;
  size_t used;

  *taken = 0;
  do {
    /* Memory of that size, so that the sanitizer sees who reads beyond. */
    unsigned char *copy = malloc (length - *taken);

    memcpy (copy, input + *taken, length - *taken);
    step =
        tl_nbd_shake (&h, &volume, DESCRIPTION, copy, length - *taken, &used);
    free (copy);
    ck_assert_uint_le (used, length - *taken);
    *taken += used;
    if (step == TL_NBD_ADMIT) {
      ck_assert_uint_eq (h.out_length, 0);
      asked++;
      step = tl_nbd_admit (&h, &volume, DESCRIPTION, why);
      ck_assert_int_ne (step, TL_NBD_ADMIT);
    }
    send_out ();
  } while (step == TL_NBD_MORE && used > 0 && *taken < length);
  return step;
}

/* A client that has sent FLAGS. */
static inline void
connect_with (char flags)
{
  size_t taken;

  tl_nbd_greet (&h);
  send_out ();
  ck_assert_int_eq (
      take ((unsigned char[]){0, 0, 0, (unsigned char)flags}, 4, &taken),
      TL_NBD_MORE);
  ck_assert_uint_eq (taken, 4);
  got.length = 0;
  asked = 0;
  why = NULL;
}

/* Send one option; what comes back is in `got`. */
static inline enum tl_nbd_step
option (unsigned number, const void *data, size_t length)
{
  static struct bytes in;
  enum tl_nbd_step step;
  size_t taken;

  in.length = got.length = 0;
  add_option (&in, number, data, length);
  step = take (in.at, in.length, &taken);
  if (step == TL_NBD_MORE || step == TL_NBD_READY)
    ck_assert_uint_eq (taken, in.length);
  return step;
}

static inline void
assert_got (const void *bytes, size_t length)
{
  ck_assert_uint_eq (got.length, length);
  ck_assert_mem_eq (got.at, bytes, length);
}

/* One refusal, which begins with BYTES; then come its length and a text that
 * has WORDS.
 */
static inline void
assert_refused (const void *bytes, size_t length, const char *words)
{
  char text[TL_NBD_TEXT_MAX + 1] = "";

  ck_assert_uint_gt (got.length, length + 4);
  ck_assert_mem_eq (got.at, bytes, length);
  ck_assert_uint_eq (got.at[length + 3], got.length - length - 4);
  memcpy (text, got.at + length + 4, got.length - length - 4);
  assert_says (text, words);
}

#endif
