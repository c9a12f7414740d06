#include "strange.h"

#include <check.h>
#include <errno.h>
#include <string.h>

static struct conn *
find (uint32_t id)
{
  for (unsigned i = 0; i < CONNS; i++)
    if (id != 0 && life.conns[i].id == id)
      return &life.conns[i];
  return NULL;
}

struct tl_proof
proof_of (unsigned number)
{
  static const struct tl_proof proofs[] = {
      {0}, {.key = PEER_KEY}, {.key = OTHER_KEY}, {.plain = true}};

  return proofs[number % 4];
}

void
refuses (unsigned number)
{
  happens ((struct tl_event){
      .type = TL_EV_REFUSED,
      .refused = {number & 1 ? PEER_KEY : OTHER_KEY, number & 2}});
}

/* Without tl_pin_admits, which is under test. */
static bool
is_entitled (const struct tl_proof *proof)
{
  if (proof->key != NULL && life.pin.key[0] != '\0')
    return strcmp (proof->key, life.pin.key) == 0;
  return !proof->plain || life.pin.plain;
}

static void
check_range (uint64_t offset, uint64_t length)
{
  uint64_t size = life.lone.config.size;

  ck_assert (offset <= size && length <= size - offset);
}

static void
check_small (const struct tl_frame *frame, const void *payload)
{
  struct tl_run runs[TL_RUNS_MAX];
  struct tl_hello hello;
  struct tl_uuid uuid;
  struct tl_view view;
  unsigned n;
  int bad = 0;

  switch (frame->type) {
  case TL_HELLO:
    bad = tl_hello_decode (&hello, payload, frame->payload);
    break;
  case TL_VIEW:
  case TL_VIEW_ACK:
  case TL_HANDOVER:
    bad = tl_view_decode (&uuid, &view, payload, frame->payload);
    break;
  case TL_BITMAP:
  case TL_VERIFIED:
    bad = tl_runs_decode (runs, &n, LONE_BLOCKS, payload, frame->payload);
    break;
  default:
    break;
  }
  ck_assert_msg (!bad, "malformed %s", tl_frame_name (frame->type));
}

static void
sends (const struct tl_action *action)
{
  struct conn *conn = find (action->conn);
  struct said *said = &life.said[below (SAID)];
  unsigned char header[TL_FRAME_SIZE];
  struct tl_frame frame;
  const char *bad;

  tl_frame_encode (&action->frame, header);
  bad = tl_frame_decode (&frame, header, life.lone.config.size);
  ck_assert_msg (!bad, "%s: %s", tl_frame_name (action->frame.type), bad);
  switch (action->payload) {
  case TL_PAYLOAD_NONE:
    ck_assert_uint_eq (frame.payload, 0);
    break;
  case TL_PAYLOAD_REQUEST:
    ck_assert_uint_eq (frame.payload, action->request->length);
    break;
  case TL_PAYLOAD_STORE:
    ck_assert_uint_eq (frame.payload, frame.length);
    break;
  case TL_PAYLOAD_SMALL:
    check_small (&frame, action->small);
    break;
  }
  if (conn == NULL)
    return;
  ck_assert_msg (is_entitled (&conn->proof), "K1: a stranger gets %s",
                 tl_frame_name (frame.type));
  ck_assert_msg (frame.session == 0 || !conn->proof.key || life.pin.key[0],
                 "K2: a session begins before the pin is stored");
  conn->ready |= frame.type == TL_BITMAP;
  said->conn = conn;
  said->id = conn->id;
  said->frame = frame;
  if (action->payload == TL_PAYLOAD_SMALL)
    memcpy (said->payload, action->small, frame.payload);
}

static void
check_record (const struct tl_record *record)
{
  char why[256];

  ck_assert_msg (tl_record_check (record, "v", "a", life.lone.config.size, why,
                                  sizeof why),
                 "%s", why);
  ck_assert (tl_view_valid (&record->view));
  ck_assert (tl_view_valid (&record->proposal));
  ck_assert (record->view.number == 0 || !tl_uuid_zero (&record->uuid));
  ck_assert_msg (record->pin.plain == (life.pin.plain && !record->pin.key[0]),
                 "K3: only the first pin changes whether plain is admitted");
  ck_assert_msg (!record->pin.key[0] ||
                     is_entitled (&(struct tl_proof){.key = record->pin.key}),
                 "K1: another key replaces the pin");
  life.next_pin = record->pin;
}

static void
carry_out (const struct tl_action *action, const struct tl_event *event)
{
  switch (action->type) {
  case TL_DO_WRITE:
    ck_assert_int_eq (event->type, TL_EV_REQUEST);
    ck_assert_ptr_eq (event->request, action->request);
    break;
  case TL_DO_READ:
    check_range (action->request->offset, action->request->length);
    break;
  case TL_DO_ZERO:
    check_range (action->offset, action->length);
    break;
  case TL_DO_APPLY:
    check_range (action->offset, action->length);
    ck_assert_int_eq (event->type, TL_EV_FRAME);
    if (event->frame.frame->type == TL_WRITE &&
        (event->frame.frame->flags & TL_PADDED))
      ck_assert_uint_le (event->frame.frame->payload, action->length);
    else
      ck_assert_uint_eq (event->frame.frame->payload, action->length);
    break;
  case TL_DO_CLEAR:
    tl_map_clear (&life.lone.allocated, 0, LONE_BLOCKS);
    break;
  case TL_DO_SEND:
    sends (action);
    break;
  case TL_DO_CLOSE: {
    struct conn *conn = find (action->conn);

    if (conn != NULL)
      conn->id = 0;
    break;
  }
  case TL_DO_DIAL:
    ck_assert (!life.dialling);
    life.dialling = true;
    break;
  case TL_DO_STORE:
    ck_assert (!life.storing);
    life.storing = true;
    check_record (tl_core_pending (life.lone.core));
    break;
  case TL_DO_ASK:
    ck_assert (!life.asking);
    life.asking = true;
    life.asked = action->after;
    ck_assert (action->after.number > 0 && tl_view_valid (&action->after));
    break;
  case TL_DO_SPOOL:
    ck_assert (life.lone.config.spool && !life.spooling);
    life.spooling = true;
    break;
  case TL_DO_RELOAD:
    ck_abort_msg ("nobody has asked for a reload");
    break;
  case TL_DO_ARBITRATE:
    ck_assert (action->other); /* the peer has changed its arbiter */
    break;
  case TL_DO_REPLY:
    ck_assert (action->token < 64 && life.commands >> action->token & 1);
    life.commands &= ~(UINT64_C (1) << action->token);
    break;
  case TL_DO_LOG:
    for (const char *at = action->text; *at; at++)
      ck_assert_msg (*at >= ' ' && *at <= '~', "log: «%s»", action->text);
    break;
  }
}

static void
step (struct tl_event *event)
{
  struct lone *l = &life.lone;
  struct tl_request *next;

  if (event->type == TL_EV_START)
    life.pin = *tl_core_pin (l->core);
  if (event->type == TL_EV_STORED && event->stored.ok)
    life.pin = life.next_pin;
  event->now = l->now;
  event->random = rng_next (&life.rng) | 1;
  tl_core_step (l->core, event, &l->update);
  for (unsigned i = 0; i < l->update.n; i++)
    carry_out (&l->update.actions[i], event);
  if (event->type == TL_EV_CONNECTED && !is_entitled (&event->connected.proof))
    ck_assert_msg (!find (event->connected.id), "K1: a stranger stays");
  if (event->type == TL_EV_FRAME && !is_entitled (&event->frame.proof))
    ck_assert_msg (!find (event->frame.id), "K1: a stranger is heard");
  for (struct tl_request *r = l->update.done; r != NULL; r = next) {
    struct client *client = (struct client *)r;

    next = r->next;
    ck_assert (client->waits);
    ck_assert (r->error == 0 || r->error == EIO || r->error == ESHUTDOWN);
    client->waits = false;
  }
}

void
happens (struct tl_event event)
{
  struct tl_event time = {.type = TL_EV_TIME};

  step (&event);
  for (unsigned i = 0; life.lone.update.wake <= life.lone.now; i++) {
    ck_assert_msg (i < 10000, "it never comes to rest");
    step (&time);
  }
}
