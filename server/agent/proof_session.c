/* The watcher's turn in a proof.  The serving machine tests one disk after the
 * other, for as long as the command waits for the results.
 */
#include "agent/watcher.h"
#include "lib/clock.h"

#include <inttypes.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#define STALL 45000 /* milliseconds without progress */

/* ---- The command ---- */

static bool
is_awaited (FILE *request)
{
  return flock (fileno (request), LOCK_SH | LOCK_NB) == -1;
}

/* Takes the reference to LINE. */
static bool
tell (struct prover *p, json_t *line)
{
  char *text = allocated (json_dumps (line, JSON_COMPACT));
  bool told = dprintf (fileno (p->request), "%s\n", text) > 0;

  free (text);
  json_decref (line);
  p->progress_at = clock_milliseconds ();
  return told;
}

/* WHY is NULL after the last disk. */
static void
finish (struct watcher *w, const char *why)
{
  struct prover *p = &w->prover;

  if (p->tested)
    inform ("the proof of the fence has ended%s%s", why ? ": " : "", why ?: "");
  tell (p, json_pack ("{s:s?}", "stopped", why));
  unlink (host_path (PROOF_REQUEST, w->m->options.volume));
  fclose (p->request);
  json_decref (p->tested);
  p->request = NULL;
  p->tested = NULL;
  w->keys_at = 0; /* F5 removes the key of an unfinished round */
  p->round = (struct round){0};
}

static void
accept_request (struct watcher *w)
{
  struct prover *p = &w->prover;
  struct stat st;

  p->request = fopen (host_path (PROOF_REQUEST, w->m->options.volume), "r+e");
  if (!p->request)
    return;
  lseek (fileno (p->request), 0, SEEK_END);
  if (!is_awaited (p->request) || fstat (fileno (p->request), &st) == -1 ||
      st.st_size > 0 || !tell (p, json_object ())) {
    finish (w, "twinlog-pools has restarted; run this again");
    return;
  }
  inform ("proving the fence");
  p->round = (struct round){0};
  p->tested = json_object ();
}

/* ---- The rounds of the serving machine ---- */

static void
end_round (struct watcher *w)
{
  struct prover *p = &w->prover;
  int pool = pools_find (w->m, p->round.is.pool);
  const char *name = pool == -1 ? "" : w->m->pools[pool].is.name;

  if (!tell (p, proof_result (&p->round, name, &p->disk)))
    finish (w, "cannot write to /run");
  else if (p->round.unrecorded)
    finish (w, "the standby could not store the last result; see the log of "
               "twinlog-pools there");
  p->round = (struct round){0};
}

static void
begin_round (struct watcher *w, const struct labelled *pool, unsigned i)
{
  struct prover *p = &w->prover;
  uint64_t id;

  if (getrandom (&id, sizeof id, 0) != sizeof id)
    id = (uint64_t)w->now << 1;
  p->disk = pool->disks[i];
  p->round = (struct round){.is = {.id = id | 1,
                                   .view = w->m->facts.node.view,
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
  const struct machine *m = w->m;

  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    const struct labelled *pool = &m->pools[p].is;

    if (pool->n == 0 || m->pools[p].layout != m->pools[p].scanned_layout)
      return; /* until the survey has its disks */
    for (unsigned i = 0; i < pool->n; i++) {
      char guid[24];

      snprintf (guid, sizeof guid, "%" PRIu64, pool->disks[i].guid);
      if (pool->leaves[i].distributed ||
          json_object_get (w->prover.tested, guid))
        continue;
      json_object_set_new (w->prover.tested, guid, json_true ());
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

  proof_of_report (node_peer_report (w->m), &peer);
  objection =
      tl_proof_follow (&w->m->facts, serves, (uint64_t)w->now, &next, &peer.is);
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
  const struct tl_takeover *t = &w->m->facts;
  enum tl_proof_objection objection =
      p->round.is.id ? follow_peer (w, true) : tl_proof_objection (t, true);

  if (!is_awaited (p->request))
    finish (w, "the command has exited");
  else if (objection != TL_PROOF_ALLOWED)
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
  int lock = host_lock (w->m->options.volume, "lock", 0);

  if (lock == -1)
    return;
  look_at_pools (w);
  if (tl_proof_objection (&w->m->facts, serves) == TL_PROOF_ALLOWED)
    proof_steps (w, serves);
  close (lock);
}

void
proof_turn (struct watcher *w, bool idle)
{
  struct prover *p = &w->prover;
  const struct tl_proof_round *round = &p->round.is;
  uint64_t id = round->id;
  enum tl_proof_step step = round->step;

  if (!p->request)
    accept_request (w);
  if (p->request)
    lead (w);
  else
    follow_peer (w, false);
  w->m->facts.on_trial = round->id != 0 || p->request;
  if (idle && tl_proof_is_due (round, p->request))
    act (w, p->request);
  if (round->id != id || round->step != step)
    w->report_at = 0;
}
