/* The file that config= names, and what wins over it. */
#include "given.h"

static const char whole[] = "; a comment\n"
                            "[volume]\n"
                            "size = 1M\n"
                            "  name=v1\n"
                            "\tnode = b   \n"
                            "listen = 10.0.0.2:1\r\n"
                            "peer= [fd00::1]:2\n"
                            "\n"
                            "[else]\n"
                            "# and more\n"
                            "arbiter = /x/arbiter a=b c\n"
                            "deadline=0.5\n"
                            "lock = off";

START_TEST (test_file)
{
  write_file (whole);
  ck_assert_int_eq (set ("config", file), 0);
  ck_assert_int_eq (check (), 0);
  ck_assert_uint_eq (p.config.size, 1 << 20);
  ck_assert_str_eq (p.config.volume, "v1");
  ck_assert_str_eq (p.config.node, "b");
  ck_assert_str_eq (p.config.listen, "10.0.0.2:1");
  ck_assert_str_eq (p.config.peer, "[fd00::1]:2");
  ck_assert_str_eq (p.config.control, "/run/twinlog/v1.ctl");
  ck_assert_str_eq (p.config.arbiter, "/x/arbiter a=b c");
  ck_assert_int_eq (p.config.policy, TL_POLICY_ARBITER);
  ck_assert_uint_eq (p.config.deadline, 500000);
  ck_assert (!p.config.lock);
}
END_TEST

START_TEST (test_command_line_wins)
{
  write_file (whole);
  if (_i == 0)
    ck_assert_int_eq (set ("config", file), 0);
  ck_assert_int_eq (set ("size", "2M"), 0);
  ck_assert_int_eq (set ("name", "v2"), 0);
  ck_assert_int_eq (set ("lock", "on"), 0);
  ck_assert_int_eq (set ("deadline", "7"), 0);
  ck_assert_int_eq (set ("on-partner-loss", "freeze"), 0);
  if (_i == 1)
    ck_assert_int_eq (set ("config", file), 0);
  ck_assert_int_eq (check (), 0);
  ck_assert_uint_eq (p.config.size, 2 << 20);
  ck_assert_str_eq (p.config.volume, "v2");
  ck_assert_str_eq (p.config.node, "b");
  ck_assert_str_eq (p.config.control, "/run/twinlog/v2.ctl");
  ck_assert (p.config.lock);
  ck_assert_uint_eq (p.config.deadline, 7000000);
  ck_assert_int_eq (p.config.policy, TL_POLICY_FREEZE);
}
END_TEST

static const struct {
  const char *text, *error;
} bad_files[] = {
    {"size = 1M\ncolour = red\n",
     "%s:2: unknown parameter \"colour\"; there are size, name, node, listen, "
     "peer, control, status-group, nbd, state, store, spool, spool-lag, "
     "on-spool-failure, lock, flush, "
     "on-partner-loss, arbiter, arbiter-disks, arbiter-timeout, "
     "deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, rdma, busy-poll, "
     "cpu-latency, notify, takeover, watch-link, "
     "serve-address, serve-nfs, serve-check, write-through, on-log-loss, "
     "detection, on-hang, hang-timeout, watchdog, "
     "alert-mail, alert-command, alert-delay, "
     "tls, tls-psk, "
     "tls-certificates, tls-peer"},
    {"config = /x\n",
     "%s:1: unknown parameter \"config\"; there are size, name, node, listen, "
     "peer, control, status-group, nbd, state, store, spool, spool-lag, "
     "on-spool-failure, lock, flush, "
     "on-partner-loss, arbiter, arbiter-disks, arbiter-timeout, "
     "deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, rdma, busy-poll, "
     "cpu-latency, notify, takeover, watch-link, "
     "serve-address, serve-nfs, serve-check, write-through, on-log-loss, "
     "detection, on-hang, hang-timeout, watchdog, "
     "alert-mail, alert-command, alert-delay, "
     "tls, tls-psk, "
     "tls-certificates, tls-peer"},
    {"node = a\n\nnode = b\n", "%s:3: node=b: given twice, line 1 says node=a"},
    {"node = a\nnonsense\n", "%s:2: expected KEY = VALUE"},
    {"[open\n", "%s:1: expected KEY = VALUE"},
    {"nonsense\ncolour = red\n", "%s:1: expected KEY = VALUE"},
    {"nonsense\nnode = a", "%s:1: expected KEY = VALUE"},
    {"size = 5000\nnonsense\n",
     "%s:1: size=5000: the size must be a multiple of 4096 bytes"},
    {"size =\n", "%s:1: size=: the value is empty"},
    {"name = a b\n", "%s:1: name=a b: " NAME_ALLOWED},
    /* An indented line is a line of its own. */
    {"name = v1\n  colour = red\n",
     "%s:2: unknown parameter \"colour\"; there are size, name, node, listen, "
     "peer, control, status-group, nbd, state, store, spool, spool-lag, "
     "on-spool-failure, lock, flush, "
     "on-partner-loss, arbiter, arbiter-disks, arbiter-timeout, "
     "deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, rdma, busy-poll, "
     "cpu-latency, notify, takeover, watch-link, "
     "serve-address, serve-nfs, serve-check, write-through, on-log-loss, "
     "detection, on-hang, hang-timeout, watchdog, "
     "alert-mail, alert-command, alert-delay, "
     "tls, tls-psk, "
     "tls-certificates, tls-peer"},
    {"name = a\001b\n", "%s:1: name=: the value holds a control character"},
};

START_TEST (test_bad_file)
{
  write_file (bad_files[_i].text);
  ck_assert_int_eq (set ("config", file), -1);
  expect (bad_files[_i].error);
}
END_TEST

/* An arbiter that names many machines takes its room. */
START_TEST (test_long_line)
{
  char text[5000] = "arbiter = /x";

  memset (text + 12, ' ', sizeof text - 13);
  text[sizeof text - 2] = 'y';
  write_file (text);
  ck_assert_int_eq (set ("config", file), 0);
  set_required ();
  ck_assert_int_eq (check (), 0);
  ck_assert_uint_eq (strlen (p.config.arbiter), sizeof text - 1 - 10);
}
END_TEST

START_TEST (test_endless_file)
{
  ck_assert_int_eq (set ("config", "/dev/zero"), -1);
  expect ("config=/dev/zero: cannot read the file: File too large");
}
END_TEST

/* ---- The file as people and their editors write it ---- */

static const struct {
  const char *text;
  size_t length;
  const char *error; /* NULL: it says size=8G and state=/x */
} saved[] = {
#define TEXT(text) (text), sizeof (text) - 1
    {TEXT ("\xef\xbb\xbfsize = 8G\nstate = /x\n"), NULL},
    {TEXT ("size = 8G\r\nstate = /x\r\n"), NULL},
    {TEXT ("size = 8G\rstate = /x\r"), NULL},
    {TEXT ("\n   \n\tSIZE\t=\t8G\t\n \t state: /x"), NULL},
    {TEXT ("size = \"8G\"\nstate = '/x'\n"), NULL},
    {TEXT ("size = 8G # half\nstate = /x\t; \xe9t\xe9\n"), NULL},
    {TEXT ("\xff\xfes\0i\0z\0e\0=\0008\0G\0\r\0\n\0"
           "s\0t\0a\0t\0e\0=\0/\0x\0"),
     NULL},
    {TEXT ("\xfe\xff\0s\0i\0z\0e\0=\0008\0G\0\n"
           "\0s\0t\0a\0t\0e\0=\0/\0x"),
     NULL},
    {TEXT ("size=8G\n\0s\0t"),
     "%s:2: there is a NUL; save the file as text, in UTF-8"},
    {TEXT ("size=8G\r\n\r\nstate=/x\u00a0\r\n"),
     "%s:3: state=/x\u00a0: " ODD ("a no-break space", "00A0")},
    {TEXT ("size=8G\n\u00a0\n"), "%s:2: " ODD ("a no-break space", "00A0")},
#undef TEXT
};

START_TEST (test_saved)
{
  write_bytes (saved[_i].text, saved[_i].length);
  if (saved[_i].error) {
    ck_assert_int_eq (set ("config", file), -1);
    expect (saved[_i].error);
    return;
  }
  ck_assert_int_eq (set ("config", file), 0);
  ck_assert_uint_eq (p.config.size, UINT64_C (8) << 30);
  ck_assert_str_eq (p.config.state, "/x");
}
END_TEST

/* What a value means, in the file and on the command line; NULL: the same. */
static const struct {
  const char *key, *text, *file, *command;
} meant[] = {
    {"state", "/x # on the SSD", "/x", NULL},
    {"state", "/x#1", "/x#1", NULL},
    {"state", "/x;1", "/x;1", NULL},
    {"state", "/x ;1", "/x", "/x ;1"},
    {"state", "\"/x # 1\" # on the SSD", "/x # 1", NULL},
    {"state", "/bob's disk/x # bob's", "/bob's disk/x", NULL},
    {"state", "~/x", "/home/of/x", NULL},
    {"state", "\"~/x\"", "/home/of/x", NULL},
    {"state", "x~", "/cwd/x~", NULL},
    {"arbiter", "/x y # on the NAS", "/x y", NULL},
    {"arbiter", "/x y#1", "/x y#1", NULL},
    {"arbiter", "/x \"y # 1\" z", "/x \"y # 1\" z", NULL},
    {"arbiter", "/x 'y ; 1' ; z", "/x 'y ; 1'", "/x 'y ; 1' ; z"},
    {"arbiter", "/x \\# 1", "/x \\# 1", NULL},
    {"arbiter", "\"/x y\"", "/x y", NULL},
    {"arbiter", "\"/x \\\"y z\\\"\"", "/x \"y z\"", NULL},
    {"arbiter", "'/x' '/y z'", "'/x' '/y z'", NULL},
    {"arbiter", "'/x'", "'/x'", NULL},
    {"notify", "/x; /y", "/x; /y", NULL},
    {"notify", "/x ; /y", "/x", "/x ; /y"},
};

static const char *
value_of (const char *key)
{
  return strcmp (key, "state") == 0     ? p.config.state
         : strcmp (key, "arbiter") == 0 ? p.config.arbiter
                                        : p.config.notify;
}

START_TEST (test_meant)
{
  const char *command = meant[_i].command ? meant[_i].command : meant[_i].file;
  char text[256];

  setenv ("HOME", "/home/of", 1);
  snprintf (text, sizeof text, "%s = %s\n", meant[_i].key, meant[_i].text);
  write_file (text);
  ck_assert_int_eq (set ("config", file), 0);
  ck_assert_str_eq (value_of (meant[_i].key), meant[_i].file);
  ck_assert_int_eq (set (meant[_i].key, meant[_i].text), 0);
  ck_assert_str_eq (value_of (meant[_i].key), command);
}
END_TEST

/* Quotes that a shell needs, since the path of the program has a space. */
START_TEST (test_program_with_a_space)
{
  char text[512];

  file = unit_path ("my arbiter");
  write_file ("");
  snprintf (text, sizeof text, "\"%s\"", file);
  ck_assert_int_eq (set ("arbiter", text), 0);
  ck_assert_str_eq (p.config.arbiter, text);
}
END_TEST

/* What an earlier release stored under such a path is found again. */
START_TEST (test_file_that_is_there)
{
  file = unit_path ("state #1 ");
  ck_assert_int_eq (set ("state", file), 0);
  ck_assert_str_eq (p.config.state, unit_path ("state"));
  teardown ();
  setup ();
  file = unit_path ("state #1 ");
  write_file ("");
  ck_assert_int_eq (set ("state", file), 0);
  ck_assert_str_eq (p.config.state, file);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("config_file");
  TCase *tcase = tcase_create ("config_file");

  tcase_add_checked_fixture (tcase, setup, teardown);
  tcase_add_test (tcase, test_file);
  tcase_add_loop_test (tcase, test_command_line_wins, 0, 2);
  tcase_add_loop_test (tcase, test_bad_file, 0, UNIT_COUNT (bad_files));
  tcase_add_test (tcase, test_long_line);
  tcase_add_test (tcase, test_endless_file);
  tcase_add_loop_test (tcase, test_saved, 0, UNIT_COUNT (saved));
  tcase_add_loop_test (tcase, test_meant, 0, UNIT_COUNT (meant));
  tcase_add_test (tcase, test_program_with_a_space);
  tcase_add_test (tcase, test_file_that_is_there);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
