/* The lease and the grace period of an NFS server. */
#include "unit.h"

#include "serve/rules/lease.h"

static bool
gives (struct tl_nfs_times wanted, int64_t previous, int64_t lease,
       int64_t grace)
{
  struct tl_nfs_times times = tl_nfs_times (wanted, previous);

  return times.lease == lease && times.grace == grace;
}

#define WANTED(lease, grace) ((struct tl_nfs_times){lease, grace})

START_TEST (defaults_of_linux)
{
  ck_assert (gives (WANTED (0, 0), 0, 90, 90));
  ck_assert (gives (WANTED (0, 0), 10, 90, 90));
  ck_assert (gives (WANTED (9, 3601), 3601, 90, 90));
}
END_TEST

START_TEST (wanted_times)
{
  ck_assert (gives (WANTED (10, 0), 10, 10, 90));
  ck_assert (gives (WANTED (10, 10), 10, 10, 10));
  ck_assert (gives (WANTED (120, 300), 90, 120, 300));
}
END_TEST

START_TEST (grace_covers_the_lease)
{
  ck_assert (gives (WANTED (10, 60), 90, 10, 90));
  ck_assert (gives (WANTED (0, 0), 300, 90, 300));
  ck_assert (gives (WANTED (0, 20), 0, 90, 90));
}
END_TEST

UNIT_MAIN ("lease", defaults_of_linux, wanted_times, grace_covers_the_lease)
