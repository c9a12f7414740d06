/* A record from an old view would let a superseded copy be promoted.  Only a
 * connected node knows that its peer has no newer view.  And the view must not
 * come to be in two arbiters: rule C6 of twinlog-views(7).
 */
#include "seed.h"

enum tl_seed
tl_seed_decide (const struct tl_seed_facts *facts)
{
  const struct tl_record *state = facts->state;
  const struct tl_view *view = facts->view;
  bool ours = view != NULL && tl_uuid_equal (facts->uuid, &state->uuid);
  bool renews = facts->running && facts->seeding == TL_SEEDING_RENEW;

  if (state->view.number == 0)
    return TL_SEED_NO_VIEW;
  if (ours && (tl_view_equal (view, &state->view) ||
               tl_record_waived (state, view->number, view->id)))
    return TL_SEED_PRESENT;
  if (ours && view->number >= state->view.number + renews)
    return TL_SEED_SUPERSEDED;
  if (facts->peer_primary)
    return TL_SEED_SECONDARY;
  /* If the peer and its arbiter are lost, the operator names a new arbiter. */
  if (facts->seeding == TL_SEEDING_HELD &&
      (facts->connected || !facts->reconfigured))
    return TL_SEED_HELD;
  if (facts->forced)
    return renews ? TL_SEED_RENEW : TL_SEED_WRITE;
  if (view != NULL && !ours)
    return TL_SEED_OTHER_VOLUME;
  if (!facts->running)
    return TL_SEED_STOPPED;
  if (facts->reconfigured)
    return TL_SEED_RECONFIGURED;
  if (!facts->connected)
    return TL_SEED_ALONE;
  if (renews)
    return TL_SEED_RENEW;
  if (state->view.n_members == 1 || facts->seeding == TL_SEEDING_WRITE)
    return TL_SEED_WRITE;
  return facts->seeding == TL_SEEDING_PEER ? TL_SEED_PEER : TL_SEED_UNPROVEN;
}
