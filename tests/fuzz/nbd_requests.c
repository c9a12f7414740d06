/* The requests of an NBD client, through the reader of its socket.  Each is
 * refused or passed on, once: as it was sent, and within the volume.  No
 * payload is taken for a request, and all memory comes back.
 *
 * Input: `enum how` 1, bytes of a piece 2; then for each request its header,
 * and for a write length 1 and bytes of a pattern that fills the payload.  The
 * cookie is replaced by the place of the request in the stream.
 */
#include "fuzz.h"

#include "node/nbd/client.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#define SIZE (UINT64_C (1) << 30) /* of the volume */
#define STREAM (3 * TL_NBD_INPUT) /* the client ends after so many bytes */
#define COOKIE 8                  /* its place in a header */

enum how { STRUCTURED = 1, ALLOCATION = 2, NO_MEMORY = 4 };

struct header {
  uint64_t magic, flags, type, cookie, offset, length;
};

static struct tl_node node = {.config = {.size = SIZE}};
static unsigned how;
static unsigned char stream[STREAM];
static bool open_at[STREAM]; /* a request begins there, and has not ended */
static unsigned owed;        /* how many of them were sent whole */

struct tl_nbd_request *__real_tl_nbd_take (struct tl_nbd_client *client,
                                           uint32_t length);

struct tl_nbd_request *
__wrap_tl_nbd_take (struct tl_nbd_client *client, uint32_t length)
{
  HOLDS (length <= TL_NBD_LONGEST && client->held < TL_NBD_LONGEST);
  return length && how & NO_MEMORY ? NULL : __real_tl_nbd_take (client, length);
}

static struct header
header_at (size_t place)
{
  struct tl_reader in = {.at = stream + place, .left = TL_NBD_REQUEST_SIZE};
  struct header h;

  h.magic = tl_get (&in, 4);
  h.flags = tl_get (&in, 2);
  h.type = tl_get (&in, 2);
  h.cookie = tl_get (&in, 8);
  h.offset = tl_get (&in, 8);
  h.length = tl_get (&in, 4);
  return h;
}

static bool
is_whole (const struct header *h)
{
  return h->type != TL_NBD_CMD_WRITE ||
         h->cookie + TL_NBD_REQUEST_SIZE + h->length <= STREAM;
}

/* Make the stream: its length.  *STAYS: the client need not go for it. */
static size_t
make (struct tl_reader *in, bool *stays)
{
  size_t length = 0, payload;
  bool listens = true;

  *stays = true;
  while (in->left && length + TL_NBD_REQUEST_SIZE <= STREAM) {
    unsigned char *at = stream + length + COOKIE;
    struct header h;

    fuzz_copy (in, stream + length, TL_NBD_REQUEST_SIZE);
    tl_put (&at, length, 8);
    h = header_at (length);
    *stays &= !listens || h.magic == TL_NBD_REQUEST_MAGIC;
    listens &= *stays && h.type != TL_NBD_CMD_DISC;
    open_at[length] = listens;
    owed += listens && is_whole (&h);
    length += TL_NBD_REQUEST_SIZE;
    if (h.type != TL_NBD_CMD_WRITE)
      continue;
    payload = is_whole (&h) ? h.length : STREAM - length;
    fuzz_repeat (fuzz_part (in, tl_get (in, 1)), stream + length, payload);
    length += payload;
  }
  return length;
}

/* REQUEST has come out: what was sent. */
static struct header
settle (const struct tl_nbd_request *request)
{
  struct header h;

  HOLDS (request->cookie < STREAM && open_at[request->cookie]);
  open_at[request->cookie] = false;
  h = header_at (request->cookie);
  HOLDS (request->type == h.type && request->flags == h.flags);
  owed -= is_whole (&h);
  return h;
}

static void
check_call (const struct tl_nbd_request *request)
{
  const struct tl_call *call = &request->call;
  struct header h = settle (request);

  HOLDS (!request->error && is_whole (&h));
  HOLDS ((call->op == TL_OP_FLUSH) == (h.type == TL_NBD_CMD_FLUSH));
  HOLDS ((call->op == TL_OP_WRITE) == (h.type == TL_NBD_CMD_WRITE));
  HOLDS ((call->op == TL_OP_ZERO) ==
         (h.type == TL_NBD_CMD_TRIM || h.type == TL_NBD_CMD_WRITE_ZEROES));
  if (call->op == TL_OP_FLUSH)
    return;
  HOLDS (call->offset == h.offset && call->length == h.length);
  HOLDS (h.length > 0 && (__uint128_t)h.offset + h.length <= SIZE);
  if (h.type == TL_NBD_CMD_WRITE)
    HOLDS (memcmp (call->payload, stream + h.cookie + TL_NBD_REQUEST_SIZE,
                   h.length) == 0);
  if (h.type == TL_NBD_CMD_READ)
    HOLDS (sizeof *request + h.length <= request->size);
  if (h.type == TL_NBD_CMD_BLOCK_STATUS)
    HOLDS (request->client->handshake.allocation);
}

/* It was answered without the node: refused, or there was nothing to do. */
static void
check_answer (const struct tl_nbd_request *request)
{
  struct tl_reader out = {.at = request->header,
                          .left = request->header_length};
  struct header h = settle (request);
  uint64_t magic = tl_get (&out, 4), error = tl_get (&out, 4);

  HOLDS (is_whole (&h));
  HOLDS (request->error || !h.length || h.type == TL_NBD_CMD_CACHE);
  HOLDS (request->error != ENOSPC || (__uint128_t)h.offset + h.length > SIZE);
  HOLDS (tl_get (&out, 8) == h.cookie && !request->data_length);
  if (magic != TL_NBD_SIMPLE_REPLY_MAGIC) {
    HOLDS (magic == TL_NBD_STRUCTURED_REPLY_MAGIC && how & STRUCTURED);
    HOLDS (tl_get (&out, 4) + TL_NBD_STRUCTURED_REPLY_SIZE ==
           request->header_length);
    error = tl_get (&out, 4);
  }
  HOLDS (error == (uint64_t)request->error);
}

/* Take all that has come out.  False: nothing has. */
static bool
take (struct tl_nbd_client *client)
{
  bool any = client->ready.first || client->answers.first;

  for (struct tl_nbd_request *r = client->ready.first; r; r = r->next)
    check_call (r);
  for (struct tl_nbd_request *r = client->answers.first; r; r = r->next)
    check_answer (r);
  tl_nbd_drop (&client->ready);
  tl_nbd_drop (&client->answers);
  return any;
}

/* Until its socket is empty.  False: it must go. */
static bool
serve (struct tl_nbd_client *client)
{
  bool stays = true;
  char byte;

  while (stays && client->phase == TL_NBD_SERVED &&
         recv (client->fd, &byte, 1, MSG_PEEK) == 1) {
    stays = tl_nbd_read (client);
    while (take (client) && stays)
      stays = tl_nbd_parse (client);
  }
  return stays;
}

void
fuzz_one (struct tl_reader *in)
{
  static unsigned char input[TL_NBD_INPUT];
  struct tl_nbd_client client = {.node = &node,
                                 .phase = TL_NBD_SERVED,
                                 .input = input,
                                 .passed = -1,
                                 .ready.end = &client.ready.first,
                                 .answers.end = &client.answers.first};
  bool may_stay, stays = true;
  size_t piece, length;
  int fds[2];

  how = (unsigned)tl_get (in, 1);
  piece = tl_get (in, 2) + 1;
  length = make (in, &may_stay);
  piece += length / 64;
  HOLDS (socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
  client.fd = fds[0];
  client.handshake.structured = how & STRUCTURED;
  client.handshake.allocation = how & STRUCTURED && how & ALLOCATION;
  for (size_t at = 0; at < length && stays && client.phase == TL_NBD_SERVED;
       at += piece) {
    if (piece > length - at)
      piece = length - at;
    HOLDS (write (fds[1], stream + at, piece) == (ssize_t)piece);
    stays = serve (&client);
  }
  HOLDS (stays == may_stay && owed == 0);
  if (client.filling)
    tl_nbd_give (client.filling);
  HOLDS (client.requests == 0 && client.held == 0);
  tl_nbd_memory_free (&node.nbd.memory);
  memset (open_at, 0, length);
  close (fds[0]);
  close (fds[1]);
}

static void
seed_request (unsigned type, uint32_t length)
{
  seed_number (TL_NBD_REQUEST_MAGIC, 4);
  seed_number (0, 2);
  seed_number (type, 2);
  seed_number (0, 8);
  seed_number (SIZE - length, 8);
  seed_number (length, 4);
  if (type == TL_NBD_CMD_WRITE)
    seed_text ("\7content");
}

void
fuzz_seeds (void)
{
  for (unsigned type = 0; type <= TL_NBD_CMD_BLOCK_STATUS; type++)
    for (unsigned memory = 0; memory < 2; memory++) {
      seed_number (STRUCTURED | ALLOCATION | (memory ? 0 : NO_MEMORY), 1);
      seed_number (1000, 2);
      seed_request (type, 512);
      seed_request (type, 65536);
      seed_end ();
    }
  /* Each piece ends within a header, up to the end of the buffer. */
  seed_number (0, 1);
  seed_number (4096 - TL_NBD_INPUT / 64 - 1, 2);
  seed_request (TL_NBD_CMD_WRITE, 4096 - TL_NBD_REQUEST_SIZE - 1);
  for (unsigned i = 1; i < TL_NBD_INPUT / 4096; i++)
    seed_request (TL_NBD_CMD_WRITE, 4096 - TL_NBD_REQUEST_SIZE);
  seed_request (TL_NBD_CMD_FLUSH, 0);
  seed_end ();
}
