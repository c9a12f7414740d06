/* The plugin's parameters together: what is missing, what is given twice, and
 * what contradicts what.
 */
#include "given.h"

START_TEST (test_missing)
{
  static const char *const required[][2] = {{"size", "8G"},
                                            {"name", "slog0"},
                                            {"node", "a"},
                                            {"listen", "10.0.0.1:10810"},
                                            {"peer", "10.0.0.2:10810"}};
  char expected[256];

  for (int i = 0; i < 5; i++)
    if (i != _i)
      ck_assert_int_eq (set (required[i][0], required[i][1]), 0);
  ck_assert_int_eq (check (), -1);
  snprintf (expected, sizeof expected,
            "%s= is missing; size, name, node, listen and peer must be given",
            required[_i][0]);
  expect (expected);
}
END_TEST

/* ---- Twice ---- */

START_TEST (test_same_value_twice)
{
  set_required ();
  ck_assert_int_eq (set ("node", "a"), 0);
  ck_assert_int_eq (check (), 0);
}
END_TEST

START_TEST (test_other_value_twice)
{
  set_required ();
  ck_assert_int_eq (set ("node", "b"), -1);
  expect ("node=b: given twice, before as node=a");
}
END_TEST

/* Of addresses there may be several. */
START_TEST (test_added_values)
{
  write_file ("listen = 10.0.0.1:1\nlisten = 10.0.1.1:1\n"
              "peer = 10.0.9.9:1\n");
  ck_assert_int_eq (set ("config", file), 0);
  ck_assert_int_eq (set ("size", "8G"), 0);
  ck_assert_int_eq (set ("name", "slog0"), 0);
  ck_assert_int_eq (set ("node", "a"), 0);
  ck_assert_int_eq (set ("peer", "10.0.0.2:1"), 0);
  ck_assert_int_eq (set ("peer", "10.0.1.2:1,10.0.2.2:1"), 0);
  ck_assert_int_eq (check (), 0);
  ck_assert_str_eq (p.config.listen, "10.0.0.1:1,10.0.1.1:1");
  ck_assert_str_eq (p.config.peer, "10.0.0.2:1,10.0.1.2:1,10.0.2.2:1");
}
END_TEST

START_TEST (test_two_files)
{
  write_file ("node = a\n");
  ck_assert_int_eq (set ("config", file), 0);
  ck_assert_int_eq (set ("config", file), 0);
  ck_assert_int_eq (set ("config", "/etc/passwd"), -1);
  expect ("config=/etc/passwd: given twice, before as %s");
}
END_TEST

/* ---- Contradictions ---- */

static const struct {
  const char *text, *key, *value, *error;
} contradictions[] = {
    {"", "on-partner-loss", "arbiter",
     "on-partner-loss=arbiter needs an arbiter; give arbiter=COMMAND or "
     "arbiter-disks=PARTITIONS"},
    {"on-partner-loss = arbiter\n", "lock", "on",
     "on-partner-loss=arbiter (%s:1) needs an arbiter; give arbiter=COMMAND or "
     "arbiter-disks=PARTITIONS"},
    {"\narbiter = /x y\n", "on-partner-loss", "continue",
     "on-partner-loss=continue contradicts arbiter=/x y (%s:2): a node that "
     "continues without asking makes an arbiter useless; leave one of them "
     "out"},
    {"control = /x\n", "state", "/x",
     "control=/x (%s:1) and state=/x are one file; each needs its own"},
    {"control = /x\n", "nbd", "/x",
     "control=/x (%s:1) and nbd=/x are one file; each needs its own"},
    {"store = /x\n", "state", "/x",
     "state=/x and store=/x (%s:1) are one file; each needs its own"},
    {"store = x\n", "control", "/cwd/x",
     "control=/cwd/x and store=x (%s:1) are one file; each needs its own"},
    {"store = /x\n", "spool", "/x",
     "store=/x (%s:1) and spool=/x are one file; each needs its own"},
    {"store = /x\n", "spool", "/y",
     "spool=/y contradicts store=/x (%s:1): the two could hold different "
     "versions of the data; leave one of them out"},
    {"on-spool-failure = error\n", "lock", "on",
     "on-spool-failure=error (%s:1) needs a spool; give spool=PATH"},
    {"spool-lag = 2\n", "lock", "on",
     "spool-lag=2 (%s:1) needs a spool; give spool=PATH"},
};

START_TEST (test_contradiction)
{
  write_file (contradictions[_i].text);
  ck_assert_int_eq (set ("config", file), 0);
  ck_assert_int_eq (set (contradictions[_i].key, contradictions[_i].value), 0);
  set_required ();
  ck_assert_int_eq (check (), -1);
  expect (contradictions[_i].error);
}
END_TEST

/* No node that has started without nbd= is kept from it by the default. */
START_TEST (test_default_nbd_gives_way)
{
  static const char *const keys[] = {"control", "state", "store", "spool"};

  set_required ();
  ck_assert_int_eq (set (keys[_i], "/run/twinlog/slog0.nbd"), 0);
  ck_assert_int_eq (check (), 0);
  ck_assert_ptr_null (p.config.nbd);
}
END_TEST

START_TEST (test_no_nbd)
{
  write_file ("nbd = /x\n");
  ck_assert_int_eq (set ("nbd", "Off"), 0);
  ck_assert_int_eq (set ("config", file), 0);
  set_required ();
  ck_assert_int_eq (check (), 0);
  ck_assert_ptr_null (p.config.nbd);
}
END_TEST

START_TEST (test_own_address)
{
  ck_assert_int_eq (set ("size", "8G"), 0);
  ck_assert_int_eq (set ("name", "slog0"), 0);
  ck_assert_int_eq (set ("node", "a"), 0);
  ck_assert_int_eq (set ("listen", "10.0.0.1:10810"), 0);
  ck_assert_int_eq (set ("peer", "10.0.0.1:10810"), 0);
  ck_assert_int_eq (check (), -1);
  expect ("peer=10.0.0.1:10810 is this node's own address, "
          "listen=10.0.0.1:10810; give the peer's");
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("parameters");
  TCase *tcase = tcase_create ("parameters");

  tcase_add_checked_fixture (tcase, setup, teardown);
  tcase_add_loop_test (tcase, test_missing, 0, 5);
  tcase_add_test (tcase, test_same_value_twice);
  tcase_add_test (tcase, test_other_value_twice);
  tcase_add_test (tcase, test_added_values);
  tcase_add_test (tcase, test_two_files);
  tcase_add_loop_test (tcase, test_contradiction, 0,
                       UNIT_COUNT (contradictions));
  tcase_add_loop_test (tcase, test_default_nbd_gives_way, 0, 4);
  tcase_add_test (tcase, test_no_nbd);
  tcase_add_test (tcase, test_own_address);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
