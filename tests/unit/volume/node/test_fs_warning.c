/* When the warning of XFS and ext4 applies.  integration/test_fs_warning.py has
 * real file systems.
 */
#include "node/fs_probe.h"
#include "node/fs_warning.h"

#include "unit.h"

#define LAG 1000000

static const struct tl_status crashed = {
    .disk = TL_DISK_RESTORED, .restored = {.id = 1}, .restored_counts = true};

static struct tl_fs_warning
make (unsigned found, uint64_t lag, const struct tl_status *status)
{
  struct tl_fs_warning warning;

  tl_fs_warning_make (&warning, found, lag, status);
  return warning;
}

static bool
advises_repair (const struct tl_status *status)
{
  return make (TL_FS_XFS_LOG, LAG, status).repair[0] != '\0';
}

START_TEST (only_a_rollback_needs_repair)
{
  struct tl_status s = crashed;

  ck_assert (advises_repair (&s));
  s.restored.closed = true;
  ck_assert (!advises_repair (&s));
  s.restored_counts = false; /* clean, but outdated */
  ck_assert (advises_repair (&s));
  s.peer_known = true;
  s.peer_disk = TL_DISK_EMPTY;
  ck_assert (advises_repair (&s));
  s.peer_disk = TL_DISK_UPTODATE;
  ck_assert (!advises_repair (&s));
}
END_TEST

/* The operator may have set spool-lag=0 only after the crash. */
START_TEST (without_lag)
{
  struct tl_status s = crashed;
  struct tl_fs_warning warning = make (TL_FS_EXT4_JOURNAL, 0, &s);

  ck_assert_str_eq (warning.lag, "");
  ck_assert (strstr (warning.repair, "unless") != NULL);
  s.restored_counts = false;
  warning = make (TL_FS_EXT4_JOURNAL, 0, &s);
  ck_assert (strstr (warning.repair, "e2fsck") != NULL);
  ck_assert (strstr (warning.repair, "unless") == NULL);
}
END_TEST

START_TEST (longest_text_is_whole)
{
  struct tl_fs_warning warning = make (2 * TL_FS_EXT4 - 1, 0, &crashed);

  ck_assert (strstr (warning.repair, "and an ext4:") != NULL);
  ck_assert (strstr (warning.repair, "e2fsck -f DEVICE") != NULL);
}
END_TEST

UNIT_MAIN ("fs_warning", only_a_rollback_needs_repair, without_lag,
           longest_text_is_whole)
