/* The proof of the fence: its rules alone, and two agents on one disk, beside
 * the real fence and F5.  Any time may pass between a decision and its command.
 */
#include "unit.h"

#include "core/takeover/proof.h"
#include "core/takeover/readiness.h"

#define SEEDS 20000

enum { SERVER, STANDBY, NOBODY };

/* The serving machine has a second path, which may fail to register. */
static struct shared {
  bool keys[2], second_path, bad_path, stranger, ignores;
  int holder;
} disk;

static struct agent {
  struct tl_takeover t;
  struct tl_pool_facts pool;
  struct tl_leaf leaf;
  struct tl_proof_round round, heard;
  bool dead, owes, first, admitted;
  enum tl_proof_cleanup cleanup; /* decided, and not sent yet */
} agents[2];

static void
begin (void)
{
  disk = (struct shared){.holder = NOBODY};
  for (int me = SERVER; me <= STANDBY; me++) {
    struct agent *a = &agents[me];

    *a = (struct agent){
        .leaf = {.needed = 1, .found = true},
        .pool = {.place = me == SERVER ? TL_POOL_HERE : TL_POOL_AWAY,
                 .scanned = true,
                 .layout.txg = 1,
                 .leaves = &a->leaf,
                 .n_leaves = 1},
        .t = {.fence = TL_FENCE_RESERVATION,
              .node = {.presence = TL_NODE_ANSWERS,
                       .view = 1,
                       .connected = true,
                       .peer_disk = TL_DISK_UPTODATE,
                       .role = me == SERVER ? TL_PRIMARY : TL_SECONDARY,
                       .peer_role = me == SERVER ? TL_SECONDARY : TL_PRIMARY},
              .peer = {.current = true, .report.view = 1},
              .progress = {.attached = true, .log_read = true},
              .pools = &a->pool,
              .n_pools = 1}};
  }
  agents[SERVER].round = (struct tl_proof_round){.id = 1, .view = 1};
}

/* ---- The disk ---- */

static struct tl_keys_facts
read_keys (int me)
{
  enum tl_holder holder = disk.holder == me ? TL_HOLDER_SELF : TL_HOLDER_PEER;

  return (struct tl_keys_facts){disk.holder == NOBODY ? TL_HOLDER_NONE : holder,
                                disk.keys[me], disk.keys[!me], disk.stranger};
}

static enum tl_result
result_of (bool done)
{
  return done ? TL_RESULT_DONE : TL_RESULT_REFUSED;
}

static enum tl_result
command (int me, enum tl_step step)
{
  if (step == TL_STEP_REGISTER || step == TL_STEP_GIVE_BACK) {
    disk.keys[me] = true;
    disk.second_path |= me == SERVER && !disk.bad_path;
  } else if (step == TL_STEP_PREEMPT && disk.keys[me] && disk.keys[!me]) {
    disk.keys[!me] = false;
    disk.holder = disk.holder == NOBODY ? NOBODY : me;
  } else if (step == TL_STEP_RESERVE && disk.keys[me] && disk.holder != !me)
    disk.holder = me;
  else if (step == TL_STEP_RELEASE && disk.keys[me]) {
    ck_assert (!disk.stranger);
    disk.keys[SERVER] = disk.keys[STANDBY] = disk.second_path = false;
    disk.holder = NOBODY;
  } else
    return result_of (step == TL_STEP_CONFIRM || step == TL_STEP_READ_KEYS);
  return TL_RESULT_DONE;
}

/* ---- The agents ---- */

static void
clean (int me)
{
  struct agent *a = &agents[me];
  enum tl_proof_cleanup decided = a->cleanup;

  a->cleanup = TL_CLEANUP_LATER;
  if (decided == TL_CLEANUP_CLEAR)
    command (me, TL_STEP_RELEASE);
  else if (decided == TL_CLEANUP_RELEASE)
    disk.holder = disk.holder == me ? NOBODY : disk.holder;
  else if (decided == TL_CLEANUP_UNREGISTER)
    disk.keys[me] = false;
  else
    a->cleanup =
        tl_proof_cleanup ((struct tl_proof_debt){.read = true,
                                                 .keys = read_keys (me),
                                                 .away = me == STANDBY,
                                                 .first = a->first});
  a->owes = a->cleanup != TL_CLEANUP_DONE;
}

static void
prove (int me)
{
  struct agent *a = &agents[me];
  enum tl_proof_step step = a->round.step;
  struct tl_proof_seen seen = {.keys = read_keys (me)};
  enum tl_result write =
      result_of (disk.ignores || disk.holder == NOBODY || disk.keys[me]);

  a->round.n_paths = 1;
  if (step == TL_PROOF_CONTROL)
    a->round.paths[0].control = write;
  else if (step == TL_PROOF_TRY)
    a->round.paths[0].trial = write;
  else if (step == TL_PROOF_REGISTER || step == TL_PROOF_JOIN) {
    a->owes = true;
    command (me, TL_STEP_REGISTER);
  } else if (step == TL_PROOF_PREEMPT)
    seen.result = command (me, TL_STEP_PREEMPT);
  else if (step == TL_PROOF_RESERVE)
    seen.result = command (me, TL_STEP_RESERVE);
  else if (step == TL_PROOF_CHECK_PATHS)
    seen.result = result_of (disk.second_path);
  tl_proof_done (&a->round, seen);
  a->admitted |= step == TL_PROOF_CONTROL;
  a->first |= a->round.step == TL_PROOF_JOIN;
}

/* One step of a takeover, or of F5. */
static void
fence (int me)
{
  struct agent *a = &agents[me];
  struct tl_decision next;
  enum tl_result result;

  a->leaf.read = true;
  if (a->t.goal == TL_GOAL_WATCH)
    a->leaf.keys = read_keys (me);
  next = tl_takeover_next (&a->t);
  if (next.step == TL_STEP_REGISTER)
    a->t.admitted = a->admitted && tl_proof_stays_admitted (&a->t);
  result = command (me, next.step);
  if (next.step == TL_STEP_READ_KEYS)
    a->leaf.keys = read_keys (me);
  if (next.step == TL_STEP_IMPORT_FORCED) {
    a->pool.place = TL_POOL_HERE;
    a->t.goal = TL_GOAL_WATCH;
  } else if (next.step == TL_STEP_SKIP) {
    a->pool.fences = 0; /* the next attempt */
    a->pool.stage = TL_FENCE_BEGINS;
  } else
    tl_takeover_done (&a->t, next, result, &result);
}

static void
hear_of_registration (void)
{
  agents[STANDBY].t.peer.report.registering =
      tl_proof_will_register (&agents[SERVER].round) ? TL_YES : TL_NO;
}

static void
turn (int me, bool hears)
{
  struct agent *a = &agents[me], *peer = &agents[!me];
  bool due = tl_proof_is_due (&a->round, me == SERVER);

  if (a->dead || a->round.step == TL_PROOF_END)
    return;
  if (a->owes && (!a->round.id || (due && a->round.step >= TL_PROOF_CLEAN)))
    clean (me);
  else if (due)
    prove (me);
  else {
    if (hears && a->t.node.connected &&
        !tl_proof_is_due (&peer->round, me != SERVER)) {
      a->heard = peer->round;
      if (me == STANDBY)
        hear_of_registration ();
      a->t.peer.report.proves = me == STANDBY && (peer->round.id || peer->owes);
    }
    if (a->round.id || me == STANDBY)
      tl_proof_follow (&a->t, me == SERVER, a->owes, &a->round, &a->heard);
    a->t.on_trial = me == STANDBY && a->round.id;
    if (!disk.stranger)
      fence (me);
  }
}

enum fault {
  NONE,
  KILL_SERVER,
  KILL_STANDBY,
  STANDBY_DIES,
  PAUSE,
  SERVER_DIES,
  FAULTS
};

static void
inject (enum fault fault)
{
  struct agent *standby = &agents[STANDBY];
  struct agent *hit = fault == KILL_SERVER ? &agents[SERVER] : standby;

  hit->round = (struct tl_proof_round){0};
  hit->cleanup = TL_CLEANUP_LATER;
  standby->dead = fault == STANDBY_DIES;
  agents[SERVER].dead = fault == SERVER_DIES;
  if (fault < PAUSE)
    return;
  standby->owes = standby->t.node.connected = standby->t.peer.current = false;
  standby->t.node.role = TL_PRIMARY;
  standby->t.goal = TL_GOAL_FOLLOW;
}

static void
run (uint64_t seed)
{
  uint64_t random = seed, at = unit_random (&random) % 80;
  enum fault fault = (enum fault) (seed % FAULTS);
  const struct tl_proof_round *round = &agents[SERVER].round;
  enum tl_proof_outcome expected = TL_PROOF_PROVEN;
  int me = SERVER;

  begin ();
  if ((disk.ignores = unit_random (&random) % 4 == 0))
    expected = TL_PROOF_WRITE_ACCEPTED;
  if ((disk.bad_path = unit_random (&random) % 8 == 0))
    expected = TL_PROOF_PATH_UNREGISTERED;
  for (uint64_t i = 0; i < 600; i++) {
    if (i == at && fault != NONE)
      inject (fault);
    if (fault == PAUSE && i >= at + seed / FAULTS % 100)
      hear_of_registration ();
    if (fault == PAUSE && i == 300)
      agents[SERVER].t.node.connected = false;
    if (fault == SERVER_DIES && i == 300)
      agents[STANDBY].t.power = TL_POWER_OFF;
    me ^= unit_random (&random) % 4 == 0;
    turn (me, unit_random (&random) % 4 != 0);
    if (disk.holder == SERVER && !(disk.keys[SERVER] && disk.second_path))
      ck_abort_msg ("seed %d: the serving machine is refused", (int)seed);
    if (agents[STANDBY].pool.place == TL_POOL_HERE &&
        (disk.holder != STANDBY || disk.keys[SERVER]))
      ck_abort_msg ("seed %d: the fence is open", (int)seed);
  }
  if ((fault == NONE || (round->step == TL_PROOF_END &&
                         tl_proof_fences (round->outcome) != TL_UNKNOWN)) &&
      round->outcome != expected)
    ck_abort_msg ("seed %d: outcome %d", (int)seed, round->outcome);
  if (fault >= PAUSE && agents[STANDBY].pool.place != TL_POOL_HERE)
    ck_abort_msg ("seed %d: no takeover", (int)seed);
  if (disk.keys[SERVER] ||
      (fault >= PAUSE ? disk.holder != STANDBY : disk.keys[STANDBY]))
    ck_abort_msg ("seed %d: wrong keys are left", (int)seed);
}

START_TEST (faults_at_every_step)
{
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    run (seed);
}
END_TEST

START_TEST (foreign_key_stays)
{
  for (unsigned step = TL_PROOF_FIND; step < TL_PROOF_CLEAN; step++) {
    begin ();
    for (int i = 0; i < 200; i++) {
      disk.stranger |= agents[i % 2].round.step == step;
      turn (i % 2, true);
    }
    ck_assert (!disk.keys[SERVER] && !disk.keys[STANDBY]);
    ck_assert_int_eq (disk.holder, NOBODY);
    ck_assert_int_eq (agents[SERVER].round.outcome,
                      step < TL_PROOF_TRY ? TL_PROOF_HAS_KEY : TL_PROOF_PROVEN);
  }
}
END_TEST

/* ---- Single rules ---- */

START_TEST (only_a_healthy_pair)
{
  for (int i = 0; i < 2 * 12; i++) {
    int me = i % 2, fault = i / 2;
    struct agent *a = &agents[me];
    struct tl_proof_round peer = {.id = 1, .view = 1 + (fault == 1)};

    begin ();
    a->round = peer;
    a->t.fence = fault == 2 ? TL_FENCE_COMMAND : TL_FENCE_RESERVATION;
    a->t.node.connected = fault != 3;
    a->t.node.suspended = fault == 4;
    a->t.peer.age = fault == 5 ? TL_REPORT_VALID : 0;
    a->t.busy = fault == 6;
    a->t.importing = fault == 7;
    a->t.n_pools = fault != 8;
    a->pool.suspended = fault == 9;
    if (fault == 10)
      a->pool.place = agents[!me].pool.place;
    if (fault == 11)
      a->t.node = agents[!me].t.node;
    tl_proof_follow (&a->t, me == SERVER, false, &a->round, &peer);
    ck_assert_int_eq (a->round.id, fault == 0);
  }
  ck_assert (!tl_proof_must_wait (&agents[0].t));
  agents[0].leaf =
      (struct tl_leaf){.read = true, .keys.holder = TL_HOLDER_SELF};
  ck_assert (tl_proof_must_wait (&agents[0].t));
}
END_TEST

#define gives(at, expected, ...)                                               \
  do {                                                                         \
    round.step = TL_PROOF_##at;                                                \
    tl_proof_done (&round, (struct tl_proof_seen){__VA_ARGS__});               \
    ck_assert_int_eq (round.outcome, TL_PROOF_##expected);                     \
  } while (0)

START_TEST (outcomes_of_steps)
{
  struct tl_proof_round round = {.n_paths = 1};

  gives (FIND, OPEN, .arbiter_disks = 3, 3, TL_YES);
  gives (FIND, ARBITER_NEEDED, .arbiter_disks = 3, 2, TL_YES);
  gives (FIND, OPEN, .arbiter_disks = 1, 1, TL_NO);
  gives (FIND, ARBITER_NEEDED, .arbiter_disks = 1, 1, TL_UNKNOWN);
  gives (FIND, MISSING, .result = TL_RESULT_FAILED);
  round.optional = true;
  gives (FIND, NOT_SHARED, .result = TL_RESULT_FAILED);
  gives (READ_FREE, HAS_KEY, .keys.own = true);
  gives (RESERVE, COMMAND_FAILED, .result = TL_RESULT_FAILED);
  gives (READ_ALONE, COMMAND_IGNORED, .keys.own = false);
  gives (READ_BOTH, COMMAND_IGNORED, .keys.own = true);
  gives (READ_HELD, COMMAND_IGNORED, .keys.own = true);
  gives (READ_HELD, COMMAND_IGNORED,
         .keys = {TL_HOLDER_SELF, true, true, false});
  round.paths[0] = (struct tl_proof_path){TL_RESULT_REFUSED, TL_RESULT_REFUSED};
  gives (CONTROL, PATH_FAILED, 0);
  gives (TRY, PATH_FAILED, 0);
  round.paths[0] = round.paths[2] =
      (struct tl_proof_path){TL_RESULT_DONE, TL_RESULT_FAILED};
  gives (TRY, PATH_FAILED, 0);
  ck_assert_int_eq (tl_proof_fences (round.outcome), TL_UNKNOWN);
  round.n_paths = 3;
  gives (TRY, WRITE_ACCEPTED, 0);
  ck_assert_int_eq (tl_proof_fences (round.outcome), TL_NO);
}
END_TEST

#define cleans(expected, ...)                                                  \
  ck_assert_int_eq (tl_proof_cleanup ((struct tl_proof_debt){__VA_ARGS__}),    \
                    TL_CLEANUP_##expected)

START_TEST (cleanup_in_doubt)
{
  cleans (LATER, .read = false);
  cleans (DONE, .forgotten = true);
  cleans (UNREGISTER, .read = true, .keys = {.own = true, .peer = true});
  cleans (LATER, .read = true, .pending = true);
  cleans (LATER, .read = true, .away = true, .keys.holder = TL_HOLDER_PEER);
  cleans (UNREGISTER, .read = true, .keys.own = true, .clear_failed = true);
}
END_TEST

START_TEST (admission_needs_evidence)
{
  struct agent *a = &agents[STANDBY];

  for (int evidence = 0; evidence < 3; evidence++) {
    begin ();
    inject (PAUSE);
    a->admitted = true;
    a->t.progress.powered_off = evidence == 1;
    a->pool.label = evidence == 2 ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
    a->pool.log.txg = 1;
    for (int i = 0; i < 20; i++)
      fence (STANDBY);
    ck_assert_int_eq (a->pool.place == TL_POOL_HERE, evidence != 0);
    ck_assert (tl_proof_stays_admitted (&a->t));
    a->pool.identified = true;
    ck_assert_int_eq (tl_proof_stays_admitted (&a->t), evidence == 0);
  }
  /* A late key does not open the fence either. */
  disk.keys[SERVER] = a->t.peer.report.proves = true;
  fence (STANDBY);
  ck_assert_int_eq (disk.holder, STANDBY);
  a->t.n_pools = 0;
  ck_assert (tl_proof_stays_admitted (&a->t));
}
END_TEST

START_TEST (ignored_fence_allows_a_move)
{
  ck_assert_int_eq (
      tl_readiness_of_standby (TL_FOUND (TL_FINDING_FENCE_IGNORED), true),
      TL_YES);
}
END_TEST

UNIT_MAIN ("proof", faults_at_every_step, foreign_key_stays,
           only_a_healthy_pair, outcomes_of_steps, cleanup_in_doubt,
           admission_needs_evidence, ignored_fence_allows_a_move)
