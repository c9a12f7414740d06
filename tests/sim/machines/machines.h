/* twinlog-sim --machines: each node runs on a machine with the agent of
 * server/takeover/agent, shared disks and pools.  The files op_*.c implement
 * machine/machine.h on this model.  guard.c checks G8 and G9; rounds.c and
 * rows.c check that service returns, and service.h has the clients' checks.
 */
#ifndef TWINLOG_SIM_MACHINES_H
#define TWINLOG_SIM_MACHINES_H

#include "../sim.h"
#include "system.h"

#define TICK (SECOND / 2)
#define SETTLES_IN (60 * DEADLINE)

/* What an entry of kind K_MACHINE brings. */
enum happening {
  H_BOOT,
  H_AGENT,  /* the watcher starts */
  H_SYNC,   /* the pools write a transaction group */
  H_REPORT, /* the peer's report arrives */
  H_OFF,    /* the end of a shutdown */
  H_WAKE,   /* a process continues */
};

static inline struct machine *
machine_peer (struct sim *sim, const struct machine *machine)
{
  return &sim->machines.of[!machine->index];
}

static inline struct node *
node_of (struct sim *sim, const struct machine *machine)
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

#define ROOT_POOL 99 /* the GUID of a pool that is not the pair's */
#define NAMESAKE 98
#define FIRST_DISK 100 /* GUIDs of disks, and of logs by their ids */
#define FIRST_SLOG 1000
#define VOLUME_PATH "/dev/disk/by-id/twinlog-slog0"

static inline const char *
name_of (unsigned pool)
{
  return pool ? "data" : "tank";
}

/* POOLS if the name is another pool's. */
static inline unsigned
pool_named (const char *name)
{
  return strcmp (name, "tank") == 0   ? 0
         : strcmp (name, "data") == 0 ? 1
                                      : POOLS;
}

/* machine.c.  The event is void unless SERIAL is still that of the machine's
 * boot, or for H_WAKE of the process WHO.
 */
void machine_at (struct sim *sim, const struct machine *machine, uint64_t delay,
                 enum happening what, unsigned who, uint64_t serial);
void machine_off (struct sim *sim, struct machine *machine, const char *how);
uint64_t machine_up_for (const struct sim *sim, const struct machine *machine);
void machine_shut_down (struct sim *sim, struct machine *machine);
void machine_stand_still (struct sim *sim, struct machine *machine,
                          uint64_t time);
/* Wake the watcher if its node has changed. */
void machine_notify (struct sim *sim, const struct machine *machine);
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
                              int machine, enum reservation_command command,
                              struct tl_keys_facts *keys);
/* F8: does the agent's note say that the disk's reservation fences nobody? */
bool shelf_is_releasable (const struct sim *sim, unsigned pool, unsigned disk);
/* Does MACHINE hold every disk, and has its peer no key? */
bool shelf_held (const struct sim *sim, int machine, bool spares);

/* late.c */
void late_begin (struct sim *sim, const struct machine *machine);
/* MACHINE has preempted its peer: how long until the command returns? */
uint64_t late_abort (struct sim *sim, struct shared_disk *disk, int machine);
void late_end (struct sim *sim, const struct machine *machine, unsigned pool);
void late_check (struct sim *sim, unsigned pool);

/* zfs.c */
const struct shared_disk *zfs_newest (const struct pool *pool, unsigned disks);
/* In a process, since it takes time.  The caller has filled in the import. */
bool zfs_load (struct sim *sim, struct machine *machine, unsigned pool);
bool zfs_unload (struct sim *sim, struct machine *machine, unsigned pool);
/* The next transaction group changes the configuration in the labels. */
unsigned zfs_release (const struct sim *sim, const struct machine *machine);
void zfs_relabel (struct import *import);
/* Write a transaction group.  False: the pool is suspended. */
bool zfs_commit (struct sim *sim, struct machine *machine, unsigned pool);
void zfs_label_log (struct sim *sim, struct machine *machine, unsigned pool,
                    enum tl_label label);
void zfs_forget_unnoted (struct pool *pool);
void zfs_sync (struct sim *sim, struct machine *machine);

/* units.c: who starts the agent */
void units_start_watcher (struct sim *sim, struct machine *machine);
void units_kill_watcher (struct sim *sim, struct machine *machine);
/* The watcher and the commands, but not their programs. */
void units_kill_agents (struct sim *sim, struct machine *machine);
/* systemctl restart twinlog-pools, or with OFF a shutdown. */
void units_stop (struct sim *sim, struct machine *machine, bool off);
/* An operator types a command.  NULL if the machine is too busy for that. */
struct process *units_command (struct sim *sim, struct machine *machine,
                               struct options options);
void units_prove (struct sim *sim, struct machine *machine);
bool units_are_idle (const struct machine *machine);

/* reports.c: the nodes hold the agents' reports, and judge them */
void reports_put (struct sim *sim, struct machine *machine, json_t *report);
void reports_tell_usage (struct sim *sim, struct machine *machine);
void reports_tick (struct sim *sim, struct machine *machine);
void reports_arrive (struct sim *sim, struct machine *machine);
/* Complete STATUS, which has its facts.  True if the verdict is "ready",
 * apart from the past. */
bool reports_show (struct sim *sim, const struct machine *machine,
                   struct node_status *status);
bool reports_say_ready (struct sim *sim, const struct machine *machine);
/* ... and does it name no earlier failure of the standby either? */
bool reports_say_proven (struct sim *sim, const struct machine *machine);
/* Is the node connected, with a report of the peer that has POOL imported? */
bool reports_peer_lists (struct sim *sim, const struct machine *machine,
                         unsigned pool);
const json_t *reports_own (const struct machine *machine, const char *key);

/* op_node.c */
void facts_of_node (struct sim *sim, const struct machine *machine,
                    struct tl_node_facts *facts);
bool arbiter_answers (const struct sim *sim, const struct machine *machine);

/* op_disks.c */
const char *path_of_disk (unsigned pool, unsigned disk);

/* op_pools.c.  A program that only asks ZFS runs; its status. */
int zfs_asked (void);
/* NULL unless that pool of the pair is imported. */
struct import *imported (const char *name);

/* adopt.c: twinlog setup.  True once every pool has its log on the volume. */
void adopt_reset (struct sim *sim);
bool adopt_tick (struct sim *sim);

/* op_host.c: the time on the wall clock, or NEVER. */
uint64_t recorded_reset (const struct machine *machine);

/* mislead.c */
void mislead (struct sim *sim, struct machine *machine);
void mislead_repair (struct sim *sim);
bool lose_log (struct sim *sim, struct machine *machine, unsigned p,
               enum log_use how);

/* brake.c */
void brake_overhear (struct sim *sim, const struct process *process,
                     struct tl_decision next);
void brake_tick (struct sim *sim, struct machine *machine);
/* Must the next move wait, as long as any client is served? */
bool brake_spares_clients (const struct sim *sim,
                           const struct machine *machine);
bool brake_is_set (const struct sim *sim); /* on either machine */

/* decisions.c: the calling process stops the services, or the machine. */
void decisions_check_stop (void);

/* hangs.c */
enum ailment ailment_of (const struct sim *sim, const struct machine *machine);
/* The process that runs waits for as long as its machine has AILMENT. */
void hang_during (enum ailment ailment);
void hangs_strike (struct sim *sim, struct machine *machine);
void hangs_tick (struct sim *sim, struct machine *machine);
void hangs_check_decision (struct sim *sim, const struct process *process,
                           struct tl_decision next);
/* As row_begin; and false once the case has ended. */
bool hang_case_begin (struct sim *sim);
bool hang_case_continues (struct sim *sim);

/* second.c */
void second_reset (struct sim *sim);
void second_tick (struct sim *sim);
void second_lose (struct sim *sim, int machine);
bool second_is_well (const struct sim *sim);
bool second_is_unaware (const struct sim *sim, int machine);
void second_facts (const struct sim *sim, int machine,
                   struct tl_node_facts *facts);

/* second_agent.c */
void second_strike (struct sim *sim, struct machine *machine);
void second_move (struct sim *sim, int to);
void second_hear (struct sim *sim, int machine);
void second_act (struct sim *sim, struct machine *machine);

/* kills.c.  The pair has settled; false if the series has ended. */
bool kills_next (struct sim *sim);
void kills_aim (struct sim *sim, struct process *process);

/* guard.c */
bool guard_has_copy (struct sim *sim, const struct node *node);
bool guard_spooled (struct sim *sim, struct node *node);
bool guard_locked_out (const struct sim *sim, const struct machine *machine,
                       unsigned pool);
bool guard_is_ailing (const struct sim *sim, const struct machine *machine);
/* PROCESS of ACTOR has removed the peer's key from a disk. */
void guard_preempted (struct sim *sim, const struct machine *actor,
                      const struct process *process, unsigned pool,
                      unsigned disk);
/* PROCESS of ACTOR is about to reset VICTIM, or to power it off. */
void guard_power (struct sim *sim, struct machine *actor,
                  const struct process *process, struct machine *victim);

/* The same, for an agent that resets its own machine. */
void guard_reset (struct sim *sim, struct machine *machine,
                  const struct process *process);

/* storm.c */
void storm_reset (struct sim *sim);
void storm_tick (struct sim *sim);
/* A process of MACHINE is about to change something: how long until it does? */
uint64_t storm_aim (struct sim *sim, struct machine *machine, bool telling);
void storm_silence (struct sim *sim, int machine, uint64_t until);

/* typed.c */
void typed_move (struct sim *sim, struct machine *machine);
void typed_take (struct sim *sim, struct machine *machine);
void typed_rehearse (struct sim *sim, struct machine *machine);
bool typed_needs_fence (struct sim *sim, const struct machine *machine);
void typed_failover (struct sim *sim, struct machine *machine);
void typed_switch_over (struct sim *sim, struct machine *machine);
void typed_failover_with (struct sim *sim, struct machine *machine,
                          enum tl_power power);

/* reloads.c */
void machines_reloads_tick (struct sim *sim);
bool machines_lossless (const struct sim *sim);

/* rounds.c */
bool rounds_serves (struct sim *sim, const struct machine *machine,
                    unsigned pool);
/* The machine that serves all pools, if no other one that runs claims to. */
struct machine *rounds_server (struct sim *sim);
void rounds_violate (struct sim *sim, const char *what);

/* The seed ends without a violation, and counts as WHY. */
void rounds_end (struct sim *sim, enum total why);

/* rows.c */
/* False if the row that was drawn does not apply to this pair. */
bool row_begin (struct sim *sim);
void row_tick (struct sim *sim);
/* As storm_aim. */
uint64_t row_aim (struct sim *sim, const struct process *process);
/* The node has answered a command of PROCESS, which runs. */
void row_answered (struct sim *sim, const struct process *process);
void row_check (struct sim *sim);

#endif
