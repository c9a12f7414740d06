/* What the arbiter says to a proposal, and whether it is there at all: rules V2
 * and V3 of twinlog-views(7).
 */
#include "internal.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

/* ---- Is it there? ---- */

/* It has not answered: nothing more is put in doubt until it is known to be
 * there, but where a command wants it.
 */
void
probe_later (struct tl_core *c)
{
  c->arbiter_away = true;
  c->probe_at = agree_retry (c);
}

/* When to see whether it is there; NEVER: not now. */
uint64_t
probe_wake (const struct tl_core *c)
{
  return (c->arbiter_away || renews (c)) && !c->probing && !c->stopped &&
                 c->agree.stage == STAGE_IDLE && c->record.view.number != 0
             ? c->probe_at
             : NEVER;
}

/* C4: a new arbiter is seeded by probes.  ASK is one.  Once one has shown the
 * record, the next replaces it. */
static void
seed_ask (const struct tl_core *c, struct tl_action *ask)
{
  if (c->migrate.seed != c->record.view.id || !c->migrate.writes)
    return;
  ask->create = c->migrate.record.number == 0;
  ask->before = c->migrate.record;
}

/* A probe was answered, and the record is WRONG or not.  True: that is all that
 * follows from the answer.
 */
static bool
seed_answered (struct tl_core *c, const struct tl_event *event, bool wrong)
{
  bool wrote = c->migrate.writes, old = c->migrate.old_answer;

  c->migrate.writes = c->migrate.old_answer = false;
  if (old)
    return true;
  if (c->migrate.seed != c->record.view.id ||
      event->answer.result == TL_ANSWER_UNKNOWN)
    return false;
  if (!wrong) {
    c->migrate.seed = 0;
    return false;
  }
  if (wrote || (event->answer.known &&
                !tl_uuid_equal (&event->answer.uuid, &c->record.uuid)))
    return false;
  memset (&c->migrate.record, 0, sizeof c->migrate.record);
  if (event->answer.known)
    c->migrate.record = event->answer.view;
  c->migrate.writes = true;
  return true;
}

/* Is it there?  The view is to take its own place, which leaves nothing in
 * doubt.
 */
void
probe (struct tl_core *c)
{
  struct tl_action *action;

  if (c->now < probe_wake (c))
    return;
  c->probing = true;
  action = act (c, TL_DO_ASK);
  action->uuid = c->record.uuid;
  action->before = action->after = c->record.view;
  action->renews = renews (c);
  seed_ask (c, action);
}

void
arbiter_trouble (struct tl_core *c, const char *why)
{
  agree_trouble (c, text (c, "arbiter: %s", why));
  c->trouble_at_arbiter = true;
}

#define SEE_RECORD ": see \"When its record is wrong\" in twinlog-arbiter(7)"

/* The arbiter has no record that the view of this node could be replaced in, or
 * NULL: what is wrong with it, for an operator to mend.
 */
static const char *
arbiter_wrong (struct tl_core *c, const struct tl_event *event)
{
  if (event->answer.result != TL_ANSWER_LOST)
    return NULL;
  if (!event->answer.known)
    return "it has no record of this volume" SEE_RECORD;
  if (!tl_uuid_equal (&event->answer.uuid, &c->record.uuid))
    return "its record is of another volume" SEE_RECORD;
  if (event->answer.view.number <= c->record.view.number)
    return "its record is older than the view of this node" SEE_RECORD;
  return NULL;
}

/* It is there, unless its record is wrong: what waits for it asks again. */
static void
probe_answered (struct tl_core *c, const struct tl_event *event)
{
  const char *wrong = arbiter_wrong (c, event);

  if (wrong != NULL && event->answer.known &&
      tl_view_equal (&event->answer.view, &c->record.view))
    wrong = NULL; /* this node came to that view while it was asked */
  c->probing = false;
  if (seed_answered (c, event, wrong != NULL)) {
    c->probe_at = c->now;
  } else if (event->answer.result == TL_ANSWER_UNKNOWN || wrong != NULL) {
    probe_later (c);
    if (wrong == NULL && renews (c))
      wrong = "the record cannot be renewed, so the peer may take over";
    if (wrong != NULL && c->agree.stage == STAGE_IDLE)
      arbiter_trouble (c, wrong);
  } else {
    c->arbiter_away = false;
    c->propose_at = c->now;
    if (c->role != TL_PRIMARY &&
        (c->config.auto_promote || c->promotion_wanted))
      c->promote_at = c->now;
    if (c->agree.stage == STAGE_IDLE)
      agree_trouble (c, "");
    if (renews (c))
      c->probe_at = c->now + RENEWAL;
    if (event->answer.result == TL_ANSWER_LOST &&
        event->answer.view.number > c->record.view.number)
      renewal_lost (c, &event->answer.view);
  }
  if (c->agree.stage == STAGE_ASK)
    agree_ask (c);
}

/* ---- Its answers ---- */

static void
unknown (struct tl_core *c, const char *why)
{
  probe_later (c);
  if (c->agree.kind == KIND_PROVE) {
    arbiter_trouble (c, why);
    agree_not_stored (c);
    return;
  }
  /* What its command says may differ at every try, by the time of day say. */
  if (c->agree.doubtful && c->trouble_at_arbiter)
    snprintf (c->trouble, sizeof c->trouble, "arbiter: %s", why);
  else
    arbiter_trouble (c, why);
  c->agree.doubtful = true;
  if (!waive_proposal (c))
    c->agree.retry_at = agree_retry (c);
}

/* C3: the primary has agreed another view in place of this node's.  So the
 * arbiter never had this node's view, and has granted no successor of it.
 */
static bool
has_rival (const struct tl_core *c, const struct tl_event *event)
{
  const struct tl_view *own = &c->record.view, *theirs = &event->answer.view;

  return event->answer.known &&
         tl_uuid_equal (&event->answer.uuid, &c->record.uuid) &&
         theirs->number == own->number && theirs->parent == own->parent &&
         theirs->id != own->id && !tl_view_has (theirs, c->node) &&
         own->parent != 0;
}

/* That is an answer: this try made no swap, and where no earlier one is in
 * doubt the proposal is over.  The pair may connect again meanwhile, and the
 * arbiter is asked until its record is right.
 */
static void
astray (struct tl_core *c, const struct tl_event *event, const char *why)
{
  bool over = c->record.n_waived == TL_WAIVED && has_rival (c, event);

  if ((c->agree.doubtful && !over) || c->agree.kind == KIND_PROVE) {
    unknown (c, why);
    return;
  }
  probe_later (c);
  arbiter_trouble (c, why);
  agree_put_off (c, c->trouble);
  agree_keep (c, KIND_DROP);
  agree_store (c);
}

/* The arbiter stands at WINNER, which was waived: what is wanted follows that.
 */
static void
follow (struct tl_core *c, const struct tl_view *winner)
{
  c->agree.before = *winner;
  if (c->agree.view.number == winner->number + 1) {
    agree_ask (c); /* it was asked for so before a restart */
    return;
  }
  c->agree.view.number = winner->number + 1;
  c->agree.view.id = random_id (c);
  agree_propose (c);
}

/* The arbiter has a newer view that this node is a member of all the same, and
 * was not told: what was wanted follows that one.
 */
static void
promote_again (struct tl_core *c)
{
  if (c->command.wait != WAIT_AGREED) {
    c->promote_at = c->now;
    return;
  }
  c->command.wait = WAIT_TURN;
  c->command.operation.flags &= TL_RESTORED | TL_FENCED | TL_ACCEPT_LOSS;
}

/* The arbiter is past our view. */
static void
overtaken (struct tl_core *c, const struct tl_view *winner)
{
  bool child = stays_member (c, winner);
  struct tl_uuid uuid = c->agree.uuid;
  struct tl_view view = *winner;

  if (c->agree.forced) {
    struct tl_mark own = c->agree.view.mark;

    /* Whatever it is, the operator overrules it. */
    c->agree.before = view;
    tl_view_next (&c->agree.view, &view, random_id (c), c->node, NULL);
    if (view.number <= c->record.view.number || !tl_view_marked (&view)) {
      c->agree.view.mark =
          c->agree.succeeds && !c->agree.blanks ? own : (struct tl_mark){0};
      c->agree.blanks = false;
    }
    agree_ask (c);
    return;
  }
  agree_trouble (c, "");
  if (child && is_member (c) && strcmp (view.primary, c->node) == 0) {
    /* A handover that was never told: answer once it is stored. */
    if (c->command.wait == WAIT_AGREED)
      c->command.wait = WAIT_HANDOVER;
  }
  if ((child || c->agree.succeeds) && c->agree.kind == KIND_PROMOTE)
    promote_again (c);
  reply (c, WAIT_AGREED, TL_REFUSED,
         "the arbiter is at view %" PRIu64
         " with primary %s: this copy was superseded",
         view.number, view.primary);
  session_end (c, true, "superseded at the arbiter");
  step_down (c, TL_WARNING,
             text (c, "the arbiter is at view %" PRIu64 " with primary %s",
                   view.number, view.primary));
  switchover_over (c, TL_FAILED, "superseded at the arbiter");
  agree_adopt (c, &uuid, &view, child);
}

void
arbiter_answered (struct tl_core *c, const struct tl_event *event)
{
  const struct tl_view *winner = &event->answer.view;
  const char *wrong = arbiter_wrong (c, event);

  if (c->probing) {
    probe_answered (c, event);
    return;
  }
  assert (c->agree.stage == STAGE_ASK && c->agree.retry_at == NEVER);
  c->arbiter_away = false;
  switch (event->answer.result) {
  case TL_ANSWER_DONE:
    break;
  case TL_ANSWER_UNKNOWN:
    unknown (c,
             event->answer.reason != NULL ? event->answer.reason : "no answer");
    return;
  case TL_ANSWER_LOST:
    if (!event->answer.known) {
      astray (c, event, wrong);
      return;
    }
    if (tl_uuid_equal (&event->answer.uuid, &c->agree.uuid) &&
        tl_view_equal (winner, &c->agree.view))
      break; /* an earlier try of ours had won */
    if (c->agree.kind == KIND_CREATE &&
        tl_view_equal (winner, &c->agree.view)) {
      /* It was asked before a restart, under another UUID. */
      c->agree.uuid = event->answer.uuid;
      break;
    }
    if (c->agree.kind == KIND_CREATE) {
      reply (c, WAIT_AGREED, TL_REFUSED,
             "the arbiter knows this volume already, at view %" PRIu64
             " with primary %.32s: start the node that has its state file; if "
             "both are lost, see \"When its record is wrong\" in "
             "twinlog-arbiter(7)",
             winner->number, winner->primary);
      agree_idle (c);
      return;
    }
    if (!tl_uuid_equal (&event->answer.uuid, &c->agree.uuid)) {
      astray (c, event, wrong);
      return;
    }
    if (!c->agree.forced && is_waived (c, winner)) {
      if (c->agree.kind == KIND_PROVE)
        break; /* it answers */
      follow (c, winner);
      return;
    }
    if (wrong != NULL && !c->agree.forced) {
      astray (c, event, wrong);
      return;
    }
    overtaken (c, winner);
    return;
  }
  agree_trouble (c, "");
  if (c->agree.kind == KIND_PROVE) {
    agree_done (c);
  } else if (c->agree.kind == KIND_JOIN && c->phase != PHASE_NONE &&
             !c->peer_member && !c->resync.done) {
    /* The target has fallen behind meanwhile: to be told so again, once it has
     * everything, is as good.
     */
    c->agree.doubtful = true;
    c->agree.retry_at = agree_retry (c);
  } else {
    agree_store_view (c);
  }
}
