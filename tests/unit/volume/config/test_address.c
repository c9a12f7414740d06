#include "config/address.h"

#include "unit.h"

static struct tl_address
parsed (const char *text)
{
  struct tl_address address;
  char error[256] = "";

  ck_assert_msg (tl_address_parse (text, &address, error, sizeof error) == 0,
                 "%s", error);
  return address;
}

START_TEST (good_ones_come_back_as_they_were)
{
  static const char *const texts[] = {
      "10.0.0.1:10810",    "127.0.0.1:1",          "0.0.0.0:65535",
      "[::1]:10810",       "[::]:10810",           "[fd00::1:2]:443",
      "[fe80::1%lo]:7001", "255.255.255.255:10810"};

  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
    struct tl_address address = parsed (texts[i]);
    char text[TL_ADDRESS_TEXT];

    tl_address_format (&address, text);
    ck_assert_str_eq (text, texts[i]);
  }
}
END_TEST

START_TEST (mapped_ones_become_what_they_are)
{
  struct tl_address address = parsed ("[::ffff:10.0.0.1]:10810");
  char text[TL_ADDRESS_TEXT];

  tl_address_format (&address, text);
  ck_assert_str_eq (text, "10.0.0.1:10810");
}
END_TEST

START_TEST (short_forms_are_only_for_bench)
{
  static const char *const forms[][2] = {{"0:10900", "0.0.0.0:10900"},
                                         {"127.1:5", "127.0.0.1:5"},
                                         {"[10.0.0.1]:5", "10.0.0.1:5"},
                                         {"10.0.0.1:080", "10.0.0.1:80"},
                                         {"[::1]:080", "[::1]:80"}};
  struct tl_address address;
  char text[TL_ADDRESS_TEXT], error[256];

  for (int i = 0; i < UNIT_COUNT (forms); i++) {
    ck_assert_int_eq (
        tl_address_parse (forms[i][0], &address, error, sizeof error), -1);
    ck_assert_int_eq (
        tl_address_parse_loosely (forms[i][0], &address, error, sizeof error),
        0);
    tl_address_format (&address, text);
    ck_assert_str_eq (text, forms[i][1]);
  }
}
END_TEST

START_TEST (a_missing_interface_is_named)
{
  struct tl_address address;
  char error[256];

  ck_assert_int_eq (
      tl_address_parse ("[fe80::1%none]:10810", &address, error, sizeof error),
      -1);
  ck_assert_str_eq (
      error, "\"[fe80::1%none]:10810\": this machine has no interface none");
}
END_TEST

START_TEST (bad_ones_are_named)
{
  static const char *const texts[] = {
      "",
      ":",
      "10.0.0.1",
      "10.0.0.1:",
      "10.0.0.1:0",
      "10.0.0.1:010",
      "10.0.0.1:65536",
      "10.0.0.1:99999999999999999999",
      "10.0.0.1:10810x",
      "10.0.0.1:-1",
      "10.0.0.1: 1",
      "10.0.0.1:1:2",
      "10.1:10810",
      "0x7f000001:10810",
      "host.example:10810",
      "::1:10810",
      "[::1]",
      "[::1]10810",
      "[::1:10810",
      "[10.0.0.1]:10810",
      "[host]:10810",
      "[]:10810",
      "[fd00::1]:0",
      ("[ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff]"
       ":1")};

  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
    struct tl_address address;
    char error[256] = "";

    ck_assert_msg (tl_address_parse (texts[i], &address, error, sizeof error) ==
                       -1,
                   "%s was let pass", texts[i]);
    assert_says (error, texts[i]);
    assert_says (error, "ADDRESS:PORT");
  }
}
END_TEST

START_TEST (hosts_are_compared_across_families)
{
  struct tl_address four = parsed ("10.0.0.1:1"),
                    mapped = parsed ("[::ffff:10.0.0.1]:2"),
                    other = parsed ("10.0.0.2:1"), six = parsed ("[fd00::1]:1");

  ck_assert (tl_address_same_host (&four, &mapped));
  ck_assert (tl_address_same_host (&mapped, &four));
  ck_assert (tl_address_same_host (&six, &six));
  ck_assert (!tl_address_same_host (&four, &other));
  ck_assert (!tl_address_same_host (&mapped, &other));
  ck_assert (!tl_address_same_host (&four, &six));
}
END_TEST

START_TEST (wildcards_are_known)
{
  static const struct {
    const char *text;
    bool wildcard;
  } cases[] = {{"0.0.0.0:1", true},
               {"[::]:1", true},
               {"[::ffff:0.0.0.0]:1", true},
               {"[::1]:1", false},
               {"0.0.0.1:1", false}};

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct tl_address address = parsed (cases[i].text);

    ck_assert_int_eq (tl_address_wildcard (&address), cases[i].wildcard);
  }
}
END_TEST

START_TEST (kinds_are_known)
{
  static const struct {
    const char *text;
    bool loopback, many;
  } cases[] = {
      {"127.0.0.1:1", true, false},       {"127.255.0.9:1", true, false},
      {"[::1]:1", true, false},           {"128.0.0.1:1", false, false},
      {"[fd00::1]:1", false, false},      {"0.0.0.0:1", false, false},
      {"[::]:1", false, false},           {"224.0.0.1:1", false, true},
      {"255.255.255.255:1", false, true}, {"[ff02::1]:1", false, true}};

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct tl_address address = parsed (cases[i].text);

    ck_assert_msg (tl_address_loopback (&address) == cases[i].loopback, "%s",
                   cases[i].text);
    ck_assert_msg (tl_address_many (&address) == cases[i].many, "%s",
                   cases[i].text);
  }
}
END_TEST

/* 192.0.2.0/24 is for documents: no machine has an address of it. */
START_TEST (missing_ones_are_known)
{
  struct tl_address here = parsed ("127.0.0.1:1"), all = parsed ("0.0.0.0:1"),
                    none = parsed ("192.0.2.199:1");

  ck_assert (!tl_address_missing (&here));
  ck_assert (!tl_address_missing (&all));
  ck_assert (tl_address_missing (&none));
}
END_TEST

START_TEST (port_can_be_changed)
{
  struct tl_address four = parsed ("10.0.0.1:10810"),
                    six = parsed ("[::1]:10810");

  ck_assert_uint_eq (tl_address_port (&four), 10810);
  ck_assert_uint_eq (tl_address_port (&six), 10810);
  tl_address_set_port (&four, 0);
  tl_address_set_port (&six, 65535);
  ck_assert_uint_eq (tl_address_port (&four), 0);
  ck_assert_uint_eq (tl_address_port (&six), 65535);
}
END_TEST

UNIT_MAIN ("address", good_ones_come_back_as_they_were,
           mapped_ones_become_what_they_are, short_forms_are_only_for_bench,
           a_missing_interface_is_named, bad_ones_are_named,
           hosts_are_compared_across_families, wildcards_are_known,
           kinds_are_known, missing_ones_are_known, port_can_be_changed)
