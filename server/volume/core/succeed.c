/* How a node without the data becomes primary: rules W4, W5 and W13 of
 * twinlog-views(7).  The arbiter's swap makes that safe.  The renewals only
 * keep the role with a primary that is alive.
 */
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>

#define MISSED_RENEWALS 3u

/* Under a mark, not even the only member knows that its view is the last. */
bool
may_be_succeeded (const struct tl_core *c)
{
  return tl_view_marked (&c->record.view) && c->config.arbiter;
}

/* ---- The primary renews ---- */

/* A connected peer sees by itself that this node is alive. */
bool
renews (const struct tl_core *c)
{
  return may_be_succeeded (c) && c->role == TL_PRIMARY &&
         c->phase == PHASE_NONE;
}

/* A probe has found RECORD, which is newer than this node's view.  The only
 * member has no other way to learn that it was succeeded.
 */
void
renewal_lost (struct tl_core *c, const struct tl_view *record)
{
  if (!renews (c) || c->agree.stage != STAGE_IDLE || is_waived (c, record))
    return;
  step_down (c, TL_WARNING,
             text (c, "the arbiter is at view %" PRIu64 " with primary %s",
                   record->number, record->primary));
  agree_adopt (c, &c->record.uuid, record, stays_member (c, record));
}

/* ---- The other node watches ---- */

static bool
watches (const struct tl_core *c)
{
  return !is_member (c) && c->config.arbiter && !c->stopped &&
         !(c->phase != PHASE_NONE && c->peer.role == TL_PRIMARY);
}

/* The arbiter's record, if the last read has found nothing wrong with it. */
const struct tl_view *
watched_view (const struct tl_core *c)
{
  return c->watch.view.number != 0 ? &c->watch.view : NULL;
}

static bool
may_be_marked (const struct tl_core *c)
{
  const struct tl_view *read = watched_view (c);

  return tl_view_marked (read != NULL ? read : &c->record.view);
}

/* When to read the record; NEVER: the usual read each minute is enough. */
uint64_t
watch_read_at (const struct tl_core *c)
{
  return watches (c) && c->agree.stage == STAGE_IDLE &&
                 (c->config.takeover || may_be_marked (c))
             ? c->watch.read_at
             : NEVER;
}

void
watch_forget (struct tl_core *c)
{
  memset (&c->watch, 0, sizeof c->watch);
}

static bool
is_current (const struct tl_core *c, const struct tl_event *event)
{
  const struct tl_view *view = &event->answer.view;

  if (event->answer.result != TL_ANSWER_LOST || !event->answer.known)
    return false;
  if (view->n_members == 2 && !tl_view_has (view, c->node))
    return false; /* of another pair, which renews nothing while connected */
  return c->record.view.number == 0 ||
         (tl_uuid_equal (&event->answer.uuid, &c->record.uuid) &&
          (view->number > c->record.view.number ||
           tl_view_equal (view, &c->record.view)));
}

/* W5.  The time counts from the end of one read to the start of another. */
void
watch_read (struct tl_core *c, const struct tl_event *event)
{
  const struct tl_view *view = &event->answer.view;
  uint64_t patience = c->config.deadline + c->config.arbiter_timeout +
                      MISSED_RENEWALS * RENEWAL;

  if (!watches (c))
    return;
  /* V3a: nobody has acted in the view that was to withdraw the mark. */
  if (!tl_view_marked (view) && view->parent == c->record.view.id &&
      is_waived (c, view))
    view = &c->record.view;
  if (!is_current (c, event)) {
    watch_forget (c);
  } else if (!tl_view_equal (view, &c->watch.view) ||
             view->mark.renewals != c->watch.view.mark.renewals) {
    c->watch.uuid = event->answer.uuid;
    c->watch.view = *view;
    c->watch.since = c->now;
    c->watch.lapsed = false;
  } else {
    c->watch.lapsed = c->watch.begun >= c->watch.since + patience;
  }
  c->watch.read_at = c->now + RENEWAL;
}

/* Nobody renews a record that names this node as its primary.  It waits only
 * for a peer that may have the volume's labels.
 */
static bool
is_vacant (const struct tl_core *c)
{
  const struct tl_view *read = &c->watch.view;
  bool peer_may_serve = c->phase == PHASE_NONE
                            ? read->n_members == 2
                            : c->peer.reads || c->peer.restored.closed;

  return tl_view_marked (read) &&
         (c->watch.lapsed ||
          (strcmp (read->primary, c->node) == 0 && !peer_may_serve));
}

/* A node without a state file learns its PEER's name from a marked record.  Its
 * agent derives the reservation keys from that name.
 */
void
watch_name_peer (const struct tl_core *c, char peer[TL_NAME_SIZE])
{
  const struct tl_view *read = &c->watch.view;

  for (unsigned i = 0; i < read->n_members && peer[0] == '\0'; i++)
    if (strcmp (read->members[i], c->node) != 0)
      memcpy (peer, read->members[i], TL_NAME_SIZE);
}

/* W4: the node stores the marked view first.  A proposal that it waives then
 * counts as that view, and never as an older one.  True: it has begun to.
 */
bool
watch_adopts (struct tl_core *c)
{
  const struct tl_view *read = &c->watch.view;

  if (!tl_view_marked (read) || c->standalone || c->spool.reading ||
      c->spool.unsettled || read->number < c->record.view.number ||
      (tl_view_equal (read, &c->record.view) && may_be_succeeded (c)))
    return false;
  session_end (c, true, "the arbiter has a newer view");
  watch_name_peer (c, c->record.peer);
  agree_adopt (c, &c->watch.uuid, read, false);
  return true;
}

/* After each step. */
void
watch_pump (struct tl_core *c)
{
  char why[256];

  if (c->watch.view.number == 0)
    return;
  if (!watches (c) || c->watch.view.number < c->record.view.number) {
    watch_forget (c);
    return;
  }
  if (!is_vacant (c) || c->agree.stage != STAGE_IDLE || c->standalone ||
      c->now < c->propose_at || watch_adopts (c))
    return;
  if (c->config.auto_promote && !c->demoted && !c->arbiter_away &&
      promote_check (c, 0, why, sizeof why) == TL_DONE) {
    say (c,
         "view %" PRIu64 " needs no copy, and has no primary: asking to be "
         "promoted",
         c->record.view.number);
    promote_view (c, false);
  }
}

/* ---- Who may be promoted ---- */

/* W13: why may the last writes still exist? */
static const char *
loss_objection (const struct tl_core *c, unsigned flags)
{
  if (c->standalone || (c->phase != PHASE_NONE && c->diverged))
    return "the nodes have different histories";
  if (own_spare (c) == TL_SPARE_UNUSABLE)
    return "its spool may have the writes: repair it, and restart this node";
  if (c->phase == PHASE_NONE)
    return flags & TL_FENCED ? NULL
                             : "the other machine may have the writes: start "
                               "it, or add --fenced if it is off for good";
  if (c->peer.reads || peer_may_have_more (c) ||
      ((c->peer.member || c->peer.restored.id != 0) &&
       tl_view_has (&c->record.view, c->peer.node)))
    return "the peer may have the writes: see twinlog status there";
  return better_copy (c) == BETTER_THEIRS ? "the peer has the better copy"
                                          : NULL;
}

/* Does a promotion with FLAGS give the view the mark TL_MARK_LOST? */
bool
accepts_loss (const struct tl_core *c, unsigned flags)
{
  return (flags & TL_ACCEPT_LOSS) && !is_member (c) && !restored_counts (c);
}

/* As promote_advice, for a node that is no member. */
enum tl_advice
succession_check (const struct tl_core *c, unsigned flags, char *why,
                  size_t why_size)
{
  bool marked = may_be_marked (c);
  const char *objection;

  if (flags & TL_ACCEPT_LOSS)
    flags |= TL_RESTORED;
  if (marked && c->config.arbiter) {
    if ((tl_view_marked (&c->record.view) &&
         (is_vacant (c) || (flags & TL_FENCED))) ||
        restored_check (c, 0, why, why_size) == TL_ADVICE_NONE)
      objection = NULL;
    else
      objection = "no copy is needed, but the peer may still serve: wait until "
                  "it has stopped renewing the arbiter's record";
  } else if (accepts_loss (c, flags)) {
    objection = loss_objection (c, flags);
  } else {
    return restored_check (c, flags, why, why_size);
  }
  snprintf (why, why_size, "%s", objection != NULL ? objection : "");
  if (objection == NULL)
    return TL_ADVICE_NONE;
  return marked ? TL_ADVICE_SILENCE : TL_ADVICE_PEER;
}

bool
may_accept_loss (const struct tl_core *c)
{
  char why[256];

  return !is_member (c) && !may_be_marked (c) &&
         promote_check (c, 0, why, sizeof why) != TL_DONE &&
         promote_check (c, TL_ACCEPT_LOSS, why, sizeof why) == TL_DONE;
}
