/* The plugin's parameters: every wrong value, which source wins, what
 * contradicts what.  Messages are compared word for word, as they are what
 * the operator gets.
 */
#include "parameters.h"

#include "unit.h"

#include <fcntl.h>

static struct tl_parameters p;
static char error[1024];
static const char *file;

static char *
absolute_path (const char *path)
{
  char *absolute;

  ck_assert_int_ge (
      asprintf (&absolute, "%s%s", path[0] == '/' ? "" : "/cwd/", path), 0);
  return absolute;
}

static int
check_address (const char *text, char *why, size_t why_size)
{
  if (strchr (text, ':'))
    return 0;
  snprintf (why, why_size, "expected ADDRESS:PORT");
  return -1;
}

static void
setup (void)
{
  static const struct tl_host host = {absolute_path, check_address};

  tl_parameters_init (&p, &host);
  error[0] = '\0';
  file = unit_path ("x.conf");
}

static void
teardown (void)
{
  tl_parameters_clear (&p);
}

static int
set (const char *key, const char *value)
{
  return tl_parameters_set (&p, key, value, error, sizeof error);
}

static void
set_required (void)
{
  ck_assert_int_eq (set ("size", "8G"), 0);
  ck_assert_int_eq (set ("name", "slog0"), 0);
  ck_assert_int_eq (set ("node", "a"), 0);
  ck_assert_int_eq (set ("listen", "10.0.0.1:10810"), 0);
  ck_assert_int_eq (set ("peer", "10.0.0.2:10810"), 0);
}

static int
check (void)
{
  return tl_parameters_check (&p, error, sizeof error);
}

static void
write_bytes (const void *bytes, size_t length)
{
  int fd = open (file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

  ck_assert_int_ge (fd, 0);
  ck_assert_int_eq (write (fd, bytes, length), (ssize_t)length);
  close (fd);
}

static void
write_file (const char *text)
{
  write_bytes (text, strlen (text));
}

/* ERROR is EXPECTED, where %s stands for the path of the file. */
static void
expect (const char *expected)
{
  char text[2048];
  const char *mark = strstr (expected, "%s");

  if (mark)
    snprintf (text, sizeof text, "%.*s%s%s", (int)(mark - expected), expected,
              file, mark + 2);
  else
    snprintf (text, sizeof text, "%s", expected);
  ck_assert_str_eq (error, text);
}

/* ---- Values ---- */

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
  ck_assert_int_eq (p.config.policy, TL_POLICY_ERROR);
  ck_assert_uint_eq (p.config.deadline, 5000000);
  ck_assert (!p.config.compress);
  ck_assert (!p.config.mptcp);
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
  ck_assert (p.config.compress);
  ck_assert (p.config.mptcp);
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
#define NAME_ALLOWED                                                           \
  "expected 1 to 63 letters, digits, '.', '_' or '-', not beginning with "     \
  "'.' or '-'"
#define POLL_ALLOWED "expected microseconds from 0 to 10000"
#define LATENCY_ALLOWED "expected off, or microseconds from 0 to 1000"
#define FILE_ALLOWED "expected the path of a file, not of a directory"
#define LAG_ALLOWED "expected seconds from 0 to 60"
#define ODD(name, code)                                                        \
  "there is " name " (U+" code "); take it out, or type a plain one"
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
     "control='/run/x'y: there is text behind the "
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
    {"deadline", "500ms", "deadline=500ms: expected seconds from 0.2 to 300"},
    {"deadline", "5.", "deadline=5.: expected seconds from 0.2 to 300"},
    {"deadline", ".5", "deadline=.5: expected seconds from 0.2 to 300"},
    {"deadline", "1,5", "deadline=1,5: expected seconds from 0.2 to 300"},
    {"deadline", "nan", "deadline=nan: expected seconds from 0.2 to 300"},
    {"deadline", "1.0000001",
     "deadline=1.0000001: expected seconds from 0.2 to 300"},
    {"reads", "fast", "reads=fast: expected confirmed or local"},
    {"auto-promote", "maybe", "auto-promote=maybe: expected on or off"},
    {"compress", "zstd", "compress=zstd: expected none or lz4"},
    {"mptcp", "2", "mptcp=2: expected on or off"},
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
     "control, status-group, nbd, state, store, spool, spool-lag, lock, flush, "
     "on-partner-loss, arbiter, deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, busy-poll, cpu-latency, notify, tls, tls-psk, "
     "tls-certificates, tls-peer, tls-kernel, config"},
    {"spool", "/x/", "spool=/x/: " FILE_ALLOWED},
    {"spool-lag", "60.000001", "spool-lag=60.000001: " LAG_ALLOWED},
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
     "state=/x;: expected the path alone, without a comma or semicolon behind "
     "it"},
    {"auto\u2011promote", "on",
     "auto\u2011promote: there is a character that is not ASCII; type the "
     "parameter anew"},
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

/* ---- The file ---- */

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
     "peer, control, status-group, nbd, state, store, spool, spool-lag, lock, "
     "flush, "
     "on-partner-loss, arbiter, deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, busy-poll, cpu-latency, notify, tls, tls-psk, "
     "tls-certificates, tls-peer, tls-kernel"},
    {"config = /x\n",
     "%s:1: unknown parameter \"config\"; there are size, name, node, listen, "
     "peer, control, status-group, nbd, state, store, spool, spool-lag, lock, "
     "flush, "
     "on-partner-loss, arbiter, deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, busy-poll, cpu-latency, notify, tls, tls-psk, "
     "tls-certificates, tls-peer, tls-kernel"},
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
     "peer, control, status-group, nbd, state, store, spool, spool-lag, lock, "
     "flush, "
     "on-partner-loss, arbiter, deadline, reads, auto-promote, resync-rate, "
     "compress, mptcp, busy-poll, cpu-latency, notify, tls, tls-psk, "
     "tls-certificates, tls-peer, tls-kernel"},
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

/* ---- Contradictions ---- */

static const struct {
  const char *text, *key, *value, *error;
} contradictions[] = {
    {"", "on-partner-loss", "arbiter",
     "on-partner-loss=arbiter needs an arbiter; give arbiter=COMMAND"},
    {"on-partner-loss = arbiter\n", "lock", "on",
     "on-partner-loss=arbiter (%s:1) needs an arbiter; give arbiter=COMMAND"},
    {"\narbiter = /x y\n", "on-partner-loss", "continue",
     "on-partner-loss=continue contradicts arbiter=/x y (%s:2): a node that "
     "goes "
     "on unasked makes an arbiter useless; leave one of them out"},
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
     "spool=/y contradicts store=/x (%s:1): what the one keeps and what the "
     "other restores would be two different pasts; leave one of them out"},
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
          "listen=10.0.0.1:10810; give that of the other node");
}
END_TEST

#define N(array) (int)(sizeof (array) / sizeof (array)[0])

int
main (void)
{
  Suite *suite = suite_create ("parameters");
  TCase *tcase = tcase_create ("parameters");

  tcase_add_checked_fixture (tcase, setup, teardown);
  tcase_add_test (tcase, test_defaults);
  tcase_add_test (tcase, test_arbiter_makes_the_policy);
  tcase_add_loop_test (tcase, test_size, 0, N (sizes));
  tcase_add_loop_test (tcase, test_deadline, 0, N (deadlines));
  tcase_add_test (tcase, test_words);
  tcase_add_loop_test (tcase, test_wrong_value, 0, N (wrong));
  tcase_add_loop_test (tcase, test_wrong_value_in_file, 0, N (wrong));
  tcase_add_loop_test (tcase, test_missing, 0, 5);
  tcase_add_test (tcase, test_same_value_twice);
  tcase_add_test (tcase, test_other_value_twice);
  tcase_add_test (tcase, test_added_values);
  tcase_add_test (tcase, test_two_files);
  tcase_add_test (tcase, test_file);
  tcase_add_loop_test (tcase, test_command_line_wins, 0, 2);
  tcase_add_loop_test (tcase, test_bad_file, 0, N (bad_files));
  tcase_add_test (tcase, test_long_line);
  tcase_add_test (tcase, test_endless_file);
  tcase_add_loop_test (tcase, test_saved, 0, N (saved));
  tcase_add_loop_test (tcase, test_meant, 0, N (meant));
  tcase_add_test (tcase, test_program_with_a_space);
  tcase_add_test (tcase, test_file_that_is_there);
  tcase_add_loop_test (tcase, test_contradiction, 0, N (contradictions));
  tcase_add_loop_test (tcase, test_default_nbd_gives_way, 0, 4);
  tcase_add_test (tcase, test_no_nbd);
  tcase_add_test (tcase, test_own_address);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
