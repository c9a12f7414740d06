/* What comes in pieces, is too long or is no handshake at all. */
#include "client.h"

START_TEST (option_too_long)
{
  static const char data[TL_NBD_OPT_MAX + 1];

  connect_with (3);
  ck_assert_int_eq (option (TL_NBD_OPT_GO, data, sizeof data), TL_NBD_MORE);
  assert_refused (B (MAGIC "\0\0\0\7\x80\0\0\x09"), "too long");
  ck_assert_int_eq (option (99, data, sizeof data - 1), TL_NBD_MORE);
  assert_refused (B (MAGIC "\0\0\0\x63\x80\0\0\1"), "does not know");
  ck_assert_int_eq (option (TL_NBD_OPT_GO, B ("\0\0\0\0\0\0")), TL_NBD_READY);
  connect_with (3);
  ck_assert_int_eq (option (TL_NBD_OPT_EXPORT_NAME, data, sizeof data),
                    TL_NBD_END);
  ck_assert_uint_eq (got.length, 0);
}
END_TEST

/* Data that ends too early or too late, at each byte. */
START_TEST (not_well_formed)
{
  static const struct {
    unsigned option;
    const char *data;
    size_t length;
  } cases[] = {
      {TL_NBD_OPT_INFO, B ("\0\0\0\5slog0\0\2\0\1\0\2")},
      {TL_NBD_OPT_GO, B ("\0\0\0\5slog0\0\2\0\1\0\2")},
      {TL_NBD_OPT_LIST_META_CONTEXT, B ("\0\0\0\5slog0\0\0\0\1\0\0\0\5base:")},
      {TL_NBD_OPT_SET_META_CONTEXT, B ("\0\0\0\5slog0\0\0\0\1\0\0\0\5base:")}};

  connect_with (3);
  h.structured = true;
  for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
    for (size_t l = 0; l <= cases[i].length + 1; l++) {
      char head[] = INVALID ("\0"), data[64] = "";

      if (l == cases[i].length)
        continue;
      memcpy (data, cases[i].data, cases[i].length);
      head[11] = (char)cases[i].option;
      ck_assert_int_eq (option (cases[i].option, data, l), TL_NBD_MORE);
      assert_refused (head, sizeof head - 1, "data");
    }
  /* Lengths that would wrap around. */
  ck_assert_int_eq (option (TL_NBD_OPT_GO, B ("\xff\xff\xff\xff\0\0")),
                    TL_NBD_MORE);
  assert_refused (B (INVALID ("\7")), "data");
  ck_assert_int_eq (option (TL_NBD_OPT_SET_META_CONTEXT,
                            B ("\0\0\0\0\xff\xff\xff\xff\xff\xff\xff\xff")),
                    TL_NBD_MORE);
  assert_refused (B (INVALID ("\x0a")), "data");
}
END_TEST

START_TEST (wrong_from_the_start)
{
  size_t taken;

  connect_with (3);
  ck_assert_int_eq (take ((const unsigned char *)"GET / HT", 8, &taken),
                    TL_NBD_END);
  ck_assert_uint_eq (got.length, 0);
  for (unsigned bit = 2; bit < 32; bit++) {
    unsigned char flags[4] = {0};

    flags[3 - bit / 8] = (unsigned char)(1 << bit % 8);
    tl_nbd_greet (&h);
    h.out_length = 0;
    ck_assert_int_eq (take (flags, 4, &taken), TL_NBD_END);
  }
}
END_TEST

/* Who did not ask for fixed newstyle has EXPORT_NAME alone. */
START_TEST (not_fixed)
{
  connect_with (2);
  ck_assert_int_eq (option (TL_NBD_OPT_LIST, B ("")), TL_NBD_MORE);
  assert_refused (B (INVALID ("\3")), "fixed newstyle");
  ck_assert_int_eq (option (TL_NBD_OPT_EXPORT_NAME, B ("")), TL_NBD_READY);
}
END_TEST

/* All that a client may say, the last of it a request. */
static void
converse (struct bytes *in)
{
  in->length = 0;
  add (in, B ("\0\0\0\3"));
  add_option (in, TL_NBD_OPT_STARTTLS, B (""));
  add_option (in, TL_NBD_OPT_STRUCTURED_REPLY, B (""));
  add_option (in, TL_NBD_OPT_LIST, B (""));
  add_option (in, TL_NBD_OPT_LIST_META_CONTEXT, B ("\0\0\0\0\0\0\0\0"));
  add_option (in, TL_NBD_OPT_SET_META_CONTEXT,
              B ("\0\0\0\0\0\0\0\1\0\0\0\x0f"
                 "base:allocation"));
  add_option (in, TL_NBD_OPT_INFO, B ("\0\0\0\0\0\2\0\1\0\2"));
  add_option (in, TL_NBD_OPT_GO, B ("\0\0\0\5slog0\0\1\0\3"));
  add (in, B ("\x25\x60\x95\x13"));
}

/* Have IN come in pieces, the first one of FIRST bytes, the others of PIECE.
 * *TAKEN: how much of it the handshake took.
 */
static enum tl_nbd_step
come (const struct bytes *in, size_t first, size_t piece, size_t *taken)
{
  enum tl_nbd_step step = TL_NBD_MORE;
  size_t here = first, n;

  tl_nbd_greet (&h);
  got.length = *taken = 0;
  send_out ();
  while (step == TL_NBD_MORE) {
    if (here > *taken) {
      step = take (in->at + *taken, here - *taken, &n);
      *taken += n;
    }
    if (here == in->length)
      break;
    here = in->length - here < piece ? in->length : here + piece;
  }
  return step;
}

START_TEST (in_pieces)
{
  static struct bytes in, whole;
  size_t taken;

  converse (&in);
  ck_assert_int_eq (come (&in, in.length, 1, &taken), TL_NBD_READY);
  ck_assert_uint_eq (taken, in.length - 4);
  whole = got;
  for (size_t first = 0; first <= in.length; first++)
    for (size_t piece = 1; piece <= in.length; piece += in.length - 1) {
      ck_assert_int_eq (come (&in, first, piece, &taken), TL_NBD_READY);
      ck_assert_uint_eq (taken, in.length - 4);
      assert_got (whole.at, whole.length);
      ck_assert (h.structured && h.allocation);
    }
}
END_TEST

/* ... and an option that is too long. */
START_TEST (too_long_in_pieces)
{
  static const char data[TL_NBD_OPT_MAX + 1];
  static struct bytes in;
  size_t taken;

  add (&in, B ("\0\0\0\3"));
  add_option (&in, TL_NBD_OPT_LIST, data, sizeof data);
  ck_assert_int_eq (come (&in, 1, 1, &taken), TL_NBD_MORE);
  ck_assert_uint_eq (taken, in.length);
  ck_assert_mem_eq (got.at + 18, MAGIC "\0\0\0\3\x80\0\0\x09", 16);
}
END_TEST

/* Options with random data, and now and then a wrong byte anywhere: whatever
 * comes, nothing is read beyond it, and it does not matter how it comes.
 */
START_TEST (random_input)
{
  static struct bytes in, whole;
  uint64_t state = 1;
  size_t taken, again;

  for (unsigned round = 0; round < 3000; round++) {
    enum tl_nbd_step step;

    in.length = 0;
    add (&in, B ("\0\0\0\3"));
    for (unsigned i = 0; i < 6; i++) {
      uint64_t r = unit_random (&state);
      unsigned char data[48];

      for (size_t j = 0; j < sizeof data; j++)
        data[j] = unit_random (&state) % 4 ? 0 : unit_random (&state) % 8;
      add_option (&in, 3 + r % 9, data, (r >> 8) % sizeof data);
    }
    if (round % 2)
      in.at[unit_random (&state) % in.length] = (unsigned char)round;
    step = come (&in, in.length, 1, &taken);
    whole = got;
    ck_assert (!h.allocation || h.structured);
    ck_assert_int_eq (come (&in, 0, 1 + unit_random (&state) % 40, &again),
                      step);
    assert_got (whole.at, whole.length);
    if (step != TL_NBD_END)
      ck_assert_uint_eq (again, taken);
  }
}
END_TEST

UNIT_MAIN ("nbd-input", option_too_long, not_well_formed, wrong_from_the_start,
           not_fixed, in_pieces, too_long_in_pieces, random_input)
