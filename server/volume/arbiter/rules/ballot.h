/* The arbiter on shared disks: rules A1 to A9 of twinlog-views(7).  It
 * is Paxos on one record, with plain reads and writes.  Pure, any thread.
 *
 * A command (struct tl_ballot) makes steps.  Each disk carries a step out on
 * its own (struct tl_visit), and reports what it saw (struct tl_sight).
 */
#ifndef TWINLOG_ARBITER_RULES_BALLOT_H
#define TWINLOG_ARBITER_RULES_BALLOT_H

#include "core/view.h"

#define TL_BALLOT_DISKS 3
#define TL_BALLOT_RECORD 512 /* bytes, with the NUL */

enum tl_ballot_kind { TL_BALLOT_LOOK, TL_BALLOT_BID, TL_BALLOT_VALUE };

struct tl_ballot_header {
  uint64_t set;   /* random, never 0 */
  uint64_t since; /* the ballot that added this disk; 0: init */
  unsigned index, count;
  char volume[TL_NAME_SIZE];
  char node[TL_NAME_SIZE]; /* of side 0 */
};

/* A bid or a value.  It is also the order for a step, which writes it; a look
 * writes nothing, and has only a writer.
 */
struct tl_ballot_entry {
  enum tl_ballot_kind kind;
  uint64_t set;
  uint64_t ballot;         /* its lowest bit is the side */
  uint64_t writer;         /* identifies the lock that its command held */
  char node[TL_NAME_SIZE]; /* of side 1; empty: not known */
  /* In a value only. */
  uint64_t since[TL_BALLOT_DISKS]; /* by index: older disks were replaced */
  char record[TL_BALLOT_RECORD];   /* empty: there is none */
};

/* ---- One disk's part of a step: visit.c ---- */

enum tl_disk_state {
  TL_DISK_SILENT, /* no answer yet */
  TL_DISK_GOOD,
  TL_DISK_FAILED,    /* an I/O error */
  TL_DISK_BLANK,     /* no valid header */
  TL_DISK_FOREIGN,   /* of another volume or set */
  TL_DISK_MISCOUNT,  /* its set has another number of disks */
  TL_DISK_DUPLICATE, /* another path has the same index */
  TL_DISK_REPLACED,  /* A9 */
  TL_DISK_REFUSED,   /* A8 */
  TL_DISK_FORGETFUL  /* it does not show the bid that it has confirmed */
};

struct tl_ballot_mark {
  uint64_t ballot, writer;
};

struct tl_sight {
  enum tl_disk_state state;
  struct tl_ballot_header header;
  struct tl_ballot_entry value;             /* the highest */
  struct tl_ballot_mark bids[2], values[2]; /* the highest of each side */
  uint64_t own;            /* the lowest ballot of this writer; 0: none */
  uint64_t named;          /* the highest ballot that names side 1 */
  char node[TL_NAME_SIZE]; /* ... and that name */
};

enum tl_visit_io {
  TL_VISIT_HEADER, /* read it, and call tl_visit_header */
  TL_VISIT_WRITE,  /* write `step` durably, and call tl_visit_next */
  TL_VISIT_VALUES, /* call tl_visit_entry for each, then tl_visit_next */
  TL_VISIT_BIDS,   /* the same */
  TL_VISIT_OVER    /* report `sight` */
};

/* It lives as long as its command.  Zero it, and set `ring`. */
struct tl_visit {
  unsigned ring;                   /* places; even */
  uint64_t since[TL_BALLOT_DISKS]; /* of the command's `value`; set it before
                                      each step */
  enum tl_visit_io io;
  struct tl_ballot_entry step;
  struct tl_sight sight;
  /* From the last step. */
  bool knows;      /* it has read both rings */
  uint64_t newest; /* the highest ballot of the kind that comes next */
};

void tl_visit_begin (struct tl_visit *visit,
                     const struct tl_ballot_entry *step);
/* HEADER is NULL if the disk has none. */
void tl_visit_header (struct tl_visit *visit,
                      const struct tl_ballot_header *header);
void tl_visit_entry (struct tl_visit *visit,
                     const struct tl_ballot_entry *entry);
void tl_visit_next (struct tl_visit *visit);
void tl_visit_failed (struct tl_visit *visit);

/* The highest ballot in either ring. */
uint64_t tl_sight_ballot (const struct tl_sight *sight);

/* ---- A command: ballot.c ---- */

enum tl_ballot_verb {
  TL_BALLOT_READ,
  TL_BALLOT_CAS,
  TL_BALLOT_ADD,   /* the new disk takes no part in the steps */
  TL_BALLOT_STATUS /* one look, at all disks */
};

/* The strings must live as long as the command. */
struct tl_ballot_task {
  enum tl_ballot_verb verb;
  unsigned count; /* of disks: 1 or 3 */
  unsigned ring;  /* as in struct tl_visit */
  const char *volume, *node;
  uint64_t writer;
  const char *old, *wanted;   /* of a cas; an empty OLD: none */
  const struct tl_view *view; /* that `wanted` stands for, or NULL */
  bool locked;                /* A3 */
};

/* What the caller does next. */
enum tl_ballot_next {
  TL_BALLOT_WAIT,  /* for another disk */
  TL_BALLOT_STEP,  /* give `step` to every disk; drop older answers */
  TL_BALLOT_LOCK,  /* take the lock, and begin again */
  TL_BALLOT_AGAIN, /* pause at random, and begin again */
  /* The answers.  `value` has the record. */
  TL_BALLOT_DONE,
  TL_BALLOT_LOST,
  /* No answer. */
  TL_BALLOT_UNREADABLE, /* no majority */
  TL_BALLOT_UNWRITABLE,
  TL_BALLOT_OUTBID,   /* A8 */
  TL_BALLOT_STRANGER, /* A3: both sides belong to other nodes */
  TL_BALLOT_UNPAIRED, /* A3: `view` has other nodes than the sides */
  TL_BALLOT_TWIN      /* A3: another machine uses this side */
};

struct tl_ballot {
  struct tl_ballot_task task;
  struct tl_ballot_entry step;
  struct tl_sight sights[TL_BALLOT_DISKS]; /* of this step */
  bool unwritable;                         /* a bid has failed */
  /* From the look. */
  struct tl_ballot_header header; /* for add, that of the new disk */
  struct tl_ballot_entry value;   /* the highest */
  char node[TL_NAME_SIZE];        /* of side 1 */
  unsigned side;
  bool settled;
};

/* The first step, a look, is then in `step`. */
void tl_ballot_begin (struct tl_ballot *b, const struct tl_ballot_task *task);

/* DISK has answered this step.  A disk whose time is up has failed. */
enum tl_ballot_next tl_ballot_answer (struct tl_ballot *b, unsigned disk,
                                      const struct tl_sight *sight);

/* A9: after TL_BALLOT_DONE, write these two to the new disk, then `header`. */
void tl_ballot_copies (const struct tl_ballot *b, struct tl_ballot_entry *bid,
                       struct tl_ballot_entry *value);

#endif
