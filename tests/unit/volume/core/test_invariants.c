/* Each invariant of the core is reported when its state is damaged. */
#include "core/internal.h"
#include "core/invariants.h"

#include "cluster.h"
#include "unit.h"

static struct cluster cluster;
static struct tl_core *c, saved;
static const char *reported;

static void
note (const struct tl_core *core, const char *invariant)
{
  reported = invariant;
}

/* A healthy pair, with spools or with kept RAM; C is the core of node I.  Node
 * 0 is the primary.
 */
static void
begin (unsigned i, bool spool)
{
  cluster_init (&cluster, TL_POLICY_ARBITER);
  cluster.extra.spool = spool;
  cluster.keep = !spool;
  cluster_create (&cluster);
  c = cluster.nodes[i].core;
  tl_invariants_enable (note);
}

static void
assert_reported (const char *words)
{
  ck_assert_msg (reported != NULL, "not reported: %s", words);
  assert_says (reported, words);
  reported = NULL;
}

static void
save (void)
{
  core_checker (c);
  ck_assert_msg (reported == NULL, "reported without damage: %s", reported);
  saved = *c;
}

static void
check_and_restore (const char *words)
{
  core_checker (c);
  assert_reported (words);
  *c = saved;
}

/* The expressions behind WORDS damage C, and the report has those words. */
#define BREAKS(words, ...) (save (), __VA_ARGS__, check_and_restore (words))

START_TEST (after_a_step)
{
  begin (0, false);
  c->demoted = true;
  cluster_step (&cluster, 0, &(struct tl_event){.type = TL_EV_BATCH_END});
  assert_reported ("V7: a demoted node is not primary");
  cluster_free (&cluster);
}
END_TEST

START_TEST (after_a_moment)
{
  struct tl_moment moment;

  begin (0, true);
  c->demoted = true;
  ck_assert (tl_core_moment (c, cluster.now, &moment));
  assert_reported ("V7: a demoted node is not primary");
  cluster_free (&cluster);
}
END_TEST

START_TEST (of_a_primary)
{
  begin (0, true);
  BREAKS ("is a complete member", c->kept->data = TL_INCONSISTENT);
  BREAKS ("names it primary", c->record.view.primary[0] = 'b');
  BREAKS ("without a break", c->connected_view = 0);
  BREAKS ("steps down before", c->agree.stage = STAGE_STORE_VIEW,
          c->agree.kind = KIND_ADOPT);
  BREAKS ("is the source", c->phase = PHASE_TARGET);
  BREAKS ("is being resynced", c->peer_member = c->peer_stored = false);
  BREAKS ("with dirty blocks", c->dirty.count = 1);
  BREAKS ("after a resync", c->resync.active = c->resync.done = true);
  BREAKS ("a chunk in flight", c->resync.n_chunks = 1);
  cluster_free (&cluster);
}
END_TEST

START_TEST (of_a_secondary)
{
  struct tl_request r = {0};

  begin (1, true);
  BREAKS ("is a resync source", c->phase = PHASE_SOURCE_WAIT);
  BREAKS ("has no requests", c->held.first = &r);
  BREAKS ("drains", c->draining = true);
  BREAKS ("a verify", c->verify.active = true);
  BREAKS ("is Inconsistent", c->resync.active = true,
          c->record.incarnation = 0);
  BREAKS ("between a source", c->resync.active = true, c->phase = PHASE_IDLE);
  cluster_free (&cluster);
}
END_TEST

START_TEST (of_views)
{
  begin (1, true);
  BREAKS ("a stored proposal", c->record.proposal = c->record.view);
  BREAKS ("a waived view", c->record.n_waived = 1);
  BREAKS ("its own position", c->kept->seen[1].position = UINT64_MAX);
  BREAKS ("is retried", c->agree.retry_at = 1);
  BREAKS ("behind an agreement", c->told.waiting = true);
  BREAKS ("only for an agreement", c->command.wait = WAIT_AGREED);
  c->agree.stage = STAGE_STORE_PROPOSAL;
  c->agree.kind = KIND_PROMOTE;
  BREAKS ("no handshake", c->accept = 9);
  BREAKS ("with an arbiter", c->config.arbiter = false);
  BREAKS ("the peer agrees", c->agree.stage = STAGE_ASK_PEER);
  BREAKS ("only a member proposes", c->record.incarnation = 0);
  BREAKS ("before the arbiter", c->agree.stage = STAGE_ASK);
  BREAKS ("a connected member", c->agree.kind = KIND_REMOVE,
          c->peer_member = true);
  cluster_free (&cluster);
}
END_TEST

START_TEST (of_the_session)
{
  begin (0, true);
  BREAKS ("or neither", c->session = 0);
  BREAKS ("a hello is answered", c->candidate = true);
  BREAKS ("having stored", c->peer_member = false);
  BREAKS ("ends with the session", c->session = 0, c->phase = PHASE_NONE);
  BREAKS ("only frames", c->tx_acked++);
  BREAKS ("names a peer", c->peer.node[0] = 'x');
  BREAKS ("has waived the view", c->view_without_peer = c->record.view.id);
  cluster_free (&cluster);
}
END_TEST

START_TEST (of_requests_and_commands)
{
  static struct unit_request r;

  begin (0, false);
  cluster.hold_acks = true;
  cluster_write (&cluster, 0, &r, 0, TL_BLOCK, 1);
  BREAKS ("await acknowledgements", c->tx_acked = c->tx_sequence);
  BREAKS ("while writes are mirrored", c->phase = PHASE_SOURCE_WAIT);
  BREAKS ("the totals", c->bytes_in_flight = 0);
  BREAKS ("kept RAM records", c->n_slots++);
  BREAKS ("the held requests", c->held.count = 1);
  BREAKS ("has run is answered", c->command.wait = WAIT_RUN);
  BREAKS ("create waits", c->command.wait = WAIT_CREATED);
  BREAKS ("a stopped node", c->stopped = true);
  BREAKS ("without a spool", c->spool.busy = true);
  cluster_free (&cluster);
}
END_TEST

START_TEST (of_the_spool)
{
  begin (1, true);
  BREAKS ("is being read", c->spool.reading = c->spool.unsettled = true);
  BREAKS ("counts as Empty", c->spool.found.id = 1);
  BREAKS ("never ahead", c->spool.last.changes = c->spool.changes + 1);
  BREAKS ("is clean", c->spool.next.closed = true,
          c->spool.maybe_closed = false);
  BREAKS ("too long", c->spool.stuck = true, c->spool.busy = false);
  cluster_free (&cluster);
}
END_TEST

UNIT_MAIN ("invariants", after_a_step, after_a_moment, of_a_primary,
           of_a_secondary, of_views, of_the_session, of_requests_and_commands,
           of_the_spool)
