/* Clients that speak NBD.  Each has many requests under way, and some go in the
 * middle of them: with a word, without one, or with half a request sent.
 */
#include "threads.h"
#include "lib/byte.h"
#include "wire.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define MOST 32u /* requests under way */

struct request {
  uint64_t cookie; /* 0: free */
  uint16_t type;
  uint64_t start;
  struct op op;  /* of a read or a write */
  size_t number; /* in the history */
  unsigned char message[TL_NBD_REQUEST_SIZE + SIZE];
};

struct session {
  struct client *client;
  struct slot *slot;
  int fd;
  bool structured; /* replies */
  bool failed;     /* a request did */
  unsigned depth, under_way;
  unsigned large; /* so many reads of the whole volume are next */
  uint64_t cookies;
  struct request requests[MOST];
};

/* ---- Requests ---- */

/* The watch looks at the oldest one. */
static void
tell_watch (struct session *session)
{
  uint64_t since = 0;

  for (unsigned i = 0; i < MOST; i++) {
    const struct request *request = &session->requests[i];

    if (request->cookie && (!since || request->start < since))
      since = request->start;
  }
  atomic_store (&session->client->since, since);
}

/* Write down what REQUEST asks for.  The length of the message. */
static size_t
compose (const struct session *session, struct request *request)
{
  const struct op *op = &request->op;
  unsigned char *at = request->message;
  uint32_t length = op->count * SECTOR;
  uint16_t flags = 0;

  if (request->type == TL_NBD_CMD_WRITE_ZEROES && op->count % 2)
    flags = TL_NBD_CMD_FLAG_NO_HOLE;
  else if (request->type == TL_NBD_CMD_READ && session->structured)
    flags = TL_NBD_CMD_FLAG_DF;
  tl_put (&at, TL_NBD_REQUEST_MAGIC, 4);
  tl_put (&at, flags, 2);
  tl_put (&at, request->type, 2);
  tl_put (&at, request->cookie, 8);
  tl_put (&at, (uint64_t)op->first * SECTOR, 8);
  tl_put (&at, length, 4);
  return TL_NBD_REQUEST_SIZE + (request->type == TL_NBD_CMD_WRITE ? length : 0);
}

static void
choose (struct session *session, struct request *request)
{
  static const uint16_t types[] = {[OP_READ] = TL_NBD_CMD_READ,
                                   [OP_WRITE] = TL_NBD_CMD_WRITE,
                                   [OP_ZERO] = TL_NBD_CMD_WRITE_ZEROES};
  struct client *client = session->client;
  struct op *op = &request->op;

  if (session->large) {
    session->large--;
    *op = (struct op){.kind = OP_READ, .count = SECTORS};
  } else if (!client_choose (client, op,
                             request->message + TL_NBD_REQUEST_SIZE)) {
    bool extents = session->structured && rng_percent (&client->rng, 50);

    *op = (struct op){.count = extents ? SECTORS : 0};
    request->type = extents ? TL_NBD_CMD_BLOCK_STATUS : TL_NBD_CMD_FLUSH;
    return;
  }
  request->type = types[op->kind];
}

static bool
is_recorded (const struct request *request)
{
  return request->type != TL_NBD_CMD_FLUSH &&
         request->type != TL_NBD_CMD_BLOCK_STATUS;
}

/* Send another request, at times in two parts. */
static bool
ask (struct session *session)
{
  struct client *client = session->client;
  struct request *request = session->requests;
  size_t length, part = 0;

  while (request->cookie)
    request++;
  choose (session, request);
  request->cookie = ++session->cookies;
  request->start = request->op.start = now_us ();
  if (is_recorded (request))
    request->number = history_begin (&client->history, &request->op);
  session->under_way++;
  tell_watch (session);
  length = compose (session, request);
  if (rng_percent (&client->rng, 2)) {
    part = rng_below (&client->rng, length);
    if (!wire_put (session->fd, request->message, part))
      return false;
    pause_ms (1);
  }
  return wire_put (session->fd, request->message + part, length - part);
}

/* REQUEST has ended, well or not. */
static void
end (struct session *session, struct request *request, bool ok)
{
  if (is_recorded (request))
    history_end (&session->client->history, request->number, now_us (), ok,
                 request->message + TL_NBD_REQUEST_SIZE);
  /* A lone client's writes take effect in the order in which it sent them. */
  if (request->type == TL_NBD_CMD_WRITE)
    session->client->history.ops[request->number].ordered =
        before_long_stall_ends (session->client->test);
  request->cookie = 0;
  session->under_way--;
  tell_watch (session);
}

/* ---- Answers ---- */

static void
walk (const struct session *session, const struct request *request,
      uint32_t length)
{
  struct walk walk = {.client = session->client, .start = request->start};
  struct tl_reader reader = {.at = request->message + TL_NBD_REQUEST_SIZE,
                             .left = length};

  while (reader.left > 0) {
    uint64_t run = tl_get (&reader, 4);

    walk_extent (&walk, walk.next, run, !tl_get (&reader, 4));
  }
  walk_end (&walk);
}

/* Take the data of ANSWER, if it has some, and end its request. */
static bool
finish (struct session *session, const struct answer *answer)
{
  struct request *request = session->requests, *after = request + MOST;
  bool reads, extents;
  uint32_t length;

  while (request < after && request->cookie != answer->cookie)
    request++;
  if (answer->strange || !answer->cookie || request == after) {
    violation (session->client->test, "an answer to what nobody asked");
    return false;
  }
  reads = request->type == TL_NBD_CMD_READ;
  extents = request->type == TL_NBD_CMD_BLOCK_STATUS;
  length = answer->error ? 0 : reads ? request->op.count * SECTOR : 0;
  if (extents)
    length = answer->length;
  if (answer->structured != (session->structured && (reads || extents)) ||
      (answer->structured && answer->length != length) || length > SIZE ||
      (answer->error && answer->error != TL_NBD_EIO &&
       answer->error != TL_NBD_ENOSPC && answer->error != TL_NBD_ESHUTDOWN)) {
    violation (session->client->test, "a wrong answer: error %u, %u bytes",
               answer->error, answer->length);
    return false;
  }
  if (!wire_get (session->fd, request->message + TL_NBD_REQUEST_SIZE, length))
    return false;
  if (extents && !answer->error)
    walk (session, request, length);
  session->failed |= answer->error != 0;
  end (session, request, !answer->error);
  return true;
}

/* ---- A visit ---- */

/* Go in the middle of a write: nothing of it may ever be read. */
static void
send_half (struct session *session)
{
  struct client *client = session->client;
  struct request half = {.type = TL_NBD_CMD_WRITE, .cookie = UINT64_MAX};
  size_t length;

  half.op.count = MOST_SECTORS;
  history_fill (half.message + TL_NBD_REQUEST_SIZE, UINT64_MAX - 1, 0,
                MOST_SECTORS);
  length = compose (session, &half);
  wire_put (session->fd, half.message, rng_below (&client->rng, length));
}

/* Say goodbye; what is under way is answered before the node hangs up. */
static bool
take_leave (struct session *session)
{
  struct request last = {.type = TL_NBD_CMD_DISC};
  struct answer answer;

  if (!wire_put (session->fd, last.message, compose (session, &last)))
    return false;
  if (rng_percent (&session->client->rng, 50))
    shutdown (session->fd, SHUT_WR);
  while (session->under_way)
    if (!wire_answer (session->fd, &answer) || !finish (session, &answer))
      return false;
  atomic_store (&session->client->since, now_us ());
  if (wire_get (session->fd, last.message, 1))
    violation (session->client->test, "an answer after the last one");
  return true;
}

/* T11: a node that has lost its role answers nothing, and its client must go.
 */
static bool
is_stranded (const struct session *session)
{
  bool stranded = false;

  while (!stranded &&
         poll (&(struct pollfd){session->fd, POLLIN, 0}, 1, 100) == 0) {
    struct tl_node *node = slot_enter (session->slot);
    struct tl_status status;

    if (!node)
      continue;
    tl_node_status (node, &status);
    stranded = status.role != TL_PRIMARY &&
               tl_node_withholds (node) == TL_WITHHELD_FOR_NOW;
    slot_leave (session->slot);
  }
  return stranded;
}

/* Send and take until it is time to go.  False: the node has hung up. */
static bool
work (struct session *session)
{
  struct client *client = session->client;
  struct answer answer;

  while (!session->failed && !atomic_load (&client->test->stop)) {
    if (client_may (client) && session->under_way < session->depth) {
      if (!ask (session))
        return false;
      if (rng_percent (&client->rng, 1))
        break;
      if (session->large == 1) /* let more answers pile up than are sent */
        pause_ms (5);
      else if (!session->large && rng_percent (&client->rng, 1))
        session->large = session->depth;
    } else if (!session->under_way) {
      pause_ms (1);
    } else if (is_stranded (session)) {
      return true;
    } else if (!wire_answer (session->fd, &answer) ||
               !finish (session, &answer)) {
      return false;
    }
  }
  if (!session->failed && rng_percent (&client->rng, 50)) {
    if (rng_percent (&client->rng, 50))
      send_half (session);
    return true;
  }
  return take_leave (session);
}

static void
serve (struct client *client, struct slot *slot, int fd, bool structured)
{
  struct session *session = calloc (1, sizeof *session);
  struct rng *rng = &client->rng;

  if (!session)
    abort ();
  session->client = client;
  session->slot = slot;
  session->fd = fd;
  session->structured = structured;
  session->depth =
      (unsigned)(rng_percent (rng, 50) ? rng_between (rng, 1, 4)
                                       : rng_between (rng, MOST / 2, MOST));
  if (client->test->bulk)
    session->depth = (unsigned)rng_between (rng, 2, 6);
  if (!work (session) && now_us () < client->test->calm_end)
    violation (client->test, "a node hangs up on a client");
  close (fd);
  for (unsigned i = 0; i < MOST; i++)
    if (session->requests[i].cookie)
      end (session, &session->requests[i], false);
  free (session);
}

void
nbd_visit (struct client *client, struct slot *slot)
{
  bool structured = rng_percent (&client->rng, 50);
  bool stay = !rng_percent (&client->rng, 5); /* else it dies at the door */
  uint64_t begin = now_us ();
  int fd;

  atomic_store (&client->since, begin);
  fd = slot_dial (slot->nbd);
  if (fd != -1 && wire_shake (fd, structured, stay)) {
    inside_since (slot, begin);
    atomic_store (&client->since, 0);
    serve (client, slot, fd, structured);
  } else if (fd != -1)
    close (fd);
  atomic_store (&client->since, 0);
}
