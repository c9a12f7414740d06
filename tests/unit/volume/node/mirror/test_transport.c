/* One direction of a stream that moves between TCP and RDMA.  A seed decides
 * when each end moves, and how late and in which pieces the bytes arrive.
 */
#include "node/mirror/transport.h"
#include "unit.h"

#include <errno.h>
#include <sys/param.h>

enum { SEEDS = 10000, STEPS = 600, PIECE = 12, SIZE = 2 * STEPS * PIECE };

static uint64_t seed, state;
static unsigned char stream[SIZE];
static size_t sent, received;
static struct tl_transport ends[2]; /* the sender and the receiver */

static struct {
  unsigned char bytes[2 * SIZE];
  size_t room, sent, arrived, read;
} tcp;

static struct tl_verbs {
  uint64_t first; /* the rest counts from this offset */
  size_t sent, arrived, read, confirmed;
  bool ended[2];
} rdma;

static size_t
up_to (size_t most)
{
  return unit_random (&state) % (most + 1);
}

ssize_t
send (int fd, const void *from, size_t size, int flags)
{
  size_t n = MIN (size, tcp.room);

  memcpy (tcp.bytes + tcp.sent, from, n);
  tcp.sent += n;
  tcp.room -= n;
  errno = EAGAIN;
  return n ? (ssize_t)n : -1;
}

ssize_t
sendmsg (int fd, const struct msghdr *message, int flags)
{
  return send (fd, message->msg_iov->iov_base, message->msg_iov->iov_len, 0);
}

ssize_t
recv (int fd, void *to, size_t size, int flags)
{
  size_t n = MIN (size, tcp.arrived - tcp.read);

  memcpy (to, tcp.bytes + tcp.read, n);
  tcp.read += n;
  errno = EAGAIN;
  return n ? (ssize_t)n : -1;
}

void
tl_verbs_fail (struct tl_verbs *v, const char *reason)
{
}

bool
tl_verbs_has_room (struct tl_verbs *v)
{
  return true;
}

size_t
tl_verbs_send (struct tl_verbs *v, uint64_t offset,
               const struct msghdr *message)
{
  size_t n = up_to (message->msg_iov->iov_len);

  v->first = offset - v->sent;
  v->sent += n;
  return n;
}

uint64_t
tl_verbs_next (struct tl_verbs *v)
{
  return v->read < v->arrived ? v->first + v->read : UINT64_MAX;
}

size_t
tl_verbs_receive (struct tl_verbs *v, void *to, size_t size)
{
  size_t n = MIN (size, v->arrived - v->read);

  memcpy (to, stream + v->first + v->read, n);
  v->read += n;
  return n;
}

size_t
tl_verbs_unconfirmed (struct tl_verbs *v, void *to)
{
  memcpy (to, stream + v->first + v->confirmed, v->sent - v->confirmed);
  return v->sent - v->confirmed;
}

static void
require (bool holds, const char *what)
{
  if (!holds)
    ck_abort_msg ("seed %d, byte %zu: %s", (int)seed, received, what);
}

static void
send_some (void)
{
  struct iovec part = {stream + sent, 1 + up_to (PIECE - 1)};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
  ssize_t n;

  /* Few values, so that a byte is often the complement of another. */
  for (size_t i = 0; i < part.iov_len; i++)
    stream[sent + i] = (unsigned char)(up_to (3) - 2);
  n = tl_transport_send (ends, &message);
  sent += MAX (n, 0);
}

static void
receive_some (void)
{
  unsigned char bytes[PIECE];
  bool announced = tl_transport_has_input (ends + 1);
  ssize_t n =
      tl_transport_receive (ends + 1, bytes, 1 + up_to (PIECE - 1), NULL);

  require (n > 0 || (n == -1 && errno == EAGAIN), "an error");
  require (n > 0 || !announced, "the reader would spin");
  for (ssize_t i = 0; i < n; i++, received++)
    require (received < sent && bytes[i] == stream[received], "a wrong byte");
}

static void
step (void)
{
  size_t end = up_to (1), kind = up_to (17);

  if (kind < 3)
    send_some ();
  else if (kind < 9)
    receive_some ();
  else if (kind < 11)
    rdma.arrived = rdma.sent - end * up_to (rdma.sent - rdma.arrived);
  else if (kind < 12)
    rdma.confirmed = rdma.read - end * up_to (rdma.read - rdma.confirmed);
  else if (kind < 13)
    tcp.arrived = tcp.sent - end * up_to (tcp.sent - tcp.arrived);
  else if (kind < 14)
    tcp.room = up_to (50);
  else if (kind < 15) {
    tl_transport_detach (ends + end);
    rdma.ended[end] = true;
  } else if (rdma.ended[0] && rdma.ended[1])
    memset (&rdma, 0, sizeof rdma);
  else if (!rdma.ended[end] && !ends[end].verbs)
    tl_transport_attach (ends + end, &rdma);
}

START_TEST (each_byte_arrives_once)
{
  for (seed = 0; seed < SEEDS; seed++) {
    state = seed;
    sent = received = 0;
    memset (&tcp, 0, sizeof tcp);
    memset (&rdma, 0, sizeof rdma);
    for (int i = 0; i < 2; i++)
      ends[i] = (struct tl_transport){
          .fd = -1, .lock = PTHREAD_MUTEX_INITIALIZER, .again = ends[i].again};
    for (int i = 0; i < STEPS; i++)
      step ();
    tcp.room = SIZE;
    tl_transport_shutdown (ends);
    for (tcp.arrived = tcp.sent; tcp.read < tcp.sent;)
      receive_some ();
    require (received == sent, "the last bytes are missing");
  }
}
END_TEST

UNIT_MAIN ("transport", each_byte_arrives_once)
