#include "tls/psk.h"

#include "unit.h"

#define KEY "000102030405060708090a0b0c0d0E0F"

static struct tl_psks psks;
static unsigned line;

static const char *
parse (const char *text)
{
  return tl_psk_parse (&psks, text, strlen (text), &line);
}

START_TEST (as_people_save_it)
{
  static const char *const texts[] = {
      "a:" KEY "\nb@2:" KEY "\n", "a:" KEY "\nb@2:" KEY,
      "\xef\xbb\xbf"
      "a:" KEY "\r\nb@2:" KEY "\r\n",
      "# ours\n\n a : " KEY " \n\tb@2:\t" KEY "\n\n"};

  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
    ck_assert_ptr_null (parse (texts[i]));
    ck_assert_uint_eq (psks.n, 2);
    ck_assert_ptr_eq (tl_psk_find (&psks, "a"), &psks.at[0]);
    ck_assert_ptr_eq (tl_psk_find (&psks, "b@2"), &psks.at[1]);
    ck_assert_ptr_null (tl_psk_find (&psks, "b"));
    ck_assert_str_eq (psks.at[1].node, "b");
    ck_assert_uint_eq (psks.at[1].size, 16);
    for (unsigned k = 0; k < 16; k++)
      ck_assert_uint_eq (psks.at[1].key[k], k);
  }
}
END_TEST

START_TEST (wrong_lines)
{
  static const char *const cases[][2] = {{KEY, "NODE:KEY"},
                                         {":" KEY, "NODE:KEY"},
                                         {"b@:" KEY, "NODE:KEY"},
                                         {KEY KEY ":" KEY, "NODE:KEY"},
                                         {"b:", "16 to 512"},
                                         {"b:0011", "16 to 512"},
                                         {"b:" KEY "0", "hexadecimal"},
                                         {"b:" KEY "xy", "hexadecimal"},
                                         {"a:" KEY, "has a key already"}};
  char text[200];

  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
    snprintf (text, sizeof text, "a:" KEY "\n%s\nc:" KEY, cases[i][0]);
    assert_says (parse (text), cases[i][1]);
    ck_assert_uint_eq (line, 2);
  }
  assert_says (tl_psk_parse (&psks, "a\0:\0", 4, &line), "UTF-8");
}
END_TEST

START_TEST (too_many)
{
  char text[2000];
  size_t used = 0;

  for (unsigned i = 0; i <= TL_PSK_KEYS; i++)
    used +=
        (size_t)snprintf (text + used, sizeof text - used, "a@%u:" KEY "\n", i);
  assert_says (parse (text), "more than 32");
  ck_assert_uint_eq (line, TL_PSK_KEYS + 1);
}
END_TEST

UNIT_MAIN ("psk", as_people_save_it, wrong_lines, too_many)
