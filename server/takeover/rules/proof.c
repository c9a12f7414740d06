#include "rules/proof.h"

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
  if (t->host.busy || t->host.importing || t->n_pools == 0)
    return TL_PROOF_POOLS_MOVE;
  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].place != (serves ? TL_POOL_HERE : TL_POOL_AWAY) ||
        t->pools[p].suspended)
      return TL_PROOF_POOLS_MOVE;
  return TL_PROOF_ALLOWED;
}

/* A standby that has left a round may find the invitation again, and register
 * after the preempt.  The disk must not be blamed for that key, so the second
 * join is another round.
 */
enum tl_proof_objection
tl_proof_follow (const struct tl_takeover *t, bool serves, uint64_t now,
                 struct tl_proof_round *own, const struct tl_proof_round *peer)
{
  enum tl_proof_objection objection = tl_proof_objection (t, serves);
  const struct tl_proof_round *first = serves ? own : peer;
  bool invites = first->step == TL_PROOF_FIND;
  bool same =
      peer->id == own->id && (invites || peer->joined_at == own->joined_at);

  if (same && peer->step > own->step) {
    *own = *peer;
  } else if (!same && !serves && invites) {
    *own = *peer;
    own->joined_at = now;
  }
  if (objection == TL_PROOF_ALLOWED &&
      (own->view != t->node.view || (!same && !invites)))
    objection = TL_PROOF_INTERRUPTED;
  if (objection != TL_PROOF_ALLOWED)
    *own = (struct tl_proof_round){0};
  return objection;
}

bool
tl_proof_is_due (const struct tl_proof_round *round, bool serves)
{
  enum tl_proof_step step = round->step;
  bool of_standby = step <= TL_PROOF_CONTROL || step >= TL_PROOF_TRY;

  return round->id != 0 && step != TL_PROOF_END && of_standby != serves;
}

/* ---- The steps: each continues the round with TL_PROOF_OPEN ---- */

/* P2.  The standby reads first, and then the serving machine twice. */
static enum tl_proof_outcome
after_read (enum tl_proof_step step, struct tl_keys_facts keys)
{
  bool standby = step == TL_PROOF_READ_HELD;

  if (keys.stranger || keys.holder == TL_HOLDER_STRANGER)
    return TL_PROOF_HAS_KEY;
  if (keys.holder != (standby ? TL_HOLDER_PEER : TL_HOLDER_SELF))
    return TL_PROOF_NOT_RESERVED;
  if (!standby && keys.peer != (step == TL_PROOF_READ_BOTH))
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

/* P3. */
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
  if (seen.result != TL_RESULT_DONE && round->step == TL_PROOF_FIND)
    return round->optional ? TL_PROOF_NOT_SHARED : TL_PROOF_MISSING;
  if (seen.result != TL_RESULT_DONE)
    return round->step == TL_PROOF_CHECK_PATHS ? TL_PROOF_PATH_UNREGISTERED
                                               : TL_PROOF_COMMAND_FAILED;
  switch (round->step) {
  case TL_PROOF_CONTROL:
    return after_control (round);
  case TL_PROOF_TRY: /* the reservation may have ended before the write */
    return seen.keys.holder == TL_HOLDER_PEER ? after_trial (round)
                                              : TL_PROOF_NOT_RESERVED;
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
  if (round->step >= TL_PROOF_RECORD) {
    round->step++;
    return;
  }
  round->outcome = after_step (round, seen);
  round->step =
      round->outcome == TL_PROOF_OPEN ? round->step + 1 : TL_PROOF_RECORD;
}

enum tl_fact
tl_proof_fences (enum tl_proof_outcome outcome)
{
  if (outcome == TL_PROOF_WRITE_ACCEPTED || outcome == TL_PROOF_COMMAND_IGNORED)
    return TL_NO;
  return outcome == TL_PROOF_PROVEN ? TL_YES : TL_UNKNOWN;
}
