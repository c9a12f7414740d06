/* One core, and a peer that says anything that is well formed.  The checks are
 * those of unit/volume/core/strange: what the core does is within the volume,
 * what it says and stores is well formed, rules K1 to K3 hold, and every client
 * and operator gets an answer.
 *
 * Input: `enum how` 1, then events: `enum what` 1, and what that reads.
 */
#include "fuzz.h"

#include "unit/volume/core/strange/strange.h"

#include <stdarg.h>
#include <stdio.h>

#define EVENTS 400

enum how {
  ARBITER = 1,
  AUTOMATIC = 2,
  PRIMARY = 4,
  EMPTY = 8,
  NEW = 16,
  PINNED = 32,
  PLAIN = 64
};

enum what {
  CONNECT,
  CLOSE,
  FRAME,
  ANSWER, /* as the protocol has it */
  SPEAK,  /* the same */
  REQUEST,
  COMMAND,
  OUTSIDE, /* state file and arbiter answer */
  REFUSED,
  TURN, /* to another connection */
  WAIT,
  WHATS
};

struct life life;
static struct conn *conn; /* that the peer speaks on */
static uint32_t ids;

/* ---- In the place of Check, which works only under its own main ---- */

void
_mark_point (const char *file, int line)
{
}

void
_ck_assert_failed (const char *file, int line, const char *expression,
                   const char *message, ...)
{
  char text[512] = "";
  va_list arguments;

  va_start (arguments, message);
  if (message != NULL)
    vsnprintf (text, sizeof text, message, arguments);
  va_end (arguments);
  fuzz_fail ("%s:%d: %s", file, line, message != NULL ? text : expression);
}

/* ---- Events ---- */

static void
closes (void)
{
  uint32_t id = conn->id;

  conn->id = 0;
  if (id)
    happens ((struct tl_event){.type = TL_EV_CLOSED, .closed = {id, "reset"}});
}

static void
connects (unsigned number)
{
  bool dialled = number & 1 && life.dialling;

  conn = &life.conns[++ids % CONNS];
  closes ();
  *conn = (struct conn){
      .id = ids, .dialled = dialled, .proof = proof_of (number >> 1)};
  life.dialling &= !dialled;
  happens ((struct tl_event){.type = TL_EV_CONNECTED,
                             .connected = {ids, dialled, conn->proof}});
}

/* Session, view and sequence are given as how far they are from the present. */
static void
says (struct tl_reader *in)
{
  struct tl_event event = {.type = TL_EV_FRAME};
  unsigned char header[TL_FRAME_SIZE], *payload;
  struct tl_frame frame = {0};
  struct tl_status status;
  struct tl_reader bytes;

  tl_core_status (life.lone.core, life.lone.now, &status);
  frame.type = (uint8_t)tl_get (in, 1);
  frame.flags = (uint8_t)tl_get (in, 1);
  frame.session = conn->session + tl_get (in, 1);
  frame.view = status.view.number + (int8_t)tl_get (in, 1);
  frame.sequence = conn->sequence += (int8_t)tl_get (in, 1);
  frame.offset = tl_get (in, 4);
  frame.length = (uint32_t)tl_get (in, 4);
  bytes = fuzz_part (in, tl_get (in, 2));
  frame.payload = (uint32_t)bytes.left;
  frame.checksum = tl_payload_checksum (bytes.at, bytes.left);
  tl_frame_encode (&frame, header);
  if (!conn->id || tl_frame_decode (&frame, header, life.lone.config.size))
    return;
  payload = malloc (bytes.left); /* so that its end is guarded */
  HOLDS (payload);
  memcpy (payload, bytes.at, bytes.left);
  event.frame.id = conn->id;
  event.frame.proof = conn->proof;
  event.frame.frame = &frame;
  event.frame.payload = payload;
  happens (event);
  free (payload);
}

static void
asks (unsigned number)
{
  struct client *client = &life.clients[number];
  struct tl_request *request = &client->request;

  if (client->waits)
    return;
  client->waits = true;
  *request = (struct tl_request){.op = number % (TL_OP_FLUSH + 1),
                                 .offset = number * 1024,
                                 .length = TL_BLOCK,
                                 .epoch = tl_core_epoch (life.lone.core)};
  if (request->op == TL_OP_WRITE)
    tl_map_set (&life.lone.allocated, tl_block_first (request->offset),
                tl_block_count (request->offset, request->length));
  happens ((struct tl_event){.type = TL_EV_REQUEST, .request = request});
}

static void
operates (unsigned number)
{
  struct tl_operation command = {.command = number % (TL_CMD_VERIFY + 1),
                                 .flags = number / (TL_CMD_VERIFY + 1),
                                 .token = 1 + number % 63,
                                 .uuid = life.lone.record.uuid};

  if (life.commands >> command.token & 1)
    return;
  life.commands |= UINT64_C (1) << command.token;
  happens ((struct tl_event){.type = TL_EV_COMMAND, .command = command});
}

static void
outside (enum tl_answer result)
{
  struct tl_event event = {.type = TL_EV_STORED,
                           .stored = {result == TL_ANSWER_DONE, "no space"}};

  if (life.storing) {
    life.storing = false;
    happens (event);
  } else if (life.asking) {
    life.asking = false;
    event = (struct tl_event){.type = TL_EV_ANSWER,
                              .answer = {.result = result,
                                         .uuid = life.lone.record.uuid,
                                         .view = some_view (),
                                         .reason = "no answer"}};
    event.answer.known =
        event.answer.view.number > 0 && tl_view_valid (&event.answer.view);
    happens (event);
  }
}

static void
next (struct tl_reader *in)
{
  switch (tl_get (in, 1) % WHATS) {
  case CONNECT:
    connects ((unsigned)tl_get (in, 1));
    break;
  case CLOSE:
    closes ();
    break;
  case FRAME:
    says (in);
    break;
  case ANSWER:
    peer_answers ();
    break;
  case SPEAK:
    if (conn->id)
      peer_speaks (conn);
    break;
  case REQUEST:
    asks ((unsigned)tl_get (in, 1));
    break;
  case COMMAND:
    operates ((unsigned)tl_get (in, 1));
    break;
  case OUTSIDE:
    outside (tl_get (in, 1) % (TL_ANSWER_UNKNOWN + 1));
    break;
  case REFUSED:
    refuses ((unsigned)tl_get (in, 1));
    break;
  case TURN:
    conn = &life.conns[tl_get (in, 1) % CONNS];
    break;
  default:
    life.lone.now += tl_get (in, 1) * 10000;
    happens ((struct tl_event){.type = TL_EV_BATCH_END});
    break;
  }
}

static void
set_up (unsigned how)
{
  struct lone *l = &life.lone;

  memset (&life, 0, sizeof life);
  rng_seed (&life.rng, how);
  conn = life.conns;
  ids = 0;
  lone_init (l);
  l->hello.arbiter = l->config.arbiter = how & ARBITER;
  l->config.auto_promote = how & ARBITER && how & AUTOMATIC;
  if (how & (ARBITER | AUTOMATIC))
    l->config.policy = how & ARBITER ? TL_POLICY_ARBITER : TL_POLICY_CONTINUE;
  if (how & (EMPTY | NEW))
    l->kept.data = TL_EMPTY;
  if (how & PRIMARY) {
    strcpy (l->record.view.primary, "a");
    l->hello.view = l->record.view;
    l->hello.role = TL_SECONDARY;
  }
  if (how & PINNED)
    strcpy (l->record.pin.key, PEER_KEY);
  else
    l->record.pin.plain = how & PLAIN;
  l->core = tl_core_new (&l->config, how & NEW ? NULL : &l->record);
  HOLDS (l->core);
}

void
fuzz_one (struct tl_reader *in)
{
  set_up ((unsigned)tl_get (in, 1));
  happens ((struct tl_event){.type = TL_EV_START});
  for (unsigned i = 0; i < EVENTS && in->left; i++)
    next (in);
  happens ((struct tl_event){.type = TL_EV_STOP});
  for (unsigned i = 0; i < REQUESTS; i++)
    HOLDS (!life.clients[i].waits);
  HOLDS (life.commands == 0);
  lone_free (&life.lone);
}

/* ---- Seeds ---- */

/* A frame, and all that follows from it. */
static void
seed_frame (unsigned type, const void *payload, size_t length)
{
  static const unsigned char then[] = {ANSWER, OUTSIDE, 0,       SPEAK,
                                       SPEAK,  ANSWER,  REQUEST, TL_OP_WRITE,
                                       WAIT,   1,       ANSWER};

  seed_number (FRAME, 1);
  seed_number (type, 1);
  seed_number (0, 3);
  seed_number (type == TL_WRITE, 1);
  seed_number (0, 4);
  seed_number (type == TL_WRITE ? length : 0, 4);
  seed_number (length, 2);
  seed_bytes (payload, length);
  seed_bytes (then, sizeof then);
}

static void
seed_event (enum what what, unsigned number)
{
  seed_number (what, 1);
  seed_number (number, 1);
}

static void
seed_hello (void)
{
  unsigned char bytes[TL_SMALL_MAX];
  size_t length = tl_hello_encode (&life.lone.hello, bytes);

  seed_event (FRAME, TL_HELLO);
  seed_number (0, 8);
  seed_number (0, 4);
  seed_number (length, 2);
  seed_bytes (bytes, length);
}

/* The node's call is taken with proof number FIRST, whose hello comes before
 * the peer's, during the write of its pin, or afterwards.  Then the peer is
 * forgotten for a stranger.
 */
static void
seed_pin (unsigned how, unsigned first, unsigned when)
{
  enum tl_answer result = how & PRIMARY ? TL_ANSWER_UNKNOWN : TL_ANSWER_DONE;

  set_up (how);
  seed_number (how, 1);
  seed_event (CONNECT, first << 1 | 1);
  if (when == 0)
    seed_hello ();
  seed_event (CONNECT, 1 << 1);
  seed_hello ();
  seed_event (TURN, 1);
  if (when == 1)
    seed_hello ();
  seed_event (OUTSIDE, result);
  seed_hello ();
  seed_number (ANSWER, 1);
  seed_number (CLOSE, 1);
  seed_event (REFUSED, 0);
  seed_event (COMMAND, TL_CMD_FORGET_PEER);
  seed_event (OUTSIDE, result);
  seed_event (CONNECT, 2 << 1);
  seed_hello ();
  seed_event (OUTSIDE, TL_ANSWER_DONE);
  seed_event (CONNECT, 3 << 1);
  seed_end ();
  lone_free (&life.lone);
}

void
fuzz_seeds (void)
{
  unsigned char bytes[TL_SMALL_MAX];
  struct lone *l = &life.lone;

  for (unsigned how = 0; how <= (NEW | ARBITER); how++) {
    struct tl_view view = seed_view (2);

    set_up (how);
    seed_number (how, 1);
    seed_number (CONNECT, 1);
    seed_number (0, 1);
    seed_frame (TL_HELLO, bytes, tl_hello_encode (&l->hello, bytes));
    if (how & PRIMARY)
      seed_frame (TL_BITMAP, bytes,
                  tl_runs_encode (&(struct tl_run){1, 2}, 1, bytes));
    else
      seed_frame (TL_WRITE, "content", 7);
    seed_number (COMMAND, 1);
    seed_number (how, 1);
    seed_frame (TL_VIEW, bytes, tl_view_encode (&l->hello.uuid, &view, bytes));
    seed_frame (TL_BYE, "why", 3);
    seed_end ();
    lone_free (l);
  }
  for (unsigned i = 0; i < 9; i++)
    seed_pin (PLAIN, 1 + i / 3, i % 3);
  seed_pin (PRIMARY, 1, 1);
  seed_pin (PRIMARY | PINNED, 1, 0);
  seed_pin (NEW, 2, 2);
}
