/* Records by GnuTLS, from memory to memory: one system call carries many of
 * them, and GnuTLS never waits for the socket.  It changes its keys by itself
 * before they are worn out.
 */
#include "tls/internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Bytes of one send.  Small sends let the peer decrypt while we encrypt more;
 * large ones cost less CPU time.
 */
#define OUTPUT_MIN (4 * TL_TLS_RECORD)
#define OUTPUT_MAX (16 * TL_TLS_RECORD)

/* The headers and payloads of four writes: the client is ahead of the link. */
#define BULK_PARTS 8

struct tl_records {
  size_t in_begin, in_end, out_begin, out_end;
  /* While encrypted bytes wait for the socket, the sender is not told that the
   * last plain one was taken: so it comes back once there is room.
   */
  bool owes_byte;
  unsigned char in[TL_TLS_INPUT];
  unsigned char out[OUTPUT_MAX + 2 * TL_TLS_RECORD];
  unsigned char gathered[TL_TLS_RECORD];
};

/* What is left of a message. */
struct rest {
  const struct iovec *part, *end;
  size_t offset;
};

static ssize_t
push (gnutls_transport_ptr_t opaque, const void *bytes, size_t size)
{
  struct tl_records *records = opaque;

  if (size > sizeof records->out - records->out_end) {
    errno = ENOSPC;
    return -1;
  }
  memcpy (records->out + records->out_end, bytes, size);
  records->out_end += size;
  return (ssize_t)size;
}

static ssize_t
pull (gnutls_transport_ptr_t opaque, void *bytes, size_t size)
{
  struct tl_records *records = opaque;
  size_t left = records->in_end - records->in_begin;

  if (left == 0) {
    errno = EAGAIN;
    return -1;
  }
  if (size > left)
    size = left;
  memcpy (bytes, records->in + records->in_begin, size);
  records->in_begin += size;
  return (ssize_t)size;
}

bool
tl_records_begin (struct tl_tls *tls)
{
  tls->records = calloc (1, sizeof *tls->records);
  if (!tls->records)
    return false;
  gnutls_transport_set_ptr (tls->session, tls->records);
  gnutls_transport_set_push_function (tls->session, push);
  gnutls_transport_set_pull_function (tls->session, pull);
  return true;
}

/* ---- Sending ---- */

/* The next bytes that lie together, at most *SIZE, which says how many. */
static const void *
take (struct rest *rest, size_t *size)
{
  const char *bytes = (const char *)rest->part->iov_base + rest->offset;
  size_t left = rest->part->iov_len - rest->offset;

  if (*size < left)
    rest->offset += *size;
  else {
    *size = left;
    rest->part++;
    rest->offset = 0;
  }
  return bytes;
}

/* Make one record, as long as it can be.  Its plain bytes, or 0. */
static size_t
encrypt_next (struct tl_tls *tls, struct rest *rest)
{
  unsigned char *gathered = tls->records->gathered;
  size_t size = TL_TLS_RECORD;
  const void *bytes = take (rest, &size);

  while (size < TL_TLS_RECORD && rest->part < rest->end) {
    size_t more = TL_TLS_RECORD - size;
    const void *next = take (rest, &more);

    if (bytes != gathered)
      bytes = memcpy (gathered, bytes, size);
    memcpy (gathered + size, next, more);
    size += more;
  }
  return gnutls_record_send (tls->session, bytes, size) == (ssize_t)size ? size
                                                                         : 0;
}

/* Send with FLAGS.  0 if all has left, else errno. */
static int
flush (struct tl_records *records, int flags, tl_tls_output *output,
       void *opaque)
{
  while (records->out_begin < records->out_end) {
    struct iovec part = {records->out + records->out_begin,
                         records->out_end - records->out_begin};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_flags = flags};
    ssize_t n = output (opaque, &message);

    if (n == -1)
      return errno;
    records->out_begin += (size_t)n;
  }
  records->out_begin = records->out_end = 0;
  return 0;
}

/* Bytes for each send of MESSAGE.  Only bulk gets large sends: a lone write
 * would wait for the peer to decrypt all of the last one.
 */
static size_t
output_size (const struct msghdr *message)
{
  size_t total = 0;

  if (message->msg_iovlen < BULK_PARTS)
    return OUTPUT_MIN;
  for (size_t i = 0; i < message->msg_iovlen; i++)
    total += message->msg_iov[i].iov_len;
  return MAX (OUTPUT_MIN, MIN (total / 2, OUTPUT_MAX));
}

/* A short last record is not worth a packet of its own.  Every write of 64 or
 * 128 KiB has one, because of its header.
 */
static bool
should_flush (const struct tl_records *records, const struct rest *rest,
              size_t enough)
{
  if (rest->part == rest->end)
    return true;
  return records->out_end >= enough &&
         (rest->part + 1 < rest->end ||
          rest->part->iov_len - rest->offset >= TL_TLS_RECORD / 2);
}

ssize_t
tl_tls_send (struct tl_tls *tls, const struct msghdr *message,
             tl_tls_output *output, void *opaque)
{
  struct tl_records *records = tls->records;
  struct rest rest = {message->msg_iov, message->msg_iov + message->msg_iovlen,
                      0};
  size_t taken = records->owes_byte, enough = output_size (message);
  int error;

  if (taken)
    take (&rest, &taken);
  pthread_mutex_lock (&tls->lock);
  error = flush (records, 0, output, opaque);
  while (!error && rest.part < rest.end) {
    size_t size = encrypt_next (tls, &rest);
    /* In bulk, the next send fills the last packet of this one. */
    bool more = enough > OUTPUT_MIN && rest.part < rest.end;

    taken += size;
    if (size == 0)
      error = EPROTO;
    else if (should_flush (records, &rest, enough))
      error = flush (records, more ? MSG_MORE : 0, output, opaque);
  }
  pthread_mutex_unlock (&tls->lock);
  records->owes_byte = error && taken;
  taken -= records->owes_byte;
  if (!error || (taken && error != EPROTO))
    return (ssize_t)taken;
  errno = error;
  return -1;
}

/* ---- Receiving ---- */

void *
tl_tls_input (struct tl_tls *tls)
{
  return tls->records->in;
}

const char *
tl_tls_decrypt (struct tl_tls *tls, void *to, size_t *n)
{
  struct tl_records *records = tls->records;
  size_t room = *n + TL_TLS_RECORD;
  const char *bad = NULL;

  pthread_mutex_lock (&tls->lock);
  records->in_begin = 0;
  records->in_end = *n;
  *n = 0;
  while (!bad && records->in_begin < records->in_end) {
    ssize_t r = gnutls_record_recv (tls->session, (char *)to + *n, room - *n);

    if (r > 0)
      *n += (size_t)r;
    else if (r == 0)
      bad = "connection closed by peer";
    else if (r == GNUTLS_E_MEMORY_ERROR)
      bad = "no memory is left for a TLS record";
    else if (r != GNUTLS_E_AGAIN)
      bad = TL_TLS_DAMAGED;
  }
  pthread_mutex_unlock (&tls->lock);
  return bad;
}
