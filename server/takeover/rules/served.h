/* Are the clients served, and would the other machine serve more?  Rules T6 and
 * T13 of twinlog-agent(7).  Pure.
 */
#ifndef TWINLOG_RULES_SERVED_H
#define TWINLOG_RULES_SERVED_H

#include "rules/links.h"
#include "rules/seen.h"
#include "rules/steps.h"

struct tl_takeover;

enum tl_clients {
  TL_CLIENTS_UNKNOWN, /* never a reason to move, reset or power off */
  TL_CLIENTS_SERVED,
  TL_CLIENTS_IN_PART,
  TL_CLIENTS_NOT_SERVED,
  TL_CLIENTS_CHANGING, /* a move or takeover, within its usual time */
  TL_CLIENTS_STOPPED,  /* by the administrator */
  TL_CLIENTS_STANDBY,  /* the peer is Primary */
  TL_CLIENTS_STATES
};

/* What clients need.  A set has the bit 1 << PART for each. */
enum tl_part {
  TL_PART_VOLUME,
  TL_PART_POOL,
  TL_PART_DATASET,
  TL_PART_SHARE, /* the command of --share, or the start of the target */
  TL_PART_LINK,
  TL_PART_ADDRESS,
  TL_PART_NFS,
  TL_PART_EXPORT, /* the server's table lacks one */
  TL_PART_UNIT,   /* one that the site has added */
  TL_PARTS
};

/* The faults that a move can end. */
enum tl_fault { TL_FAULT_IMPORT, TL_FAULT_SERVICE, TL_FAULT_LINK, TL_FAULTS };

struct tl_served_seen {
  struct tl_service_seen address, nfs;
  struct tl_links links;
  bool lacks_dataset; /* or its share; see tl_mount_is_missing */
  bool lacks_all;     /* ... and nothing else is left for any client */
  bool lacks_key;     /* only that keeps a repair from mounting a dataset */
  bool unit_failed;   /* or it is stopped, or a LUN is missing */
  bool starts;        /* a worker is trying to serve */
};

struct tl_served {
  enum tl_clients state;
  unsigned missing; /* a set of parts */
  unsigned faults;  /* 1 << FAULT for each */
  bool nobody;      /* no client is served, in whichever state */
  uint64_t since;   /* of the fault, change or stop; 0: there is none */
};

/* What a Primary remembers in order to give way.  */
struct tl_way {
  uint64_t now;
  struct tl_fault_clock {
    uint64_t since, seen_at; /* a fault that soon returns has lasted */
    uint64_t returned_at; /* its present occurrence began; 0: there is none */
    uint64_t doubted_at;  /* the peer's inspection must be newer */
    uint64_t better_for, better_at; /* the peer would have served more */
  } clocks[TL_FAULTS];

  /* The first and last of a series of looks that have found a holder. */
  uint64_t held_since, held_at;

  /* The watcher's last move. */
  uint64_t ended_at, pause;
  bool in_vain;  /* it has stopped the services, and the pools have stayed */
  unsigned busy; /* so many in a row have found a pool busy */
};

/* Set SERVED and WAY, after all other facts. */
void tl_served_note (struct tl_takeover *takeover,
                     const struct tl_served_seen *seen, uint64_t now);

/* The watcher begins a TL_STEP_MOVE; and that move has ended. */
void tl_served_note_move (struct tl_turn *turn, enum tl_reason reason);
void tl_served_note_moved (struct tl_way *way, bool in_vain, bool busy,
                           uint64_t now);

/* Would a holder of a pool soon matter?  And the result of a look for one. */
bool tl_served_seeks_holder (const struct tl_takeover *takeover);
void tl_served_note_holder (struct tl_way *way, bool held, uint64_t now);

/* How long the oldest present fault has lasted. */
uint64_t tl_served_fault_lasts (const struct tl_takeover *takeover);

enum tl_reach tl_links_reach (const struct tl_links *links);

const char *tl_clients_word (enum tl_clients state);
const char *tl_part_word (enum tl_part part);

#endif
