#include "resize.h"

/* The node's copy has only writes from before the read, and a drained record
 * proves that no pool needs those.  The stored view proves nothing: the peer
 * may have removed the mark since, and would be left with the only copy.
 */
enum tl_resize
tl_resize_decide (const struct tl_record *state, const struct tl_uuid *uuid,
                  const struct tl_view *view)
{
  if (view == NULL ||
      (state->view.number != 0 && !tl_uuid_equal (uuid, &state->uuid)))
    return TL_RESIZE_WRONG_RECORD;
  if (view->number <= state->view.number && view->id != state->view.id)
    return TL_RESIZE_WRONG_RECORD;
  /* V3a: a waived view stands for the view before it. */
  if (tl_record_waived (state, view->number, view->id) &&
      state->view.mark.kind != TL_MARK_DRAINED)
    return TL_RESIZE_IN_USE;
  return view->mark.kind == TL_MARK_DRAINED ? TL_RESIZE_ALLOWED
                                            : TL_RESIZE_IN_USE;
}
