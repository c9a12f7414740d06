/* A record from an old view would let a superseded copy be promoted.  Only a
 * connected node knows that its peer has no newer view.
 */
#include "seed.h"

enum tl_seed
tl_seed_decide (const struct tl_seed_facts *facts)
{
  const struct tl_record *state = facts->state;
  const struct tl_view *view = facts->view;
  bool ours = view != NULL && tl_uuid_equal (facts->uuid, &state->uuid);

  if (state->view.number == 0)
    return TL_SEED_NO_VIEW;
  if (ours && (tl_view_equal (view, &state->view) ||
               tl_record_waived (state, view->number, view->id)))
    return TL_SEED_PRESENT;
  if (ours && view->number >= state->view.number)
    return TL_SEED_SUPERSEDED;
  if (facts->peer_primary)
    return TL_SEED_SECONDARY;
  if (facts->forced)
    return TL_SEED_WRITE;
  if (view != NULL && !ours)
    return TL_SEED_OTHER_VOLUME;
  if (!facts->running)
    return TL_SEED_STOPPED;
  if (facts->reconfigured)
    return TL_SEED_RECONFIGURED;
  return facts->connected ? TL_SEED_WRITE : TL_SEED_ALONE;
}
