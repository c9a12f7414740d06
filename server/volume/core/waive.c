/* What may go on while the arbiter does not answer: rule V3a of
 * twinlog-views(7).
 *
 * A node waives a proposal whose fate it does not know: it stores that it will
 * never act in it.  The arbiter may stand at that view all the same, and then
 * it counts as the one before.  A node whose RAM was lost waives the view that
 * names it a member, so that its partner is known to be the only one that can
 * act in it, and takes it back once it is filled.
 */
#include "internal.h"

#include <inttypes.h>

/* This part of the deadline is for the arbiter alone. */
#define ARBITER_PART 8u

/* Views up to the one that was agreed are behind the arbiter for good. */
void
waive_forget (struct tl_record *record)
{
  unsigned kept = 0;

  for (unsigned i = 0; i < record->n_waived; i++)
    if (record->waived[i].number > record->view.number)
      record->waived[kept++] = record->waived[i];
  memset (&record->waived[kept], 0,
          (TL_WAIVED - kept) * sizeof record->waived[0]);
  record->n_waived = kept;
}

static void
add (struct tl_record *record, uint64_t number, uint64_t id)
{
  record->waived[record->n_waived].number = number;
  record->waived[record->n_waived++].id = id;
}

/* S6: the proposal keeps a failed spool from being recorded, which requests
 * wait for.  Beside a member, the end of the session would start a takeover.
 */
static bool
holds_up_spool (const struct tl_core *c)
{
  return is_only_member (c) && unrecorded_awaits_arbiter (c);
}

/* Nobody waits for the proposal: who would is answered first.  The peer has to
 * know of it: so within a session it is asked for again, unless it is all that
 * keeps a partner that was filled from being a member, or is only for the proof
 * of C5.  That must not block a reload that replaces the arbiter.
 */
static bool
may_waive (const struct tl_core *c)
{
  bool waits = c->view_without_peer == c->record.view.id && c->resync.done;
  bool proves = has_two_copies (c) && c->record.n_waived == 0;

  if (is_marking (c))
    return false;
  switch (c->agree.kind) {
  case KIND_MARK:
  case KIND_ALONE:
  case KIND_PROMOTE:
  case KIND_REMOVE:
  case KIND_JOIN:
    return (c->phase == PHASE_NONE || waits || proves || holds_up_spool (c)) &&
           c->command.wait != WAIT_AGREED && !c->agree.forced &&
           c->record.n_waived < TL_WAIVED;
  default:
    return false;
  }
}

/* The arbiter has not answered.  True: this node will never act in what it
 * asked for, whatever becomes of it, and may connect once that is stored.
 */
bool
waive_proposal (struct tl_core *c)
{
  struct tl_view view = c->agree.view;
  bool records_spool = holds_up_spool (c);

  if (!may_waive (c))
    return false;
  agree_put_off (c, c->trouble);
  session_end (c, true, "view %" PRIu64 " is waived", view.number);
  agree_keep (c, KIND_WAIVE);
  add (&c->pending, view.number, view.id);
  /* At once: the next proposal could come before a record of its own. */
  if (records_spool)
    c->pending.spool = random_id (c);
  agree_store (c);
  return true;
}

/* The partner calls while the arbiter is asked to go on without it, and has not
 * answered for a while: both copies are better than one, and whatever it says
 * now tells only that it is there.
 */
void
waive_early (struct tl_core *c)
{
  uint64_t patience = c->config.deadline / ARBITER_PART;

  /* A call does not prove that the link carries data.  If each one ended the
   * wait, a slow arbiter could never let the primary go on.
   */
  if (c->role == TL_PRIMARY)
    patience += c->config.arbiter_timeout / 2;
  if (c->agree.stage != STAGE_ASK || c->agree.retry_at != NEVER || c->probing ||
      c->now < c->agree.since + patience)
    return;
  if (!waive_proposal (c))
    return;
  c->probing = true;
  probe_later (c);
  arbiter_trouble (c, "it has not answered yet");
}

/* The record has no room for the peer's waivers.  Two nodes without a current
 * copy in RAM connect nevertheless: they have to compare their spools, and
 * neither serves before the arbiter has granted a new view.
 */
static bool
refused_for_room (struct tl_core *c, uint32_t id, const struct tl_hello *hello)
{
  if (!is_member (c) && !hello->member)
    return false;
  session_end (c, false, "the peer reconnected");
  conn_refuse (c, TL_NOTICE, id,
               "more views are in doubt than can be remembered: repair the "
               "arbiter, and promote a node if neither is Primary");
  return true;
}

/* The peer tells what was waived there.  Both know of all of it before they go
 * on together: else the one that is left could not follow the arbiter.  False:
 * the session may begin.
 */
bool
waive_told (struct tl_core *c, uint32_t id, const struct tl_hello *hello)
{
  struct tl_past fresh[TL_WAIVED];
  unsigned n = 0;

  /* They count as the peer's view.  If that view has left this node behind, it
   * must not take them for its own, older one.
   */
  if (hello->view.number > c->record.view.number &&
      !tl_view_has (&hello->view, c->node))
    return false;
  for (unsigned i = 0; i < hello->n_waived; i++)
    if (hello->waived[i].number > c->record.view.number &&
        !tl_record_waived (&c->record, hello->waived[i].number,
                           hello->waived[i].id))
      fresh[n++] = hello->waived[i];
  if (n == 0)
    return false;
  if (c->record.n_waived + n > TL_WAIVED) {
    memcpy (c->unstored, fresh, n * sizeof fresh[0]);
    c->n_unstored = n;
    return refused_for_room (c, id, hello);
  }
  session_end (c, false, "the peer reconnected");
  agree_keep (c, KIND_WAIVE);
  for (unsigned i = 0; i < n; i++)
    add (&c->pending, fresh[i].number, fresh[i].id);
  agree_store (c);
  return true;
}

/* Does VIEW, the arbiter's record, count as the view of this node? */
bool
is_waived (const struct tl_core *c, const struct tl_view *view)
{
  for (unsigned i = 0; i < c->n_unstored; i++)
    if (c->unstored[i].number == view->number && c->unstored[i].id == view->id)
      return view->number > c->record.view.number;
  return tl_record_waived (&c->record, view->number, view->id);
}

/* ---- A member without its data ---- */

/* The RAM that was a member of this node's view is lost.  Have what is about to
 * be stored say so: it will never act in that view, nor in what it had asked
 * for. Where that cannot be remembered, the partner still needs the arbiter.
 */
void
waive_view (struct tl_core *c)
{
  struct tl_record *record = &c->pending;
  bool asked = record->proposal.number != 0 && c->config.arbiter;

  if (record->view.number == 0 || (asked && record->n_waived == TL_WAIVED))
    return; /* a create is asked for again */
  if (asked)
    add (record, record->proposal.number, record->proposal.id);
  memset (&record->proposal, 0, sizeof record->proposal);
  if (record->incarnation != TL_NO_RECORD)
    record->incarnation = 0;
}

/* This node finds that its RAM is none of a member: once that is stored, the
 * partner may rely on it.  Without an arbiter it asks this node itself.
 */
void
waive_lost (struct tl_core *c)
{
  struct tl_record *record = &c->record;

  if (record->view.number == 0 ||
      ((record->incarnation == 0 || record->incarnation == TL_NO_RECORD) &&
       record->proposal.number == 0))
    return;
  if (!c->config.arbiter) {
    memset (&record->proposal, 0, sizeof record->proposal);
    return;
  }
  agree_keep (c, KIND_WAIVE);
  agree_store (c);
}

/* Has this node stored that it is no member of the view that names it one?
 * Where its state file was lost, the arbiter may stand at a view that this node
 * had asked for, and acted in: then its partner has to ask.
 */
bool
has_waived_view (const struct tl_core *c)
{
  return c->config.arbiter && c->record.incarnation == 0 &&
         tl_view_has (&c->record.view, c->node);
}

/* The peer has stored the view that this node has; GONE: and that it is no
 * member of it.  Then this node is the only one that can act in it.  A peer
 * that also claims to be a member, or is just becoming one, is not believed.
 */
void
waive_confirm (struct tl_core *c, bool gone)
{
  gone = gone && !c->peer_member && !c->creating;
  c->view_without_peer =
      gone && is_member (c) && strcmp (c->record.view.primary, c->node) == 0
          ? c->record.view.id
          : 0;
}

/* The partner was filled, and the arbiter is away that would let it join in a
 * new view: take it back into the one that names it still.  From now on nothing
 * is acknowledged without it.  False: it is not so.
 */
bool
waive_rejoin (struct tl_core *c)
{
  if (c->view_without_peer != c->record.view.id || !c->arbiter_away ||
      c->phase != PHASE_SOURCE || !c->resync.done)
    return false;
  c->view_without_peer = 0;
  c->peer_member = true; /* complete through the resync of this session */
  say (c, "node %s is a member of view %" PRIu64 " again", c->peer.node,
       c->record.view.number);
  send_view (c, TL_VIEW, TL_AGAIN, &c->record.uuid, &c->record.view);
  changed (c);
  return true;
}
