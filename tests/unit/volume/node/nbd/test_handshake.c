/* What the node answers to each option. */
#include "client.h"

START_TEST (greeting)
{
  got.length = 0;
  tl_nbd_greet (&h);
  send_out ();
  assert_got (B ("NBDMAGICIHAVEOPT\0\3"));
}
END_TEST

START_TEST (go)
{
  connect_with (3);
  ck_assert_int_eq (option (TL_NBD_OPT_GO, B ("\0\0\0\0\0\0")), TL_NBD_READY);
  assert_got (B (INFO ("\7", "\x0c") "\0\0" EXPORT /* */
                     INFO ("\7", "\x0e") SIZES ACK ("\7")));
  ck_assert_uint_eq (asked, 1);

  /* Each item once, however often the client asks; unknown ones do no harm. */
  connect_with (3);
  ck_assert_int_eq (
      option (TL_NBD_OPT_GO, B ("\0\0\0\5slog0\0\7"
                                "\0\1\0\2\0\3\0\1\0\2\0\0\x01\x01")),
      TL_NBD_READY);
  assert_got (B (INFO ("\7", "\x0c") "\0\0" EXPORT      /* */
                     INFO ("\7", "\7") "\0\1slog0"      /* */
                 INFO ("\7", "\x0f") "\0\2" DESCRIPTION /* */
                     INFO ("\7", "\x0e") SIZES ACK ("\7")));
}
END_TEST

START_TEST (go_refused_by_the_node)
{
  connect_with (3);
  why = "this node is secondary";
  ck_assert_int_eq (option (TL_NBD_OPT_GO, B ("\0\0\0\0\0\0")), TL_NBD_MORE);
  assert_refused (B (UNKNOWN ("\7")), "this node is secondary");
  why = NULL; /* it was promoted */
  ck_assert_int_eq (option (TL_NBD_OPT_GO, B ("\0\0\0\0\0\0")), TL_NBD_READY);
  ck_assert_uint_eq (asked, 2);
}
END_TEST

/* It has the outcome of GO, and the handshake continues. */
START_TEST (info)
{
  connect_with (3);
  why = "this node is secondary";
  ck_assert_int_eq (option (TL_NBD_OPT_INFO, B ("\0\0\0\0\0\0")), TL_NBD_MORE);
  assert_refused (B (UNKNOWN ("\6")), "this node is secondary");
  why = NULL;
  ck_assert_int_eq (option (TL_NBD_OPT_INFO, B ("\0\0\0\0\0\1\0\1")),
                    TL_NBD_MORE);
  assert_got (B (INFO ("\6", "\x0c") "\0\0" EXPORT /* */
                     INFO ("\6", "\2") "\0\1"      /* */
                 INFO ("\6", "\x0e") SIZES ACK ("\6")));
  ck_assert_uint_eq (asked, 2);
}
END_TEST

START_TEST (another_name)
{
  static const char *const names[] = {"\0\0\0\5slog1\0\0", "\0\0\0\4slog\0\0",
                                      "\0\0\0\6slog0\0\0\0"};
  static const size_t lengths[] = {11, 10, 12};

  for (size_t i = 0; i < 3; i++) {
    connect_with (3);
    ck_assert_int_eq (option (TL_NBD_OPT_GO, names[i], lengths[i]),
                      TL_NBD_MORE);
    assert_refused (B (UNKNOWN ("\7")), "\"\" and \"slog0\"");
    ck_assert_int_eq (option (TL_NBD_OPT_INFO, names[i], lengths[i]),
                      TL_NBD_MORE);
    assert_refused (B (UNKNOWN ("\6")), "\"\" and \"slog0\"");
    ck_assert_int_eq (
        option (TL_NBD_OPT_EXPORT_NAME, names[i] + 4, lengths[i] - 6),
        TL_NBD_END);
    ck_assert_uint_eq (got.length, 0);
    ck_assert_uint_eq (asked, 0);
  }
}
END_TEST

START_TEST (export_name)
{
  static const char zeroes[TL_NBD_ZEROES];

  for (char flags = 0; flags <= 3; flags++) {
    connect_with (flags);
    ck_assert_int_eq (option (TL_NBD_OPT_EXPORT_NAME, B ("slog0")),
                      TL_NBD_READY);
    ck_assert_mem_eq (got.at, EXPORT, 10);
    if (flags & 2) {
      ck_assert_uint_eq (got.length, 10);
    } else {
      ck_assert_uint_eq (got.length, 10 + sizeof zeroes);
      ck_assert_mem_eq (got.at + 10, zeroes, sizeof zeroes);
    }
  }
  connect_with (3);
  why = "this node is secondary";
  ck_assert_int_eq (option (TL_NBD_OPT_EXPORT_NAME, B ("")), TL_NBD_END);
  ck_assert_uint_eq (got.length, 0);
}
END_TEST

START_TEST (no_flush)
{
  connect_with (3);
  volume.flush = false;
  ck_assert_int_eq (option (TL_NBD_OPT_EXPORT_NAME, B ("")), TL_NBD_READY);
  assert_got (B ("\0\0\0\2\0\0\0\0\x0d\x69"));
}
END_TEST

START_TEST (list)
{
  connect_with (3);
  ck_assert_int_eq (option (TL_NBD_OPT_LIST, B ("")), TL_NBD_MORE);
  assert_got (B (MAGIC "\0\0\0\3\0\0\0\2\0\0\0\x11\0\0\0\0" DESCRIPTION /* */
                     ACK ("\3")));
  ck_assert_int_eq (option (TL_NBD_OPT_LIST, B ("a")), TL_NBD_MORE);
  assert_refused (B (INVALID ("\3")), "data");
}
END_TEST

START_TEST (abort_option)
{
  connect_with (3);
  ck_assert_int_eq (option (TL_NBD_OPT_ABORT, B ("")), TL_NBD_END);
  assert_got (B (ACK ("\2")));
  connect_with (3);
  ck_assert_int_eq (option (TL_NBD_OPT_ABORT, B ("later")), TL_NBD_END);
  assert_got (B (ACK ("\2")));
}
END_TEST

START_TEST (structured_reply)
{
  connect_with (3);
  ck_assert_int_eq (option (TL_NBD_OPT_STRUCTURED_REPLY, B ("a")), TL_NBD_MORE);
  assert_refused (B (INVALID ("\x08")), "data");
  ck_assert (!h.structured);
  ck_assert_int_eq (option (TL_NBD_OPT_STRUCTURED_REPLY, B ("")), TL_NBD_MORE);
  assert_got (B (ACK ("\x08")));
  ck_assert (h.structured);
  ck_assert_int_eq (option (TL_NBD_OPT_EXPORT_NAME, B ("")), TL_NBD_READY);
  assert_got (B (EXPORT_DF));
}
END_TEST

/* Queries, and whether they list and whether they choose base:allocation. */
static const struct {
  const char *data;
  size_t length;
  bool listed, chosen;
} queries[] = {
    {B ("\0\0\0\0\0\0\0\0"), true, false},
    {B ("\0\0\0\0\0\0\0\1\0\0\0\5base:"), true, false},
    {B ("\0\0\0\0\0\0\0\1\0\0\0\x0f"
        "base:allocation"),
     true, true},
    {B ("\0\0\0\5slog0\0\0\0\3\0\0\0\3x-a\0\0\0\x0f"
        "base:allocation\0\0\0\x0f"
        "base:allocation"),
     true, true},
    {B ("\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\4base\0\0\0\6base:a"), false, false},
};

START_TEST (meta_contexts)
{
  connect_with (3);
  for (size_t i = 0; i < sizeof queries / sizeof queries[0]; i++) {
    const char *data = queries[i].data;
    size_t length = queries[i].length;

    h.structured = false;
    ck_assert_int_eq (option (TL_NBD_OPT_SET_META_CONTEXT, data, length),
                      TL_NBD_MORE);
    assert_refused (B (INVALID ("\x0a")), "structured replies");
    h.structured = true;
    ck_assert_int_eq (option (TL_NBD_OPT_SET_META_CONTEXT, data, length),
                      TL_NBD_MORE);
    ck_assert_int_eq (h.allocation, queries[i].chosen);
    if (queries[i].chosen)
      assert_got (B (CONTEXT ("\x0a", "\1") ACK ("\x0a")));
    else
      assert_got (B (ACK ("\x0a")));

    /* To list them changes nothing. */
    ck_assert_int_eq (option (TL_NBD_OPT_LIST_META_CONTEXT, data, length),
                      TL_NBD_MORE);
    ck_assert_int_eq (h.allocation, queries[i].chosen);
    if (queries[i].listed)
      assert_got (B (CONTEXT ("\x09", "\0") ACK ("\x09")));
    else
      assert_got (B (ACK ("\x09")));
  }
}
END_TEST

/* A choice that fails takes back the one before. */
START_TEST (meta_context_forgotten)
{
  static const char too_long[TL_NBD_OPT_MAX + 1];
  static const struct {
    const char *data;
    size_t length;
    unsigned char error;
  } cases[] = {{B ("\0\0\0\5slog1\0\0\0\0"), 6},
               {B ("\0\0\0\0\0\0\0\1"), 3},
               {B ("\0\0\0\0\0\0\0\0a"), 3},
               {too_long, sizeof too_long, 9}};

  connect_with (3);
  h.structured = true;
  for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
    option (TL_NBD_OPT_SET_META_CONTEXT, queries[2].data, queries[2].length);
    ck_assert (h.allocation);
    ck_assert_int_eq (
        option (TL_NBD_OPT_SET_META_CONTEXT, cases[i].data, cases[i].length),
        TL_NBD_MORE);
    ck_assert_uint_eq (got.at[12], 0x80);
    ck_assert_uint_eq (got.at[15], cases[i].error);
    ck_assert (!h.allocation);
  }
}
END_TEST

START_TEST (unknown_options)
{
  static const unsigned options[] = {0, 4, 5, 11, 255};

  connect_with (3);
  for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
    char head[] = MAGIC "\0\0\0\0\x80\0\0\1";

    head[11] = (char)options[i];
    ck_assert_int_eq (option (options[i], B ("abc")), TL_NBD_MORE);
    assert_refused (head, sizeof head - 1, options[i] == 5 ? "TLS" : "option");
  }
}
END_TEST

START_TEST (longest_answer)
{
  static char text[1000], name[TL_NAME_SIZE];
  static unsigned char in[] = "IHAVEOPT\0\0\0\7\0\0\0\x0a\0\0\0\0\0\2\0\1\0\2";
  size_t used;

  memset (text, 'a', sizeof text - 1);
  memset (name, 'b', sizeof name - 1);
  volume.volume = name;
  connect_with (3);
  ck_assert_int_eq (tl_nbd_shake (&h, &volume, text, in, sizeof in - 1, &used),
                    TL_NBD_ADMIT);
  h.by_volume = true;
  ck_assert_int_eq (tl_nbd_admit (&h, &volume, text, NULL), TL_NBD_READY);
  ck_assert_uint_eq (h.out_length, 5 * 20 + 12 + 2 + 63 + 2 + 255 + 14);
  h.out_length = 0;
  ck_assert_int_eq (tl_nbd_admit (&h, &volume, text, text), TL_NBD_MORE);
  ck_assert_uint_eq (h.out_length, 20 + 255);
}
END_TEST

UNIT_MAIN ("nbd-handshake", greeting, go, go_refused_by_the_node, info,
           another_name, export_name, no_flush, list, abort_option,
           structured_reply, meta_contexts, meta_context_forgotten,
           unknown_options, longest_answer)
