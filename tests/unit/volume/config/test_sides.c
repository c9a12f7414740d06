/* One file for both machines. */
#include "given.h"

#include <sys/stat.h>

#define BASE "name = slog0\nsize = 8G\n"
#define BOTH BASE "listen@a = A:1\nListen @ b = B:1\n"

/* MACHINE is the text of its file, and WORD a node= after config=. */
static int
read_on (const char *machine, const char *word, const char *text)
{
  setenv ("TWINLOG_SYSROOT", unit_path ("."), 1);
  mkdir (unit_path ("etc"), 0755);
  file = unit_path ("etc/twinlog-node");
  unlink (file);
  if (machine)
    write_file (machine);
  file = unit_path ("x.conf");
  write_file (text);
  return set ("config", file) || (word && set ("node", word)) ? -1 : check ();
}

static const struct {
  const char *machine, *word, *text;
  enum tl_key key;
  const char *value;
} good[] = {
    {"a\n", NULL, BOTH, TL_KEY_NODE, "a"},
    {" b\r\n", NULL, BOTH, TL_KEY_LISTEN, "B:1"},
    {NULL, "b", BOTH, TL_KEY_PEER, "A:1"},
    {"a", "a", BOTH "listen@b = C:1", TL_KEY_PEER, "B:1,C:1"},
    {"a", NULL, BOTH "peer@a = C:1", TL_KEY_PEER, "C:1"},
    {"a", NULL, BOTH "deadline@a = 2\ndeadline = 3", TL_KEY_DEADLINE, "2"},
    {"b", NULL, BOTH "deadline@a = 2\ndeadline = 3", TL_KEY_DEADLINE, "3"},
    {"b", NULL, BOTH "spool@a = /x", TL_KEY_SPOOL, NULL},
    {"b", NULL, BOTH "tls-certificates = /x", TL_KEY_TLS_PEER, "a"},
    {"b", NULL, BOTH "arbiter = x\ntakeover@a = off-b 1\ntakeover@b = off-a 1",
     TL_KEY_TAKEOVER, "off-a 1"},
    {"b", NULL, BOTH "arbiter = x\ntakeover = 'on'", TL_KEY_TAKEOVER, "on"},
    {"b", NULL, BOTH "notify = mail root", TL_KEY_NOTIFY, "mail root"},
    {"two words", NULL, BASE "[b]\nnode = a\nlisten = A:1\npeer = B:1",
     TL_KEY_NODE, "a"},
};

START_TEST (test_good)
{
  char text[TL_TAKEN_TEXT];
  const char *name;
  bool standard;

  ck_assert_msg (read_on (good[_i].machine, good[_i].word, good[_i].text) == 0,
                 "%s", error);
  ck_assert_pstr_eq (
      tl_parameters_taken (&p, good[_i].key, &name, &standard, text),
      good[_i].value);
}
END_TEST

static const struct {
  const char *machine, *word, *text, *cause;
} bad[] = {
    {NULL, NULL, BOTH, "write this machine's name"},
    {"", "a", BOTH, "expected one line"},
    {"a\nb\n", NULL, BOTH, "expected one line"},
    {"c", NULL, BOTH, "says c"},
    {"a", "b", BOTH, "this machine is a"},
    {"a", NULL, BOTH "node = a", ":5: node= would give both"},
    {"a", NULL, BOTH "peer = C:1", ":5: peer= cannot be the same"},
    {"b", NULL, BOTH "takeover = off-b 1\narbiter = x",
     ":5: with one power command"},
    {"b", NULL, BOTH "notify = twinlog failover --notify --fence=off-b",
     "write notify@a= to power off b"},
    {"a", NULL, BOTH "spool@c = /x", "a and b already, in lines 3 and 4"},
    {"a", NULL, BOTH "spool@ = /x", "name of a node"},
    {"a", NULL, BOTH "spol@b = /x", "unknown parameter"},
    {"a", NULL, BOTH "state@b = /x", "cannot be given for one node"},
    {"a", NULL, BOTH "deadline@a = soon", ":5: deadline=soon"},
    {"a", NULL, BASE "listen@a = A:1", "listen@PEER is missing"},
};

START_TEST (test_bad)
{
  ck_assert_int_eq (read_on (bad[_i].machine, bad[_i].word, bad[_i].text), -1);
  ck_assert_msg (strstr (error, bad[_i].cause), "%s", error);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("sides");
  TCase *tcase = tcase_create ("sides");

  tcase_add_checked_fixture (tcase, setup, teardown);
  tcase_add_loop_test (tcase, test_good, 0, UNIT_COUNT (good));
  tcase_add_loop_test (tcase, test_bad, 0, UNIT_COUNT (bad));
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
