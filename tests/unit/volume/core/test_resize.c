/* When a node may discard its copy for another size: rule W11. */
#include "unit.h"

#include "core/resize.h"

static const struct tl_uuid ours = {{1}}, other = {{2}};

static struct tl_view
view (uint64_t number, enum tl_mark_kind kind)
{
  return (struct tl_view){
      .number = number, .id = 11 * number, .mark.kind = kind};
}

static void
expect (const struct tl_record *state, struct tl_view record,
        enum tl_resize verdict)
{
  ck_assert_int_eq (tl_resize_decide (state, &ours, &record), verdict);
}

START_TEST (only_the_arbiters_mark_counts)
{
  struct tl_record state = {.uuid = ours, .view = view (5, TL_MARK_DRAINED)};

  expect (&state, state.view, TL_RESIZE_ALLOWED);
  expect (&state, view (6, TL_MARK_NONE), TL_RESIZE_IN_USE);
  expect (&state, view (6, TL_MARK_LOST), TL_RESIZE_IN_USE);
  state.view = view (5, TL_MARK_NONE);
  expect (&state, state.view, TL_RESIZE_IN_USE);
  expect (&state, view (6, TL_MARK_DRAINED), TL_RESIZE_ALLOWED);
}
END_TEST

START_TEST (wrong_records)
{
  struct tl_record state = {.uuid = ours, .view = view (5, TL_MARK_NONE)};
  struct tl_view sibling = view (5, TL_MARK_DRAINED);

  sibling.id++;
  expect (&state, sibling, TL_RESIZE_WRONG_RECORD);
  expect (&state, view (4, TL_MARK_DRAINED), TL_RESIZE_WRONG_RECORD);
  ck_assert_int_eq (tl_resize_decide (&state, &ours, NULL),
                    TL_RESIZE_WRONG_RECORD);
  state.uuid = other;
  expect (&state, view (6, TL_MARK_DRAINED), TL_RESIZE_WRONG_RECORD);
}
END_TEST

START_TEST (waived_record)
{
  struct tl_record state = {.uuid = ours,
                            .view = view (5, TL_MARK_NONE),
                            .waived = {{6, 66}},
                            .n_waived = 1};

  expect (&state, view (6, TL_MARK_DRAINED), TL_RESIZE_IN_USE);
  state.view = view (5, TL_MARK_DRAINED);
  expect (&state, view (6, TL_MARK_DRAINED), TL_RESIZE_ALLOWED);
  expect (&state, view (6, TL_MARK_NONE), TL_RESIZE_IN_USE);
}
END_TEST

START_TEST (after_a_discard)
{
  const struct tl_record state = {0};

  expect (&state, view (6, TL_MARK_DRAINED), TL_RESIZE_ALLOWED);
  expect (&state, view (6, TL_MARK_NONE), TL_RESIZE_IN_USE);
}
END_TEST

UNIT_MAIN ("resize", only_the_arbiters_mark_counts, wrong_records,
           waived_record, after_a_discard)
