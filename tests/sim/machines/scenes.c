/* Sequences of failures that a healthy pair survives by write-through.  Nobody
 * types a command that the scene does not name.
 */
#include "files.h"

#include <stdio.h>
#include <string.h>

#define CUE_LIMIT (70 * DEADLINE)
#define LASTS (30 * DEADLINE) /* three times as long as W5 waits */
#define CUES 16

enum verb {
  END,
  /* These happen. */
  UNPLUG,
  POWEROFF,
  START,
  REINSTALL,
  CUT_CABLE,
  REQUEST,
  WITHDRAW_REQUEST,
  CHECKPOINT,
  DISCARD_CHECKPOINT,
  KILL_NODES,
  LOSE_POOL,
  FORGET_POOL,
  RESIZE,
  TOGGLE_LOG,
  HIDE_POOL,

  /* These are awaited. */
  SOME_TIME,
  A_MINUTE,
  IS_OFF,
  WRITES_THROUGH,
  STAYS_DRAINED,
  IS_UNMARKED,
  USES_LOG,
  WRITES_FILE,
  DIES_IN_IMPORT,
  IS_REFUSED,
  ACCEPTS_LOSS,
  SUCCEEDS,
  REHEARSES,
  SHOWS_LOSS,
  SHOWS_NO_LOSS,
  MISSES_POOL,
  SERVES,
  KEEPS_SERVING,
  NOBODY_SERVES,
  SOMEBODY_SERVES,
};

/* FIRST_DRAWN and LAST_DRAWN are drawn for each scene, ANY for each cue. */
enum role { ACTIVE, STANDBY, FIRST_DRAWN, LAST_DRAWN, ANY };

enum need { NOTHING, AUTOMATIC, NO_SPOOL, NO_STORE, TWO_POOLS };

static const struct scene {
  const char *name;
  enum need needs;
  struct cue {
    enum verb verb;
    enum role role;
  } cues[CUES];
} scenes[] = {
    /* clang-format off */
    {"the standby is off, and the primary loses power", AUTOMATIC,
     {{UNPLUG, STANDBY}, {WRITES_THROUGH, ACTIVE}, {UNPLUG, ACTIVE},
      {START, FIRST_DRAWN}, {SERVES, FIRST_DRAWN}, {SOME_TIME, ANY},
      {UNPLUG, FIRST_DRAWN}, {START, LAST_DRAWN}, {SERVES, LAST_DRAWN}}},
    {"only a reinstalled standby starts", AUTOMATIC,
     {{UNPLUG, STANDBY}, {REINSTALL, STANDBY}, {WRITES_THROUGH, ACTIVE},
      {UNPLUG, ACTIVE}, {START, STANDBY}, {SERVES, STANDBY}}},
    {"the cable is cut, and the primary loses power", AUTOMATIC,
     {{CUT_CABLE, ANY}, {WRITES_THROUGH, ACTIVE}, {KEEPS_SERVING, ACTIVE},
      {UNPLUG, ACTIVE}, {SERVES, STANDBY}, {START, ACTIVE},
      {KEEPS_SERVING, STANDBY}}},
    {"poweroff on both machines", AUTOMATIC,
     {{POWEROFF, FIRST_DRAWN}, {SOME_TIME, ANY}, {POWEROFF, LAST_DRAWN},
      {IS_OFF, ACTIVE}, {IS_OFF, STANDBY}, {START, ANY},
      {SOMEBODY_SERVES, ANY}}},
    {"the UPS is on battery, and runs out", NOTHING,
     {{REQUEST, ANY}, {WRITES_THROUGH, FIRST_DRAWN}, {UNPLUG, ACTIVE},
      {UNPLUG, STANDBY}, {START, ANY}, {SOMEBODY_SERVES, ANY}}},
    {"the primary loses power on the way to write-through", NOTHING,
     {{REQUEST, ANY}, {SOME_TIME, ANY}, {UNPLUG, ACTIVE}, {SERVES, STANDBY}}},
    {"the primary loses power on the way back", NOTHING,
     {{REQUEST, ACTIVE}, {WRITES_THROUGH, ACTIVE}, {WITHDRAW_REQUEST, ACTIVE},
      {SOME_TIME, ANY}, {UNPLUG, ACTIVE}, {SERVES, STANDBY}}},
    {"the primary loses power just after the online", NOTHING,
     {{REQUEST, ACTIVE}, {WRITES_THROUGH, ACTIVE}, {WITHDRAW_REQUEST, ACTIVE},
      {USES_LOG, ACTIVE}, {UNPLUG, ACTIVE}, {SERVES, STANDBY}}},
    {"the primary loses power while it renews the log", AUTOMATIC,
     {{UNPLUG, STANDBY}, {WRITES_THROUGH, ACTIVE}, {UNPLUG, ACTIVE},
      {START, FIRST_DRAWN}, {SERVES, FIRST_DRAWN}, {START, LAST_DRAWN},
      {IS_UNMARKED, FIRST_DRAWN}, {SOME_TIME, ANY}, {UNPLUG, FIRST_DRAWN},
      {SERVES, LAST_DRAWN}}},
    {"zpool online by hand in write-through", NOTHING,
     {{REQUEST, ANY}, {WRITES_THROUGH, ACTIVE}, {STAYS_DRAINED, ACTIVE},
      {TOGGLE_LOG, ACTIVE}, {STAYS_DRAINED, ACTIVE}}},
    {"write-through after zpool offline by hand", NOTHING,
     {{TOGGLE_LOG, ACTIVE}, {SOME_TIME, ANY}, {REQUEST, ANY},
      {WRITES_THROUGH, ACTIVE}}},
    {"a pool is missing after an accepted loss", NO_SPOOL,
     {{UNPLUG, ACTIVE}, {UNPLUG, STANDBY}, {START, ACTIVE}, {START, STANDBY},
      {ACCEPTS_LOSS, ANY}, {DIES_IN_IMPORT, ANY}, {HIDE_POOL, ACTIVE},
      {HIDE_POOL, STANDBY}, {REQUEST, ANY}, {A_MINUTE, ANY}}},
    {"ZFS refuses the offline", AUTOMATIC,
     {{CHECKPOINT, ANY}, {UNPLUG, STANDBY}, {IS_REFUSED, ACTIVE},
      {DISCARD_CHECKPOINT, ANY}, {WRITES_THROUGH, ACTIVE}}},
    {"both machines lose power", NO_SPOOL,
     {{UNPLUG, ACTIVE}, {UNPLUG, STANDBY}, {START, FIRST_DRAWN},
      {NOBODY_SERVES, ANY}, {START, LAST_DRAWN}, {ACCEPTS_LOSS, FIRST_DRAWN},
      {SOMEBODY_SERVES, ANY}, {SHOWS_NO_LOSS, ANY}}},
    {"a recovery is interrupted, and the power fails again", NO_SPOOL,
     {{UNPLUG, ACTIVE}, {UNPLUG, STANDBY}, {START, ACTIVE}, {START, STANDBY},
      {ACCEPTS_LOSS, ANY}, {DIES_IN_IMPORT, ANY}, {WRITES_FILE, ANY},
      {UNPLUG, ACTIVE}, {UNPLUG, STANDBY}}},
    {"a machine fails after an accepted loss", NO_SPOOL,
     {{UNPLUG, ACTIVE}, {UNPLUG, STANDBY}, {START, ACTIVE}, {START, STANDBY},
      {REHEARSES, ANY}, {ACCEPTS_LOSS, ANY}, {SOMEBODY_SERVES, ANY},
      {USES_LOG, ANY}, {REHEARSES, ANY}, {UNPLUG, FIRST_DRAWN},
      {SERVES, LAST_DRAWN}, {REHEARSES, ANY}, {SHOWS_LOSS, LAST_DRAWN},
      {SHOWS_NO_LOSS, LAST_DRAWN}}},
    {"a pool is gone after a power failure", TWO_POOLS,
     {{REQUEST, ANY}, {WRITES_THROUGH, ACTIVE}, {UNPLUG, ACTIVE},
      {UNPLUG, STANDBY}, {LOSE_POOL, ANY}, {START, FIRST_DRAWN},
      {MISSES_POOL, FIRST_DRAWN}, {START, LAST_DRAWN},
      {FORGET_POOL, FIRST_DRAWN}, {SUCCEEDS, ANY}}},
    {"a restart with another size=", NOTHING,
     {{RESIZE, ANY}, {WRITES_THROUGH, ACTIVE}, {SUCCEEDS, ANY}}},
    {"both nodes die, and the pools stay imported", NO_STORE,
     {{KILL_NODES, ANY}, {NOBODY_SERVES, ANY}}},
    /* clang-format on */
};

static bool
applies (const struct sim *sim, const struct scene *scene)
{
  const struct machines *all = &sim->machines;

  /* F6 spares a machine that may have the only copy of another volume. */
  if (all->second.there && all->fence == TL_FENCE_COMMAND)
    return false;
  switch (scene->needs) {
  case AUTOMATIC:
    return all->mode == TL_WRITE_THROUGH_ALWAYS;
  case TWO_POOLS:
    return all->n_pools == 2;
  case NO_SPOOL:
    return !sim->spools.wanted;
  case NO_STORE:
    return !sim->spools.wanted && !sim->ram_kept;
  default:
    return true;
  }
}

static void
go_to_cue (struct sim *sim, unsigned cue)
{
  sim->machines.cue = cue;
  sim->machines.cue_since = sim->now;
}

bool
scene_begin (struct sim *sim)
{
  struct machines *all = &sim->machines;

  all->row = (unsigned)rng_below (&sim->rng, sizeof scenes / sizeof *scenes);
  if (!applies (sim, &scenes[all->row]))
    return false;
  TRACE (sim, "---- %s; %s is active ----", scenes[all->row].name,
         all->of[all->active].name);
  all->phase = PHASE_SCENE;
  all->drawn = (int)rng_below (&sim->rng, NODES);
  all->pause = rng_below (&sim->rng, SECOND << rng_below (&sim->rng, 6));
  go_to_cue (sim, 0);
  return true;
}

static void
reinstall (struct sim *sim, struct machine *machine)
{
  struct node *node = node_of (sim, machine);
  struct spool *spool = &sim->spools.of[node->index];

  node->has_record = node->has_durable = false;
  machine->reset_at = NEVER;
  memset (&node->record, 0, sizeof node->record);
  memset (&node->durable, 0, sizeof node->durable);
  memset (systems[machine->index].records, 0, sizeof systems->records);
  spool->copies[spool->durable].moment.id = spool->checkpoint.id = 0;
}

static void
happen (struct sim *sim, enum verb verb, struct machine *machine)
{
  switch (verb) {
  case UNPLUG:
    machine_off (sim, machine, "loses its power");
    machine->held_off = true;
    break;
  case POWEROFF:
    units_stop (sim, machine, true);
    machine->held_off = true;
    break;
  case START:
    machine_repair (sim, machine);
    break;
  case REINSTALL:
    reinstall (sim, machine);
    break;
  case CUT_CABLE:
    sim->machines.cable_cut = true;
    break;
  case REQUEST:
  case WITHDRAW_REQUEST:
    machine->requested = verb == REQUEST ? sim->now : 0;
    break;
  case LOSE_POOL:
    sim->machines.pools[1].gone = true;
    for (unsigned i = 0; i < LEAVES * NODES; i++)
      sim->machines.pools[1].disks[i / NODES].silent_until[i % NODES] = NEVER;
    break;
  case HIDE_POOL:
    for (unsigned d = 0; d < LEAVES; d++)
      sim->machines.pools[1].disks[d].silent_until[machine->index] = NEVER;
    break;
  case TOGGLE_LOG:
    admin_toggle_logs (sim, machine, 0);
    break;
  case FORGET_POOL:
    units_command (sim, machine,
                   (struct options){.program = PROGRAM_FAILOVER,
                                    .forget_pool = name_of (1)});
    break;
  case RESIZE:
    machine->resized = true;
    units_stop (sim, machine, false);
    break;
  case KILL_NODES:
    for (unsigned m = 0; m < NODES; m++)
      schedule_crash (sim, &sim->nodes[m], "dies alone", false);
    break;
  default:
    sim->machines.pools[0].refuses_until = verb == CHECKPOINT ? NEVER : 0;
    break;
  }
}

/* TL_UNKNOWN: not yet. */
static enum tl_fact
await (struct sim *sim, enum verb verb, struct machine *machine)
{
  const struct machines *all = &sim->machines;
  const struct machine *server = rounds_server (sim);
  uint64_t time = sim->now - all->cue_since;
  struct tl_node_facts node;
  bool done;

  facts_of_node (sim, machine, &node);
  switch (verb) {
  case SOME_TIME:
    done = time + SECOND / 2 >= all->pause;
    break;
  case A_MINUTE:
    done = time >= 60 * SECOND;
    break;
  case IS_OFF:
    done = !machine->on;
    break;
  case WRITES_THROUGH:
    done = node.drained;
    break;
  case STAYS_DRAINED:
    if (!node.drained)
      return TL_NO;
    done = time > 2 * DEADLINE;
    break;
  case IS_UNMARKED:
    done = node.mark.kind == TL_MARK_NONE && node.copies == 2;
    break;
  case USES_LOG:
    done = all->pools[0].intent.slog != 0;
    break;
  case DIES_IN_IMPORT:
    done = machine_has_pool (sim, machine);
    if (done)
      units_kill_agents (sim, machine);
    break;
  case WRITES_FILE:
    done =
        server && (all->pools[0].intent.on_disks || all->pools[0].intent.slog);
    break;
  case IS_REFUSED:
    done = status_says (reports_own (machine, "write-through"), "obstacle",
                        tl_obstacle_word (TL_OBSTACLE_REFUSED)) &&
           !node.drained;
    break;
  case ACCEPTS_LOSS:
    done = all->accepts_loss || all->consent;
    if (!done && node.connected && time > 3 * DEADLINE)
      admin_accept_loss (sim, machine, false);
    break;
  case SUCCEEDS:
    done = all->exit_status == TL_DONE;
    break;
  case REHEARSES:
    if (time < 3 * DEADLINE && rng_percent (&sim->rng, 30))
      typed_rehearse (sim, machine);
    done = time > 4 * DEADLINE;
    break;
  case SHOWS_LOSS:
    done = !all->unacknowledged || reports_own (machine, "log-loss") ||
           reports_own (machine, "peer-log-loss");
    break;
  case SHOWS_NO_LOSS:
    if (!all->acknowledges && time > 3 * DEADLINE) {
      if (all->unacknowledged && !admin_sees_loss (sim) &&
          machine_peer (sim, machine)->on)
        return TL_NO;
      admin_acknowledge (sim, machine);
    }
    done = all->acknowledges && !admin_sees_loss (sim);
    break;
  case MISSES_POOL:
    done = json_is_true (reports_own (machine, "tried"));
    break;
  case KEEPS_SERVING:
  case NOBODY_SERVES:
    if (server != (verb == KEEPS_SERVING ? machine : NULL) || all->resets > 0)
      return TL_NO;
    done = time >= LASTS;
    break;
  default:
    done = server && (verb == SOMEBODY_SERVES || server == machine);
    break;
  }
  return done ? TL_YES : time < CUE_LIMIT ? TL_UNKNOWN : TL_NO;
}

static enum tl_fact
play (struct sim *sim, struct cue cue)
{
  struct machines *all = &sim->machines;
  const int cast[] = {all->active, !all->active, all->drawn, !all->drawn,
                      (int)rng_below (&sim->rng, NODES)};

  if (cue.verb >= SOME_TIME)
    return await (sim, cue.verb, &all->of[cast[cue.role]]);
  happen (sim, cue.verb, &all->of[cast[cue.role]]);
  return TL_YES;
}

bool
scene_continues (struct sim *sim)
{
  struct machines *all = &sim->machines;
  const struct scene *scene = &scenes[all->row];
  char what[128];

  if (all->cable_cut)
    network_down (sim, 3, sim->now + DEADLINE);
  for (; scene->cues[all->cue].verb != END; go_to_cue (sim, all->cue + 1)) {
    enum tl_fact done = play (sim, scene->cues[all->cue]);

    if (done == TL_NO) {
      snprintf (what, sizeof what, "%s, cue %u", scene->name, all->cue);
      rounds_violate (sim, what);
    }
    if (done != TL_YES)
      return true;
  }
  if (all->pools[1].gone) {
    rounds_end (sim, T_SCENES);
    return true;
  }
  sim_count (sim, T_SCENES);
  all->cable_cut = false;
  return false;
}
