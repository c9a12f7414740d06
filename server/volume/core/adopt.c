/* A view that somebody else agreed, as the peer or the arbiter tells it: may it
 * be ours, and are we a member of it?  Rules V3 and V4 of twinlog-views(7).
 */
#include "internal.h"

#include <inttypes.h>

/* Store a view that was agreed elsewhere. */
void
agree_adopt (struct tl_core *c, const struct tl_uuid *uuid,
             const struct tl_view *view, bool member)
{
  handshake_abort (c);
  agree_idle (c);
  c->agree.kind = KIND_ADOPT;
  memset (&c->agree.before, 0, sizeof c->agree.before);
  c->agree.view = *view;
  c->agree.uuid = *uuid;
  c->agree.member = member;
  agree_store_view (c);
}

/* Is a newer view known than the stored one? */
bool
is_adopting (const struct tl_core *c)
{
  return c->agree.stage != STAGE_IDLE && c->agree.kind == KIND_ADOPT;
}

/* The peer, as primary, tells a view; or asks, with TL_PROPOSE, to store the
 * one that will make it primary.
 */
void
view_told (struct tl_core *c, uint8_t type, uint8_t flags,
           const struct tl_uuid *uuid, const struct tl_view *view)
{
  bool handover = type == TL_HANDOVER, migrates = type == TL_MIGRATE;
  bool create = !migrates && (flags & TL_CREATE), member;

  if (create && (flags & TL_PROPOSE)) {
    create_asked (c, uuid, view);
    return;
  }

  if (c->agree.stage != STAGE_IDLE) {
    bool soon = c->agree.kind == KIND_ADOPT || c->agree.kind == KIND_PROVE ||
                c->agree.kind == KIND_DROP || c->agree.kind == KIND_SPOOL ||
                c->agree.kind == KIND_RESPOOL || c->agree.kind == KIND_PIN;

    if (c->agree.kind == KIND_PROVE && (flags & TL_PROPOSE) &&
        tl_view_equal (view, &c->record.view))
      return; /* asked once more: one answer does */
    if (!soon || c->told.waiting) {
      session_end (c, true, "received a view while another is being agreed");
      return;
    }
    c->told.waiting = true;
    c->told.type = type;
    c->told.flags = flags;
    c->told.uuid = *uuid;
    c->told.view = *view;
    if (!migrates)
      c->session_view = view->number;
    return;
  }
  if (migrates) {
    migrate_asked (c, flags, uuid, view);
    return; /* rule C3 applies instead */
  }
  if (c->role == TL_PRIMARY ||
      strcmp (view->primary, handover ? c->node : c->peer.node) != 0 ||
      !tl_view_has (view, c->peer.node) ||
      (!tl_uuid_zero (&c->record.uuid) &&
       !tl_uuid_equal (uuid, &c->record.uuid)) ||
      (create && (c->record.view.number != 0 || c->kept->data != TL_EMPTY))) {
    session_end (c, true, "received a view that cannot be ours");
    return;
  }
  c->session_view = view->number;
  if (tl_view_equal (view, &c->record.view) && (flags & TL_PROPOSE)) {
    agree_prove (c, false);
    return;
  }
  if (tl_view_equal (view, &c->record.view) && (flags & TL_AGAIN) &&
      !is_member (c)) {
    if (!c->resynced || c->kept->data != TL_COMPLETE ||
        !tl_view_has (view, c->node)) {
      session_end (c, true, "named as a member without having the data");
      return;
    }
    agree_adopt (c, uuid, view, true);
    c->agree.acknowledge = true;
    return;
  }
  if (tl_view_equal (view, &c->record.view)) {
    /* The peer acts as the primary that this view names. */
    c->peer.view = *view;
    c->record.peer_view = view->id;
    if (is_member (c))
      c->connected_view = view->id;
    c->peer.role = TL_PRIMARY;
    c->peer.data = TL_COMPLETE;
    switchover_over (c, TL_DONE, NULL);
    reply (c, WAIT_HANDOVER, TL_REFUSED, "node %s has become Primary",
           c->peer.node);
    send_view (c, TL_VIEW_ACK, 0, &c->record.uuid, view);
    if (c->phase != PHASE_TARGET)
      target_ready (c);
    return;
  }
  if (view->number <= c->record.view.number && c->kept->data == TL_COMPLETE) {
    session_end (c, true, "received a view that is older than ours");
    return;
  }
  if ((flags & TL_PROPOSE) && (is_member (c) || c->record.view.number == 0)) {
    session_end (c, true,
                 is_member (c) ? "asked to discard a complete copy"
                               : "asked to confirm without a record");
    return;
  }
  /* V4: a target becomes a member in the session of its resync only. */
  member = tl_view_has (view, c->node) &&
           (create || (c->kept->data == TL_COMPLETE && c->resynced) ||
            stays_member (c, view));
  agree_adopt (c, uuid, view, member);
  c->agree.acknowledge = true;
  c->agree.create = create;
  c->agree.propose = flags & TL_PROPOSE;
  target_removed (c);
}

/* A view came in while another was being stored. */
void
next_told (struct tl_core *c)
{
  if (!c->told.waiting || c->agree.stage != STAGE_IDLE)
    return;
  c->told.waiting = false;
  view_told (c, c->told.type, c->told.flags, &c->told.uuid, &c->told.view);
}

void
adopted_stored (struct tl_core *c)
{
  if (c->agree.create) {
    make_blank (c, TL_COMPLETE);
    c->kept->map_incarnation = c->peer.incarnation;
  }
  if (is_member (c))
    c->connected_view = c->record.view.id; /* who told it had it */
  /* Only a handover makes another node agree a view with this one as primary.
   */
  if (c->role != TL_PRIMARY)
    c->handed_over = is_member (c) && c->record.view.n_members == 2 &&
                     strcmp (c->record.view.primary, c->node) == 0;
  if (c->phase == PHASE_NONE) {
    /* Found at the arbiter: the child of our own view that names us. */
    if (is_member (c) && strcmp (c->record.view.primary, c->node) == 0 &&
        (!c->demoted || c->command.wait == WAIT_HANDOVER))
      become_primary (c);
    reply (c, WAIT_HANDOVER, c->role == TL_PRIMARY ? TL_DONE : TL_FAILED,
           "%s in view %" PRIu64, tl_role_name (c->role),
           c->record.view.number);
    return;
  }
  if (c->agree.acknowledge) {
    c->record.peer_view = c->record.view.id;
    send_view (c, TL_VIEW_ACK, 0, &c->record.uuid, &c->record.view);
    if (strcmp (c->record.view.primary, c->peer.node) == 0) {
      if (c->agree.propose)
        return; /* the peer stores it too, and ends the session */
      c->peer.role = TL_PRIMARY;
      c->peer.data = TL_COMPLETE;
      if (c->phase != PHASE_TARGET)
        target_ready (c);
    } else if (is_member (c) && strcmp (c->record.view.primary, c->node) == 0) {
      /* Handed over: the peer has stored this and stepped down. */
      c->peer.view = c->record.view;
      c->peer.member = 1;
      c->peer.role = TL_SECONDARY;
      c->peer_member = c->peer_stored = true;
      reply (c, WAIT_HANDOVER, TL_DONE, "Primary in view %" PRIu64,
             c->record.view.number);
      become_primary (c);
    }
    return;
  }
  /* The view that the peer's hello told. */
  if (c->phase == PHASE_TARGET_WAIT)
    target_ready (c);
  else if (has_waived_view (c))
    session_end (c, true, "node %s is not a member of view %" PRIu64, c->node,
                 c->record.view.number); /* the next hello can say so */
  else
    meet (c);
}
