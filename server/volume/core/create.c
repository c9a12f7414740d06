/* How a volume is born: on one node, which becomes its first primary, or on
 * both.
 */
#include "internal.h"

#include <inttypes.h>

/* Zeroes everywhere, which count as DATA, and of which no peer is known to have
 * a copy.
 */
void
make_blank (struct tl_core *c, enum tl_data data)
{
  restored_gone (c);
  c->spool.holds_any = false;
  c->member_of = 0;
  act (c, TL_DO_CLEAR);
  tl_map_clear (&c->dirty, 0, c->dirty.blocks);
  c->kept->map_incarnation = 0;
  c->kept->data = data;
}

/* The connection may just be made, or replaced by another; or a spool that is
 * being read may turn out to hold the volume.
 */
bool
create_needs_peer (const struct tl_core *c)
{
  const struct tl_operation *operation = &c->command.operation;

  return operation->command == TL_CMD_CREATE && c->record.view.number == 0 &&
         c->kept->data == TL_EMPTY &&
         (c->spool.reading ||
          (c->phase == PHASE_NONE ? !(operation->flags & TL_ALONE)
                                  : c->peer.reads));
}

/* Could a new volume overwrite data of the peer, which has no state file? */
bool
peer_may_hold_volume (const struct tl_core *c)
{
  return c->phase != PHASE_NONE &&
         (c->peer.reads || c->peer.spare != TL_SPARE_NONE);
}

/* Why this node has no room for a new volume; NULL: it has. */
static const char *
create_blocked (struct tl_core *c)
{
  if (c->record.view.number != 0)
    return text (c,
                 "volume %s exists already, at view %" PRIu64
                 ": recreating it would drop its data",
                 c->volume, c->record.view.number);
  if (c->spool.reading)
    return text (c, "node %s is still reading its spool: try again", c->node);
  if (own_spare (c) == TL_SPARE_UNUSABLE) {
    char why[256];

    advise_copy (c, why, sizeof why);
    return text (c, "on %s, %s", c->node, why);
  }
  return NULL;
}

void
run_create (struct tl_core *c)
{
  bool single = c->command.operation.flags & TL_ALONE;
  const char *why = create_blocked (c);
  struct tl_view view;
  char help[256];

  if (c->record.view.number != 0 && c->kept->data != TL_COMPLETE) {
    promote_check (c, 0, help, sizeof help);
    reply (c, WAIT_RUN, TL_REFUSED,
           "volume %s exists already, at view %" PRIu64 "; of this node: %s",
           c->volume, c->record.view.number, help);
    return;
  }
  if (why != NULL) {
    reply (c, WAIT_RUN, TL_REFUSED, "%s", why);
    return;
  }
  /* Without an arbiter the peer is asked, and refuses (create_asked). */
  if ((c->phase != PHASE_NONE && c->peer.view.number != 0) ||
      (c->config.arbiter && peer_may_hold_volume (c))) {
    advise_create (c, help, sizeof help);
    reply (c, WAIT_RUN, TL_REFUSED, "%s", help);
    return;
  }
  if (c->phase == PHASE_NONE && !single && c->disconnect_reason[0] != '\0' &&
      !c->dial_reason && !c->past_reason) {
    reply (c, WAIT_RUN, TL_FAILED, "no connection to the peer: %s",
           c->disconnect_reason);
    return;
  }
  if (c->phase == PHASE_NONE && !single) {
    reply (
        c, WAIT_RUN, TL_FAILED,
        "the peer did not connect within the deadline: start it; or run create "
        "--alone, on this node only, and the peer resyncs when it connects");
    return;
  }
  if (c->phase != PHASE_NONE && c->now < c->yielded) {
    reply (c, WAIT_RUN, TL_FAILED,
           "node %s creates the volume at the same time", c->peer.node);
    return;
  }
  /* V3: one that the arbiter was asked for before a restart is asked again. */
  if (c->record.proposal.number != 0)
    view = c->record.proposal;
  else
    tl_view_next (&view, &c->record.view, random_id (c), c->node,
                  single ? NULL : c->peer.node);
  agree (c, KIND_CREATE, &view, &c->command.operation.uuid);
  command_awaits_agreed (c);
}

/* The peer wants to create the volume.  Of two that want to at once, the one
 * with the lower name does.  Nothing is stored yet.
 */
void
create_asked (struct tl_core *c, const struct tl_uuid *uuid,
              const struct tl_view *view)
{
  bool both = c->agree.stage == STAGE_ASK_PEER && c->agree.kind == KIND_CREATE;
  const char *why = create_blocked (c);

  if (both && strcmp (c->node, c->peer.node) < 0)
    return;
  if (both)
    agree_abort (c, TL_FAILED, "node %s creates the volume at the same time",
                 c->peer.node);
  if (why != NULL || c->agree.stage != STAGE_IDLE) {
    session_end (c, true, "%s", why ? why : "a view is being agreed");
    return;
  }
  c->yielded = c->now + c->config.deadline;
  send_view (c, TL_VIEW_ACK, 0, uuid, view);
}

void
create_stored (struct tl_core *c)
{
  make_blank (c, TL_COMPLETE);
  c->role = TL_PRIMARY;
  c->handed_over = true;
  c->promotion = (struct tl_promotion){.loss = TL_LOSS_NONE};
  c->connected_view = c->record.view.id;
  c->epoch++;
  c->demoted = false;
  c->recheck = true;
  say (c, "created: Primary in view 1%s",
       is_only_member (c) ? ", with the ONLY copy of the data" : "");
  if (c->phase == PHASE_NONE) {
    reply (c, WAIT_AGREED, TL_DONE,
           is_only_member (c) ? "created, with one copy"
                              : "created; the peer joins when it reconnects");
    return;
  }
  source_wait (c);
  if (is_only_member (c)) {
    reply (c, WAIT_AGREED, TL_DONE, "created, with one copy");
    send_view (c, TL_VIEW, 0, &c->record.uuid, &c->record.view);
    return;
  }
  c->creating = true;
  if (c->command.wait == WAIT_AGREED)
    c->command.wait = WAIT_CREATED;
  send_view (c, TL_VIEW, TL_CREATE, &c->record.uuid, &c->record.view);
}
