/* The value of each parameter of the plugin: its default, what it may be, and
 * every wrong one.
 */
#include "given.h"

START_TEST (test_defaults)
{
  set_required ();
  ck_assert_int_eq (check (), 0);
  ck_assert_uint_eq (p.config.size, UINT64_C (8) << 30);
  ck_assert_str_eq (p.config.volume, "slog0");
  ck_assert_str_eq (p.config.node, "a");
  ck_assert_str_eq (p.config.listen, "10.0.0.1:10810");
  ck_assert_str_eq (p.config.peer, "10.0.0.2:10810");
  ck_assert_str_eq (p.config.control, "/run/twinlog/slog0.ctl");
  ck_assert_str_eq (p.config.nbd, "/run/twinlog/slog0.nbd");
  ck_assert (p.config.nbd_standard);
  ck_assert_str_eq (p.config.state, "/var/lib/twinlog/slog0.state");
  ck_assert_ptr_null (p.config.store);
  ck_assert_ptr_null (p.config.arbiter);
  ck_assert (p.config.lock);
  ck_assert_int_eq (p.flush, TL_FLUSH_AUTO);
  ck_assert_int_eq (p.config.policy, TL_POLICY_FREEZE);
  ck_assert_uint_eq (p.config.deadline, 5000000);
  ck_assert_int_eq (p.config.compress, TL_COMPRESS_AUTO);
  ck_assert (!p.config.mptcp);
  ck_assert (!p.config.rdma);
  ck_assert_uint_eq (p.config.busy_poll, 200);
  ck_assert (!p.config.limits_latency);
}
END_TEST

START_TEST (test_arbiter_makes_the_policy)
{
  set_required ();
  ck_assert_int_eq (set ("arbiter", "/usr/bin/arbiter /x"), 0);
  ck_assert_int_eq (check (), 0);
  ck_assert_int_eq (p.config.policy, TL_POLICY_ARBITER);
  ck_assert_str_eq (p.config.arbiter, "/usr/bin/arbiter /x");
}
END_TEST

/* One parameter beside spool=, and the settings that result. */
static const struct {
  const char *key, *value;
  uint64_t lag;
  bool required, freezes;
} spools[] = {
    {"lock", "on", 0, true, true},
    {"spool-lag", "2", 2000000, false, false},
    {"on-spool-failure", "error", 0, true, false},
    {"on-spool-failure", "continue", 0, false, false},
    {"takeover", "on", 1000000, false, false},
};

START_TEST (test_spool_defaults)
{
  set_required ();
  ck_assert_int_eq (set ("arbiter", "/usr/bin/arbiter /x"), 0);
  ck_assert_int_eq (set ("spool", "/x"), 0);
  ck_assert_int_eq (set (spools[_i].key, spools[_i].value), 0);
  ck_assert_msg (check () == 0, "%s", error);
  ck_assert_uint_eq (p.config.spool_lag, spools[_i].lag);
  ck_assert_int_eq (p.config.spool_required, spools[_i].required);
  ck_assert_int_eq (p.config.spool_freezes, spools[_i].freezes);
}
END_TEST

static const struct {
  const char *text;
  uint64_t size;
} sizes[] = {
    {"4096", 4096},
    {"8192b", 8192},
    {"8192B", 8192},
    {"4k", 4096},
    {"64K", 65536},
    {"8s", 4096},
    {"16S", 8192},
    {"1m", 1 << 20},
    {"64M", 64 << 20},
    {"2g", UINT64_C (2) << 30},
    {"1T", UINT64_C (1) << 40},
    {"1p", UINT64_C (1) << 50},
    {"7E", UINT64_C (7) << 60},
    {"9223372036854771712", INT64_MAX - 4095},
    {" 4096 ", 4096},
    {"8GiB", UINT64_C (8) << 30},
    {"8 GB", UINT64_C (8) << 30},
    {"8 gib", UINT64_C (8) << 30},
    {"8Gi", UINT64_C (8) << 30},
    {"\"8 G\"", UINT64_C (8) << 30},
    {"8\tG # as much as the other one", UINT64_C (8) << 30},
};

START_TEST (test_size)
{
  ck_assert_int_eq (set ("size", sizes[_i].text), 0);
  ck_assert_uint_eq (p.config.size, sizes[_i].size);
}
END_TEST

static const struct {
  const char *text;
  uint64_t deadline;
} deadlines[] = {
    {"0.2", 200000},      {"0.200000", 200000}, {"0.5", 500000},
    {"1", 1000000},       {"1.25", 1250000},    {"300", 300000000},
    {"300.0", 300000000}, {"5s", 5000000},      {"2.5 s", 2500000},
};

START_TEST (test_deadline)
{
  ck_assert_int_eq (set ("deadline", deadlines[_i].text), 0);
  ck_assert_uint_eq (p.config.deadline, deadlines[_i].deadline);
}
END_TEST

START_TEST (test_words)
{
  set_required ();
  ck_assert_int_eq (set ("lock", "off"), 0);
  ck_assert_int_eq (set ("flush", "on"), 0);
  ck_assert_int_eq (set ("compress", "lz4"), 0);
  ck_assert_int_eq (set ("mptcp", "on"), 0);
  ck_assert_int_eq (set ("rdma", "auto"), 0);
  ck_assert_int_eq (set ("busy-poll", "0"), 0);
  ck_assert_int_eq (set ("cpu-latency", "10"), 0);
  ck_assert_int_eq (set ("on-partner-loss", "freeze"), 0);
  ck_assert_int_eq (set ("control", "run/x.ctl"), 0);
  ck_assert_int_eq (set ("nbd", "run/x.nbd"), 0);
  ck_assert_int_eq (set ("state", "/s/x.state"), 0);
  ck_assert_int_eq (set ("store", "x.ram"), 0);
  ck_assert_int_eq (check (), 0);
  ck_assert (!p.config.lock);
  ck_assert_int_eq (p.flush, TL_FLUSH_ON);
  ck_assert_int_eq (p.config.compress, TL_COMPRESS_LZ4);
  ck_assert (p.config.mptcp);
  ck_assert (p.config.rdma);
  ck_assert_uint_eq (p.config.busy_poll, 0);
  ck_assert (p.config.limits_latency);
  ck_assert_int_eq (p.config.cpu_latency, 10);
  ck_assert_int_eq (p.config.policy, TL_POLICY_FREEZE);
  ck_assert_str_eq (p.config.control, "/cwd/run/x.ctl");
  ck_assert_str_eq (p.config.nbd, "/cwd/run/x.nbd");
  ck_assert (!p.config.nbd_standard);
  ck_assert_str_eq (p.config.state, "/s/x.state");
  ck_assert_str_eq (p.config.store, "/cwd/x.ram");
}
END_TEST

#define SIZE_ALLOWED                                                           \
  "expected a size in bytes, with K, M, G or T for larger units"
#define POLL_ALLOWED "expected microseconds from 0 to 10000"
#define LATENCY_ALLOWED "expected off, or microseconds from 0 to 1000"
#define FILE_ALLOWED "expected the path of a file, not of a directory"
#define LAG_ALLOWED "expected seconds from 0 to 60"
#define AS_IT_IS                                                               \
  "there is a backslash, a tab or a double quote; write the path as it is, "   \
  "or all of it in quotes"
#define LONG_PATH                                                              \
  "/12345678901234567890123456789012345678901234567890"                        \
  "12345678901234567890123456789012345678901234567890.ctlxxx"

static const struct {
  const char *key, *value, *error;
} wrong[] = {
    {"size", "0", "size=0: the size must not be 0"},
    {"size", "0G", "size=0G: the size must not be 0"},
    {"size", "4095", "size=4095: the size must be a multiple of 4096 bytes"},
    {"size", "4097", "size=4097: the size must be a multiple of 4096 bytes"},
    {"size", "1K", "size=1K: the size must be a multiple of 4096 bytes"},
    {"size", "-4096", "size=-4096: " SIZE_ALLOWED},
    {"size", "+4096", "size=+4096: " SIZE_ALLOWED},
    {"size", "0x1000", "size=0x1000: " SIZE_ALLOWED},
    {"size", "1.5G", "size=1.5G: " SIZE_ALLOWED},
    {"size", "8 G B", "size=8 G B: " SIZE_ALLOWED},
    {"size", "8Bi", "size=8Bi: " SIZE_ALLOWED},
    {"size", "8GiBs", "size=8GiBs: " SIZE_ALLOWED},
    {"size", "1,000M", "size=1,000M: " SIZE_ALLOWED},
    {"size", "8Z", "size=8Z: " SIZE_ALLOWED},
    {"size", "G", "size=G: " SIZE_ALLOWED},
    {"size", "much", "size=much: " SIZE_ALLOWED},
    {"size", "8E", "size=8E: the size is out of range"},
    {"size", "9223372036854775808",
     "size=9223372036854775808: the size is out of range"},
    {"size", "99999999999999999999",
     "size=99999999999999999999: the size is out of range"},
    {"size", "18446744073709551615K",
     "size=18446744073709551615K: the size is out of range"},
    {"size", "", "size=: the value is empty"},
    {"name", "", "name=: the value is empty"},
    {"name", "a b", "name=a b: " NAME_ALLOWED},
    {"name", ".a", "name=.a: " NAME_ALLOWED},
    {"name", "../x", "name=../x: " NAME_ALLOWED},
    {"name", "1234567890123456789012345678901234567890123456789012345678901234",
     "name="
     "1234567890123456789012345678901234567890123456789012345678901234:"
     " " NAME_ALLOWED},
    {"name", "a\nb", "name=: the value holds a control character"},
    {"node", "a/b", "node=a/b: " NAME_ALLOWED},
    {"node", "-a", "node=-a: " NAME_ALLOWED},
    {"listen", "here", "listen=here: expected ADDRESS:PORT"},
    {"peer", "there", "peer=there: expected ADDRESS:PORT"},
    {"control", "/run/",
     "control=/run/: expected the path of a file, not of a "
     "directory"},
    {"control", "\"/run/x", "control=\"/run/x: the quote is not closed"},
    {"control", "'/run/x'y",
     "control='/run/x'y: there is text after the "
     "quotes"},
    {"control", LONG_PATH,
     "control=" LONG_PATH ": the absolute path of a "
     "socket has at most 107 bytes"},
    {"nbd", "/run/",
     "nbd=/run/: expected the path of a file, not of a directory"},
    {"nbd", LONG_PATH,
     "nbd=" LONG_PATH ": the absolute path of a socket has at most 107 bytes"},
    {"nbd", "on", "nbd=on: expected off, or the path of the socket"},
    {"state", "", "state=: the value is empty"},
    {"store", "/", "store=/: expected the path of a file, not of a directory"},
    {"lock", "y", "lock=y: expected on or off"},
    {"lock", "2", "lock=2: expected on or off"},
    {"flush", "never", "flush=never: expected auto, on or off"},
    {"on-partner-loss", "panic",
     "on-partner-loss=panic: expected error, "
     "arbiter, freeze or continue"},
    {"arbiter", "", "arbiter=: the value is empty"},
    {"deadline", "0", "deadline=0: expected seconds from 0.2 to 300"},
    {"deadline", "0.1", "deadline=0.1: expected seconds from 0.2 to 300"},
    {"deadline", "0.199999",
     "deadline=0.199999: expected seconds from 0.2 to 300"},
    {"deadline", "300.1", "deadline=300.1: expected seconds from 0.2 to 300"},
    {"deadline", "99999999999999999999",
     "deadline=99999999999999999999: expected seconds from 0.2 to 300"},
    {"deadline", "-1", "deadline=-1: expected seconds from 0.2 to 300"},
    {"deadline", "199ms", "deadline=199ms: expected seconds from 0.2 to 300"},
    {"deadline", "5m", "deadline=5m: expected seconds from 0.2 to 300"},
    {"deadline", ".", "deadline=.: expected seconds from 0.2 to 300"},
    {"deadline", "1,5", "deadline=1,5: expected seconds from 0.2 to 300"},
    {"deadline", "nan", "deadline=nan: expected seconds from 0.2 to 300"},
    {"deadline", "300.0000001",
     "deadline=300.0000001: expected seconds from 0.2 to 300"},
    {"reads", "fast", "reads=fast: expected confirmed or local"},
    {"auto-promote", "maybe", "auto-promote=maybe: expected on or off"},
    {"compress", "zstd", "compress=zstd: expected auto, none or lz4"},
    {"mptcp", "2", "mptcp=2: expected on or off"},
    {"rdma", "on", "rdma=on: expected auto or off"},
    {"busy-poll", "on", "busy-poll=on: " POLL_ALLOWED},
    {"busy-poll", "-1", "busy-poll=-1: " POLL_ALLOWED},
    {"busy-poll", "50ms", "busy-poll=50ms: " POLL_ALLOWED},
    {"busy-poll", "10001", "busy-poll=10001: " POLL_ALLOWED},
    {"busy-poll", "18446744073709551616",
     "busy-poll=18446744073709551616: " POLL_ALLOWED},
    {"cpu-latency", "on", "cpu-latency=on: " LATENCY_ALLOWED},
    {"cpu-latency", "-1", "cpu-latency=-1: " LATENCY_ALLOWED},
    {"cpu-latency", "1001", "cpu-latency=1001: " LATENCY_ALLOWED},
    {"resync-rate", "1000",
     "resync-rate=1000: expected at least 64K bytes a second, or 0 for no "
     "limit"},
    {"resync-rate", "fast",
     "resync-rate=fast: expected a size in bytes, with K, M, G or T for larger "
     "units"},
    {"colour", "red",
     "unknown parameter \"colour\"; there are size, name, node, listen, peer, "
     "control, status-group, nbd, state, store, spool, spool-lag, "
     "on-spool-failure, lock, flush, "
     "on-partner-loss, arbiter, arbiter-disks, arbiter-timeout, "
     "deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, rdma, busy-poll, "
     "cpu-latency, notify, takeover, watch-link, "
     "serve-address, serve-nfs, serve-check, write-through, on-log-loss, "
     "detection, on-hang, hang-timeout, watchdog, "
     "alert-mail, alert-command, alert-delay, "
     "tls, tls-psk, "
     "tls-certificates, tls-peer, config"},
    {"spool", "/x/", "spool=/x/: " FILE_ALLOWED},
    {"spool-lag", "60.000001", "spool-lag=60.000001: " LAG_ALLOWED},
    {"on-spool-failure", "fail",
     "on-spool-failure=fail: expected continue, error or freeze"},
    {"spool-lag", "-1", "spool-lag=-1: " LAG_ALLOWED},
    {"spool-lag", "1m", "spool-lag=1m: " LAG_ALLOWED},
    {"state", "..", "state=..: " FILE_ALLOWED},
    {"state", "~", "state=~: " FILE_ALLOWED},
    {"state", "$HOME/x",
     "state=$HOME/x: variables are not replaced; write the path itself"},
    {"state", "file:///x", "state=file:///x: expected a path, not a URL"},
    {"state", "/my\\ disk/x", "state=/my\\ disk/x: " AS_IT_IS},
    {"state", "/my \"disk\"/x", "state=/my \"disk\"/x: " AS_IT_IS},
    {"state", "/x;",
     "state=/x;: expected the path alone, without a comma or semicolon after "
     "it"},
    {"auto\u2011promote", "on",
     "auto\u2011promote: there is a character that is not ASCII; type the "
     "parameter again"},
    {"state", "~nobody-has-this-name/x",
     "state=~nobody-has-this-name/x: no home directory of "
     "~nobody-has-this-name is known; write it in full"},
    {"state", "/x\u00a0", "state=/x\u00a0: " ODD ("a no-break space", "00A0")},
    {"state", "\u201c/x\u201d",
     "state=\u201c/x\u201d: " ODD ("a typographic quote", "201C")},
    {"state", "/x\u200b",
     "state=/x\u200b: " ODD ("an invisible character", "200B")},
    {"state", "/caf\xe9",
     "state=/caf\xe9: there is a character that is not UTF-8; save or type it "
     "as UTF-8"},
    {"arbiter", "\u00a0/bin/true",
     "arbiter=\u00a0/bin/true: " ODD ("a no-break space", "00A0")},
    {"arbiter", "/x \u201ca b\u201d",
     "arbiter=/x \u201ca b\u201d: " ODD ("a typographic quote", "201C")},
    {"arbiter", "/x 'y", "arbiter=/x 'y: a quote is not closed"},
    {"notify", "/x \\",
     "notify=/x \\: a line cannot be continued with a backslash: write it in "
     "one"},
    {"size\u00a0", "8G", "size\u00a0: " ODD ("a no-break space", "00A0")},
    {"config", "", "config=: the value is empty"},
    {"config", "/etc/", "config=/etc/: " FILE_ALLOWED},
    {"config", "/nonexistent/x.conf",
     "config=/nonexistent/x.conf: cannot read the file: No such file or "
     "directory"},
    {"config", "/tmp", "config=/tmp: cannot read the file: Is a directory"},
};

START_TEST (test_wrong_value)
{
  ck_assert_int_eq (set (wrong[_i].key, wrong[_i].value), -1);
  expect (wrong[_i].error);
}
END_TEST

/* The same value in the file is refused with its line. */
START_TEST (test_wrong_value_in_file)
{
  char text[512], expected[1024];

  if (strcmp (wrong[_i].key, "config") == 0 ||
      strcmp (wrong[_i].error + strlen (wrong[_i].key),
              "=: the value is empty") == 0 ||
      strpbrk (wrong[_i].value, "\n") ||
      strncmp (wrong[_i].error, "unknown", 7) == 0)
    return;
  snprintf (text, sizeof text, "# first\n%s = %s\n", wrong[_i].key,
            wrong[_i].value);
  write_file (text);
  ck_assert_int_eq (set ("config", file), -1);
  snprintf (expected, sizeof expected, "%%s:2: %s", wrong[_i].error);
  expect (expected);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("values");
  TCase *tcase = tcase_create ("values");

  tcase_add_checked_fixture (tcase, setup, teardown);
  tcase_add_test (tcase, test_defaults);
  tcase_add_test (tcase, test_arbiter_makes_the_policy);
  tcase_add_loop_test (tcase, test_spool_defaults, 0, UNIT_COUNT (spools));
  tcase_add_loop_test (tcase, test_size, 0, UNIT_COUNT (sizes));
  tcase_add_loop_test (tcase, test_deadline, 0, UNIT_COUNT (deadlines));
  tcase_add_test (tcase, test_words);
  tcase_add_loop_test (tcase, test_wrong_value, 0, UNIT_COUNT (wrong));
  tcase_add_loop_test (tcase, test_wrong_value_in_file, 0, UNIT_COUNT (wrong));
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
