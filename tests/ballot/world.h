/* twinlog-explore-ballot: two machines that run the real rules of the disk
 * arbiter (server/volume/arbiter/rules/ballot.h), and their disks.
 *
 * A command may be killed at any point.  A write that was begun may land at any
 * later time, more than once, whole or torn, or never; but not after its
 * machine has begun another ballot at the same place (A8).  A disk may leave
 * any step unanswered.
 *
 * Each record is named after the ballot that proposed it, and is a child of its
 * OLD.  All answers must lie on one path of that tree, and none may be older
 * than an answer that came before its command began.
 */
#ifndef TWINLOG_BALLOT_WORLD_H
#define TWINLOG_BALLOT_WORLD_H

#include "arbiter/rules/ballot.h"

#define MACHINES 2
#define DISKS 4 /* the last one is a spare */
#define SPARE 3
#define WEAK 2 /* the disk that is lost or replaced */
#define PLACES 8
#define BALLOTS 64
#define MOVES 1024

struct scenario {
  const char *name, *what;
  unsigned disks;
  unsigned ring, ballots;
  enum {
    BY_VISIT, /* a disk does its part of a step at once */
    BY_RING,
    BY_PLACE
  } grain;
  bool rounds;   /* every command is a cas of the newest record that it knows */
  bool once;     /* each machine runs only one command */
  bool failures; /* I/O errors, and reboots */
  bool loses;    /* the weak disk becomes blank, and is added again */
  bool replaces; /* the spare takes its place, but it still answers */
  bool alone;    /* try in each state that a lone machine gets an answer */
  bool random;   /* too large to exhaust: seeded walks */
};

struct slot {
  uint8_t ballot, writer;
};

/* The arrays of two are for bids and values. */
struct disk {
  uint64_t in_flight[2]; /* a bit for each ballot */
  struct slot slots[2][PLACES];
  bool formatted;
  uint8_t index, since;
};

struct worker {
  struct tl_visit visit;
  uint8_t places; /* of this ring, that it has read */
  bool begun;     /* this step */
  bool owes;      /* it has not finished the steps before */
};

struct machine {
  struct tl_ballot ballot;
  struct worker workers[TL_BALLOT_DISKS];
  bool busy;
  uint8_t copies; /* of add: the next of its three writes, from 1 */
  uint8_t floor;  /* the newest answer when the command began */
  uint8_t boots;
  bool used;      /* its one command */
  bool has_spare; /* in its list, instead of the weak disk */
};

/* What was written with one ballot. */
struct written {
  uint8_t writer;
  bool bid_named;
  bool has_value, value_named;
  uint8_t record, since[TL_BALLOT_DISKS];
  uint8_t parent; /* of the record of this name */
};

struct world {
  struct machine machines[MACHINES];
  struct disk disks[DISKS];
  struct written written[BALLOTS];
  uint8_t highest; /* ballot that was begun */
  uint8_t told;    /* the newest record in an answer */
  bool lost;
};

enum verb {
  READ,
  CAS, /* `what` is its OLD */
  ADD,
  SERVE, /* `what` is the place, with BY_PLACE */
  FAIL,
  COPY,
  KILL,
  REBOOT,
  RELIST,
  LAND, /* `machine` is the ring, `what` the ballot */
  TEAR,
  LOSE,
  VERBS
};

struct move {
  uint8_t verb, machine, disk, what;
};

struct totals {
  uint64_t won, lost, read, added, torn;
};

extern const struct scenario *scenario;
extern struct totals totals;
extern const char *violation; /* NULL: none so far */
extern bool tracing;

/* disks.c */
void disk_land (struct world *w, unsigned disk, bool value, unsigned ballot,
                bool torn);
unsigned disk_highest (const struct disk *disk, bool value);
/* Note a write before it is given to any disk. */
void disk_note (struct world *w, const struct tl_ballot_entry *entry);
void disk_header (const struct disk *disk, struct tl_visit *visit);
/* The next I/O of WORKER.  PLACE is PLACES for a whole ring. */
void disk_serve (struct world *w, unsigned disk, struct worker *worker,
                 unsigned place);
void disk_finish (struct world *w, unsigned disk, struct worker *worker);
void disk_bid (const struct world *w, unsigned ballot,
               struct tl_ballot_entry *bid);
const char *record_name (unsigned record);
unsigned record_number (const char *name);

/* world.c */
void world_begin (struct world *w);
unsigned world_disk (const struct machine *m, unsigned position);
/* False: the move needs more ballots than the scenario has. */
bool world_move (struct world *w, struct move move);
void world_try_alone (const struct world *w);

/* moves.c */
unsigned moves_list (const struct world *w, struct move moves[MOVES]);
void moves_print (struct move move);

/* search.c.  They stop at a violation, and print the way to it. */
uint64_t search_all (void);
uint64_t search_walks (uint64_t first, uint64_t seeds);

#endif
