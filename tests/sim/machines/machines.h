/* twinlog-sim --machines: each node runs on a machine with an agent, which
 * carries out the decisions of core/takeover/takeover.h on shared disks and
 * pools.  guard.c checks G8 and G9; rounds.c and rows.c check that service
 * returns.
 */
#ifndef TWINLOG_SIM_MACHINES_H
#define TWINLOG_SIM_MACHINES_H

#include "../sim.h"

/* What an entry of kind K_MACHINE brings. */
enum happening {
  /* To a machine, in one of its boots. */
  H_BOOT,
  H_AGENT,  /* the watcher starts */
  H_SYNC,   /* the pools write a transaction group */
  H_REPORT, /* the peer's report arrives */
  H_ZPOOL,  /* a zpool command continues */
  H_OFF,    /* the end of a shutdown */
  /* To an import. */
  H_IMPORT_READS,
  H_IMPORT_WRITES,
  /* To a process. */
  H_LOOK,
  H_LIST, /* a change lists the logs */
  H_ACT,
  H_DISK, /* a command reaches a disk, or its time is up */
  H_ARBITER,
  H_ENDS, /* a step ends */
};

static inline struct machine *
machine_peer (struct sim *sim, const struct machine *machine)
{
  return &sim->machines.of[!machine->index];
}

static inline struct node *
machine_node (struct sim *sim, const struct machine *machine)
{
  return &sim->nodes[machine->index];
}

static inline bool
machine_runs (const struct sim *sim, const struct machine *machine)
{
  return machine->on && machine->still_until <= sim->now;
}

static inline bool
in_storm (const struct sim *sim)
{
  return sim->machines.phase == PHASE_STORM;
}

static inline uint64_t
guid_of (unsigned pool)
{
  return 1 + pool;
}

/* machine.c.  WHO is a process or a pool.  The event is void unless SERIAL is
 * still that of the machine's boot, the import or the process.
 */
void machine_at (struct sim *sim, const struct machine *machine, uint64_t delay,
                 enum happening what, unsigned who, unsigned detail,
                 uint64_t serial);
void machine_off (struct sim *sim, struct machine *machine, const char *how);
void machine_shut_down (struct sim *sim, struct machine *machine);
void machine_stand_still (struct sim *sim, struct machine *machine,
                          uint64_t time);
void machine_repair (struct sim *sim, struct machine *machine);
bool machine_has_pool (const struct sim *sim, const struct machine *machine);

/* shelf.c */
void shelf_reset (struct sim *sim);
bool shelf_answers (const struct sim *sim, const struct shared_disk *disk,
                    int machine);
/* Sets of disks have a bit for each disk of POOL. */
unsigned shelf_answering (const struct sim *sim, const struct pool *pool,
                          int machine);
unsigned shelf_accepting (const struct pool *pool, int machine);
bool shelf_suffice (const struct pool *pool, unsigned disks);
enum tl_result shelf_command (struct sim *sim, struct shared_disk *disk,
                              int machine, enum tl_step step,
                              struct tl_keys_facts *keys);
/* Does MACHINE hold every disk, and has its peer no key? */
bool shelf_held (const struct sim *sim, int machine);

/* late.c */
void late_begin (struct sim *sim, const struct machine *machine);
/* MACHINE has preempted its peer: how long until the command returns? */
uint64_t late_abort (struct sim *sim, struct shared_disk *disk, int machine);
void late_end (struct sim *sim, const struct machine *machine, unsigned pool);
void late_check (struct sim *sim, unsigned pool);

/* keys.c */
void keys_observe (struct sim *sim, struct machine *machine,
                   struct tl_takeover *facts);
void keys_release (struct sim *sim, struct machine *machine, unsigned pool,
                   unsigned disks);
bool keys_continue (struct sim *sim, struct machine *machine,
                    struct process *process);

/* zfs.c */
const struct shared_disk *zfs_newest (const struct pool *pool, unsigned disks);
void zfs_import (struct sim *sim, struct machine *machine, unsigned pool,
                 unsigned disks, bool forced, bool trusting);
void zfs_import_reads (struct sim *sim, struct machine *machine, unsigned pool,
                       bool forced);
void zfs_import_writes (struct sim *sim, struct machine *machine,
                        unsigned pool);
bool zfs_export (struct sim *sim, struct machine *machine, unsigned pool);
/* Write a transaction group.  False: the pool is suspended. */
bool zfs_commit (struct sim *sim, struct machine *machine, unsigned pool);
void zfs_sync (struct sim *sim, struct machine *machine);

/* agent.c */
void agent_start (struct sim *sim, struct machine *machine);
/* NULL if the lock is taken. */
struct process *agent_attempt (struct sim *sim, struct machine *machine,
                               enum tl_goal goal);
void agent_kill (struct sim *sim, struct machine *machine,
                 struct process *process);
/* The process waits for one new event; earlier ones are void. */
void agent_await (struct sim *sim, struct machine *machine,
                  struct process *process, uint64_t delay, enum happening what,
                  unsigned detail);
void agent_node_facts (struct sim *sim, const struct machine *machine,
                       struct tl_node_facts *facts);
void agent_look (struct sim *sim, struct machine *machine,
                 struct process *process);
void agent_decide (struct sim *sim, struct machine *machine,
                   struct process *process);
void agent_done (struct sim *sim, struct machine *machine,
                 struct process *process, enum tl_result result);

/* observe.c */
/* A time since START, on the agent's clock. */
uint64_t observe_since (uint64_t now, uint64_t start);
void observe_log (struct sim *sim, struct process *process, unsigned p);
void observe_labels (struct sim *sim, struct process *process, unsigned pool,
                     const struct shared_disk *newest);
void observe_imports (struct sim *sim, struct machine *machine,
                      struct tl_takeover *facts);
void observe_pool (struct sim *sim, struct machine *machine,
                   struct process *process, unsigned pool);
void observe_disks (struct sim *sim, const struct machine *machine,
                    struct process *process, unsigned pool);
void observe_pools_to_give (struct sim *sim, struct machine *machine,
                            struct process *process);
void observe_send_report (struct sim *sim, struct machine *machine,
                          const struct tl_takeover *facts);
void observe_receive_report (struct sim *sim, struct machine *machine,
                             unsigned slot);
void observe_peer (struct sim *sim, const struct machine *machine,
                   struct tl_takeover *facts);

/* mislead.c */
void mislead (struct sim *sim, struct machine *machine);
void mislead_repair (struct sim *sim);

/* steps.c */
void step_act (struct sim *sim, struct machine *machine,
               struct process *process);
void step_request (struct sim *sim, struct machine *machine,
                   struct process *process, struct tl_operation operation);
void step_confirm (struct sim *sim, struct machine *machine,
                   struct process *process);
bool step_attach (struct sim *sim, struct machine *machine);
void step_arbiter (struct sim *sim, struct machine *machine,
                   struct process *process);
void step_import_ended (struct sim *sim, struct machine *machine, unsigned pool,
                        bool ok);
const char *step_name (enum tl_step step);

/* commands.c */
unsigned used_disks (const struct process *process);
void step_scan (struct sim *sim, struct machine *machine,
                struct process *process, unsigned pool);
/* Send the decision's command to the disks of POOL; false if it uses none. */
bool step_send (struct sim *sim, struct machine *machine,
                struct process *process, unsigned pool);
void step_disk (struct sim *sim, struct machine *machine,
                struct process *process, unsigned detail);

/* second.c */
void second_reset (struct sim *sim);
void second_tick (struct sim *sim);
void second_lose (struct sim *sim, int machine);
bool second_is_unaware (const struct sim *sim, int machine);
void second_facts (const struct sim *sim, int machine,
                   struct tl_node_facts *facts);

/* guard.c */
bool guard_has_copy (struct sim *sim, const struct node *node);
bool guard_spooled (struct sim *sim, struct node *node);
bool guard_locked_out (const struct sim *sim, const struct machine *machine,
                       unsigned pool);
/* PROCESS of ACTOR has made a decision. */
void guard_decision (struct sim *sim, const struct machine *actor,
                     const struct process *process);
/* PROCESS of ACTOR has removed the peer's key from a disk. */
void guard_preempted (struct sim *sim, const struct machine *actor,
                      const struct process *process, unsigned pool,
                      unsigned disk);
/* PROCESS of ACTOR is about to reset VICTIM, or to power it off. */
void guard_power (struct sim *sim, struct machine *actor,
                  const struct process *process, struct machine *victim);

/* storm.c */
void storm_reset (struct sim *sim);
void storm_tick (struct sim *sim);
/* PROCESS has decided on a step: how long until it acts? */
uint64_t storm_aim (struct sim *sim, struct machine *machine,
                    struct process *process);
void storm_silence (struct sim *sim, int machine, uint64_t until);
void storm_failover (struct sim *sim, struct machine *machine,
                     enum tl_power power);

/* reloads.c */
void machines_reloads_tick (struct sim *sim);
bool machines_lossless (const struct sim *sim);

/* rounds.c */
/* The machine that serves all pools, if no other one that runs claims to. */
struct machine *rounds_server (struct sim *sim);
void rounds_violate (struct sim *sim, const char *what);

/* The seed ends without a violation, and counts as WHY. */
void rounds_end (struct sim *sim, enum total why);

/* rows.c */
/* False if the row that was drawn does not apply to this pair. */
bool row_begin (struct sim *sim);
void row_check (struct sim *sim);

#endif
