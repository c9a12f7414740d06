/* The proof of the fence: its rules alone, and two agents on one disk, beside
 * the real fence and F5.  Any time may pass between a decision and its command.
 */
#include "unit.h"

#include "rules/proof.h"
#include "rules/readiness.h"

#define SEEDS 20000

enum { SERVER, STANDBY };

static struct shared {
  bool keys[2], bad_path, stranger, ignores;
  int holder;
} disk;

static struct agent {
  struct tl_takeover t;
  struct tl_pool_facts pool;
  struct tl_leaf leaf;
  struct tl_proof_round round, heard;
  bool dead;
} agents[2];

static void
begin (void)
{
  disk = (struct shared){.holder = SERVER, .keys[SERVER] = true};
  for (int me = SERVER; me <= STANDBY; me++) {
    struct agent *a = &agents[me];

    *a = (struct agent){
        .leaf = {.needed = 1, .found = true},
        .pool = {.place = me == SERVER ? TL_POOL_HERE : TL_POOL_AWAY,
                 .identified = me == SERVER,
                 .progress.scanned = true,
                 .layout.txg = 1,
                 .leaves = &a->leaf,
                 .n_leaves = 1},
        .t = {.fence = TL_FENCE_RESERVATION,
              .node = {.presence = TL_NODE_ANSWERS,
                       .view = 1,
                       .members = 2,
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
  return (struct tl_keys_facts){disk.holder == me ? TL_HOLDER_SELF
                                                  : TL_HOLDER_PEER,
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
  bool preempts = step == TL_STEP_PREEMPT || step == TL_STEP_EVICT;

  if (step == TL_STEP_RELEASE) /* each ck_assert would cost a system call */
    ck_abort_msg ("a reservation is released");
  if (step == TL_STEP_REGISTER || step == TL_STEP_GIVE_BACK) {
    disk.keys[me] = true;
  } else if (preempts && disk.keys[me] && disk.keys[!me]) {
    disk.keys[!me] = false;
    disk.holder = me;
  } else
    return result_of (step == TL_STEP_CONFIRM || step == TL_STEP_READ_KEYS);
  return TL_RESULT_DONE;
}

/* ---- The agents ---- */

static void
prove (int me)
{
  struct agent *a = &agents[me];
  enum tl_proof_step step = a->round.step;
  struct tl_proof_seen seen = {.keys = read_keys (me)};
  enum tl_result write = result_of (disk.ignores || disk.keys[me]);

  a->round.n_paths = 1;
  if (step == TL_PROOF_CONTROL)
    a->round.paths[0].control = write;
  else if (step == TL_PROOF_TRY)
    a->round.paths[0].trial = write;
  else if (step == TL_PROOF_JOIN)
    command (me, TL_STEP_REGISTER);
  else if (step == TL_PROOF_PREEMPT)
    seen.result = command (me, TL_STEP_PREEMPT);
  else if (step == TL_PROOF_CHECK_PATHS)
    seen.result = result_of (!disk.bad_path);
  tl_proof_done (&a->round, seen);
}

/* One step of a takeover, or of F5. */
static void
fence (int me)
{
  struct agent *a = &agents[me];
  struct tl_decision next;
  enum tl_result result;

  a->leaf.read = true;
  if (a->t.task.goal == TL_GOAL_WATCH)
    a->leaf.keys = read_keys (me);
  next = tl_takeover_next (&a->t);
  result = command (me, next.step);
  if (next.step == TL_STEP_READ_KEYS)
    a->leaf.keys = read_keys (me);
  if (next.step == TL_STEP_IMPORT_FORCED) {
    a->pool.place = TL_POOL_HERE;
    a->t.task.goal = TL_GOAL_WATCH;
  } else if (next.step == TL_STEP_SKIP) {
    a->pool.progress.fences = 0; /* the next attempt */
    a->pool.progress.stage = TL_FENCE_BEGINS;
  } else
    tl_takeover_done (&a->t, next, result, &result);
}

static uint64_t now;
static struct tl_proof_round result; /* the round that has reached its end */

static void
turn (int me, bool hears)
{
  struct agent *a = &agents[me], *peer = &agents[!me];

  if (a->dead)
    return;
  if (tl_proof_is_due (&a->round, me == SERVER)) {
    prove (me);
    return;
  }
  if (hears && a->t.node.connected &&
      !tl_proof_is_due (&peer->round, me != SERVER)) {
    a->heard = peer->round;
    tl_takeover_report (&peer->t, &a->t.peer.report);
  }
  if (a->round.id || me == STANDBY)
    tl_proof_follow (&a->t, me == SERVER, ++now, &a->round, &a->heard);
  if (me == SERVER && a->round.step == TL_PROOF_END) {
    result = a->round;
    a->round = (struct tl_proof_round){0};
  }
  a->t.derived.on_trial = a->round.id != 0;
  if (!tl_proof_is_due (&a->round, me == SERVER))
    fence (me);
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
  struct agent *server = &agents[SERVER], *standby = &agents[STANDBY];

  (fault == KILL_SERVER ? server : standby)->round = (struct tl_proof_round){0};
  standby->dead = fault == STANDBY_DIES;
  server->dead = fault == SERVER_DIES;
  if (fault == STANDBY_DIES) {
    server->t.node.connected = false;
    server->t.node.members = 1;
  }
  if (fault < PAUSE)
    return;
  standby->t.node.connected = standby->t.peer.current = false;
  standby->t.node.role = TL_PRIMARY;
  standby->t.task.goal = TL_GOAL_FOLLOW;
}

static void
run (uint64_t seed)
{
  uint64_t random = seed, at = unit_random (&random) % 80;
  enum fault fault = (enum fault) (seed % FAULTS);
  enum tl_proof_outcome expected = TL_PROOF_PROVEN;
  int me = SERVER, owner = fault >= PAUSE ? STANDBY : SERVER;

  begin ();
  result = (struct tl_proof_round){0};
  if ((disk.ignores = unit_random (&random) % 4 == 0))
    expected = TL_PROOF_WRITE_ACCEPTED;
  if ((disk.bad_path = unit_random (&random) % 8 == 0))
    expected = TL_PROOF_PATH_UNREGISTERED;
  for (uint64_t i = 0; i < 600; i++) {
    if (i == at && fault != NONE)
      inject (fault);
    if (fault == PAUSE && i == 300)
      agents[SERVER].t.node.connected = false;
    me ^= unit_random (&random) % 4 == 0;
    turn (me, unit_random (&random) % 4 != 0);
    if (fault < PAUSE && disk.holder != SERVER)
      ck_abort_msg ("seed %d: the serving machine is fenced", (int)seed);
    if (agents[STANDBY].pool.place == TL_POOL_HERE &&
        (disk.holder != STANDBY || disk.keys[SERVER]))
      ck_abort_msg ("seed %d: the fence is open", (int)seed);
  }
  if ((fault == NONE || tl_proof_fences (result.outcome) != TL_UNKNOWN) &&
      result.outcome != expected)
    ck_abort_msg ("seed %d: outcome %d", (int)seed, result.outcome);
  if (agents[owner].pool.place != TL_POOL_HERE)
    ck_abort_msg ("seed %d: no takeover", (int)seed);
  if (disk.holder != owner || disk.keys[!owner])
    ck_abort_msg ("seed %d: wrong keys are left", (int)seed);
}

START_TEST (faults_at_every_step)
{
  for (uint64_t seed = 0; seed < SEEDS; seed++)
    run (seed);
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
    a->t.host.busy = fault == 6;
    a->t.host.importing = fault == 7;
    a->t.n_pools = fault != 8;
    a->pool.suspended = fault == 9;
    if (fault == 10)
      a->pool.place = agents[!me].pool.place;
    if (fault == 11)
      a->t.node = agents[!me].t.node;
    tl_proof_follow (&a->t, me == SERVER, 1, &a->round, &peer);
    ck_assert_int_eq (a->round.id, fault == 0);
  }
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

  gives (FIND, OPEN, 0);
  gives (FIND, MISSING, .result = TL_RESULT_FAILED);
  round.optional = true;
  gives (FIND, NOT_SHARED, .result = TL_RESULT_FAILED);
  gives (READ_HELD, NOT_RESERVED, .keys.holder = TL_HOLDER_NONE);
  gives (READ_HELD, NOT_RESERVED, .keys.holder = TL_HOLDER_SELF);
  gives (READ_HELD, HAS_KEY, .keys = {TL_HOLDER_PEER, .stranger = true});
  gives (JOIN, COMMAND_FAILED, .result = TL_RESULT_FAILED);
  gives (READ_BOTH, COMMAND_IGNORED, .keys = {TL_HOLDER_SELF, .own = true});
  gives (READ_BOTH, NOT_RESERVED, .keys = {TL_HOLDER_PEER, .peer = true});
  gives (READ_ALONE, COMMAND_IGNORED,
         .keys = {TL_HOLDER_SELF, true, true, false});
  round.paths[0] = (struct tl_proof_path){TL_RESULT_REFUSED, TL_RESULT_REFUSED};
  gives (CONTROL, PATH_FAILED, 0);
  gives (TRY, PATH_FAILED, .keys.holder = TL_HOLDER_PEER);
  round.paths[0] = round.paths[2] =
      (struct tl_proof_path){TL_RESULT_DONE, TL_RESULT_FAILED};
  gives (TRY, PATH_FAILED, .keys.holder = TL_HOLDER_PEER);
  ck_assert_int_eq (tl_proof_fences (round.outcome), TL_UNKNOWN);
  round.n_paths = 3;
  gives (TRY, NOT_RESERVED, .keys.holder = TL_HOLDER_NONE);
  gives (TRY, WRITE_ACCEPTED, .keys.holder = TL_HOLDER_PEER);
  ck_assert_int_eq (tl_proof_fences (round.outcome), TL_NO);
}
END_TEST

START_TEST (ignored_fence_allows_a_move)
{
  ck_assert_int_eq (
      tl_readiness_for_move (tl_findings_only (TL_FINDING_FENCE_IGNORED)),
      TL_YES);
}
END_TEST

UNIT_MAIN ("proof", faults_at_every_step, only_a_healthy_pair,
           outcomes_of_steps, ignored_fence_allows_a_move)
