/* Frames, through the reader of a connection.  The core gets each good one up
 * to the first bad one, as it was sent and within the limits of the protocol,
 * however the stream is cut.
 *
 * Input: does the node compress 1, bytes of a piece 2; then for each frame
 * `enum how` 1, the header without its checksums, length 2 and bytes of a
 * pattern that fills the payload.
 */
#include "fuzz.h"

#include "node/shared.h"

#include <lz4.h>
#include <sys/socket.h>
#include <unistd.h>

#define SIZE (UINT64_C (1) << 30) /* of the volume */
#define FRAMES 80
#define LONGEST (TL_PAYLOAD_MAX + 1)
#define STREAM (4u << 20) /* no frame begins behind so many bytes */

/* Places in a header. */
enum { TYPE = 4, FLAGS = 5, PAYLOAD = 44, CHECKSUM = 48, SUM = 56 };

enum how { BAD_HEADER = 1, BAD_PAYLOAD = 2, PACKED = 4 };

static struct tl_node node = {.config = {.size = SIZE, .node = "a"},
                              .lock = PTHREAD_MUTEX_INITIALIZER};
static unsigned char plain[LONGEST];
static unsigned char stream[STREAM + 2 * LONGEST];

/* What the core is to get. */
static struct {
  unsigned char header[PAYLOAD];
  uint64_t sum; /* of the payload, expanded */
} good[FRAMES];
static unsigned n_good, n_given;
static bool batch_open;

/* ---- In the place of the node ---- */

static bool
is_padded (const struct tl_frame *frame)
{
  return frame->type == TL_WRITE && (frame->flags & TL_PADDED);
}

static void
check_limits (const struct tl_frame *frame)
{
  bool writes = frame->type == TL_WRITE ||
                (frame->type == TL_SYNC_CHUNK && !(frame->flags & TL_ZEROES));

  HOLDS (strcmp (tl_frame_name (frame->type), "unknown") != 0);
  HOLDS ((__uint128_t)frame->offset + frame->length <= SIZE);
  HOLDS (frame->length <= TL_ZERO_MAX);
  HOLDS (frame->payload <= (writes                     ? TL_PAYLOAD_MAX
                            : frame->type == TL_REPORT ? TL_REPORT_MAX
                                                       : TL_SMALL_MAX));
  HOLDS (!writes || frame->payload == frame->length ||
         (is_padded (frame) && frame->payload > 0 &&
          frame->payload < frame->length));
  HOLDS (frame->type != TL_VERIFY ||
         frame->payload * (TL_BLOCK / 8) == frame->length);
}

void
__wrap_tl_step (struct tl_node *unused, struct tl_event *event)
{
  const struct tl_frame *frame = event->frame.frame;
  unsigned char header[TL_FRAME_SIZE];

  batch_open = event->type == TL_EV_FRAME;
  if (!batch_open)
    return;
  check_limits (frame);
  HOLDS (n_given < n_good);
  tl_frame_encode (frame, header);
  HOLDS (memcmp (header, good[n_given].header, PAYLOAD) == 0);
  HOLDS (tl_payload_checksum (event->frame.payload, frame->payload) ==
         good[n_given].sum);
  n_given++;
}

int
__wrap_tl_store_reserve (struct tl_store *store, uint64_t offset,
                         uint64_t length)
{
  HOLDS ((__uint128_t)offset + length <= SIZE);
  return 0;
}

void
__wrap_tl_poke (struct tl_node *unused)
{
}

void
__wrap_tl_store_take (struct tl_store *unused, struct tl_copy *copy)
{
  copy->length = 0;
}

/* ---- The peer ---- */

/* Make the next frame at HEADER: the bytes of its payload. */
static uint32_t
make (struct tl_reader *in, unsigned how, unsigned char *header)
{
  unsigned char *payload = header + TL_FRAME_SIZE, *at = header + PAYLOAD;
  uint32_t told, length;

  fuzz_copy (in, header, PAYLOAD);
  told = (uint32_t)tl_get (in, 4);
  length = told <= LONGEST ? told : 0;
  fuzz_repeat (fuzz_part (in, tl_get (in, 2)), how & PACKED ? plain : payload,
               length);
  if (how & PACKED) {
    header[FLAGS] |= TL_COMPRESSED;
    told = length = (uint32_t)LZ4_compress_default (
        (char *)plain, (char *)payload, (int)length, LONGEST);
  }
  tl_put (&at, told, 4);
  tl_put (&at, tl_payload_checksum (payload, length) ^ (how & BAD_PAYLOAD), 8);
  tl_put (&at, tl_payload_checksum (header, SUM) ^ (how & BAD_HEADER), 8);
  return length;
}

/* Note what the core is to get of it.  False: nothing, it is bad. */
static bool
expect (const unsigned char *header, uint32_t length, bool compresses)
{
  const unsigned char *payload = header + TL_FRAME_SIZE;
  struct tl_frame frame = {0};
  uint32_t travels = length;

  if (compresses ? tl_expand_decode (&frame, &travels, header, SIZE)
                 : tl_frame_decode (&frame, header, SIZE))
    return false;
  check_limits (&frame);
  HOLDS (travels == length && length <= frame.payload);
  memcpy (good[n_good].header, header, PAYLOAD);
  if (length < frame.payload) {
    int n = LZ4_decompress_safe ((const char *)payload, (char *)plain,
                                 (int)length, (int)frame.payload);

    if (n < 0 || (n != (int)frame.payload && !is_padded (&frame)))
      return false;
    memset (plain + n, 0, frame.payload - (uint32_t)n);
    payload = plain;
    good[n_good].header[FLAGS] ^= TL_COMPRESSED;
  }
  good[n_good++].sum = tl_payload_checksum (payload, frame.payload);
  return true;
}

/* Send so much of the stream to FD, in pieces.  Why CONN must go, or NULL. */
static const char *
feed (struct tl_conn *conn, int fd, size_t length, size_t piece)
{
  const char *bad = NULL;

  if (piece < length / 128)
    piece = length / 128;
  for (size_t at = 0; at < length && !bad; at += piece) {
    if (piece > length - at)
      piece = length - at;
    HOLDS (write (fd, stream + at, piece) == (ssize_t)piece);
    bad = tl_receive (conn, true);
    HOLDS (!batch_open);
  }
  return bad;
}

void
fuzz_one (struct tl_reader *in)
{
  static unsigned char buffer[TL_RECEIVE_SIZE];
  static struct tl_compress *compress;
  struct tl_conn conn = {.node = &node,
                         .id = 1,
                         .buffer = buffer,
                         .sum.state = XXH3_createState (),
                         .ask_at = UINT64_MAX,
                         .session = true};
  bool compresses = tl_get (in, 1) & 1, well = true;
  size_t piece = tl_get (in, 2) + 1, length = 0;
  const char *bad;
  int fds[2];

  if (!compress)
    compress = tl_compress_new ();
  HOLDS (socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
  conn.transport.fd = fds[0];
  conn.compress = compresses ? compress : NULL;
  conn.compresses = compresses;
  n_good = n_given = 0;
  while (well && in->left && n_good < FRAMES && length < STREAM) {
    unsigned char *header = stream + length;
    unsigned how = (unsigned)tl_get (in, 1);
    uint32_t payload = make (in, how, header);

    length += TL_FRAME_SIZE + payload;
    well = !(how & (BAD_HEADER | BAD_PAYLOAD)) &&
           expect (header, payload, conn.compresses);
    /* A hello says how to read on; a peer waits for the answer to it. */
    if (well && header[TYPE] == TL_HELLO) {
      HOLDS (!feed (&conn, fds[1], length, piece));
      length = 0;
    }
  }
  bad = feed (&conn, fds[1], length, piece);
  HOLDS (n_given == n_good && well == !bad);
  if (bad)
    fuzz_one_line (bad);
  XXH3_freeState (conn.sum.state);
  close (fds[0]);
  close (fds[1]);
}

/* ---- Seeds ---- */

/* A seed of TIMES such frames. */
static void
seed (struct tl_frame frame, unsigned times, unsigned how, const void *pattern,
      size_t length)
{
  unsigned char header[TL_FRAME_SIZE];

  tl_frame_encode (&frame, header);
  seed_number (1, 1);
  seed_number (50000, 2);
  while (times-- > 0) {
    seed_number (how, 1);
    seed_bytes (header, CHECKSUM);
    seed_number (length, 2);
    seed_bytes (pattern, length);
  }
  seed_end ();
}

void
fuzz_seeds (void)
{
  struct tl_frame frame = {.offset = SIZE - TL_PAYLOAD_MAX};
  char packed[256];

  for (frame.type = TL_HELLO; frame.type <= (uint8_t)TL_LAST_FRAME;
       frame.type++)
    seed (frame, frame.type == TL_ACK ? 40 : 1, 0, "", 0);
  seed ((struct tl_frame){.type = TL_VERIFY, .length = TL_BLOCK, .payload = 8},
        1, 0, "sum", 3);
  seed ((struct tl_frame){.type = TL_REPORT, .payload = TL_REPORT_MAX}, 2, 0,
        "[", 1);
  frame.type = TL_WRITE;
  for (frame.length = 16; frame.length <= TL_PAYLOAD_MAX; frame.length *= 256) {
    frame.payload = frame.length;
    seed (frame, 3, 0, "content", 7);
    seed (frame, 3, PACKED, "content", 7);
  }
  /* The third of these goes beyond the end of the reader's buffer. */
  frame.payload = frame.length = TL_PAYLOAD_MAX / 4 * 3;
  seed (frame, 3, 0, "content", 7);
  frame.payload = frame.length = 7;
  seed (frame, 1, BAD_PAYLOAD, "content", 7);
  /* Here the search changes what is compressed already. */
  frame.flags = TL_COMPRESSED;
  frame.length = TL_BLOCK;
  frame.payload = (uint32_t)LZ4_compress_default ((char *)plain, packed,
                                                  TL_BLOCK, sizeof packed);
  seed (frame, 2, 0, packed, frame.payload);
}
