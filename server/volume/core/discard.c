/* What an operator gives up: the data of this node, after a split brain (rule
 * V8 of twinlog-views(7)), or the peer that it knows.
 */
#include "internal.h"

/* Store a record that says less, of the kinds that concern no view. */
static void
agree_without_view (struct tl_core *c, enum kind kind)
{
  handshake_abort (c);
  agree_idle (c);
  c->agree.kind = kind;
  c->pending = c->record;
  if (kind == KIND_DISCARD) {
    memset (&c->pending, 0, sizeof c->pending);
    memcpy (c->pending.volume, c->volume, sizeof c->volume);
    memcpy (c->pending.node, c->node, sizeof c->node);
    c->pending.size = c->config.size;
    c->pending.pin = c->record.pin;
  } else {
    memset (c->pending.pin.key, 0, sizeof c->pending.pin.key);
  }
  c->pending.peer[0] = '\0';
  c->pending.peer_view = 0;
  c->agree.stage = STAGE_STORE_VIEW;
  agree_store (c);
}

void
run_discard (struct tl_core *c)
{
  if (!c->standalone) {
    reply (c, WAIT_RUN, TL_REFUSED,
           "node %s is not StandAlone: there is nothing to discard. Resolve a "
           "split brain on the node whose data is to be lost",
           c->node);
    return;
  }
  if (c->role == TL_PRIMARY &&
      command_blocked (c, "discard",
                       ", and all that they have written here would be lost"))
    return;
  /* The split brain may have been found beside a session. */
  session_close (c, TL_NOTICE, true, "its data is discarded");
  agree_without_view (c, KIND_DISCARD);
  command_awaits_agreed (c);
}

/* What this node has is given up: it is as if it had never been a member. */
void
discard_stored (struct tl_core *c)
{
  step_down (c, TL_INFO, "its data is discarded");
  make_blank (c, TL_EMPTY);
  c->connected_view = 0;
  c->standalone = false;
  c->dial_at = c->now;
  say (c, "discarded: Empty, waiting for a resync from the peer");
  reply (c, WAIT_AGREED, TL_DONE, "Empty, waiting for a resync from the peer");
}

void
run_forget_peer (struct tl_core *c)
{
  bool member = tl_view_has (&c->record.view, c->record.peer);

  /* K4: a member that has lost its key may be needed to confirm this copy, and
   * a session of configured keys or of tls=off cannot be renewed without it.
   */
  if ((c->phase == PHASE_NONE ? member : !c->pin.in_use) &&
      pin_refusal (c, c->now) == TL_KEY_REFUSED_HERE) {
    handshake_abort (c);
    pin_store (c, "");
    command_awaits_agreed (c);
    return;
  }
  if (c->record.peer[0] == '\0' && c->record.pin.key[0] == '\0') {
    reply (c, WAIT_RUN, TL_DONE, "no peer is known");
    return;
  }
  if (!member && presence_unknown (c))
    return;
  if (c->phase != PHASE_NONE) {
    reply (c, WAIT_RUN, TL_REFUSED, "node %s is connected", c->peer.node);
    return;
  }
  if (member) {
    reply (c, WAIT_RUN, TL_REFUSED,
           "node %s is a member: it may have acknowledged writes. Remove it "
           "from the view first: %s",
           c->record.peer,
           advise_has_agent (c)
               ? "wait until the arbiter has decided; see twinlog status"
           : c->role == TL_PRIMARY ? "power it off, then degrade --fenced"
                                   : "promote this node");
    return;
  }
  agree_without_view (c, KIND_FORGET);
  command_awaits_agreed (c);
}

void
forget_stored (struct tl_core *c)
{
  c->pin.refusal = TL_KEY_ACCEPTED;
  say (c, "the peer is forgotten: another may connect");
  reply (c, WAIT_AGREED, TL_DONE, "another peer may connect");
}
