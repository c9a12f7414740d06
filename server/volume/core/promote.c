/* Who may be promoted, and on whose word: rule V2 of twinlog-views(7). */
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>

/* May this node be promoted?  If not, WHY is the reason. */
enum tl_advice
promote_advice (const struct tl_core *c, unsigned flags, char *why,
                size_t why_size)
{
  bool force = flags & TL_FORCE;
  bool session = c->phase != PHASE_NONE;

  if (c->role == TL_PRIMARY) {
    snprintf (why, why_size, "it is Primary already");
    return TL_ADVICE_NONE;
  }
  if (c->record.view.number == 0)
    return advise_create (c, why, why_size);
  if (c->agree.stage != STAGE_IDLE) {
    snprintf (why, why_size, "a view is being agreed%s%.200s",
              c->trouble[0] != '\0' ? ": " : "", c->trouble);
    return TL_ADVICE_WAIT;
  }
  if (session && c->peer.role == TL_PRIMARY) {
    snprintf (why, why_size, "node %s is Primary and %s: use %s there",
              c->peer.node,
              flags & (TL_FENCED | TL_FORCE) ? "is still running" : "connected",
              advise_move (c).text);
    return TL_ADVICE_PEER;
  }
  if (session && !is_member (c) && c->peer.member &&
      c->peer.view.number >= c->record.view.number &&
      meet_order (c, &c->peer) != TL_AHEAD) {
    snprintf (why, why_size,
              "node %s is connected and has the data: promote it there",
              c->peer.node);
    return TL_ADVICE_PEER;
  }
  if (c->spool.reading || c->spool.unsettled) {
    snprintf (why, why_size, "its spool is being read back");
    return TL_ADVICE_WAIT;
  }
  if (force) {
    why[0] = '\0';
    return TL_ADVICE_NONE;
  }
  if (!is_member (c))
    return succession_check (c, flags, why, why_size);
  why[0] = '\0';
  if (c->config.arbiter || is_only_member (c))
    return TL_ADVICE_NONE;
  if (peer_confirms (c))
    return TL_ADVICE_NONE;
  if (c->connected_view == c->record.view.id && (flags & TL_FENCED))
    return TL_ADVICE_NONE;
  return advise_word (c, why, why_size);
}

/* The same as a status code. */
int
promote_check (const struct tl_core *c, unsigned flags, char *why,
               size_t why_size)
{
  enum tl_advice advice = promote_advice (c, flags, why, why_size);

  if (advice == TL_ADVICE_NONE)
    return TL_DONE;
  return advice == TL_ADVICE_WAIT ? TL_FAILED : TL_REFUSED;
}

static enum tl_loss
checkpoint_loss (const struct tl_core *c)
{
  const struct tl_moment *found = &c->spool.found;
  struct tl_status s;

  restored_status (c, &s);
  if (s.restored_complete || s.restored_lossless)
    return TL_LOSS_NONE;
  return found->closed || found->lossless || c->config.spool_lag == 0
             ? TL_LOSS_UNKNOWN
             : TL_LOSS_POSSIBLE;
}

/* One of two members has every write if the arbiter or the peer confirms its
 * view.  The only member may owe its view to a forced promotion that a restart
 * has interrupted.
 */
static enum tl_loss
loss_now (const struct tl_core *c)
{
  if (is_member (c) && c->record.view.n_members == 2)
    return c->config.arbiter || peer_confirms (c) ? TL_LOSS_NONE
                                                  : TL_LOSS_UNKNOWN;
  if (c->record.view.mark.kind == TL_MARK_LOST)
    return TL_LOSS_POSSIBLE;
  if (is_member (c))
    return TL_LOSS_UNKNOWN;
  return restored_counts (c) ? checkpoint_loss (c) : TL_LOSS_POSSIBLE;
}

/* What it means if this node becomes primary with the data that it has now. */
struct tl_promotion
promotion_now (const struct tl_core *c, bool forced)
{
  enum tl_loss loss = loss_now (c);

  return (struct tl_promotion){
      .loss = forced && loss == TL_LOSS_NONE ? TL_LOSS_UNKNOWN : loss,
      .resumed = strcmp (c->record.view.primary, c->node) == 0};
}

/* W13. */
static void
propose_loss (struct tl_core *c)
{
  struct tl_view view;

  tl_view_next (&view, &c->record.view, random_id (c), c->node, NULL);
  view.mark = c->command.operation.mark;
  view.mark.kind = TL_MARK_LOST;
  agree (c, KIND_PROMOTE, &view, &c->record.uuid);
}

void
promote_view (struct tl_core *c, bool forced)
{
  bool marked = may_be_succeeded (c);
  bool lacks = !is_member (c) && !restored_counts (c);
  bool accepts = lacks && !marked && c->command.wait == WAIT_RUN &&
                 accepts_loss (c, c->command.operation.flags);

  c->agree.promotion = promotion_now (c, forced);
  /* A peer without a record cannot agree, and need not. */
  if (!c->config.arbiter && c->peer.view.number == 0)
    session_close (c, TL_NOTICE, true, "promoted");
  if (accepts && c->config.arbiter) /* only the arbiter can keep a mark */
    propose_loss (c);
  else
    agree_next (c, KIND_PROMOTE, c->node, NULL);
  c->agree.forced = forced;
  c->agree.blanks = lacks && marked;
  c->agree.succeeds = c->agree.blanks || accepts;
  if (c->agree.succeeds)
    c->kept->map_incarnation = 0; /* the process may end before it acts */
  watch_forget (c);
}

void
run_promote (struct tl_core *c)
{
  unsigned flags = c->command.operation.flags;
  bool force = false;
  char why[320];
  int status;

  if (c->role == TL_PRIMARY) {
    reply (c, WAIT_RUN, TL_DONE, "Primary in view %" PRIu64,
           c->record.view.number);
    return;
  }
  /* A peer that stepped down hands over, if it is not said to be off. */
  if ((c->peer.role == TL_PRIMARY || (flags & (TL_FENCED | TL_FORCE))) &&
      presence_unknown (c))
    return;
  if ((flags & TL_FENCED) && c->phase == PHASE_NONE && watch_adopts (c)) {
    c->command.wait = WAIT_TURN;
    c->command.by = command_limit (c);
    return;
  }
  /* Force is used only where nothing less will do. */
  status = promote_check (c, flags & ~TL_FORCE, why, sizeof why);
  if (status != TL_DONE && (flags & TL_FORCE)) {
    force = true;
    status = promote_check (c, flags, why, sizeof why);
  }
  if (status != TL_DONE) {
    advise_clients (why, sizeof why);
    reply (c, WAIT_RUN, status, "node %s cannot be promoted: %s", c->node, why);
    return;
  }
  if (force) {
    say_as (c, TL_ERROR,
            "promoted by force: acknowledged writes may be missing");
    session_close (c, TL_NOTICE, true, "promoted by force");
    promote_view (c, true);
    command_awaits_agreed (c);
    return;
  }
  if (!is_member (c)) {
    if (restored_counts (c) && !tl_view_marked (&c->record.view) &&
        !c->spool.found.closed && !c->spool.found.lossless)
      say_as (c, TL_ERROR,
              "promoted with the spool's checkpoint: the last writes before "
              "the crash may be missing");
    promote_view (c, false);
    command_awaits_agreed (c);
    return;
  }
  if (c->phase != PHASE_NONE && c->peer_member &&
      strcmp (c->record.view.primary, c->node) != 0) {
    /* The peer, which stepped down, has a complete copy too. */
    c->command.wait = WAIT_HANDOVER;
    c->command.by = command_limit (c);
    agree_prove (c, false);
    c->agree.takes = true;
    return;
  }
  if ((c->phase != PHASE_NONE && c->peer_member) ||
      (is_only_member (c) && !may_be_succeeded (c))) {
    /* The view that it stepped down in still names it. */
    become_primary (c);
    reply (c, WAIT_RUN, TL_DONE, "Primary in view %" PRIu64,
           c->record.view.number);
    return;
  }
  /* Nor need one without data; the operator's word stands. */
  if (!c->config.arbiter && c->peer.data == TL_EMPTY)
    session_close (c, TL_NOTICE, true, "promoted");
  promote_view (c, false);
  command_awaits_agreed (c);
}

/* A secondary has lost its primary, for REASON.  Only the arbiter
 * lets it, and a primary that lives has asked before.  A peer that is connected
 * and could serve too was demoted by an operator, or serves at once (V7).
 */
void
promote_unasked (struct tl_core *c, const char *reason)
{
  bool session = c->phase != PHASE_NONE;
  char why[256];

  if (c->role == TL_PRIMARY || (c->demoted && !c->promotion_wanted) ||
      c->arbiter_away || !c->config.arbiter || (session && c->peer_member) ||
      promote_check (c, 0, why, sizeof why) != TL_DONE)
    return;
  if (c->trouble[0] == '\0')
    say_as (c, c->peer_stopped ? TL_NOTICE : TL_WARNING,
            "%s: asking to be promoted", reason);
  promote_view (c, false);
}

void
auto_promote (struct tl_core *c)
{
  if (c->now < c->promote_at || c->agree.stage != STAGE_IDLE)
    return;
  c->promote_at = NEVER;
  promote_unasked (c, "without a primary for the deadline");
}

/* The promotion that was not agreed in time is not wanted any more: the peer,
 * which was gone then, is back with its data, and may serve at once (V7).
 */
void
promotion_unwanted (struct tl_core *c)
{
  c->promotion_wanted = false;
  if (!c->config.auto_promote)
    c->promote_at = NEVER;
}

void
promotion_stored (struct tl_core *c)
{
  session_close (c, TL_NOTICE, true, "promoted");
  if (c->agree.blanks) {
    make_blank (c, TL_COMPLETE);
  } else if (c->agree.forced || c->agree.succeeds ||
             c->kept->data == TL_EMPTY) {
    /* What the store holds becomes the data, and nobody's copy equals it. */
    if (c->spool.found.id != 0)
      restored_serves (c);
    else if (c->kept->data == TL_EMPTY)
      act (c, TL_DO_CLEAR);
    c->kept->data = TL_COMPLETE;
    c->kept->map_incarnation = 0;
  }
  become_primary (c);
  c->promotion = c->agree.promotion;
  /* W4: the arbiter has confirmed that no pool needs the content. */
  if (c->config.arbiter && c->record.view.mark.kind == TL_MARK_DRAINED)
    c->promotion.loss = TL_LOSS_NONE;
  reply (c, WAIT_AGREED, TL_DONE, "Primary in view %" PRIu64,
         c->record.view.number);
}
