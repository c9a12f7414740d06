/* Which mounts are noted in the pool: rule Z3. */
#include "unit.h"

#include "rules/mounts.h"

#define note_is(expected, ...)                                                 \
  ck_assert_int_eq (tl_mount_note (&(struct tl_mount){__VA_ARGS__}, &pool),    \
                    TL_MOUNT_##expected)

START_TEST (exceptions)
{
  struct tl_mounting pool = {
      .complete = true, .settled = true, .served = true, .any = true};

  note_is (NO, .automatic = true);
  note_is (NO, .automatic = true, .has_twin = true);
  note_is (UNNOTED, .manual = true, .note = TL_MOUNT_YES);
  note_is (UNNOTED, .manual = true, .mounted = true);
  note_is (READONLY, .manual = true, .mounted = true, .in_place = true,
           .readonly = true);
  note_is (UNNOTED, .note = TL_MOUNT_NO);
  pool.site_mounts = true;
  note_is (UNNOTED, .manual = true, .mounted = true, .in_place = true);
  note_is (NO, .automatic = true);
}
END_TEST

START_TEST (in_doubt_only_mounts_count)
{
  for (int doubt = 0; doubt < 4; doubt++) {
    struct tl_mounting pool = {.complete = doubt != 0,
                               .settled = doubt != 1,
                               .any = doubt != 2,
                               .served = doubt != 3};

    note_is (UNNOTED, .automatic = true);
    note_is (NO, .automatic = true, .note = TL_MOUNT_NO);
    note_is (UNNOTED, .automatic = true, .mounted = true, .note = TL_MOUNT_NO);
    note_is (UNNOTED, .manual = true, .has_twin = true, .note = TL_MOUNT_YES);
    note_is (YES, .manual = true, .note = TL_MOUNT_YES);
    note_is (YES, .manual = true, .mounted = true, .in_place = true);
  }
}
END_TEST

#define is_missing(...) tl_mount_is_missing (&(struct tl_mount){__VA_ARGS__})

START_TEST (declared_dataset_is_missed)
{
  struct tl_mounting pool = {
      .complete = true, .settled = true, .served = true, .any = true};

  note_is (UNNOTED, .automatic = true, .declared = true);
  note_is (YES, .manual = true, .declared = true, .note = TL_MOUNT_YES);
  ck_assert (is_missing (.automatic = true, .declared = true));
  ck_assert (
      is_missing (.manual = true, .declared = true, .note = TL_MOUNT_YES));
  ck_assert (is_missing (.mounted = true, .unshared = true));
  ck_assert (!is_missing (.automatic = true));
  note_is (NO, .automatic = true, .declared = true, .has_twin = true);
  ck_assert (!is_missing (.declared = true, .note = TL_MOUNT_YES));
  ck_assert (!is_missing (.manual = true, .declared = true));

  /* A backup that was never mounted. */
  pool.served = false;
  note_is (NO, .automatic = true, .declared = true, .fresh = true);
  ck_assert (
      !is_missing (.automatic = true, .declared = true, .note = TL_MOUNT_NO));
}
END_TEST

#define plan_is(expected, ...)                                                 \
  ck_assert_int_eq (tl_mount_plan (&(struct tl_mount){__VA_ARGS__}, adopted),  \
                    TL_PLAN_##expected)

START_TEST (plans)
{
  bool adopted = false;

  plan_is (MOUNT, .automatic = true);
  plan_is (MOUNT, .automatic = true, .has_twin = true);
  plan_is (LEAVE, .automatic = true, .note = TL_MOUNT_NO);
  plan_is (IF_EMPTY, .automatic = true, .fresh = true);
  plan_is (LEAVE, .automatic = true, .fresh = true, .has_twin = true);
  plan_is (LEAVE, .manual = true);
  plan_is (MOUNT, .manual = true, .fresh = true, .note = TL_MOUNT_READONLY);
  plan_is (LEAVE, .manual = true, .has_twin = true, .note = TL_MOUNT_YES);
  plan_is (LEAVE, .note = TL_MOUNT_YES);
  adopted = true;
  plan_is (LEAVE, .automatic = true);
  plan_is (MOUNT, .manual = true, .note = TL_MOUNT_YES);
}
END_TEST

#define is_known(...)                                                          \
  tl_mount_is_known (&(struct tl_mount){.fresh = true, __VA_ARGS__})

START_TEST (known_only_with_its_note)
{
  ck_assert (!is_known (.automatic = true));
  ck_assert (is_known (.automatic = true, .note = TL_MOUNT_NO));
  ck_assert (is_known (.automatic = true, .mounted = true));
  ck_assert (is_known (.automatic = true, .owed = true));
  ck_assert (is_known (.manual = true));
}
END_TEST

UNIT_MAIN ("mounts", exceptions, in_doubt_only_mounts_count,
           declared_dataset_is_missed, plans, known_only_with_its_note)
