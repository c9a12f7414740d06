#include "core/takeover/proof.h"

#include "rules.h"

/* ---- Who takes part ---- */

enum tl_proof_objection
tl_proof_objection (const struct tl_takeover *t, bool serves)
{
  const struct tl_node_facts *node = &t->node;

  if (t->fence != TL_FENCE_RESERVATION)
    return TL_PROOF_NO_RESERVATIONS;
  if (!peer_has_all (node) || node->suspended)
    return TL_PROOF_NO_PAIR;
  if (serves ? node->role != TL_PRIMARY : !peer_serves (node))
    return TL_PROOF_WRONG_ROLE;
  if (!tl_takeover_peer_reports (t))
    return TL_PROOF_NO_PEER_AGENT;
  if (t->busy || t->importing || t->n_pools == 0)
    return TL_PROOF_POOLS_MOVE;
  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].place != (serves ? TL_POOL_HERE : TL_POOL_AWAY) ||
        t->pools[p].suspended)
      return TL_PROOF_POOLS_MOVE;
  return TL_PROOF_ALLOWED;
}

bool
tl_proof_must_wait (const struct tl_takeover *t)
{
  for (unsigned p = 0; p < t->n_pools; p++)
    for (unsigned i = 0; i < t->pools[p].n_leaves; i++)
      if (t->pools[p].leaves[i].read &&
          t->pools[p].leaves[i].keys.holder != TL_HOLDER_NONE)
        return true;
  return false;
}

/* A machine that has left a round has cleaned up, so it must not return to it:
 * the other machine would blame the disk for the missing keys.
 */
enum tl_proof_objection
tl_proof_follow (const struct tl_takeover *t, bool serves, bool owes,
                 struct tl_proof_round *own, const struct tl_proof_round *peer)
{
  enum tl_proof_objection objection = tl_proof_objection (t, serves);
  bool invites = serves && own->step == TL_PROOF_FIND;
  bool joins = !serves && !owes && peer->step == TL_PROOF_FIND;

  if (peer->id == own->id ? peer->step > own->step : joins)
    *own = *peer;
  if (objection == TL_PROOF_ALLOWED &&
      (own->view != t->node.view || (peer->id != own->id && !invites)))
    objection = TL_PROOF_INTERRUPTED;
  if (objection != TL_PROOF_ALLOWED)
    *own = (struct tl_proof_round){0};
  return objection;
}

bool
tl_proof_is_due (const struct tl_proof_round *round, bool serves)
{
  enum tl_proof_step step = round->step;
  bool of_standby = step <= TL_PROOF_CONTROL || step == TL_PROOF_JOIN ||
                    step == TL_PROOF_TRY || step == TL_PROOF_RECORD;

  return round->id != 0 && step != TL_PROOF_END && of_standby != serves;
}

/* ---- The steps: each continues the round with TL_PROOF_OPEN ---- */

/* P2.  The standby needs a majority of the arbiter without this disk. */
static enum tl_proof_outcome
after_find (const struct tl_proof_round *round, struct tl_proof_seen seen)
{
  if (seen.result != TL_RESULT_DONE)
    return round->optional ? TL_PROOF_NOT_SHARED : TL_PROOF_MISSING;
  if (seen.arbiter_answering < seen.arbiter_disks ||
      (seen.arbiter_disks == 1 && seen.has_arbiter != TL_NO))
    return TL_PROOF_ARBITER_NEEDED;
  return TL_PROOF_OPEN;
}

static bool
has_stranger (struct tl_keys_facts keys)
{
  return keys.stranger || keys.holder == TL_HOLDER_STRANGER;
}

/* P3.  Before the standby has joined, its key means that it is taking over. */
static enum tl_proof_outcome
after_read (enum tl_proof_step step, struct tl_keys_facts keys)
{
  bool held = step == TL_PROOF_READ_HELD;

  if (has_stranger (keys) || keys.holder == TL_HOLDER_PEER ||
      (step < TL_PROOF_JOIN && keys.peer))
    return TL_PROOF_HAS_KEY;
  if (step < TL_PROOF_REGISTER)
    return keys.own ? TL_PROOF_HAS_KEY : TL_PROOF_OPEN;
  if (!keys.own || keys.peer != (step == TL_PROOF_READ_BOTH) ||
      keys.holder != (held ? TL_HOLDER_SELF : TL_HOLDER_NONE))
    return TL_PROOF_COMMAND_IGNORED;
  return TL_PROOF_OPEN;
}

static enum tl_proof_outcome
after_control (const struct tl_proof_round *round)
{
  for (unsigned i = 0; i < round->n_paths; i++)
    if (round->paths[i].control == TL_RESULT_DONE)
      return TL_PROOF_OPEN;
  return TL_PROOF_PATH_FAILED;
}

/* P4. */
enum tl_proof_outcome
tl_proof_of_path (struct tl_proof_path path)
{
  if (path.trial == TL_RESULT_DONE)
    return TL_PROOF_WRITE_ACCEPTED;
  return path.control == TL_RESULT_DONE && path.trial == TL_RESULT_REFUSED
             ? TL_PROOF_PROVEN
             : TL_PROOF_PATH_FAILED;
}

static enum tl_proof_outcome
after_trial (const struct tl_proof_round *round)
{
  enum tl_proof_outcome worst = TL_PROOF_PROVEN;

  for (unsigned i = 0; i < round->n_paths; i++) {
    enum tl_proof_outcome outcome = tl_proof_of_path (round->paths[i]);

    if (outcome != TL_PROOF_PROVEN && worst != TL_PROOF_WRITE_ACCEPTED)
      worst = outcome;
  }
  return worst;
}

static enum tl_proof_outcome
after_step (const struct tl_proof_round *round, struct tl_proof_seen seen)
{
  if (round->step == TL_PROOF_FIND)
    return after_find (round, seen);
  if (seen.result != TL_RESULT_DONE)
    return round->step == TL_PROOF_CHECK_PATHS ? TL_PROOF_PATH_UNREGISTERED
                                               : TL_PROOF_COMMAND_FAILED;
  switch (round->step) {
  case TL_PROOF_CONTROL:
    return after_control (round);
  case TL_PROOF_TRY:
    return after_trial (round);
  case TL_PROOF_READ_FREE:
  case TL_PROOF_READ_STILL_FREE:
  case TL_PROOF_READ_ALONE:
  case TL_PROOF_READ_BOTH:
  case TL_PROOF_READ_HELD:
    return after_read (round->step, seen.keys);
  default:
    return TL_PROOF_OPEN;
  }
}

void
tl_proof_done (struct tl_proof_round *round, struct tl_proof_seen seen)
{
  if (round->step >= TL_PROOF_CLEAN) {
    round->step++;
    return;
  }
  round->outcome = after_step (round, seen);
  round->step =
      round->outcome == TL_PROOF_OPEN ? round->step + 1 : TL_PROOF_CLEAN;
}

enum tl_fact
tl_proof_fences (enum tl_proof_outcome outcome)
{
  if (outcome == TL_PROOF_WRITE_ACCEPTED || outcome == TL_PROOF_COMMAND_IGNORED)
    return TL_NO;
  return outcome == TL_PROOF_PROVEN ? TL_YES : TL_UNKNOWN;
}

/* ---- P7 ---- */

bool
tl_proof_will_register (const struct tl_proof_round *round)
{
  return round->id != 0 && round->step <= TL_PROOF_REGISTER;
}

/* The invitation has announced the registration, so a report that denies it is
 * a later one, whatever its age.  An import has had other evidence.
 */
bool
tl_proof_stays_admitted (const struct tl_takeover *t)
{
  bool imported = t->n_pools > 0;

  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].place != TL_POOL_HERE || !t->pools[p].identified)
      imported = false;
  return !imported && t->peer.report.registering != TL_NO;
}

/* ---- P5 ---- */

/* CLEAR frees all paths at once, but removes every key.  A fence that begins
 * after this machine has registered preempts it, and a late CLEAR then fails.
 * A fence that began earlier may have missed the key.
 */
static bool
may_clear (struct tl_proof_debt debt)
{
  return !has_stranger (debt.keys) && debt.keys.holder != TL_HOLDER_PEER &&
         (!debt.keys.peer || debt.first || debt.away) && !debt.clear_failed;
}

enum tl_proof_cleanup
tl_proof_cleanup (struct tl_proof_debt debt)
{
  if (!debt.read)
    return debt.forgotten ? TL_CLEANUP_DONE : TL_CLEANUP_LATER;
  /* F5 registers, perhaps just after the holder has cleared the disk. */
  if (debt.away && debt.keys.holder == TL_HOLDER_PEER)
    return TL_CLEANUP_LATER;
  if (!debt.keys.own)
    return debt.pending ? TL_CLEANUP_LATER : TL_CLEANUP_DONE;
  if (may_clear (debt))
    return TL_CLEANUP_CLEAR;
  /* The reservation would refuse each path that has lost its key. */
  return debt.keys.holder == TL_HOLDER_SELF ? TL_CLEANUP_RELEASE
                                            : TL_CLEANUP_UNREGISTER;
}
