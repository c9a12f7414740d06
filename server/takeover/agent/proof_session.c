/* The watcher's turn in a proof.  The serving machine tests one disk after the
 * other, for as long as the command waits for the results.
 */
#include "agent/watcher.h"

#define STALL 45000 /* milliseconds without progress */

/* ---- The command ---- */

static bool
is_awaited (const struct watcher *w)
{
  for (unsigned i = 0; i < w->a->requests.n; i++)
    if (w->a->requests.all[i].id == w->prover.request)
      return true;
  return false;
}

static void
dismiss (uint64_t request, const char *why)
{
  machine_reply (request, json_pack ("{s:s?}", "stopped", why), true);
}

/* WHY is NULL after the last disk. */
static void
finish (struct watcher *w, const char *why)
{
  struct prover *p = &w->prover;

  inform ("the proof of the fence has ended%s%s", why ? ": " : "", why ?: "");
  dismiss (p->request, why);
  p->request = 0;
  look_at_disks_soon (w, 0); /* F5 removes the key of an unfinished round */
  p->round = (struct round){0};
}

static void
take_requests (struct watcher *w)
{
  const struct requests *requests = &w->a->requests;
  struct prover *p = &w->prover;

  if (p->request && !is_awaited (w))
    finish (w, "the command has exited");
  for (unsigned i = 0; i < requests->n; i++) {
    uint64_t id = requests->all[i].id;

    if (requests->all[i].kind != REQUEST_PROOF || id == p->request)
      continue;
    if (p->request) {
      dismiss (id, "another proof is in progress; wait until it has ended");
      continue;
    }
    inform ("proving the fence");
    p->request = id;
    p->round = (struct round){0};
    p->n_tested = 0;
    p->progress_at = w->now;
  }
}

/* ---- The rounds of the serving machine ---- */

static void
end_round (struct watcher *w)
{
  struct prover *p = &w->prover;
  int pool = pools_find (w->a, p->round.is.pool);
  const char *name = pool == -1 ? "" : w->a->pools[pool].is.name;

  p->progress_at = machine_now ();
  if (!machine_reply (p->request, proof_result (&p->round, name, &p->disk),
                      false))
    finish (w, "the command does not read the results");
  else if (p->round.unrecorded)
    finish (w, "the standby could not store the last result; see the log of "
               "twinlog-pools there");
  p->round = (struct round){0};
}

static void
begin_round (struct watcher *w, const struct labelled *pool, unsigned i)
{
  struct prover *p = &w->prover;

  p->disk = pool->disks[i];
  p->round = (struct round){.is = {.id = machine_random (),
                                   .view = w->a->facts.node.view,
                                   .pool = pool->guid,
                                   .disk = p->disk.guid,
                                   .optional = pool->leaves[i].needed == 0}};
  if (pool->leaves[i].found)
    return;
  p->round.is.outcome = TL_PROOF_MISSING;
  end_round (w);
}

static void
next_round (struct watcher *w)
{
  const struct agent *a = w->a;
  struct prover *prover = &w->prover;

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    const struct labelled *pool = &a->pools[p].is;

    if (pool->n == 0 || a->pools[p].layout != a->pools[p].scanned_layout)
      return; /* until the survey has its disks */
    for (unsigned i = 0; i < pool->n; i++) {
      uint64_t guid = pool->disks[i].guid;

      if (pool->leaves[i].distributed ||
          tl_has_guid (prover->tested, prover->n_tested, guid))
        continue;
      *APPEND (prover->tested, prover->n_tested) = guid;
      begin_round (w, pool, i);
      return;
    }
  }
  finish (w, NULL);
}

static enum tl_proof_objection
follow_peer (struct watcher *w, bool serves)
{
  struct prover *p = &w->prover;
  struct tl_proof_round next = p->round.is;
  enum tl_proof_objection objection;
  struct round peer;

  proof_of_report (report_of_peer (w->a), &peer);
  objection =
      tl_proof_follow (&w->a->facts, serves, (uint64_t)w->now, &next, &peer.is);
  if (next.id == p->round.is.id && next.step == p->round.is.step)
    return objection;
  p->round = peer;
  p->round.is = next;
  p->progress_at = w->now;
  return objection;
}

static void
lead (struct watcher *w)
{
  struct prover *p = &w->prover;
  const struct tl_takeover *t = &w->a->facts;
  enum tl_proof_objection objection =
      p->round.is.id ? follow_peer (w, true) : tl_proof_objection (t, true);

  if (objection != TL_PROOF_ALLOWED)
    finish (w, proof_objection_text (objection));
  else if (w->now > p->progress_at + STALL)
    finish (w, "a machine is not ready; see twinlog check, and the log of "
               "twinlog-pools on the standby");
  else if (p->round.is.step == TL_PROOF_END)
    end_round (w);
  if (p->request && !p->round.is.id)
    next_round (w);
}

/* ---- Both machines ---- */

/* No import may begin between the look at the pools and a command. */
static void
act (struct watcher *w, bool serves)
{
  int lock = machine_lock (VOLUME_LOCK, 0);

  if (lock == -1)
    return;
  look_at_pools (w);
  if (tl_proof_objection (&w->a->facts, serves) == TL_PROOF_ALLOWED)
    proof_steps (w, serves);
  machine_unlock (lock);
}

void
proof_turn (struct watcher *w, bool idle)
{
  struct prover *p = &w->prover;
  const struct tl_proof_round *round = &p->round.is;
  uint64_t id = round->id;
  enum tl_proof_step step = round->step;

  take_requests (w);
  if (p->request)
    lead (w);
  else
    follow_peer (w, false);
  w->a->facts.derived.on_trial = round->id != 0 || p->request;
  if (idle && tl_proof_is_due (round, p->request != 0))
    act (w, p->request != 0);
  if (round->id != id || round->step != step)
    report_soon (w);
}
