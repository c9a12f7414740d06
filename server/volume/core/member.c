/* Who is a member, and when the primary agrees a view with other members: rules
 * V4 and V5 of twinlog-views(7).  The data of a member is complete, and has
 * every write that was acknowledged.
 */
#include "internal.h"

#include <inttypes.h>

/* Does this node's RAM hold every write that was acknowledged in the view it
 * has stored?
 */
bool
is_member (const struct tl_core *c)
{
  return c->kept->data == TL_COMPLETE &&
         tl_view_has (&c->record.view, c->node) &&
         c->record.incarnation == c->kept->incarnation;
}

/* Does the view that this node has stored name nobody else, or nobody else who
 * could act in it?
 */
bool
is_only_member (const struct tl_core *c)
{
  const struct tl_view *view = &c->record.view;

  return tl_view_has (view, c->node) &&
         (view->n_members == 1 ||
          (c->view_without_peer != 0 && c->view_without_peer == view->id));
}

/* This node alone decides: its view names no other member, and it is not just
 * about to take one in without a session in which the other would be told.
 */
bool
decides_alone (const struct tl_core *c)
{
  return is_only_member (c) &&
         !(c->agree.stage != STAGE_IDLE && c->agree.kind == KIND_JOIN &&
           c->phase == PHASE_NONE);
}

/* What the data is as far as anybody can tell: without a record of a view, kept
 * RAM is no more than empty.
 */
enum tl_data
known_data (const struct tl_core *c)
{
  return c->record.view.number == 0 ? TL_EMPTY : (enum tl_data)c->kept->data;
}

/* V4: does an ordinary successor of our view leave us a member that has every
 * acknowledged write?  Only if we were one and no view lies between.
 */
bool
stays_member (const struct tl_core *c, const struct tl_view *view)
{
  return (is_member (c) ||
          (restored_member (c) && !rolled_back_before (c, view))) &&
         view->parent == c->record.view.id && tl_view_has (view, c->node);
}

/* A peer that knows a view of this volume confirms that there is none beyond
 * ours; one that was on its own way confirms nothing.
 */
bool
peer_confirms (const struct tl_core *c)
{
  return c->phase != PHASE_NONE && c->peer.view.number != 0 && !c->diverged;
}

/* Are both members connected, and is neither being resynced? */
bool
has_two_copies (const struct tl_core *c)
{
  if (!is_member (c) || c->record.view.n_members < 2 || c->resync.active)
    return false;
  if (c->role == TL_PRIMARY)
    return c->peer_stored && mirroring (c);
  return c->phase == PHASE_TARGET || c->peer_member;
}

/* ---- Changes ---- */

/* The partner's name, as far as the view has one. */
static const char *
partner (const struct tl_core *c)
{
  const struct tl_view *view = &c->record.view;

  for (unsigned i = 0; i < view->n_members; i++)
    if (strcmp (view->members[i], c->node) != 0)
      return view->members[i];
  return NULL;
}

/* C3: a waived view beyond the next one would count as the view of the join.
 * The peer could then win at an arbiter that this node has left.
 */
static bool
joins_too_low (const struct tl_core *c)
{
  bool beyond = false;

  for (unsigned i = 0; i < c->record.n_waived; i++)
    beyond |= c->record.waived[i].number > c->record.view.number + 1;
  return beyond && c->phase == PHASE_SOURCE && c->resync.done;
}

/* A primary agrees another view by itself in these cases. */
void
consider_members (struct tl_core *c)
{
  const char *other = partner (c);

  if (c->role != TL_PRIMARY || c->agree.stage != STAGE_IDLE || c->stopped ||
      (other != NULL && waive_rejoin (c)) || c->arbiter_away ||
      c->now < c->propose_at)
    return;

  if (other != NULL && c->phase == PHASE_NONE) {
    partner_lost (c);
  } else if (other != NULL ? !c->peer_member && !c->creating
                           : joins_too_low (c)) {
    /* It is here, but its RAM was lost, or it was never told of this view:
     * no more is acknowledged before it is out.  Or it is to stay out for now.
     */
    agree_next (c, KIND_REMOVE, c->node, NULL);
  } else if (other == NULL && c->phase == PHASE_SOURCE && c->resync.done) {
    agree_next (c, KIND_JOIN, c->node, c->peer.node);
  } else if (other == NULL && c->phase == PHASE_NONE &&
             c->record.n_waived > 0) {
    /* The arbiter is there again, and nothing is to be in doubt any more: the
     * partner may have no room to remember it.
     */
    agree_next (c, KIND_ALONE, c->node, NULL);
  } else if (c->record.n_waived > 0 && c->phase == PHASE_SOURCE &&
             !c->resync.active && c->peer_stored) {
    /* The arbiter is there again: with a view that it grants nothing is in
     * doubt any more.
     */
    agree_next (c, KIND_JOIN, c->node, c->peer.node);
  } else if (sharing_needs_view (c) && c->command.wait == WAIT_NONE &&
             !c->draining) {
    agree_next (c, KIND_JOIN, c->node, c->peer.node); /* C5 */
  }
}

/* The target has the data.  V4: it is a member once it was told so in this
 * session; if that is over, a view without it comes next.
 */
void
join_stored (struct tl_core *c)
{
  const struct tl_view *view = &c->record.view;

  c->recheck = true;
  if (c->phase == PHASE_NONE) {
    c->lost_at = c->now;
    agree_next (c, KIND_REMOVE, c->node, NULL);
    return;
  }
  c->peer_member = true; /* complete through the resync of this session */
  memset (&c->peer.restored, 0, sizeof c->peer.restored);
  c->peer.reads = 0; /* what its spool held is given up */
  say (c, "view %" PRIu64 ": node %s is a member", view->number, c->peer.node);
  send_view (c, TL_VIEW, 0, &c->record.uuid, view);
}

/* The partner is no member any more, though it is connected. */
void
removal_stored (struct tl_core *c)
{
  const struct tl_view *view = &c->record.view;

  c->recheck = true;
  if (c->role != TL_PRIMARY)
    become_primary (c); /* it resumes after a restart */
  say (c, "view %" PRIu64 ": node %s is not a member until it is resynced%s",
       view->number, c->peer.node[0] != '\0' ? c->peer.node : "the peer",
       tl_view_marked (view) ? "" : "; this is the ONLY copy");
  if (c->phase != PHASE_NONE)
    send_view (c, TL_VIEW, 0, &c->record.uuid, view);
}
