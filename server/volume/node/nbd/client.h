/* What the files of this room share: a client, and its requests. */
#ifndef TWINLOG_NODE_NBD_CLIENT_H
#define TWINLOG_NODE_NBD_CLIENT_H

#include "node/nbd/handshake.h"
#include "blockdev/protocol.h"
#include "node/shared.h"

/* Bytes of the input buffer: many small requests, or the head of a large one,
 * whose payload is read to its place.
 */
#define TL_NBD_INPUT (128u << 10)

/* A request is refused from this size on, as nbdkit does. */
#define TL_NBD_LONGEST (64u << 20)

/* Bytes that a client sends or receives before others get their turn. */
#define TL_NBD_TRANSFER (1u << 20)

/* Where clients compete, a request is carried out so many bytes at a time. */
#define TL_NBD_PIECE (16u << 10)

enum tl_nbd_phase {
  TL_NBD_SHAKES,
  TL_NBD_KNOCKS, /* it waits to be let in */
  TL_NBD_SERVED,
  TL_NBD_LEAVES, /* nothing comes any more; what has come is carried out */
  TL_NBD_GONE    /* freed once its requests have ended */
};

struct tl_nbd_request {
  struct tl_call call; /* first, so that the node's pointer is ours */
  struct tl_nbd_client *client;
  struct tl_nbd_request *next; /* in a list of the client's, or in a batch */
  uint64_t cookie;
  uint64_t began;
  uint64_t offset;
  uint32_t zeroing; /* bytes that it covers if it is a zero; else 0 */
  uint16_t type, flags;
  int error; /* errno value */
  bool bulk; /* a write that needs room in the window */
  bool lone; /* its client had no other request when it came */

  /* A write that the window has cut goes to the core as its own last piece. */
  struct tl_nbd_request *whole; /* that this is an earlier piece of; or NULL */
  unsigned pieces;              /* that have not ended, less one */
  int piece_error;              /* of the first piece that failed */

  size_t size;         /* of this memory */
  uint32_t length;     /* of `data` */
  unsigned char *data; /* what is written, or read; behind this struct */

  /* The answer: a header, then what was read. */
  unsigned char header[TL_NBD_STRUCTURED_REPLY_SIZE + 8];
  uint32_t header_length, data_length;
  uint64_t sent; /* of both */
};

/* What a request for extents has as its data. */
#define TL_NBD_EXTENTS 1024u
struct tl_nbd_extents {
  struct tl_snapshot snapshot; /* of the last piece */
  unsigned n;                  /* that the client is told */
  bool allocated;              /* the last of them is */
  uint32_t length;             /* of the last of them */
  unsigned char answer[4 + 8 * TL_NBD_EXTENTS];
};

struct tl_nbd_client {
  struct tl_nbd_client *next, *prev; /* a ring */
  struct tl_node *node;
  enum tl_nbd_phase phase;
  int fd;
  uv_poll_t poll;
  int watched;      /* events */
  bool closed;      /* the handle is */
  uint64_t number;  /* in the order of connecting */
  uint64_t stalled; /* ticks: of its handshake, or since it made progress */

  struct tl_nbd_handshake handshake;
  enum tl_nbd_step step; /* follows once its reply is sent */
  struct tl_admission admission;
  bool refused;            /* the log has told of it */
  struct tl_client client; /* once it was let in */
  bool admitted;
  bool deaf;            /* it takes no answers any more */
  int passed;           /* a descriptor that came on the socket, or -1 */
  struct tl_ublk *ublk; /* its requests come from there; or NULL */

  /* admit.c */
  bool parked; /* no request begins until WORK has made DEVICE wait */
  int device;
  uv_work_t work;

  /* input.c */
  unsigned char *input; /* TL_NBD_INPUT bytes */
  size_t begin, end;
  struct tl_nbd_request *filling; /* its payload is still coming */
  uint32_t missing;               /* bytes of that payload */
  bool large;                     /* its last request was a large write */

  uint64_t asked;        /* when it had its last request */
  uint64_t asked_little; /* ... of less than TL_NBD_PIECE */
  unsigned requests;     /* that it has, answers that were not sent included */
  uint64_t held;         /* bytes of their memory */
  struct tl_nbd_list ready;   /* the core does not have them yet */
  struct tl_nbd_list zeroes;  /* ready, but waiting for earlier zeroes */
  struct tl_nbd_list resumed; /* under way, and their next piece is due */
  struct tl_nbd_list answers; /* to be sent */
  unsigned under_way;
  uint64_t weight;  /* of those */
  uint64_t zeroing; /* bytes that the zeroes among them cover */
  uint64_t reading; /* bytes of one piece of each read among them */
};

/* ---- memory.c ---- */

/* A request with room for LENGTH bytes of data.  NULL: memory is short. */
struct tl_nbd_request *tl_nbd_take (struct tl_nbd_client *client,
                                    uint32_t length);
void tl_nbd_give (struct tl_nbd_request *request);
void tl_nbd_memory_free (struct tl_nbd_memory *memory);

/* ---- server.c ---- */

/* A client has sent something, or a piece has ended.  The loop's other wake-ups
 * do not end a wait, since they say nothing about when to poll.
 */
void tl_nbd_end_wait (struct tl_nbd *nbd);

/* ---- client.c ---- */

/* A connection on FD, which is taken over. */
void tl_nbd_take_in (struct tl_node *node, int fd);

/* Something has come. */
void tl_nbd_come (struct tl_nbd_client *client);

/* Go on with it wherever that is possible now. */
void tl_nbd_serve (struct tl_nbd_client *client);

/* The connection is over. */
void tl_nbd_end (struct tl_nbd_client *client);

/* Free it, if it is over and nothing uses it any more. */
void tl_nbd_let_go (struct tl_nbd_client *client);

/* ---- admit.c ---- */

/* Answer some of its options.  False: the client must go. */
bool tl_nbd_negotiate (struct tl_nbd_client *client);

/* Has it closed its sending side, with requests possibly still unread? */
bool tl_nbd_half_closed (const struct tl_nbd_client *client);

/* Has a closed connection left requests that have not ended?  A new client may
 * be the old one, which repeats them, so it waits until they have.
 */
bool tl_nbd_behind (const struct tl_node *node);

/* Ask the node to admit it.  BEHIND is a result of tl_nbd_behind from after its
 * option was read.  False: it has to wait, as TL_NBD_KNOCKS.
 */
bool tl_nbd_knock (struct tl_nbd_client *client, bool behind);

/* Its first request has come: see plain.h. */
void tl_nbd_examine (struct tl_nbd_client *client);

/* ---- stall.c ---- */

/* End the connection.  What has arrived whole is still read and carried out,
 * and the replies are dropped.  The caller does not hold the lock.
 */
void tl_nbd_cut_off (struct tl_nbd_client *client, const char *why);

/* Start the timer that disconnects stalled clients, unless it runs. */
void tl_nbd_time_clients (struct tl_node *node);

/* Make room for one more connection.  False: admitted clients have it all. */
bool tl_nbd_make_room (struct tl_node *node);

/* ---- Lists ---- */

static inline void
tl_nbd_add (struct tl_nbd_list *list, struct tl_nbd_request *request)
{
  request->next = NULL;
  *list->end = request;
  list->end = &request->next;
}

static inline struct tl_nbd_request *
tl_nbd_pop (struct tl_nbd_list *list)
{
  struct tl_nbd_request *request = list->first;

  if (request) {
    list->first = request->next;
    if (!list->first)
      list->end = &list->first;
  }
  return request;
}

static inline void
tl_nbd_drop (struct tl_nbd_list *list)
{
  struct tl_nbd_request *request;

  while ((request = tl_nbd_pop (list)))
    tl_nbd_give (request);
}

/* ---- read.c ---- */

/* Read what has come.  False: the client is gone, or must go. */
bool tl_nbd_read (struct tl_nbd_client *client);

/* ---- input.c ---- */

/* Take the requests that are in the buffer already.  False: it must go. */
bool tl_nbd_parse (struct tl_nbd_client *client);

/* Is there room for more of its requests? */
bool tl_nbd_has_room (const struct tl_nbd_client *client);

/* Check REQUEST, unless it has an error, and make its call.  It has all but its
 * LENGTH and, if it is a write, its payload.
 */
void tl_nbd_prepare (struct tl_nbd_request *request, uint32_t length);

/* It is complete: have it carried out, or answer at once. */
void tl_nbd_enter (struct tl_nbd_request *request);

/* ---- in_place.c ---- */

/* Is REQUEST, which was prepared, of the kind that is written in place? */
bool tl_nbd_suits_place (const struct tl_nbd_request *request);

/* Carry out such a request, whose whole payload FETCH can get at once.  False:
 * not now; nothing was fetched, and it has to take the ordinary path.
 */
bool tl_nbd_place (struct tl_nbd_request *request, tl_fetch *fetch);

/* Send the last of them, which wait for others until tl_nbd_schedule. */
void tl_nbd_send_placed (struct tl_node *node);

/* ---- ublk.c ---- */

/* Carry out and answer a TL_NBD_CMD_UBLK of this LENGTH. */
void tl_ublk_offered (struct tl_nbd_request *request, uint32_t length);

/* Have requests come to UBLK, a struct tl_ublk?  Then take them. */
bool tl_ublk_has_come (void *ublk);
void tl_ublk_come (struct tl_ublk *ublk);

/* Give the kernel the answers of its client. */
void tl_ublk_send (struct tl_ublk *ublk);

/* Its client is freed. */
void tl_ublk_let_go (struct tl_ublk *ublk);

/* Stop serving the node's device, if it has one. */
void tl_ublk_end (struct tl_node *node);

/* ---- extents.c ---- */

void tl_nbd_extents_begin (struct tl_nbd_request *request);

/* A piece has ended.  Is the client told of more? */
bool tl_nbd_extents_go_on (struct tl_nbd_request *request);

/* What it is told becomes the data of the answer. */
void tl_nbd_extents_end (struct tl_nbd_request *request);

/* ---- schedule.c ---- */

/* Give the core one batch of what is ready, of each client in turn, unless the
 * time slice is over.  Sets `postponed` if more may be ready.
 */
void tl_nbd_schedule (struct tl_node *node);

/* Count REQUEST as under way, until tl_nbd_finish answers it. */
void tl_nbd_count (struct tl_nbd_request *request);

/* Answer what has ended.  False: nothing has. */
bool tl_nbd_finish (struct tl_node *node);

/* ---- answer.c ---- */

/* REQUEST has ended: put its answer in order. */
void tl_nbd_answer (struct tl_nbd_request *request);

/* Send what can be sent without waiting, about TL_NBD_TRANSFER at most. */
void tl_nbd_send (struct tl_nbd_client *client);

#endif
