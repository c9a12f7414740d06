/* The life of one core among others that do as they please: a peer that errs,
 * clients, operators, state file and arbiter.  shell.c is what carries out its
 * updates, peer.c what the peer says, and ../test_strange.c all the rest.
 */
#ifndef TWINLOG_UNIT_STRANGE_H
#define TWINLOG_UNIT_STRANGE_H

#include "../lone.h"
#include "sim/rng.h"

enum { REQUESTS = 256, CONNS = 4, SAID = 32 };

struct conn {
  uint32_t id; /* 0: none */
  bool dialled;
  struct tl_proof proof;
  bool ready;        /* one side has sent a bitmap */
  uint64_t session;  /* of what the peer says on it, */
  uint64_t sequence; /* its last frame in order, */
  uint64_t acked;    /* and its last acknowledgement */
};

/* What the core has said, until the peer answers. */
struct said {
  struct conn *conn; /* NULL: nothing */
  uint32_t id;       /* of the connection then */
  struct tl_frame frame;
  unsigned char payload[TL_SMALL_MAX];
};

struct client {
  struct tl_request request; /* first, so that one is the other */
  bool waits;
};

struct life {
  struct lone lone;
  struct rng rng;
  unsigned errors; /* percent of the peer's frames */
  struct conn conns[CONNS];
  struct said said[SAID];
  struct client clients[REQUESTS];
  bool dialling, storing, asking; /* the core waits for the event */
  bool spooling, restoring;       /* ... and for these, with a spool */
  struct tl_moment moment;        /* that is on its way there; id 0: none */
  struct tl_pin pin, next_pin;    /* in the state file, and on its way there */
  struct tl_view asked;           /* of the arbiter, last */
  uint64_t commands;              /* not answered yet, a bit for each token */
};

extern struct life life;

static inline uint64_t
below (uint64_t n)
{
  return rng_below (&life.rng, n);
}

static inline bool
percent (unsigned n)
{
  return rng_percent (&life.rng, n);
}

/* Tell the core, and hold it to core.h: what it asks for is possible, and what
 * it says is well formed, and rules K1 to K3 hold.  It also gets the steps that
 * it wants at once.
 */
void happens (struct tl_event event);

/* What a connection has proved, by a NUMBER: nothing to prove, PEER_KEY,
 * OTHER_KEY, or plain.  The shell's check may be older than the pin, so the
 * core gets them all.
 */
struct tl_proof proof_of (unsigned number);

/* The shell reports a refusal of either key, at either end, by a NUMBER. */
void refuses (unsigned number);

/* A view that the volume has, or might have had. */
struct tl_view some_view (void);

/* The peer says hello on a connection that it made; something that belongs
 * there or does not; or the answer to one of those that it owes, false: none.
 */
void peer_greets (struct conn *conn);
void peer_speaks (struct conn *conn);
bool peer_answers (void);

#endif
