#include "lib/byte.h"
#include "node/shared.h"

/* Places in a header: see frame.c. */
#define TYPE 4
#define FLAGS 5
#define PAYLOAD 44
#define SUM 56

/* Would a payload of LENGTH bytes neither wait nor be compressed? */
static bool
sends_at_once (const struct tl_conn *conn, uint32_t length)
{
  return !conn->head && !conn->sending &&
         !(conn->compresses &&
           tl_payoff_likely (&conn->payoff, &conn->meter, length));
}

void
tl_ahead_send (struct tl_node *node, struct tl_call *call, uint32_t length)
{
  struct tl_frame frame = {.type = TL_WRITE_AHEAD};
  struct tl_conn *conn;

  frame.payload = tl_without_padding (call->payload, length);
  frame.checksum = tl_payload_checksum (call->payload, frame.payload);
  tl_lock (node);
  conn = tl_conn_session (node);
  if (conn && conn->joins && !node->waiting &&
      sends_at_once (conn, call->length)) {
    frame.session = conn->session_id;
    tl_queue_add (node, conn, &frame, NULL, call->payload);
    conn->sent_ahead = (uintptr_t)call->payload;
    call->ahead = frame.payload;
  }
  tl_send_and_unlock (node);
}

uint32_t
tl_ahead_omit (const struct tl_conn *conn, const struct tl_call *call,
               struct tl_frame *frame)
{
  /* The address alone could be that of an abandoned write. */
  if (!call->ahead || conn->sent_ahead != (uintptr_t)call->payload ||
      call->ahead > frame->payload)
    return 0;
  frame->flags |= TL_REST;
  frame->payload -= call->ahead;
  return call->ahead;
}

bool
tl_ahead_is_rest (const unsigned char *header)
{
  return header[TYPE] == TL_WRITE && (header[FLAGS] & TL_REST);
}

static uint64_t
get (const unsigned char *at, unsigned bytes)
{
  struct tl_reader in = {.at = at, .left = bytes};

  return tl_get (&in, bytes);
}

/* The header changes places with the bytes before it.  A bad header stays as it
 * is, and the reader refuses it.
 */
void
tl_ahead_join (struct tl_conn *conn)
{
  unsigned char header[TL_FRAME_SIZE], *at = header + PAYLOAD;
  uint32_t ahead = conn->came_ahead;
  uint64_t payload;

  memcpy (header, conn->buffer + conn->begin, sizeof header);
  payload = get (header + PAYLOAD, 4) + ahead;
  conn->came_ahead = 0;
  if (!tl_ahead_is_rest (header) || (header[FLAGS] & TL_COMPRESSED) ||
      payload > TL_PAYLOAD_MAX ||
      get (header + SUM, 8) != tl_payload_checksum (header, SUM)) {
    conn->sum.done = 0;
    return;
  }
  header[FLAGS] ^= TL_REST;
  tl_put (&at, payload, 4);
  at = header + SUM;
  tl_put (&at, tl_payload_checksum (header, SUM), 8);
  conn->begin -= ahead;
  at = conn->buffer + conn->begin;
  memmove (at + sizeof header, at, ahead);
  memcpy (at, header, sizeof header);
}
