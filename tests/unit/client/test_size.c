/* `twinlog size`, in a folder that stands for "/", with a zpool of its own. */
#include "main/command_table.h"
#include "commands.h"
#include "size/size.h"

#include "core/core.h"

#include "unit.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#define GIB (UINT64_C (1) << 30)

/* ---- The rules ---- */

START_TEST (test_room)
{
  static const struct {
    uint64_t size, room; /* as zpool list has it, by alloc and free */
  } devices[] = {{63 * MIB, 0},
                 {96 * MIB, 80 * MIB},
                 {8 * GIB, 7 * GIB + GIB / 2},
                 {16 * GIB, 15 * GIB + GIB / 2},
                 {160 * GIB, 159 * GIB}};

  for (size_t i = 0; i < sizeof devices / sizeof devices[0]; i++) {
    ck_assert_uint_eq (size_room (devices[i].size), devices[i].room);
    ck_assert_uint_ge (size_room (size_for_room (devices[i].room)),
                       devices[i].room);
  }
  ck_assert_uint_lt (size_for_room (100 * GIB), 102 * GIB);
}
END_TEST

START_TEST (test_ratio)
{
  static const struct {
    struct size_zfs zfs;
    double ratio;
    bool measured;
  } cases[] = {
      {{.version = ""}, 6.5, false},
      {{.version = "2.1.11-1+deb12u1"}, 6.5, false},
      {{.version = "2.2.3-1"}, 6.5, false},
      {{.version = "2.2.10-1"}, 3, false},
      {{.version = "2.3.2-2"}, 3, false},
      /* 2.1 does not say what it took: 64 KiB each, or too small to tell. */
      {{.version = "2.1.11-1", .blocks = 1 << 20, .data = 64 * GIB}, 2, true},
      {{.version = "2.1.11-1", .blocks = 1 << 20, .data = 4 * GIB}, 6.5, false},
      {{.version = "2.1.11-1", .blocks = 99, .data = 99 * MIB}, 6.5, false},
      /* 512 bytes each; and blocks of which few have data. */
      {{.version = "2.1.11-1", .blocks = 1 << 20, .data = GIB / 2}, 8, true},
      {{.version = "2.1.11-1", .blocks = 1 << 20, .data = MIB}, 8, false},
      {{.version = "2.3.2-2",
        .blocks = 1 << 20,
        .data = MIB,
        .allocated = 4 * GIB},
       8,
       false},
      {{.version = "2.3.2-2",
        .blocks = 1 << 20,
        .data = 4 * GIB,
        .allocated = 12 * GIB},
       3,
       true},
      {{.version = "2.3.2-2",
        .blocks = 1 << 20,
        .data = 128 * GIB,
        .allocated = 128 * GIB},
       1.1,
       true},
  };

  for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
    bool measured;

    ck_assert_double_eq_tol (size_ratio (&cases[i].zfs, &measured),
                             cases[i].ratio, 1e-9);
    ck_assert (measured == cases[i].measured);
  }
}
END_TEST

/* ---- The line ---- */

static int
parse (const char *one, const char *two, struct size_wanted *wanted,
       char error[1024])
{
  char *line[] = {"twinlog", "size", (char *)one, (char *)two, NULL};
  struct arguments arguments;

  if (arguments_parse (&arguments, two ? 4 : 2 + !!one, line, error, 1024) ==
      -1)
    return -1;
  return size_parse (&arguments, wanted, error, 1024);
}

START_TEST (test_words)
{
  static const char *const sizes[] = {"8G", "8gib", "8 GB", "8192M", " 8G "};
  static const char *const pools[] = {"tank", "/tank", "tank/data/vm"};
  static const struct {
    const char *one, *two, *error;
  } wrong[] = {
      {"8Q", NULL,
       "size=8Q: expected a size in bytes, with K, M, G or T for "
       "larger units"},
      {"8M", NULL, "8M: ZFS rejects a log device smaller than 64 MiB"},
      {"8G", "16G", "one pool and one size, such as 8GiB: \"16G\" is too much"},
      {"8", "tank", "size=8: the size must be a multiple of 4096 bytes"},
      {"tank", "dozer",
       "one pool and one size, such as 8GiB: \"dozer\" is too much"},
      {"/", NULL, "\"/\" is neither a pool nor a size"},
  };
  struct size_wanted wanted;
  char error[1024];

  for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++)
    for (size_t j = 0; j < sizeof pools / sizeof pools[0]; j++) {
      ck_assert_int_eq (parse (sizes[i], pools[j], &wanted, error), 0);
      ck_assert_uint_eq (wanted.size, 8 * GIB);
      ck_assert_str_eq (wanted.pool, "tank");
    }
  ck_assert_int_eq (parse ("8", "GiB", &wanted, error), 0);
  ck_assert_uint_eq (wanted.size, 8 * GIB);
  for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
    ck_assert_int_eq (parse (wrong[i].one, wrong[i].two, &wanted, error), -1);
    ck_assert_str_eq (error, wrong[i].error);
  }
}
END_TEST

START_TEST (test_seconds)
{
  static const struct {
    const char *text;
    double seconds;
  } good[] = {{NULL, 10},
              {"--seconds=0", 0},
              {"--seconds=2.5", 2.5},
              {"--seconds=30s", 30},
              {"--seconds=1e2", 100},
              {"--seconds=500ms", 0.5}};
  struct size_wanted wanted;
  char error[1024];

  for (int i = 0; i < UNIT_COUNT (good); i++) {
    ck_assert_int_eq (parse ("tank", good[i].text, &wanted, error), 0);
    ck_assert_double_eq (wanted.seconds, good[i].seconds);
  }
  ck_assert_int_eq (parse ("tank", "--seconds=5d", &wanted, error), -1);
  assert_says (error, "--seconds 5d: expected seconds from 0 to");
}
END_TEST

/* ---- The answer ---- */

static void
make_tree (void)
{
  static const char *const folders[] = {
      "sys",  "sys/module", "sys/module/zfs", "sys/module/zfs/parameters",
      "proc", "proc/spl",   "proc/spl/kstat", "proc/spl/kstat/zfs",
      "bin"};

  for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++)
    ck_assert (mkdir (unit_path (folders[i]), 0777) == 0 || errno == EEXIST);
  unit_file ("sys/module/zfs/version", "2.1.11-1+deb12u1\n");
  unit_file ("sys/module/zfs/parameters/zfs_wrlog_data_max", "3221225472\n");
  unit_file ("proc/meminfo", "MemFree: 1 kB\nMemTotal:  16777216 kB\n");
  unit_file ("proc/spl/kstat/zfs/zil",
             "12 1 0x01 13 3536 5417 9\n"
             "name                            type data\n"
             "zil_itx_copied_bytes            4    0\n"
             "zil_itx_needcopy_bytes          4    68719476736\n"
             "zil_itx_metaslab_normal_count   4    0\n"
             "zil_itx_metaslab_slog_count     4    1048576\n");
}

/* zpool says TEXT and ends with STATUS. */
static void
make_zpool (const char *text, int status)
{
  char script[4096];

  snprintf (script, sizeof script,
            "#!/bin/sh\n[ \"$*\" = 'list -Hpv tank' ] || exit 9\n"
            "printf '%s'\nexit %d\n",
            text, status);
  unit_file ("bin/zpool", script);
  ck_assert_int_eq (chmod (unit_path ("bin/zpool"), 0755), 0);
  ck_assert_int_eq (setenv ("PATH", unit_path ("bin"), 1), 0);
}

/* What `twinlog size` answers. */
static int
report (const char *root, const struct size_wanted *wanted, char *text,
        size_t size)
{
  FILE *stream = fmemopen (text, size, "w");
  int status;

  ck_assert_ptr_nonnull (stream);
  status = size_report (root, wanted, stream);
  fclose (stream);
  return status;
}

START_TEST (test_pool)
{
  const struct size_wanted wanted = {.pool = "tank", .seconds = 0.05};
  char text[4096] = "";

  make_tree ();
  /* A log of 8 GiB, and others whose figures are not those of the log. */
  make_zpool ("tank\\t4000\\t100\\t3900\\t-\\t-\\t0\\t0\\t1.00\\tONLINE\\t-\\n"
              "\\tmirror-0\\t4000\\t100\\t3900\\t-\\t-\\t0\\t0\\t-\\tONLINE\\n"
              "\\t/dev/sda1\\t-\\t-\\t-\\t-\\t-\\t-\\t-\\t-\\tONLINE\\n"
              "logs      -      -      -        -         -\\n"
              "\\ttwinlog-slog0\\t8589934592\\t1073741824\\t6979321856\\t-\\t-"
              "\\t0\\t13\\t-\\tONLINE\\n"
              "cache      -      -      -        -         -\\n"
              "\\tsdb\\t4000\\t100\\t3900\\t-\\t-\\t0\\t0\\t-\\tONLINE\\n",
              0);
  ck_assert_int_eq (report (unit_scratch, &wanted, text, sizeof text), TL_DONE);
  ck_assert_str_eq (
      text,
      "OpenZFS 2.1.11-1+deb12u1: up to 3072 MiB of writes wait for the disks\n"
      "  a log that never fills then: 12352 MiB\n"
      "  a written byte takes 2.0 bytes of the log (as counted since ZFS was "
      "loaded)\n"
      "tank: a log with room for 7680 MiB\n"
      "  in use within 0.05 s: at most 2560 MiB\n"
      "  blocks that found no room in a log: 0\n"
      "\n"
      "No overflow was seen, so leave the ZFS options as they are.\n"
      "To find one, run twinlog size POOL --seconds 10m under peak load.\n");
}
END_TEST

/* The file NAME of a dataset, or of the machine, counts so many blocks of 4 KiB
 * that went to the pool's disks, before and after zpool runs.  A byte of tank
 * takes two bytes of the log, and any other byte five.
 */
static void
count_blocks (const char *name, unsigned before, unsigned after)
{
  char path[256], text[512];

  for (int later = 0; later <= 1; later++) {
    uint64_t blocks = later ? after : before;

    snprintf (path, sizeof path, "%s/zfs/%s",
              later ? "later" : "proc/spl/kstat", name);
    snprintf (text, sizeof text,
              "zil_itx_copied_bytes 4 %" PRIu64 "\n"
              "zil_itx_metaslab_normal_count 4 %" PRIu64 "\n"
              "zil_itx_metaslab_normal_alloc 4 %" PRIu64 "\n",
              blocks * 4096, blocks, blocks * (name[0] == 't' ? 8192 : 20480));
    unit_file (path, text);
  }
}

static void
import_pool (const char *name)
{
  char path[256];

  snprintf (path, sizeof path, "proc/spl/kstat/zfs/%s", name);
  ck_assert_int_eq (mkdir (unit_path (path), 0777), 0);
  snprintf (path, sizeof path, "later/zfs/%s", name);
  ck_assert_int_eq (mkdir (unit_path (path), 0777), 0);
}

static const char *log_health = "ONLINE";

/* What `twinlog size tank` says, while the counters change. */
static const char *
watch_tank (void)
{
  const struct size_wanted wanted = {.pool = "tank"};
  static char text[8192];

  snprintf (text, sizeof text,
            "#!/bin/sh\n/bin/cp -r '%s/later/zfs' '%s/proc/spl/kstat'\n"
            "printf 'logs -\\n\\tlog\\t9000000000\\t0\\t8053063680\\t%s\\n'\n",
            unit_scratch, unit_scratch, log_health);
  make_zpool ("", 0);
  unit_file ("bin/zpool", text);
  ck_assert_int_eq (report (unit_scratch, &wanted, text, sizeof text), TL_DONE);
  return text;
}

static void
assert_has (const char *text, const char *part)
{
  ck_assert_msg (strstr (text, part), "\"%s\" is not in: %s", part, text);
}

START_TEST (test_other_pools)
{
  const char *text;

  make_tree ();
  ck_assert_int_eq (mkdir (unit_path ("later"), 0777), 0);
  ck_assert_int_eq (mkdir (unit_path ("later/zfs"), 0777), 0);

  /* OpenZFS 2.1 counts only for the machine. */
  import_pool ("tank");
  unit_file ("proc/spl/kstat/zfs/tank/objset-0x36", "writes 4 9\n");
  count_blocks ("zil", 20000, 20007);
  text = watch_tank ();
  assert_has (text, "takes 5.0 bytes of the log (as counted since");
  assert_has (text, "no room in a log: 7\n");

  import_pool ("rpool");
  count_blocks ("zil", 20000, 20007);
  text = watch_tank ();
  assert_has (text, "takes 6.5 bytes of the log (the most");
  assert_has (text, "no room in a log: unknown\n"
                    "    this ZFS counts all pools together: 7\n");
  ck_assert_ptr_null (strstr (text, "options zfs"));
  assert_has (watch_tank (), "no room in a log: 0\n");

  /* Later versions count for each dataset too. */
  count_blocks ("zil", 90000, 90700);
  count_blocks ("rpool/objset-0x36", 70000, 70697);
  count_blocks ("tank/objset-0x36", 10000, 10001);
  count_blocks ("tank/objset-0x105", 10000, 10002);
  text = watch_tank ();
  assert_has (text, "takes 2.0 bytes of the log (as counted for the pool's");
  assert_has (text, "no room in a log: 3\n");
  assert_has (text, "The log has overflowed");
  assert_has (text, "asynchronous writes, and every other pool.\n\n"
                    "options zfs zfs_dirty_data_max=1717567488\n"
                    "options zfs zfs_wrlog_data_max=2013265920\n");

  /* In write-through, every block goes to the disks. */
  log_health = "OFFLINE";
  count_blocks ("tank/objset-0x105", 10000, 10002);
  text = watch_tank ();
  assert_has (text, "a log device is offline");
  ck_assert_ptr_null (strstr (text, "options zfs"));
  log_health = "ONLINE";

  /* A dataset is unmounted and mounted again. */
  count_blocks ("tank/objset-0x105", 10000, 0);
  assert_has (watch_tank (), "no room in a log: 0\n");
}
END_TEST

START_TEST (test_old_zfs)
{
  const struct size_wanted wanted = {.size = 8 * GIB};
  char text[4096] = "";

  make_tree ();
  unit_file ("sys/module/zfs/version", "2.0.3-9\n");
  ck_assert_int_eq (
      unlink (unit_path ("sys/module/zfs/parameters/zfs_wrlog_data_max")), 0);
  ck_assert_int_eq (report (unit_scratch, &wanted, text, sizeof text), TL_DONE);
  assert_has (text, "a log of any size can fill");
  assert_has (text, "\noptions zfs zfs_dirty_data_max=1717567488\n");
  ck_assert_ptr_null (strstr (text, "wrlog"));
  ck_assert_ptr_null (strstr (text, "never fills"));
}
END_TEST

START_TEST (test_no_zfs)
{
  const struct size_wanted wanted = {.size = 8 * GIB};
  char text[4096] = "";

  ck_assert_int_eq (report (unit_path ("empty"), &wanted, text, sizeof text),
                    TL_DONE);
  ck_assert_str_eq (
      text,
      "ZFS is not loaded here; its defaults: up to 8192 MiB of writes wait for "
      "the disks\n"
      "  a log that never fills then: 106560 MiB\n"
      "  a written byte takes 6.5 bytes of the log (the most that is to be "
      "expected)\n"
      "\n"
      "Only if a log of 8192 MiB overflows under your usual load, and\n"
      "cannot be enlarged, lower these limits in /etc/modprobe.d/zfs.conf\n"
      "on both machines.\n"
      "The limits also throttle asynchronous writes, and every other pool.\n"
      "\n"
      "options zfs zfs_dirty_data_max=618659840\n"
      "options zfs zfs_wrlog_data_max=618659840\n");
}
END_TEST

START_TEST (test_zpool_fails)
{
  struct size_zfs zfs;
  struct size_log log;
  char error[1024];

  make_tree ();
  size_read_zfs (unit_scratch, "", &zfs);
  ck_assert_uint_eq (zfs.memory, 16 * GIB);
  make_zpool ("cannot open: no such pool\\n", 1);
  ck_assert_int_eq (size_read_log ("tank", &log, error, sizeof error),
                    TL_FAILED);
  ck_assert_str_eq (error, "zpool: cannot open: no such pool");
  ck_assert_int_eq (setenv ("PATH", "/nowhere", 1), 0);
  ck_assert_int_eq (size_read_log ("tank", &log, error, sizeof error),
                    TL_FAILED);
  assert_says (error, "cannot read the pool tank: zpool: No such");
}
END_TEST

UNIT_MAIN ("size", test_room, test_ratio, test_words, test_seconds, test_no_zfs,
           test_pool, test_other_pools, test_old_zfs, test_zpool_fails)
