#include "config/addresses.h"

#include "unit.h"

static struct tl_addresses
parsed (const char *text)
{
  struct tl_addresses addresses;
  char error[256] = "";

  ck_assert_msg (tl_addresses_parse (text, &addresses, error, sizeof error) ==
                     0,
                 "%s", error);
  return addresses;
}

START_TEST (lists_as_people_type_them)
{
  static const struct {
    const char *text, *means;
  } cases[] = {
      {"10.0.0.1:1", "10.0.0.1:1"},
      {"10.0.0.1:1,10.0.1.1:1", "10.0.0.1:1,10.0.1.1:1"},
      {" 10.0.0.1:1 , [fd00::1]:2 ", "10.0.0.1:1,[fd00::1]:2"},
      {"10.0.0.1:1\t10.0.1.1:1,", "10.0.0.1:1,10.0.1.1:1"},
      {"10.0.0.1:1,10.0.0.1:1", "10.0.0.1:1"},
      {"10.0.0.1:1,10.0.0.1:2", "10.0.0.1:1,10.0.0.1:2"},
      {"10.0.0.1:1,[::ffff:10.0.0.1]:1", "10.0.0.1:1"},
  };

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    struct tl_addresses addresses = parsed (cases[i].text);
    char text[TL_ADDRESSES_TEXT];

    tl_addresses_format (&addresses, text);
    ck_assert_str_eq (text, cases[i].means);
  }
}
END_TEST

START_TEST (the_bad_one_is_named)
{
  static const struct {
    const char *text, *bad;
  } cases[] = {
      {"", "\"\""},
      {",", "\"\""},
      {"10.0.0.1:1,10.0.1.1", "\"10.0.1.1\""},
      {"10.0.0.1: 1", "\"10.0.0.1:\""},
      {"10.0.0.1:1;10.0.1.1:1", "\"10.0.0.1:1;10.0.1.1:1\""},
      {"10.0.0.1:1,10.0.0.1:2,10.0.0.1:3,10.0.0.1:4,10.0.0.1:5,10.0.0.1:6,"
       "10.0.0.1:7,10.0.0.1:8,10.0.0.1:9",
       "more than 8"},
  };

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    char error[256] = "";

    ck_assert_msg (tl_address_check (cases[i].text, error, sizeof error) == -1,
                   "%s was let pass", cases[i].text);
    assert_says (error, cases[i].bad);
  }
}
END_TEST

START_TEST (hosts_are_found)
{
  struct tl_addresses peer = parsed ("10.0.0.1:1,[fd00::1]:1"),
                      others = parsed ("[fd00::1]:9,10.0.0.1:9,10.0.0.2:1");

  ck_assert_int_eq (tl_addresses_find (&peer, &others.at[0]), 1);
  ck_assert_int_eq (tl_addresses_find (&peer, &others.at[1]), 0);
  ck_assert_int_eq (tl_addresses_find (&peer, &others.at[2]), -1);
}
END_TEST

/* ERROR NULL: they can meet. */
static const struct {
  const char *listen, *peer, *error;
} meetings[] = {
    {"10.0.0.1:1", "10.0.0.2:1", NULL},
    {"0.0.0.0:1", "10.0.0.2:1", NULL},
    {"[::]:1", "10.0.0.2:1", NULL},
    {"[::]:1", "[2001:db8::2]:1", NULL},
    {"127.0.0.1:1", "127.0.0.1:2", NULL},
    {"127.0.0.1:1,10.0.0.1:1", "10.0.0.2:1", NULL},
    {"10.0.0.1:1,[fd00::1]:1", "[2001:db8::2]:1", NULL},
    {"10.0.0.1:1", "[2001:db8::2]:1,10.0.0.2:1", NULL},
    {"0.0.0.0:1", "[2001:db8::2]:1", "one is IPv4, the other IPv6"},
    {"10.0.0.1:1", "[2001:db8::2]:1", "one is IPv4, the other IPv6"},
    {"[fd00::1]:1", "10.0.0.2:1", "one is IPv4, the other IPv6"},
    {"127.0.0.1:1", "10.0.0.2:1", "only this machine can connect there"},
    {"[::1]:1", "[2001:db8::2]:1", "only this machine can connect there"},
    {"127.0.0.1:1,[fd00::1]:1", "10.0.0.2:1",
     "only this machine can connect there"},
    {"10.0.0.1:1", "0.0.0.0:1", "peer=0.0.0.0:1: not the address of one"},
    {"10.0.0.1:1", "10.0.0.2:1,[::]:1", "peer=[::]:1: not the address of one"},
    {"10.0.0.1:1", "224.0.0.1:1", "peer=224.0.0.1:1: not the address of one"},
    {"224.0.0.1:1", "10.0.0.2:1", "listen=224.0.0.1:1: not the address of one"},
    {"10.0.0.1:1,10.0.1.1:1", "10.0.0.2:1,10.0.1.1:1",
     "peer=10.0.1.1:1: this node listens there itself"},
    {"0.0.0.0:1", "127.0.0.1:1", "peer=127.0.0.1:1: this node listens there"},
    {"[::]:1", "127.0.0.1:1", "peer=127.0.0.1:1: this node listens there"},
    {"0.0.0.0:1", "127.0.0.1:2", NULL},
    {"[fe80::1]:1", "[fe80::2%lo]:1", "listen=[fe80::1]:1: a link-local"},
    {"[::]:1", "[fe80::2]:1", "peer=[fe80::2]:1: a link-local"},
    {"[::]:1", "[fe80::2%lo]:1", NULL},
    {"[fe80::1%lo]:1", "[fe80::2]:1", NULL},
};

START_TEST (who_can_meet)
{
  for (size_t i = 0; i < sizeof meetings / sizeof *meetings; i++) {
    struct tl_addresses listen = parsed (meetings[i].listen),
                        peer = parsed (meetings[i].peer);
    char error[2048] = "";
    int r = tl_addresses_meet (&listen, &peer, error, sizeof error);

    ck_assert_msg (r == (meetings[i].error ? -1 : 0), "listen=%s peer=%s: %s",
                   meetings[i].listen, meetings[i].peer, error);
    if (meetings[i].error)
      assert_says (error, meetings[i].error);
  }
}
END_TEST

UNIT_MAIN ("addresses", lists_as_people_type_them, the_bad_one_is_named,
           hosts_are_found, who_can_meet)
