/* Was the spool replaced by an older copy of itself, from a backup or a disk
 * snapshot?  Such a copy has the right id, and may say that it is clean.  Rule
 * S10 of twinlog-views(7).
 */
#include "internal.h"

/* MOMENT, which was read back, would be valid, but the spool once had a later
 * one.
 */
bool
rolled_back (const struct tl_core *c, const struct tl_moment *moment)
{
  const struct tl_past *known = &c->config.checkpoint;

  return moment->id != 0 && moment->id == c->record.spool &&
         moment->id == known->id && moment->number < known->number;
}

/* VIEW follows the view of the record.  Could only this node have agreed it,
 * although its record does not know of it?  Then the state file was rolled back
 * together with the spool.  (Without an arbiter, the peer stores the view of a
 * promotion first.)
 */
bool
rolled_back_before (const struct tl_core *c, const struct tl_view *view)
{
  bool own =
      view->n_members == 1 ? c->config.arbiter : c->record.view.n_members == 1;

  return own && view->id != c->record.proposal.id &&
         !tl_record_waived (&c->record, view->number, view->id);
}
