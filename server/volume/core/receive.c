/* A frame of the peer: does it belong to the session, and who takes it? */
#include "internal.h"

#include <inttypes.h>

void
frame_received (struct tl_core *c, const struct tl_event *event)
{
  const struct tl_frame *f = event->frame.frame;
  const void *payload = event->frame.payload;
  uint32_t id = event->frame.id;
  struct tl_uuid uuid;
  struct tl_view view;

  /* K1: the pin may be newer than this connection, but not than a session. */
  if (id != c->session &&
      !tl_pin_admits (&c->record.pin, &event->frame.proof)) {
    close_conn (c, id, NOT_PINNED);
    conn_ended (c, TL_WARNING, id, NOT_PINNED);
    return;
  }
  if (f->type == TL_HELLO) {
    conn_hello (c, id, f, payload, &event->frame.proof);
    return;
  }
  if (f->type == TL_BYE) {
    /* Only printable text reaches the log. */
    char why[200];
    bool in_session = c->phase != PHASE_NONE && id == c->session;
    size_t n = f->payload < sizeof why - 1 ? f->payload : sizeof why - 1;

    memcpy (why, payload, n);
    why[n] = '\0';
    for (size_t i = 0; i < n; i++)
      if (why[i] < ' ' || why[i] > '~')
        why[i] = '?';
    close_conn (c, id, "bye");
    c->peer_ended = false;
    /* If the cause is a fault, the peer has logged the warning. */
    conn_ended (c, TL_NOTICE, id, text (c, "the peer says: %s", why));
    c->peer_ended = strcmp (why, PROCESS_ENDS) == 0;
    if (in_session)
      c->peer_stopped = c->peer_ended;
    return;
  }
  if (f->type == TL_WELCOME) {
    conn_welcome (c, id, f, payload);
    return;
  }
  /* To drop it alone would leave a gap. */
  if (id == c->session && f->session != c->session_id)
    session_end (c, true, "frame of another session");
  if (id != c->session || c->phase == PHASE_NONE)
    return; /* of a connection or session that is over */
  if (f->type == TL_REPORT)
    return; /* it is the shell's, and no sign that the peer's core lives */
  c->heard = c->now;
  if (event->frame.no_room != NULL) {
    target_ack (c); /* what came before it is stored */
    session_end (c, true, "%s", event->frame.no_room);
    c->dial_at = c->now + BACKOFF_MAX; /* let the peer read why first */
    return;
  }

  switch (f->type) {
  case TL_WRITE:
  case TL_ZERO:
  case TL_SYNC_BEGIN:
  case TL_SYNC_CHUNK:
  case TL_SYNC_DONE:
  case TL_VERIFY:
    target_frame (c, f, payload);
    break;
  case TL_VERIFIED:
    verify_result (c, f, payload);
    break;
  case TL_ACK:
    source_ack (c, f->sequence, event->frame.came, f->offset);
    break;
  case TL_BITMAP:
    if (f->view == c->record.view.number)
      waive_confirm (c, f->flags & TL_GONE);
    source_bitmap (c, payload, f->payload);
    break;
  case TL_MIGRATE:
  case TL_HANDOVER:
    if (f->payload == 0 && f->type == TL_MIGRATE) {
      c->migrate.peer_wish = f->flags;
      break;
    }
    if (f->payload == 0) {
      handover_asked (c, false);
      break;
    }
    /* fall through */
  case TL_VIEW:
  case TL_VIEW_ACK:
    if (tl_view_decode (&uuid, &view, payload, f->payload) == -1)
      session_end (c, true, "malformed %s frame", tl_frame_name (f->type));
    else if (f->sequence != c->rx_sequence)
      session_end (c, true,
                   "%s frame after frame %" PRIu64 " where %" PRIu64
                   " was the last",
                   tl_frame_name (f->type), f->sequence, c->rx_sequence);
    else if (f->type == TL_VIEW_ACK)
      peer_stored_view (c, &view);
    else
      view_told (c, f->type, f->flags, &uuid, &view);
    break;
  case TL_SPOOL:
    spool_reported (c, f->flags);
    break;
  case TL_RECORD:
    sharing_told (c, payload, f->payload);
    break;
  case TL_PING:
    c->carried_data = c->carried_data || !c->resync.active;
    send_frame (c, TL_PONG, 0);
    break;
  default: /* pong: it was heard */
    c->presence.open = false;
    break;
  }
}
