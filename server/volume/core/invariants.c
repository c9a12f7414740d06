/* What holds between any two steps of a core, whatever its peer, its clients
 * and its operators do.  Each invariant names its rule of twinlog-views(7).
 */
#include "invariants.h"

#include "internal.h"

static void (*reporter) (const struct tl_core *, const char *);

static void
expect (const char **broken, bool holds, const char *invariant)
{
  if (!holds && *broken == NULL)
    *broken = invariant;
}

/* ---- Role and view ---- */

static void
check_role (const struct tl_core *c, const char **broken)
{
  bool source = c->phase == PHASE_SOURCE_WAIT || c->phase == PHASE_SOURCE;

  if (c->role != TL_PRIMARY) {
    expect (broken, !source, "R1: only a primary is a resync source");
    expect (broken, c->in_flight.first == NULL && c->held.first == NULL,
            "V7: a secondary has no requests");
    expect (broken, !c->draining, "V2: only a primary drains for a switchover");
    return;
  }
  expect (broken, is_member (c), "V5: a primary is a complete member");
  expect (broken, strcmp (c->record.view.primary, c->node) == 0,
          "V3: a primary has stored a view that names it primary");
  expect (broken, c->connected_view == c->record.view.id,
          "V2: a primary has run without a break in its view");
  expect (broken, !c->demoted, "V7: a demoted node is not primary");
  expect (broken, !is_adopting (c),
          "V8: a primary steps down before it adopts a view");
  expect (broken, source || c->phase == PHASE_NONE,
          "R1: a primary is the source of its session");
}

static void
check_record (const struct tl_core *c, const char **broken)
{
  const struct tl_record *record = &c->record;
  const struct tl_kept *kept = c->kept;

  expect (broken,
          record->proposal.number == 0 ||
              record->proposal.number > record->view.number,
          "V3: a stored proposal is newer than the stored view");
  for (unsigned i = 0; i < record->n_waived; i++)
    expect (broken, record->waived[i].number > record->view.number,
            "V3a: a waived view is newer than the stored view");
  expect (broken,
          kept->seen[0].position <= kept->position &&
              kept->seen[1].position <= kept->position,
          "N1: a node has not seen its peer beyond its own position");
}

static void
check_agreement (const struct tl_core *c, const char **broken)
{
  enum stage stage = c->agree.stage;
  enum kind kind = c->agree.kind;
  bool proposes = stage != STAGE_STORE_VIEW && kind != KIND_PROVE;

  expect (broken, c->config.arbiter || !c->arbiter_away,
          "C4: a node without an arbiter waits for none");
  if (stage == STAGE_IDLE) {
    expect (broken, c->agree.retry_at == NEVER,
            "V3: only an agreement that is in progress is retried");
    expect (broken, !c->told.waiting,
            "V4: a view from the peer waits only behind an agreement");
    expect (broken, c->command.wait != WAIT_AGREED,
            "G4: a command waits only for an agreement that is in progress");
    return;
  }
  expect (broken,
          (c->dial == 0 && c->accept == 0) ||
              (kind == KIND_PIN && !c->candidate),
          "V3: no handshake runs during an agreement");
  expect (broken,
          c->config.arbiter ||
              (stage != STAGE_STORE_PROPOSAL && stage != STAGE_ASK),
          "V2: only a node with an arbiter makes a proposal to one");
  expect (broken,
          stage != STAGE_ASK_PEER ||
              ((!c->config.arbiter || kind == KIND_MIGRATE) &&
               c->phase != PHASE_NONE),
          "V2: the peer agrees a view only in a session, without an arbiter");
  expect (broken,
          !proposes || kind == KIND_CREATE || c->agree.forced ||
              (c->agree.succeeds &&
               (tl_view_marked (&c->agree.view) || !c->config.arbiter)) ||
              is_member (c) || restored_member (c),
          "V2: only a member proposes a view, except by force, W4 or W13");
  expect (broken,
          stage != STAGE_ASK || !proposes || c->agree.forced ||
              tl_view_equal (&c->record.proposal, &c->agree.view),
          "V3: a proposal is stored before the arbiter is asked");
  expect (broken,
          (kind != KIND_ALONE && kind != KIND_REMOVE) || !c->peer_member,
          "V3: a primary does not remove a connected member from the view");
}

/* ---- The peer ---- */

static void
check_session (const struct tl_core *c, const char **broken)
{
  expect (broken, (c->phase == PHASE_NONE) == (c->session == 0),
          "L1: a session has a connection and a phase, or neither");
  expect (broken, !c->candidate || c->accept != 0,
          "L1: a hello is answered on an accepted connection");
  expect (broken, !c->peer_stored || c->peer_member,
          "V4: only a member counts as having stored the view");
  if (c->phase == PHASE_NONE) {
    expect (broken, !c->peer_member && !c->creating && !c->told.waiting,
            "V4: what the peer has confirmed ends with the session");
    return;
  }
  expect (broken,
          c->tx_acked <= c->tx_sequence && c->rx_acked <= c->rx_sequence,
          "L1: only frames that were sent or applied are acknowledged");
  expect (broken,
          !c->peer_member || tl_view_has (&c->record.view, c->peer.node),
          "V4: the stored view names a peer that counts as a member");
  expect (broken, !c->peer_member || c->view_without_peer != c->record.view.id,
          "V3a: a peer that has waived the view is not a member of it");
}

static void
check_source (const struct tl_core *c, const char **broken)
{
  expect (broken, c->resync.active || c->peer_member || c->resync.done,
          "R3: a peer that is not a member is being resynced, or has been");
  expect (broken, c->resync.active || c->dirty.count == 0,
          "R2: a source with dirty blocks is resyncing");
  expect (broken, !c->resync.done || (!c->resync.active && mirroring (c)),
          "R4: after a resync every write is mirrored");
  for (unsigned i = 0; i < c->resync.n_chunks; i++) {
    uint64_t sequence = c->resync.chunks[i].sequence;

    expect (broken,
            c->resync.active && sequence > c->tx_acked &&
                sequence <= c->tx_sequence,
            "R2: a chunk in flight was sent in a resync, and not acknowledged");
  }
}

static void
check_resync (const struct tl_core *c, const char **broken)
{
  expect (broken, !c->verify.active || (mirroring (c) && c->peer_member),
          "G6: a verify compares a primary with a connected member");
  if (c->phase == PHASE_SOURCE)
    check_source (c, broken);
  else if (c->phase == PHASE_TARGET)
    expect (broken,
            !c->resync.active || c->kept->data == TL_INCONSISTENT ||
                is_member (c),
            "V5: a resync target that is not a member is Inconsistent");
  else
    expect (broken, !c->resync.active,
            "R1: a resync runs between a source and a target");
}

/* ---- Clients and operators ---- */

static void
check_in_flight (const struct tl_core *c, const char **broken)
{
  uint64_t sequence = c->tx_acked + 1, bytes = 0;
  unsigned count = 0, parts = 0, slots = 0;

  for (struct tl_request *r = c->in_flight.first; r != NULL; r = r->next) {
    expect (broken,
            r->state == REQ_IN_FLIGHT && r->sequence >= sequence &&
                r->sequence <= c->tx_sequence,
            "L1: requests in flight await acknowledgements, in order");
    sequence = r->sequence;
    count++;
    parts += r->entered < r->sent;
    slots += r->op != TL_OP_READ;
    bytes += r->op == TL_OP_WRITE ? r->length : 0;
  }
  expect (broken, count == 0 || mirroring (c),
          "V1: requests are in flight only while writes are mirrored");
  expect (broken,
          count == c->in_flight.count && parts == c->parts_in_flight &&
              bytes == c->bytes_in_flight,
          "G4: the totals of the requests in flight match their list");
  expect (broken, c->slots == NULL || c->n_slots + slots == TL_KEPT_WRITES,
          "V8: kept RAM records every write in flight, and no other");
}

static void
check_waiting (const struct tl_core *c, const char **broken)
{
  unsigned count = 0;

  for (struct tl_request *r = c->held.first; r != NULL; r = r->next)
    count += r->state == REQ_HELD;
  expect (broken, count == c->held.count,
          "G4: the count of the held requests matches their list");
  expect (broken, c->command.wait != WAIT_RUN,
          "G4: a command that has run is answered, or waits for something");
  expect (broken, c->command.wait != WAIT_CREATED || c->creating,
          "G4: create waits only for a peer that has yet to store view 1");
  expect (broken,
          !c->stopped || (c->session == 0 && c->dial == 0 && c->accept == 0 &&
                          count == 0 && c->command.wait == WAIT_NONE),
          "G4: a stopped node has no connection, request or command");
}

/* ---- The spool ---- */

static void
check_spool (const struct tl_core *c, const char **broken)
{
  bool read_back = c->spool.unsettled || c->spool.found.id != 0;

  if (!c->config.spool) {
    expect (broken, !c->spool.reading && !read_back && !c->spool.busy,
            "S1: a node without a spool neither reads nor writes one");
    return;
  }
  expect (broken, !c->spool.reading || !read_back,
          "S3: no checkpoint is restored while the spool is being read");
  expect (broken, !(c->spool.reading || read_back) || c->kept->data == TL_EMPTY,
          "S3: a node that holds what it has restored counts as Empty");
  expect (broken,
          c->spool.last.changes <= c->spool.changes &&
              c->spool.next.changes <= c->spool.changes,
          "S1: a checkpoint is never ahead of the RAM");
  expect (broken,
          c->spool.maybe_closed ||
              (!c->spool.last.closed && !c->spool.next.closed),
          "S2: a node knows when its last or next checkpoint is clean");
  expect (broken,
          c->spool.maybe_lossless ||
              (!c->spool.last.lossless && !c->spool.next.lossless),
          "S13: a node knows when its last or next checkpoint is lossless");
  expect (broken, !c->spool.stuck || c->spool.busy,
          "S6: only a spool that is being written takes too long");
}

static void
check (const struct tl_core *c)
{
  const char *broken = NULL;

  check_role (c, &broken);
  check_record (c, &broken);
  check_agreement (c, &broken);
  check_session (c, &broken);
  check_resync (c, &broken);
  check_in_flight (c, &broken);
  check_waiting (c, &broken);
  check_spool (c, &broken);
  if (broken != NULL)
    reporter (c, broken);
}

void
tl_invariants_enable (void (*report) (const struct tl_core *, const char *))
{
  reporter = report;
#ifndef TL_WITHOUT_INVARIANTS /* tests/core/mutate */
  core_checker = check;
#endif
}
