/* The data of an RDMA connection: copied through two rings of registered
 * buffers, and sent only when the peer has a buffer waiting.  A sent buffer is
 * used again once the card has completed it and the peer has confirmed it.
 */
#include "rdma/verbs_shared.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/param.h>

#define HEADER offsetof (struct tl_message, bytes)

void
tl_verbs_failed (struct tl_verbs *v, const char *format, ...)
{
  va_list args;

  if (v->facts.state >= TL_VERBS_FAILED)
    return;
  va_start (args, format);
  vsnprintf (v->facts.reason, sizeof v->facts.reason, format, args);
  va_end (args);
  v->facts.state = TL_VERBS_FAILED;
  eventfd_write (v->stop, 1);
  tl_verbs_wake (v);
}

/* Take completions from CQ.  Returns how many were good.  A request that was
 * only flushed follows a failure, whose cause the thread will find.
 */
static int
complete (struct tl_verbs *v, struct ibv_cq *cq, struct ibv_wc done[SLOTS])
{
  int n = ibv_poll_cq (cq, SLOTS, done), good = 0;

  while (good < n && done[good].status == IBV_WC_SUCCESS)
    good++;
  if (n < 0)
    tl_verbs_failed (v, "cannot read the completion queue");
  else if (good < n && done[good].status != IBV_WC_WR_FLUSH_ERR)
    tl_verbs_failed (v, "the device reports: %s",
                     v->ibv_wc_status_str (done[good].status));
  if (cq == v->sends)
    v->completed += (uint32_t)good;
  return good;
}

/* May a message be posted, so that SPARE credits remain?  Data leaves the last
 * credit to a message that returns credits, or both ends could wait for ever.
 */
static bool
has_room (struct tl_verbs *v, uint32_t spare)
{
  struct ibv_wc done[SLOTS];

  if (v->facts.state != TL_VERBS_READY ||
      v->posted - v->confirmed + spare >= SLOTS)
    return false;
  if (v->posted - v->completed == SLOTS && !complete (v, v->sends, done)) {
    ibv_req_notify_cq (v->sends, 0);
    complete (v, v->sends, done);
  }
  return v->posted - v->completed < SLOTS;
}

/* Send SIZE bytes of the next buffer, of which LENGTH are the stream's. */
static void
post (struct tl_verbs *v, uint64_t offset, size_t length, size_t size)
{
  struct tl_message *message = &v->out[v->posted % SLOTS];
  struct ibv_sge part = {(uintptr_t)message, (uint32_t)size, v->region->lkey};
  struct ibv_send_wr *bad, request = {.sg_list = &part,
                                      .num_sge = 1,
                                      .opcode = IBV_WR_SEND,
                                      .send_flags = IBV_SEND_SIGNALED};

  message->offset = htobe64 (offset);
  message->confirmed = htobe32 (v->consumed);
  message->length = htobe32 ((uint32_t)length);
  v->returned = v->consumed;
  v->owes = false;
  v->sent_at[v->posted++ % SLOTS] = v->ticks;
  if (ibv_post_send (v->id->qp, &request, &bad) != 0)
    tl_verbs_failed (v, "the device refused a send request");
}

void
tl_verbs_post_empty (struct tl_verbs *v, bool full_size)
{
  post (v, 0, 0, full_size ? SLOT : HEADER);
}

void
tl_verbs_post_receive (struct tl_verbs *v, uint32_t number)
{
  struct ibv_sge part = {(uintptr_t)&v->in[number % SLOTS], SLOT,
                         v->region->lkey};
  struct ibv_recv_wr *bad, request = {.sg_list = &part, .num_sge = 1};

  if (ibv_post_recv (v->id->qp, &request, &bad) != 0)
    tl_verbs_failed (v, "the device refused a receive request");
}

/* The next message with unread bytes, or NULL.  Those before it are reposted.
 */
static const struct tl_message *
unread (struct tl_verbs *v)
{
  while (v->consumed != v->arrived && v->facts.state < TL_VERBS_FAILED) {
    const struct tl_message *message = &v->in[v->consumed % SLOTS];

    if (v->taken < be32toh (message->length))
      return message;
    v->owes |= v->taken > 0;
    v->taken = 0;
    tl_verbs_post_receive (v, v->consumed++);
  }
  return NULL;
}

/* Take in what has arrived, and return credits if many are due. */
static void
collect (struct tl_verbs *v)
{
  struct ibv_wc done[SLOTS];
  int n = complete (v, v->receives, done);

  for (int i = 0; i < n; i++, v->arrived++) {
    const struct tl_message *message = &v->in[v->arrived % SLOTS];
    uint32_t confirmed = be32toh (message->confirmed);

    if (done[i].byte_len < HEADER + (uint64_t)be32toh (message->length) ||
        confirmed - v->confirmed > v->posted - v->confirmed) {
      tl_verbs_failed (v, "a message is malformed");
      return;
    }
    v->confirmed = confirmed;
  }
  unread (v);
  if (v->consumed - v->returned >= SLOTS / 4 && has_room (v, 0))
    tl_verbs_post_empty (v, false);
}

void
tl_verbs_rearm (struct tl_verbs *v)
{
  struct ibv_cq *cq;
  void *context;

  if (v->ibv_get_cq_event (v->completions, &cq, &context) == 0)
    v->ibv_ack_cq_events (cq, 1);
  if (ibv_req_notify_cq (v->receives, 0) != 0)
    tl_verbs_failed (v, "cannot arm the completion queue");
  collect (v);
}

/* A card retries for longer than the deadline: with iWARP, for minutes. */
void
tl_verbs_tick (struct tl_verbs *v)
{
  struct ibv_wc done[SLOTS];
  bool late;

  v->ticks++;
  complete (v, v->sends, done);
  collect (v);
  if (v->owes && has_room (v, 0))
    tl_verbs_post_empty (v, false);
  late = !has_room (v, 1) &&
         v->ticks - v->sent_at[(v->posted - 1) % SLOTS] > v->timeout;
  for (uint32_t i = v->confirmed; i != v->posted; i++)
    late |= v->out[i % SLOTS].length &&
            v->ticks - v->sent_at[i % SLOTS] > v->timeout;
  if (late)
    tl_verbs_failed (v, "data was not confirmed within %u ms",
                     (unsigned)v->timeout * TICK_MS);
}

void
tl_verbs_set_timeout (struct tl_verbs *v, uint64_t microseconds)
{
  pthread_mutex_lock (&v->lock);
  v->timeout = MAX (microseconds / 1000 / TICK_MS, 3);
  pthread_mutex_unlock (&v->lock);
}

void
tl_verbs_wake (struct tl_verbs *v)
{
  eventfd_write (v->wake, 1);
}

void
tl_verbs_arm (struct tl_verbs *v)
{
  eventfd_t count;

  eventfd_read (v->wake, &count);
  pthread_mutex_lock (&v->lock);
  if (v->facts.state == TL_VERBS_READY)
    tl_verbs_rearm (v);
  pthread_mutex_unlock (&v->lock);
}

bool
tl_verbs_has_room (struct tl_verbs *v)
{
  bool room;

  pthread_mutex_lock (&v->lock);
  room = has_room (v, 1);
  pthread_mutex_unlock (&v->lock);
  return room;
}

size_t
tl_verbs_send (struct tl_verbs *v, uint64_t offset,
               const struct msghdr *message)
{
  const struct iovec *part = message->msg_iov;
  const struct iovec *end = part + message->msg_iovlen;
  size_t sent = 0, used = 0;

  pthread_mutex_lock (&v->lock);
  while (part < end && has_room (v, 1)) {
    unsigned char *to = v->out[v->posted % SLOTS].bytes;
    size_t length = 0;

    while (part < end && length < SLOT - HEADER) {
      size_t n = MIN (part->iov_len - used, SLOT - HEADER - length);

      memcpy (to + length, (const char *)part->iov_base + used, n);
      length += n;
      used += n;
      if (used == part->iov_len) {
        part++;
        used = 0;
      }
    }
    post (v, offset + sent, length, HEADER + length);
    sent += length;
  }
  pthread_mutex_unlock (&v->lock);
  return sent;
}

uint64_t
tl_verbs_next (struct tl_verbs *v)
{
  const struct tl_message *message;
  uint64_t offset = UINT64_MAX;

  pthread_mutex_lock (&v->lock);
  if (v->facts.state == TL_VERBS_READY) {
    collect (v);
    if ((message = unread (v)))
      offset = be64toh (message->offset) + v->taken;
  }
  pthread_mutex_unlock (&v->lock);
  return offset;
}

size_t
tl_verbs_receive (struct tl_verbs *v, void *to, size_t size)
{
  const struct tl_message *message;
  size_t got = 0;

  pthread_mutex_lock (&v->lock);
  while (v->facts.state == TL_VERBS_READY) {
    size_t n;

    collect (v);
    if (got == size || !(message = unread (v)))
      break;
    n = MIN (be32toh (message->length) - v->taken, size - got);
    memcpy ((char *)to + got, message->bytes + v->taken, n);
    v->taken += (uint32_t)n;
    got += n;
  }
  pthread_mutex_unlock (&v->lock);
  return got;
}

size_t
tl_verbs_unconfirmed (struct tl_verbs *v, void *to)
{
  char *at = to;

  pthread_mutex_lock (&v->lock);
  for (uint32_t i = v->confirmed; i != v->posted; i++)
    at = mempcpy (at, v->out[i % SLOTS].bytes,
                  be32toh (v->out[i % SLOTS].length));
  pthread_mutex_unlock (&v->lock);
  return (size_t)(at - (char *)to);
}
