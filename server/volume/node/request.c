/* Requests of nbdkit's clients.  A worker enters the critical section itself,
 * sends its frame itself, and waits outside.
 */
#include "node/shared.h"

#include <errno.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* Bytes from which a piece holds the lock long enough for others to notice. */
#define LONG_PIECE (256u << 10)

/* Wait for the end of CALL.  The core bounds the wait, by the deadline; should
 * the loop be held up, the worker itself tells the core the time.
 */
static void
wait_for (struct tl_node *node, struct tl_call *call)
{
  static const struct timespec second = {.tv_sec = 1};

  for (;;) {
    uint32_t state = TL_CALL_WAITS;

    if (!atomic_compare_exchange_strong_explicit (
            &call->state, &state, TL_CALL_SLEEPS, memory_order_acquire,
            memory_order_acquire) &&
        state == TL_CALL_ENDED)
      return;
    if (syscall (SYS_futex, &call->state, FUTEX_WAIT_PRIVATE, TL_CALL_SLEEPS,
                 &second, NULL, 0) == -1 &&
        errno == ETIMEDOUT) {
      tl_lock (node);
      tl_tell_time (node);
      tl_send_and_unlock (node);
    }
  }
}

/* Several workers may do this at once, and none passes before it is done. */
static void
examine (struct tl_node *node, struct tl_plain *client)
{
  int device = tl_plain_find (node, client);

  if (device != -1)
    tl_plain_hold (node, client, device);
  client->seen = true;
}

/* Run one piece.  0 or an errno value. */
static int
run (struct tl_node *node, struct tl_call *call)
{
  struct tl_conn *conn;
  struct tl_copy copy;
  bool is_long, zeroes;
  int error;

  if (!call->client->plain.seen)
    examine (node, &call->client->plain);
  tl_call_cut (call);
  is_long = call->request.length >= LONG_PIECE;
  zeroes = is_long && call->op == TL_OP_ZERO;
  if (zeroes)
    pthread_mutex_lock (&node->zero_lock);
  if (is_long)
    tl_give_way (node);
  tl_lock (node);
  error = tl_call_begin (node, call, TL_CALL_WAITS);
  if (zeroes)
    pthread_mutex_unlock (&node->zero_lock);
  if (error) {
    tl_unlock (node);
    return error;
  }
  tl_store_take (node->store, &copy);
  tl_pump (node, &copy);
  conn = tl_read_begin (node, call);
  tl_unlock (node);
  tl_store_copy (node->store, &copy);
  if (conn)
    tl_read_until (conn, call);
  wait_for (node, call);
  return tl_call_result (call);
}

static bool
in_range (const struct tl_node *node, uint32_t length, uint64_t offset)
{
  return offset <= node->config.size && length <= node->config.size - offset;
}

/* Run a request piece by piece. */
static int
run_all (struct tl_node *node, struct tl_call *call)
{
  int error;

  if (!in_range (node, call->length, call->offset))
    return EIO;
  if (!call->length)
    return 0;
  do
    error = run (node, call);
  while (!error && !call->last);
  return error;
}

int
tl_node_read (struct tl_node *node, struct tl_client *client, void *bytes,
              uint32_t length, uint64_t offset)
{
  struct tl_call call = {.client = client,
                         .op = TL_OP_READ,
                         .length = length,
                         .offset = offset,
                         .bytes = bytes};
  uint64_t begin = tl_now ();
  int error = run_all (node, &call);

  if (!error)
    tl_latency_add (&node->read_latency, tl_now () - begin);
  return error;
}

int
tl_node_write (struct tl_node *node, struct tl_client *client,
               const void *bytes, uint32_t length, uint64_t offset)
{
  struct tl_call call = {.client = client,
                         .op = TL_OP_WRITE,
                         .length = length,
                         .offset = offset,
                         .payload = bytes};
  uint64_t begin = tl_now ();
  int error = run_all (node, &call);

  if (!error)
    tl_latency_add (&node->write_latency, tl_now () - begin);
  return error;
}

int
tl_node_zero (struct tl_node *node, struct tl_client *client, uint32_t length,
              uint64_t offset, bool keep)
{
  struct tl_call call = {.client = client,
                         .op = TL_OP_ZERO,
                         .keep = keep,
                         .length = length,
                         .offset = offset};

  return run_all (node, &call);
}

int
tl_node_flush (struct tl_node *node, struct tl_client *client)
{
  struct tl_call call = {.client = client, .op = TL_OP_FLUSH};

  return run (node, &call);
}

/* ---- Extents ---- */

/* A hole says that zeroes are read there, so that the answer needs what a read
 * needs.  It is a read, piece by piece, whose copy is of the map: everything
 * that was enqueued before the map was looked at is on all members once it is
 * answered.
 */
int
tl_node_extents (struct tl_node *node, struct tl_client *client,
                 uint32_t length, uint64_t offset,
                 bool (*extent) (void *opaque, uint64_t offset, uint64_t length,
                                 bool allocated),
                 void *opaque)
{
  struct tl_snapshot snapshot;
  struct tl_call call = {.client = client,
                         .op = TL_OP_READ,
                         .length = length,
                         .offset = offset,
                         .snapshot = &snapshot};
  bool told = false;

  if (!in_range (node, length, offset))
    return EIO;
  if (!length)
    return 0;
  do {
    int error = run (node, &call);

    if (error)
      return told ? 0 : error;
    told = true;
    for (unsigned i = 0; i < snapshot.n; i++) {
      const struct tl_extent *e = &snapshot.extents[i];

      if (!extent (opaque, e->offset, e->length, e->allocated))
        return 0;
    }
  } while (!call.last);
  return 0;
}
