/* The operating system of a simulated machine.
 *
 * A process is a coroutine.  It runs until it waits in an operation, and it can
 * be killed at any such point.  Its memory is from a heap that ends with the
 * seed.
 */
#ifndef TWINLOG_SIM_MACHINES_SYSTEM_H
#define TWINLOG_SIM_MACHINES_SYSTEM_H

#include "../sim.h"
#include "fork.h"
#include "machine/machine.h"

#include <errno.h>

#define PROCESSES 24      /* of one machine */
#define LOCKS (6 + POOLS) /* the last is for a pool without a name */
#define RECORD_GUIDS ((uint64_t)POOLS * LEAVES)
#define LOCK_OF_VOLUME 0
#define LOCK_OF_MOUNTS 1
#define LOCK_OF_EXPORT 2
#define LOCK_OF_LEAVE 3
#define LOCK_OF_LOGS 4

enum process_kind {
  P_WATCHER,
  P_JOB,
  P_SENTINEL,
  P_COMMAND, /* of an operator, or of systemd */
  P_PROGRAM, /* such as zpool; it outlives its parent */
};

struct process {
  int id; /* 0: the slot is free */
  enum process_kind kind;
  struct machine *machine;
  int (*main) (void *argument);
  void *argument;
  bool runs;
  int status;
  int waiter; /* the id of the process that reaps it, on either machine; 0: none
               */
  uint64_t serial;  /* of the event that it waits for; others are void */
  bool wakes_early; /* at the end of a child, or for the node */
  bool has_event;   /* since its last machine_await */
  unsigned locks;   /* a bit for each */

  /* Of the agent. */
  struct options options;
  bool dismissed; /* a sentinel's watcher was stopped on request */
  bool withholds; /* an assertion has failed for its last decision */
  job_function *job;
  void *result;
  struct process *attach;
  uint64_t command; /* that the node has yet to answer ... */
  int answer;       /* ... and its status */

  /* For guard.c. */
  struct tl_decision decision;
  unsigned decisions;
  uint64_t node_read, keys_read, import_seen; /* when it last did that */
  uint64_t calendar;                          /* as it last read that */
  uint64_t looked;     /* when the facts of DECISION were read */
  uint64_t confirmed;  /* when the arbiter was read; 0: not yet */
  struct tl_view view; /* ... and its record */
  bool foreign;        /* ... which is of another volume or primary */
  bool spooled[NODES]; /* at NODE_READ that spool had every write */
  bool unaware;        /* the second volume's node was silent or deluded */
};

/* A report in a node, or on its way to one. */
struct kept_report {
  json_t *json;
  uint64_t made;       /* when the agent sent it */
  uint32_t life;       /* of the node */
  uint64_t connection; /* on which it came: from the peer, or a watcher */
  struct tl_agent_report decoded; /* once it has been read */
};

/* The pools of the other machine's kernel, as its node last told them. */
struct usage {
  bool known, has[POOLS];
  uint32_t life;       /* of the node that was told */
  uint64_t connection; /* on which that came */
  uint64_t next_at;
};

struct system {
  struct process processes[PROCESSES];
  struct process *watcher;
  uint64_t node_changed; /* as the watcher last saw it */
  bool scanned;          /* the disks, since the boot */
  bool leaves;           /* systemd is stopping twinlog-pools */
  unsigned holders[LOCKS];
  char *records[RECORDS][RECORD_GUIDS];
  uint64_t powered_off_by, powered_off_in;
  int64_t inspections;
  uint64_t restart_at;   /* machine_keep_alive; 0: never */
  uint64_t watchdog_at;  /* it fires; 0: it is disarmed */
  struct process feeder; /* as it was when it fed the watchdog */
  struct connection {
    struct agent_request request; /* its id is 0 if the place is free */
    const struct process *from;
    json_t *replies;
    bool closed; /* by the watcher */
  } connections[REQUESTS_MAX];
  struct kept_report own, peer, coming;
  uint64_t report_due;
  struct usage peer_usage;
};

extern struct system systems[NODES];

/* The process that runs now, if any, and its surroundings. */
extern struct self {
  struct sim *sim;
  struct process *process;
  struct machine *machine;
  struct system *system;
} self;

/* process.c */
void processes_reset (struct sim *sim);
/* It begins with the next event.  NULL if the machine has too many. */
struct process *process_start (struct machine *machine, enum process_kind kind,
                               int (*main) (void *), void *argument);
void process_resume (struct process *process);
void process_wake (struct process *process);
void process_kill (struct process *process);
void process_hold (struct process *process, int lock);

/* These are for the process that runs.  A doze may end early. */
void process_sleep (uint64_t time);
void process_doze (uint64_t time);
/* Sleep for up to MOST; in a storm, sometimes for much longer. */
void process_work (uint64_t most);
/* In a storm, others may run before even the quickest operation. */
void process_yield (void);
/* It is about to change something, which is when faults are most TELLING. */
void process_act (bool telling);
/* Does this operation fail?  Only in a storm. */
bool process_fails (unsigned percent);
/* The status of CHILD, which may be NULL.  After LIMIT milliseconds, unless
 * that is 0, the status is RUN_HUNG and the child continues.
 */
int process_await (struct process *child, int64_t limit);

/* op_host.c.  In a storm a program sometimes hangs; true after that wait. */
bool process_hangs (void);

/* op_requests.c */
struct connection *requests_connect (enum request_kind kind, uint64_t pool);
void requests_end (const struct process *process);

#endif
