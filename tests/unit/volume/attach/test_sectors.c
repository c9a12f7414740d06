/* Which sectors the content of a volume needs.  tests/vm/test_zfs_manual.py has
 * labels that ZFS has written.
 */
#include "attach/sectors.h"

#include "lib/byte.h"
#include "unit.h"

#define LIST 16384
#define PAIR 28 /* bytes */

static unsigned char head[SECTORS_HEAD];

static void
make_label (size_t offset, uint64_t ashift)
{
  unsigned char *at = head + offset;

  memset (head, 0, sizeof head);
  head[LIST] = 1;
  tl_put (&at, 6, 4);
  memcpy (at, "ashift", 6);
  at += 8;
  tl_put (&at, 8, 4);
  tl_put (&at, 1, 4);
  tl_put (&at, ashift, 8);
}

START_TEST (zfs)
{
  static const uint64_t cases[][2] = {{0, 4096},  {8, 4096},  {9, 512},
                                      {10, 1024}, {11, 2048}, {12, 4096},
                                      {13, 4096}, {265, 4096}};

  for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
    make_label (LIST + 800, cases[i][0]);
    ck_assert_uint_eq (sectors_needed (head, 4096), cases[i][1]);
    ck_assert_uint_eq (sectors_needed (head, 512), 512);
  }
  make_label (SECTORS_HEAD - PAIR, 9);
  ck_assert_uint_eq (sectors_needed (head, 4096), 512);
}
END_TEST

START_TEST (no_label)
{
  make_label (LIST - PAIR, 9);
  ck_assert_uint_eq (sectors_needed (head, 4096), 4096);
  make_label (LIST + 800, 9);
  head[LIST] = 0;
  ck_assert_uint_eq (sectors_needed (head, 4096), 4096);
}
END_TEST

START_TEST (partitions)
{
  make_label (LIST + 800, 9);
  memcpy (head + 510, "\x55\xaa", 2);
  ck_assert_uint_eq (sectors_needed (head, 4096), 4096);
  memcpy (head + 512, "EFI PART", 8);
  ck_assert_uint_eq (sectors_needed (head, 4096), 512);
  memcpy (head + 4096, "EFI PART", 8);
  ck_assert_uint_eq (sectors_needed (head, 4096), 4096);
}
END_TEST

UNIT_MAIN ("attach_sectors", zfs, no_label, partitions)
