/* What is done for a dataset that nobody mounts: rules Z1 and Z2. */
#include "unit.h"

#include "rules/replay.h"

#define next_is(step, ...)                                                     \
  ck_assert_int_eq (tl_replay_next (&(struct tl_dataset){__VA_ARGS__}),        \
                    TL_REPLAY_##step)
#define may_be_stale(...)                                                      \
  tl_replay_may_be_stale (&(struct tl_dataset){__VA_ARGS__})

START_TEST (replays)
{
  next_is (MOUNT, .mounted = false);
  next_is (MOUNT, .readonly = true);
  next_is (DONE, .exported = true);
  next_is (MOUNT, .exported = true, .encrypted = true);
  next_is (BLOCKED, .exported = true, .zvol = true, .hidden = true);
  next_is (DONE, .mounted = true);
  next_is (DONE, .receiving = true);
  next_is (DONE, .zvol = true);
  next_is (DONE, .replayed = true, .locked = true);
  next_is (BLOCKED, .locked = true);
  next_is (BLOCKED, .zvol = true, .locked = true);
  next_is (BLOCKED, .zvol = true, .hidden = true);
}
END_TEST

/* A mount by somebody else leaves the header as it is. */
START_TEST (resets)
{
  next_is (RESET, .stale = true, .replayed = true);
  next_is (STALE, .stale = true, .mounted = true);
  next_is (STALE, .stale = true, .locked = true);
  next_is (STALE, .stale = true, .readonly = true);
  next_is (STALE, .stale = true, .zvol = true);
  next_is (STALE, .stale = true, .unlogged = true);
  next_is (STALE, .stale = true, .receiving = true);
  ck_assert (may_be_stale (.locked = true));
  ck_assert (may_be_stale (.zvol = true, .hidden = true));
  ck_assert (!may_be_stale (.locked = true, .readonly = true));
  ck_assert (!may_be_stale (.zvol = true));
}
END_TEST

UNIT_MAIN ("replay", replays, resets)
