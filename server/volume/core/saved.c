/* The saved copy: what a member without a spool writes to its disk when its
 * process ends, and reads at the next start.  Rule S14 of twinlog-views(7).
 *
 * It is a spool with one clean checkpoint, whose id is the incarnation of the
 * RAM.  From the start until the store has data again, the node has that spool
 * in place of its own, and restore.c decides what the checkpoint is worth.
 */
#include "internal.h"

void
tl_core_bye_answered (struct tl_core *c)
{
  c->bye_answered = c->stopped;
}

/* A member's RAM, or a checkpoint that may just have become that.  A peer that
 * serves removes this node from the view, and saves its own copy; but a silent
 * one may have died less than a deadline ago.
 */
bool
tl_core_may_save (const struct tl_core *c)
{
  return c->stopped && !(c->left_a_primary && c->bye_answered) &&
         (is_member (c) || (restored_counts (c) && c->spool.found.closed));
}

bool
tl_core_saves (const struct tl_core *c, const struct tl_record *stored,
               struct tl_moment *moment)
{
  if (!tl_core_may_save (c) || stored->incarnation != c->kept->incarnation ||
      (tl_view_marked (&stored->view) && stored->proposal.number == 0))
    return false;
  *moment = (struct tl_moment){
      .id = c->kept->incarnation,
      .view = stored->view.number,
      .position = is_member (c) ? c->kept->position : c->spool.found.position,
      .closed = true};
  return true;
}

/* RAM that has outlived its process may be written again. */
bool
tl_saved_is_current (uint64_t id, const struct tl_record *record,
                     const struct tl_kept *kept)
{
  return id != 0 && id != TL_NO_RECORD && id == record->incarnation &&
         (kept == NULL || (kept->data == TL_EMPTY && kept->incarnation != id));
}

void
saved_begin (struct tl_core *c)
{
  if (!c->config.saved)
    return;
  c->own_spool = c->config.spool;
  c->config.spool = true;
  c->record.spool = c->record.incarnation;
}

/* As spool_next_id.  The record that makes this RAM a member ends the copy. */
uint64_t
saved_next_id (struct tl_core *c, bool member)
{
  if (member && c->pending.incarnation == c->record.spool)
    return c->record.spool;
  return member && c->own_spool ? random_id (c) : 0;
}

/* After each step. */
void
saved_pump (struct tl_core *c)
{
  /* A member removes the file. */
  c->config.saved_unread &= c->kept->data != TL_COMPLETE;
  if (!c->config.saved || c->kept->data == TL_EMPTY)
    return;
  c->config.saved = false;
  spool_replace (c, c->own_spool);
}
