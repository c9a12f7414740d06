#include "strange.h"

#include <string.h>

static struct tl_status
status (void)
{
  struct tl_status s;

  tl_core_status (life.lone.core, life.lone.now, &s);
  return s;
}

/* ---- Payloads ---- */

struct tl_view
some_view (void)
{
  struct tl_view view, last = status ().view;
  bool ours = percent (50);

  if (life.asked.number > 0 && percent (20))
    return life.asked;
  if (percent (70))
    return last;
  tl_view_next (&view, &last, rng_next (&life.rng) | 1, ours ? "a" : "b",
                percent (50) ? NULL
                : ours       ? "b"
                             : "a");
  if (percent (10))
    view.number += below (3);
  if (percent (10))
    view.parent = below (3);
  return view;
}

static size_t
some_hello (void *bytes)
{
  struct tl_hello hello = life.lone.hello;

  hello.view = some_view ();
  if (percent (10))
    hello.view = (struct tl_view){0};
  hello.role = percent (status ().role == TL_PRIMARY ? 10 : 40);
  hello.data = (uint8_t)(percent (70) ? TL_COMPLETE : below (3));
  hello.member = hello.data == TL_COMPLETE && percent (80);
  hello.incarnation = 1 + below (3);
  hello.arbiter = life.lone.config.arbiter;
  if (percent (30)) {
    hello.position = UINT64_MAX; /* never behind */
    hello.reads = percent (10);
    hello.restored = (struct tl_moment){.id = below (2),
                                        .view = below (3),
                                        .position = below (3),
                                        .closed = percent (50)};
  }
  hello.n_past = (unsigned)below (3);
  for (unsigned i = 0; i < hello.n_past; i++)
    hello.past[i] = (struct tl_past){.number = 1 + below (3), .id = 5};
  return tl_hello_encode (&hello, bytes);
}

static size_t
some_runs (void *bytes)
{
  struct tl_run runs[4];
  unsigned n = (unsigned)below (5);

  for (unsigned i = 0; i < n; i++) {
    runs[i].first = below (LONE_BLOCKS);
    runs[i].count = 1 + below (LONE_BLOCKS - runs[i].first);
  }
  return tl_runs_encode (runs, n, bytes);
}

/* The range and the payload of a frame of this type. */
static void
fill (struct tl_frame *frame, unsigned char *bytes)
{
  struct tl_view view;

  switch (frame->type) {
  case TL_HELLO:
  case TL_WELCOME:
    frame->payload = (uint32_t)some_hello (bytes);
    break;
  case TL_HANDOVER:
    if (percent (50))
      break;
    /* fall through */
  case TL_VIEW:
  case TL_VIEW_ACK:
    view = some_view ();
    frame->payload =
        (uint32_t)tl_view_encode (&life.lone.record.uuid, &view, bytes);
    break;
  case TL_BITMAP:
  case TL_VERIFIED:
    frame->payload = (uint32_t)some_runs (bytes);
    break;
  case TL_VERIFY:
    frame->length = (uint32_t)(1 + below (8)) * TL_BLOCK;
    frame->payload = frame->length / TL_BLOCK * 8;
    break;
  case TL_BYE:
    frame->payload = (uint32_t)below (300);
    for (unsigned i = 0; i < frame->payload; i++)
      bytes[i] = (unsigned char)below (256);
    break;
  case TL_SYNC_BEGIN:
    frame->flags = percent (50) ? TL_FULL : 0;
    break;
  case TL_SYNC_CHUNK:
    frame->flags = percent (50) ? TL_ZEROES : 0;
    /* fall through */
  case TL_WRITE:
  case TL_ZERO:
    frame->length = (uint32_t)below (TL_SMALL_MAX);
    if (frame->type != TL_ZERO && !frame->flags)
      frame->payload = frame->length;
    break;
  default:
    break;
  }
  if (frame->length > 0)
    frame->offset = below (LONE_BLOCKS - 8) * TL_BLOCK;
}

/* ---- Frames ---- */

static void
spoil (struct tl_frame *frame, unsigned char *bytes)
{
  static const uint64_t odd[] = {0, 1, 2, 5, UINT32_MAX, UINT64_MAX};
  uint64_t value = odd[below (sizeof odd / sizeof odd[0])];

  switch (below (7)) {
  case 0:
    frame->session = value;
    break;
  case 1:
    frame->view = value;
    break;
  case 2:
    frame->sequence = percent (50) ? value : frame->sequence + below (3) - 1;
    break;
  case 3:
    frame->offset = value;
    break;
  case 4:
    frame->flags = (uint8_t)below (256);
    break;
  case 5:
    frame->payload = (uint32_t)below (frame->payload + 1);
    break;
  case 6:
    if (frame->payload > 0)
      bytes[below (frame->payload)] = (unsigned char)below (256);
    break;
  }
}

/* What is not well formed does not get past the shell. */
static void
say (const struct conn *conn, struct tl_frame frame, unsigned char *bytes)
{
  struct tl_event event = {.type = TL_EV_FRAME};
  unsigned char header[TL_FRAME_SIZE];

  if (percent (life.errors))
    spoil (&frame, bytes);
  frame.checksum = tl_payload_checksum (bytes, frame.payload);
  tl_frame_encode (&frame, header);
  if (tl_frame_decode (&frame, header, life.lone.config.size) != NULL)
    return;
  event.frame.id = conn->id;
  event.frame.proof = conn->proof;
  event.frame.frame = &frame;
  event.frame.payload = bytes;
  happens (event);
}

static bool
in_order (uint8_t type)
{
  return type == TL_WRITE || type == TL_ZERO || type == TL_VERIFY ||
         (type >= TL_SYNC_BEGIN && type <= TL_SYNC_DONE);
}

void
peer_greets (struct conn *conn)
{
  struct tl_frame frame = {.type = TL_HELLO};
  unsigned char bytes[TL_SMALL_MAX];

  fill (&frame, bytes);
  say (conn, frame, bytes);
}

/* What the other role says at this point; now and then anything. */
static uint8_t
some_type (struct conn *conn)
{
  static const uint8_t target[] = {TL_PING, TL_PING, TL_PING, TL_HANDOVER};
  static const uint8_t source[] = {TL_WRITE,      TL_WRITE, TL_ZERO, TL_VERIFY,
                                   TL_SYNC_BEGIN, TL_VIEW,  TL_PING};
  static const uint8_t resync[] = {TL_WRITE,      TL_ZERO, TL_SYNC_CHUNK,
                                   TL_SYNC_CHUNK, TL_PING, TL_SYNC_DONE};
  struct tl_status s = status ();

  if (percent (life.errors))
    return (uint8_t)(1 + below (TL_LAST_FRAME));
  if (!conn->ready) {
    conn->ready = s.role == TL_PRIMARY && s.link != TL_LINK_CONNECTING;
    return conn->ready ? TL_BITMAP : TL_PING;
  }
  if (s.role == TL_PRIMARY)
    return target[below (sizeof target)];
  if (s.link == TL_LINK_SYNCTARGET)
    return resync[below (sizeof resync)];
  return s.disk == TL_DISK_EMPTY ? TL_SYNC_BEGIN
                                 : source[below (sizeof source)];
}

void
peer_speaks (struct conn *conn)
{
  struct tl_frame frame = {.type = some_type (conn),
                           .session = conn->session,
                           .view = status ().view.number};
  unsigned char bytes[TL_SMALL_MAX] = {0};

  fill (&frame, bytes);
  if (in_order (frame.type))
    conn->sequence++;
  frame.sequence = conn->sequence;
  say (conn, frame, bytes);
}

/* As the protocol has it. */
static void
answer (struct conn *conn, const struct tl_frame *to, unsigned char *payload)
{
  struct tl_frame frame = {.session = to->session, .view = to->view};
  uint32_t id = conn->id;

  switch (to->type) {
  case TL_HELLO:
    frame.type = TL_WELCOME;
    if (conn->dialled) {
      frame.type = TL_HELLO;
      frame.session = rng_next (&life.rng) | 1;
    }
    fill (&frame, payload);
    conn->session = frame.session;
    break;
  case TL_VIEW:
  case TL_HANDOVER:
    frame.type = to->payload > 0 ? TL_VIEW_ACK : TL_HANDOVER;
    frame.payload = to->payload;
    frame.sequence = conn->sequence;
    if (frame.payload == 0)
      fill (&frame, payload);
    break;
  case TL_PING:
    frame.type = TL_PONG;
    break;
  case TL_VERIFY:
    frame.type = TL_VERIFIED;
    frame.sequence = to->length / TL_BLOCK;
    fill (&frame, payload);
    say (conn, frame, payload);
    if (conn->id != id)
      return;
    frame.payload = 0;
    /* fall through */
  default:
    if (!in_order (to->type))
      return;
    frame.type = TL_ACK;
    if (conn->acked < to->sequence)
      conn->acked = to->sequence;
    frame.sequence = conn->acked;
    break;
  }
  say (conn, frame, payload);
}

bool
peer_answers (void)
{
  uint64_t first = below (SAID);

  for (unsigned i = 0; i < SAID; i++) {
    struct said *said = &life.said[(first + i) % SAID];
    struct conn *conn = said->conn;
    struct said copy;

    said->conn = NULL;
    if (conn == NULL || conn->id != said->id)
      continue;
    copy = *said; /* the core may say something else meanwhile */
    answer (conn, &copy.frame, copy.payload);
    return true;
  }
  return false;
}
