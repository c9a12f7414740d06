/* What a core remembers from one step to the next, and the times and amounts
 * that it goes by.
 */
#ifndef TWINLOG_CORE_STATE_H
#define TWINLOG_CORE_STATE_H

#include "core.h"
#include "hold.h"

#include <string.h>

#define SECOND 1000000u /* all times are microseconds */
#define HANDSHAKE (2 * SECOND)
#define BACKOFF_MIN (SECOND / 50)
#define BACKOFF_MAX SECOND
/* A new view may take this much longer than the deadline and the arbiter's own
 * time, which may be 0: the partner is left behind only when its deadline is
 * over.  The client hears within a second: the rest is for the answer's way.
 */
#define ARBITER_GRACE (SECOND * 9 / 10)
/* The later part of a request, whose time is nearly over as it is sent, leaves
 * a healthy partner this much to acknowledge it.
 */
#define PART_GRACE (SECOND / 20)
#define RENEWAL (2 * (uint64_t)SECOND) /* of a marked record (W5) */
#define NEVER UINT64_MAX
#define REASONS 8u
#define NOT_PINNED "the other end does not have the pinned key"

#define CHUNK_BLOCKS 32u /* 128 KiB: what one sync-chunk carries at most */
#define CHUNKS 8u        /* sent and not yet acknowledged, at most ... */
#define WINDOW 128u      /* ... and what they carry together, in blocks */
/* While clients write and nobody waits for the target: the rest is the
 * clients' share of the processor.
 */
#define FILLING_WINDOW 32u
/* While writes are mirrored: they wait behind it, and 16 KiB take 0.13 ms at 1
 * Gbit/s.  Where the clients themselves have much under way, this part of that,
 * up to WINDOW, which gives the resync a third of the link.
 */
#define FOREGROUND_WINDOW 4u
#define FOREGROUND_PART 2u
/* So long a client's write counts as recent. */
#define FOREGROUND (SECOND / 50)

/* How long a write waits at first for a node that is no member yet, in the
 * last part of its resync; and for how many times as long no write does, once
 * that was not enough.
 */
#define PATIENCE (SECOND / 20)
#define PATIENCE_REST 10u
/* The longest pause after a session in which a partner took no data. */
#define PAUSE_MAX (30 * SECOND)

/* States of a request. */
enum { REQ_NEW, REQ_IN_FLIGHT, REQ_HELD };

struct list {
  struct tl_request *first, *last;
  unsigned count;
};

/* Why a view is being agreed: what happens once it is stored. */
enum kind {
  KIND_CREATE,
  KIND_ALONE,    /* the primary goes on without its partner */
  KIND_PROMOTE,  /* this node becomes primary, alone */
  KIND_JOIN,     /* the resynced target becomes a member */
  KIND_REMOVE,   /* the partner is connected, but no member any more */
  KIND_HANDOVER, /* this node gives the primary role to its partner */
  KIND_MIGRATE,  /* the same members, who change their arbiter */
  KIND_MARK,     /* the same members, with another mark */
  KIND_ADOPT,    /* somebody else's view, told by the peer or the arbiter */
  KIND_FORGET,   /* no view: the record without the peer */
  KIND_PIN,      /* no view: the record with another pin */
  KIND_DISCARD,  /* no view: a record as of a fresh node */
  KIND_PROVE,    /* no view: the record as it is, before a handover */
  KIND_SPOOL,    /* no view: what the spool holds does not count any more */
  KIND_RESPOOL,  /* no view: the same, since the node gets another spool */
  KIND_DROP,     /* no view: the record without a proposal that is over */
  KIND_WAIVE,    /* no view: ... or that nobody will act in */
  KIND_UNDO      /* no view: the record as it is, after another failed */
};

enum stage {
  STAGE_IDLE,
  STAGE_SPOOL, /* before this node is alone, the spool has all that it has */
  STAGE_STORE_PROPOSAL,
  STAGE_ASK,      /* the arbiter */
  STAGE_ASK_PEER, /* the connected peer, to store it first */
  STAGE_STORE_VIEW
};

enum phase {
  PHASE_NONE,        /* no session */
  PHASE_IDLE,        /* nobody is primary */
  PHASE_SOURCE_WAIT, /* this node is primary; the peer is not ready yet */
  PHASE_SOURCE,      /* the peer gets the data */
  PHASE_TARGET_WAIT, /* this node stores the peer's view first */
  PHASE_TARGET
};

/* What an operator's command waits for, and so who answers it. */
enum wait {
  WAIT_NONE,      /* no command is under way */
  WAIT_RUN,       /* nothing: this very step carries it out */
  WAIT_TURN,      /* until it can begin: command_waiting */
  WAIT_AGREED,    /* for a view or a record to be stored */
  WAIT_CREATED,   /* create: for the peer to store the view too */
  WAIT_HANDOVER,  /* promote: for the peer to hand the role over */
  WAIT_RELOAD,    /* reload: for its change to be in effect */
  WAIT_SEED,      /* seed: for the arbiter to have the new view */
  WAIT_SWITCHOVER /* switchover: for the peer to act as primary */
};

struct chunk {
  uint64_t sequence;
  uint64_t first;
  uint64_t count;
  bool data; /* not only zeroes */
};

/* A hello, and the frame that it came in. */
struct greeting {
  uint32_t conn;
  uint64_t session;
  struct tl_hello hello;
};

/* The parameters that depend on whether there is an arbiter. */
struct tl_arbitration {
  bool arbiter, auto_promote;
  enum tl_policy policy;
  uint64_t timeout;
};

/* What a node has read from its arbiter. */
struct reading {
  uint64_t view;        /* id of the view that it looked for; 0: none */
  enum tl_fact holding; /* the arbiter has it */
  bool fresh;           /* the view is, for that node */
  uint64_t number;      /* rises when the other node is to read again */
  uint64_t after;       /* the other node's number when the read began */
};

struct tl_core {
  struct tl_core_config config;
  char volume[TL_NAME_SIZE];
  char node[TL_NAME_SIZE];

  /* The event under way. */
  uint64_t now;
  uint64_t random;
  struct tl_update *out;

  /* What this node is. */
  struct tl_record record;  /* durable */
  struct tl_record pending; /* being made durable */
  enum tl_role role;
  struct tl_kept *kept; /* the data's state, kept with the RAM */
  struct tl_kept own;   /* where nothing outlives the process */
  uint64_t epoch;
  uint64_t changed;
  bool started, stopped;
  bool left_a_primary; /* it stopped while its peer served */
  bool bye_answered;   /* ... which was still alive then */
  bool own_spool;      /* config.spool, once config.saved is over */
  bool standalone;     /* split brain: an operator decides */
  bool demoted;        /* by an operator: it does not resume by itself */
  bool handed_over;    /* the role came from the peer, or by create */
  struct tl_promotion promotion;
  uint64_t connected_view; /* id of the last view that this incarnation began,
                            * or shared with the peer */
  uint64_t member_of; /* number of the last view that this RAM was a member of,
                       * before the stored one; 0: not known */
  char trouble[256];
  bool trouble_at_arbiter;
  bool store_failed;   /* the last write of the state file */
  uint64_t last_frame; /* position of the last frame sent or applied, which a
                        * hello does not raise; 0: not known */

  /* The view that is being agreed. */
  struct {
    enum stage stage;
    enum kind kind;
    struct tl_view before; /* what the arbiter is to replace */
    struct tl_view view;
    struct tl_uuid uuid;
    bool member;   /* adopt: this node is a member of it */
    bool forced;   /* promote */
    bool succeeds; /* promote: without a valid copy, by W4 or W13 */
    bool blanks;   /* ... and what the store has is given up */
    struct tl_promotion promotion; /* as it was proposed */
    bool acknowledge;              /* adopt: the peer waits for view-ack */
    bool create;                   /* adopt: the store is born with it */
    bool doubtful;                 /* an answer of the arbiter was lost */
    bool propose;                  /* adopt: it will make the peer primary */
    bool peer_takes;               /* prove: the peer wants the role */
    bool migrates;     /* migrate, adopt: the arbiter changes with it */
    bool takes;        /* prove: this node wants it */
    uint64_t change;   /* that the spool needs first */
    uint64_t retry_at; /* NEVER: an answer is outstanding */
    uint64_t since;    /* when the arbiter was asked */
  } agree;

  bool arbiter_away;     /* it did not answer when it was last asked */
  bool probing;          /* it is asked whether it is there */
  uint64_t probe_at;     /* when to, next */
  bool promotion_wanted; /* by an operator, and not agreed in time */
  /* The id of the view whose other member has stored that it is none, so that
   * nobody else can act in it; 0: none.
   */
  uint64_t view_without_peer;
  /* Views that the peer has waived, and for which the record has no room. */
  struct tl_past unstored[TL_WAIVED];
  unsigned n_unstored;

  uint64_t promote_at; /* secondary: when to ask for the role, NEVER: not */
  uint64_t propose_at; /* nothing is proposed before */

  uint64_t stamp;      /* changes when a write ends */
  uint64_t refused_in; /* the id of the last view that has refused a write */

  /* The arbiter's record, as a node that is no member reads it (W5). */
  struct {
    struct tl_uuid uuid;
    struct tl_view view;     /* number 0: not known */
    uint64_t since;          /* when a read first found it so */
    uint64_t begun, read_at; /* the last read, and the next */
    bool lapsed;             /* it has not been renewed for too long */
  } watch;

  /* A view that the peer told while another was being stored. */
  struct {
    bool waiting;
    uint8_t type; /* of the frame */
    uint8_t flags;
    struct tl_uuid uuid;
    struct tl_view view;
  } told;

  /* Connections: being dialled, ours and theirs in the handshake. */
  bool dialling;
  uint32_t dial, accept;
  uint64_t dial_by, accept_by;
  uint64_t dial_at; /* next try */
  uint64_t backoff;
  uint64_t pause;         /* after the last session that came to nothing */
  bool candidate;         /* accept: a hello came and was answered */
  struct tl_hello caller; /* it */
  uint64_t caller_session;

  struct {
    struct greeting held[2]; /* of `dial` and `accept`, until it is stored */
    unsigned n_held;         /* 0: the pin is being forgotten */
    bool in_use;             /* the peer of the last hello had that key */
    enum tl_key_refusal refusal; /* the last one, */
    uint64_t refused_at;
    char refused[TL_FINGERPRINT_SIZE];
  } pin;

  /* The session. */
  enum phase phase;
  uint32_t session;
  uint64_t session_id;
  uint64_t session_view; /* target: number that data frames must carry */
  struct tl_hello peer;  /* its hello, kept up to date */
  bool peer_member;      /* member of record.view and complete */
  bool peer_stored;      /* ... and has stored it */
  bool creating;         /* the peer has still to store view 1 */
  bool resynced;         /* target: sync-done came in this session */
  uint64_t yielded;      /* until then the peer may create the volume */
  bool diverged;         /* the views do not descend from each other */
  uint64_t tx_sequence, tx_acked, rx_sequence, rx_acked;
  uint64_t progress; /* the last acknowledgement, or the first frame since */
  uint64_t heard, spoke;
  uint64_t begun;    /* when the session began */
  bool dialled;      /* by this node */
  bool carried_data; /* it carried data, or there was none to carry */
  uint64_t unready;  /* source-wait: since when */
  uint64_t lost_at;  /* primary: since when a member is away, or is back and
                      * has taken no data yet; 0: it is not */
  char disconnect_reason[256];
  bool dial_reason;  /* it is of a connection that was never made */
  bool past_reason;  /* ... of one that was, or of a put-back */
  bool peer_ended;   /* its process said so, and was not heard since */
  bool peer_stopped; /* ... and said so in the session, which ended by it */
  uint64_t reasons_logged[REASONS]; /* hashes of the reasons logged since the
                                     * last session began */

  /* A switchover from this primary: the peer proves that it can store a view;
   * then new requests fail, those in flight end, and it is given the role.
   */
  bool draining;
  uint64_t draining_since;
  /* A switchover to this node: the id of the view that it began in, and until
   * when the role may come.
   */
  uint64_t offered_view, offered_until;

  /* The command of an operator: there is one at a time. */
  struct {
    enum wait wait;
    struct tl_operation operation;
    uint64_t by; /* the wait ends then at the latest */
  } command;
  struct {
    unsigned times; /* 0: the peer was not asked for this command */
    bool open;      /* it has not answered */
    uint64_t at;    /* last */
    uint64_t limit; /* when to answer the command at the latest */
  } presence;

  /* The last reload. */
  struct {
    struct tl_change change;
    bool applied;
    uint64_t spooled; /* the change that the spool needs before the reply */
    uint64_t hear_by; /* the peer's silence ends no session before */
  } reload;

  /* A change of the arbiter. */
  struct {
    bool staged; /* a reload has asked for `to`, which is not in use yet */
    struct tl_arbitration to;
    bool replaced;           /* it had not the record of the one in use */
    uint8_t told, peer_wish; /* flags of migrate frames in this session */
    uint64_t proposed;       /* id of the last view for it */
    uint64_t by;             /* when the peer must have stored that */
    bool old_answer;         /* the probe under way was put to the old one */
    uint64_t seed; /* id of the view that the new one is to get; 0: none */
    bool writes;   /* the next probe does that, in place of `record` */
    struct tl_view record;
  } migrate;

  /* Whether both nodes use one arbiter. */
  struct {
    struct reading own, peer, begun;
    uint64_t fresh; /* id of the view that is; 0: none */
    bool early;     /* the peer made it, and may not have written it (C4) */
    bool again;     /* an operator wants both nodes to read */
    bool untold;    /* the peer does not know `own` */
    uint64_t held;  /* id of a view that only the peer's arbiter has */
  } sharing;

  /* Blocks in which the peer's store may differ. */
  struct tl_map dirty;
  struct {
    bool active; /* source: begun and not yet acknowledged as done */
    bool done;   /* source: the peer has it all */
    bool full;
    bool more;  /* the window has room, the update had none */
    bool paced; /* the rest waits for the time of `next` */
    uint64_t begin_sequence, done_sequence;
    uint64_t cursor;
    struct chunk chunks[CHUNKS];
    unsigned n_chunks;
    uint64_t next;  /* time, before which no chunk is sent */
    uint64_t total; /* blocks at its start */
    uint64_t left;  /* target: blocks still to come, as far as it was told */
    uint64_t pass;  /* ... of the pass under way */
    uint64_t started;
  } resync;

  /* The peer is no member, and is filled.  Writes do not wait for it: they
   * make blocks dirty, and another pass copies them.  Only where the passes
   * come to an end, or get no shorter, it is to join: from then on writes are
   * mirrored, so that nothing becomes dirty any more.
   */
  struct {
    bool joining;
    bool waits;        /* all is copied, and it is not to join yet */
    uint64_t join_at;  /* not before */
    uint64_t patience; /* what a write may wait for it */
  } filling;

  struct {
    bool active, interrupted;
    bool more;                   /* the window has room, the update had none */
    uint64_t cursor;             /* block */
    unsigned on_the_way;         /* frames */
    uint64_t checked, different; /* blocks */
    uint64_t ended;              /* time; 0: never, or not yet */
  } verify;

  struct {
    bool reading;           /* what it held at the start */
    bool holds_any;         /* a checkpoint may be on its disk, valid or not */
    bool unsettled;         /* it was read, and nothing follows from it yet */
    struct tl_moment found; /* that is in the store; id 0: nothing is */
    uint64_t resume_at;     /* when to go on with it without the partner */
    struct tl_moment last;  /* durable, as far as this life has seen */
    struct tl_moment next;  /* may be durable at any time; id 0: none */
    bool maybe_closed;      /* a durable moment may say so */
    bool maybe_lossless;    /* the same for that mark */
    uint64_t changes;       /* of the store */
    uint64_t since, cut;    /* time of the first that it lacks; of a moment */
    bool busy;              /* TL_DO_SPOOL is under way ... */
    uint64_t asked;         /* ... since then */
    uint64_t progress; /* when its disk last did something, or was asked to */
    bool stuck;        /* ... and takes too long */
    bool failed;       /* and is tried again at `retry_at` */
    bool left_out;     /* ... which the record does not say yet */
    uint64_t retry_at;
    uint64_t record_by;  /* S15: the record is late from then on; 0: none due */
    bool unrecorded;     /* ... and the state file is the cause */
    uint64_t away_until; /* no connection is made before */
    enum tl_spool_state reported; /* to the peer, in this session */
    bool warned; /* the log says that the data is in RAM only */
    char trouble[256];
  } spool;

  struct {
    bool disconnected;       /* it gave up the role with --disconnect */
    uint64_t spool_fails_at; /* when a failed spool fails writes; 0: none has */
  } hold;

  struct list in_flight; /* by sequence */
  uint32_t *slots;       /* free ones of kept->writes, NULL: not kept */
  uint32_t n_slots;
  struct list held;
  uint64_t last_write_at;   /* when a write was last sent or acknowledged */
  bool recheck;             /* held requests may be ready */
  unsigned parts_in_flight; /* in flight, that entered before they were sent */
  uint64_t bytes_in_flight; /* bytes of clients' writes in flight */

  struct tl_status counters; /* only its counters are used */
};

static inline uint64_t
earlier (uint64_t a, uint64_t b)
{
  return a < b ? a : b;
}

#endif
