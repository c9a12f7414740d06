/* The readers of pools and datasets in server/takeover/machine. */
#include "agent/watcher.h"
#include "unit.h"

#include "machine/zfs/listing.h"
#include "machine/zfs/table.h"
#include "machine/pools_file.h"

#include <string.h>
#include <sys/stat.h>

static const char status[] =
    "  pool: logs\n"
    " state: DEGRADED\n"
    "status: One or more devices could not be used.  Sufficient replicas\n"
    "\texist for the pool to continue.\n"
    "config:\n\n"
    "\tNAME                   STATE     READ WRITE CKSUM\n"
    "\tlogs                   DEGRADED     0     0     0\n"
    "\t  draid2:1d:4c:1s-0    DEGRADED     0     0     0\n"
    "\t    spare-0            DEGRADED     0     0     0\n"
    "\t      77               UNAVAIL      0     0     0  was /dev/a\n"
    "\t      draid2-0-0       ONLINE       0     0     0  (resilvering)\n"
    "\t    /dev/pci-0:1       ONLINE       0     0     0\n"
    "\tspecial\t\n"
    "\t  mirror-1             DEGRADED     0     0     0\n"
    "\t    /my file           ONLINE       0     0     0\n"
    "\t    replacing-1        DEGRADED     0     0     0\n"
    "\t      /dev/b           OFFLINE      0     0     0\n"
    "\t      /dev/c           ONLINE       0     0     0  (awaiting resilver)\n"
    "\tlogs\t\n"
    "\t  /dev/nbd0p1          FAULTED      0     0     0  too many errors\n"
    "\tcache\n"
    "\t  /dev/d               ONLINE       0     0     0\n"
    "\tspares\n"
    "\t  draid2-0-0           INUSE     currently in use\n\n"
    "errors: Permanent errors have been detected in the following files:\n\n"
    "        /logs/file\n\n"
    "  pool: two words\n"
    "config:\n\n"
    "\ttwo words   ONLINE       0     0     0\n"
    "\t  /dev/e    ONLINE       0     0     0\n";

START_TEST (every_kind)
{
  /* The class, the vdev, the child, NEEDED, and the flags. */
  static const char *const expected[] = {"/dev/a 0 1 0 3",
                                         "draid2-0-0 0 1 0 3 open resilvering",
                                         "/dev/pci-0:1 0 1 1 3 open",
                                         "/my file 0 2 0 2 open",
                                         "/dev/b 0 2 1 2 offline",
                                         "/dev/c 0 2 1 2 open resilvering",
                                         "/dev/nbd0p1 1 3 0 1",
                                         "/dev/d 2 4 0 0 open",
                                         "draid2-0-0 3 5 0 0 open",
                                         "/dev/e 0 6 0 1 open"};
  struct listing listing;

  listing_parse (strdup (status), &listing);
  ck_assert_uint_eq (listing.n_pools, 2);
  ck_assert_uint_eq (listing.n, UNIT_COUNT (expected));
  for (unsigned i = 0; i < listing.n; i++) {
    const struct listed_leaf *leaf = &listing.leaves[i];
    char text[128];

    snprintf (text, sizeof text, "%s %d %u %u %u%s%s%s", leaf->path,
              leaf->class, leaf->vdev, leaf->child, leaf->needed,
              leaf->open ? " open" : "", leaf->offline ? " offline" : "",
              leaf->resilvering ? " resilvering" : "");
    ck_assert_str_eq (text, expected[i]);
    ck_assert_str_eq (leaf->pool, i < 9 ? "logs" : "two words");
  }
  ck_assert_uint_eq (listing.leaves[0].guid, 77);
  listing_clear (&listing);
}
END_TEST

START_TEST (cut_anywhere)
{
  for (size_t length = 0; length < sizeof status; length++) {
    struct listing listing;

    listing_parse (strndup (status, length), &listing);
    ck_assert_uint_le (listing.n, 10);
    listing_clear (&listing);
  }
}
END_TEST

START_TEST (dataset_table)
{
  static const struct {
    struct zfs_query query;
    const char *words;
  } cases[] = {
      {{"tank", "a,b", .exact = true},
       "list -Hp -r -t filesystem,volume -o a,b tank"},
      {{"tank/x", "a,b", .alone = true}, "list -H -o a,b tank/x"},
      {{"tank", "a,b", "all", .local = true},
       "get -H -r -t filesystem,volume -s local -o a,b all tank"},
  };

  unit_file ("zfs", "#!/bin/sh\n"
                    "printf 'an\terror\n' >&2\n"
                    "printf '%s\t-\nshort\n\ta b\tc\n' \"$*\"\n"
                    "exit 3\n");
  ck_assert_int_eq (chmod (unit_path ("zfs"), 0700), 0);
  setenv ("PATH", unit_scratch, 1);
  for (int i = 0; i < UNIT_COUNT (cases); i++) {
    struct zfs_table table = zfs_table_read (&cases[i].query, 2);

    ck_assert (table.status == 3 && table.n == 2);
    ck_assert_str_eq (table.rows[0][0], cases[i].words);
    ck_assert_ptr_null (table.rows[0][2]);
    ck_assert_str_eq (table.rows[1][1], "a b");
    ck_assert_str_eq (table.rows[1][2], "c");
    zfs_table_clear (&table);
  }
}
END_TEST

START_TEST (recorded_pools)
{
  static const char *const unknown[] = {
      NULL,
      "",
      "{\"version\": 1}",
      "{\"pools\": []}",
      "{\"version\": 2, \"pools\": [{\"guid\": \"1\"}]}",
      "{\"version\": 1, \"pools\": [{\"guid\": \"1\"}, {\"guid\": 2}]}"};
  struct pools_file file;

  for (int i = 0; i < UNIT_COUNT (unknown); i++) {
    pools_file_parse (unknown[i], &file);
    ck_assert_msg (file.unknown && file.n == 0, "case %d", i);
    pools_file_clear (&file);
  }
  pools_file_parse ("{\"version\": 1, \"key\": \"7\", \"reset\": 8, "
                    "\"pools\": [{\"guid\": \"18446744073709551615\", "
                    "\"name\": \"tank\", \"claim\": \"9\"}]}",
                    &file);
  ck_assert (!file.unknown && file.key == 7 && file.reset_at == 8);
  ck_assert (file.n == 1 && file.pools[0].guid == UINT64_MAX &&
             file.pools[0].claim == 9);
  ck_assert_str_eq (file.pools[0].name, "tank");
  pools_file_clear (&file);
}
END_TEST

/* A transaction group waits for a spare in use, but not for an idle one. */
START_TEST (spare_in_use)
{
  struct pool_devices all;
  struct listing listing;

  listing_parse (strdup ("  pool: tank\n"
                         "config:\n\n"
                         "\tNAME            STATE     READ WRITE CKSUM\n"
                         "\ttank            DEGRADED     0     0     0\n"
                         "\t  spare-0       DEGRADED     0     0     0\n"
                         "\t    /dev/a      FAULTED      0     0     0\n"
                         "\t    /dev/b      ONLINE       0     0     0\n"
                         "\tspares\n"
                         "\t  /dev/b        INUSE     currently in use\n"
                         "\t  /dev/c        AVAIL\n\n"),
                 &listing);
  all = hang_devices (&listing);
  ck_assert (all.n_pools == 1 && all.pools[0].devices.n == 3);
  ck_assert_str_eq (all.devices[1].path, "/dev/b");
  ck_assert (all.devices[1].needed);
  ck_assert (!all.devices[0].needed && !all.devices[2].needed);
  free (all.pools);
  free (all.devices);
  listing_clear (&listing);
}
END_TEST

UNIT_MAIN ("listing", every_kind, spare_in_use, cut_anywhere, dataset_table,
           recorded_pools)
