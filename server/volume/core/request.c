/* Requests of NBD clients: rules V1, V6 and V7 of twinlog-views(7). */
#include "internal.h"

#include <assert.h>
#include <errno.h>

/* ---- Lists ---- */

static void
append (struct list *list, struct tl_request *r)
{
  r->next = NULL;
  r->prev = list->last;
  if (list->last != NULL)
    list->last->next = r;
  else
    list->first = r;
  list->last = r;
  list->count++;
}

static void
unlink_request (struct list *list, struct tl_request *r)
{
  if (r->prev != NULL)
    r->prev->next = r->next;
  else
    list->first = r->next;
  if (r->next != NULL)
    r->next->prev = r->prev;
  else
    list->last = r->prev;
  list->count--;
}

static void
done (struct tl_core *c, struct tl_request *r, int error)
{
  r->error = error;
  r->next = c->out->done;
  c->out->done = r;
  c->stamp += r->op == TL_OP_WRITE || r->op == TL_OP_ZERO;
  if (error != 0) {
    c->counters.failed += !r->front;
    return;
  }
  switch (r->op) {
  case TL_OP_READ:
    c->counters.reads += !r->part;
    c->counters.bytes_read += r->length;
    break;
  case TL_OP_WRITE:
    c->counters.writes += !r->part;
    c->counters.bytes_written += r->length;
    break;
  case TL_OP_ZERO:
    c->counters.zeroes += !r->part;
    break;
  case TL_OP_FLUSH:
    c->counters.flushes++;
    break;
  }
}

static void
land (struct tl_core *c, struct tl_request *r)
{
  /* Whoever calls this has marked dirty what was not acknowledged. */
  TL_KEPT_FENCE ();
  if (r->slot != TL_KEPT_WRITES) {
    c->kept->writes[r->slot].count = 0;
    c->slots[c->n_slots++] = r->slot;
    r->slot = TL_KEPT_WRITES;
  }
  c->parts_in_flight -= r->entered < r->sent;
  if (r->op == TL_OP_WRITE)
    c->bytes_in_flight -= r->length;
  unlink_request (&c->in_flight, r);
}

static void
hold (struct tl_core *c, struct tl_request *r)
{
  r->state = REQ_HELD;
  r->held = c->now;
  append (&c->held, r);
}

/* Where the RAM outlives the process, so does which writes are under way. */
static bool
note_write (struct tl_core *c, struct tl_request *r)
{
  r->slot = TL_KEPT_WRITES;
  if (c->slots == NULL)
    return true;
  if (c->n_slots == 0)
    return false;
  r->slot = c->slots[--c->n_slots];
  c->kept->writes[r->slot].first = tl_block_first (r->offset);
  TL_KEPT_FENCE ();
  c->kept->writes[r->slot].count = tl_block_count (r->offset, r->length);
  return true;
}

static void
fly (struct tl_core *c, struct tl_request *r, uint64_t sequence)
{
  r->state = REQ_IN_FLIGHT;
  r->sequence = sequence;
  r->sent = c->now;
  c->parts_in_flight += r->entered < r->sent;
  if (r->op == TL_OP_WRITE)
    c->bytes_in_flight += r->length;
  append (&c->in_flight, r);
}

/* ---- What may be answered ---- */

/* Do the spool and the view's mark (W3) let R be answered? */
static bool
may_answer (const struct tl_core *c, const struct tl_request *r)
{
  return spool_answers (c, r) &&
         (r->op == TL_OP_READ || !mark_holds_writes (c));
}

static bool
is_dirty (const struct tl_core *c, const struct tl_request *r)
{
  return tl_map_any (&c->dirty, tl_block_first (r->offset),
                     tl_block_count (r->offset, r->length));
}

static void
mark_dirty (struct tl_core *c, const struct tl_request *r)
{
  uint64_t first = tl_block_first (r->offset);
  uint64_t count = tl_block_count (r->offset, r->length);

  tl_map_set (&c->dirty, first, count);
  source_changed (c, first, count);
}

/* Is every write sent to a member, which then has all that is read here? */
static bool
is_shared (const struct tl_core *c)
{
  return mirroring (c) && c->peer_member;
}

static bool
is_confirmed (const struct tl_core *c)
{
  return c->config.arbiter && !c->config.reads_local;
}

/* May a client see what the store has there? */
static bool
may_read (const struct tl_core *c, const struct tl_request *r)
{
  /* Who was just being filled may still go on with what its spool held. */
  bool rival = c->peer.restored.id != 0 || c->peer.reads;

  if (is_only_member (c))
    return decides_alone (c);
  if (is_dirty (c, r))
    return false;
  /* It must be confirmed; or the peer is just about to tell what differs. */
  return is_shared (c) ||
         !(is_confirmed (c) || c->phase != PHASE_NONE || rival);
}

/* Copy a read out of the store and answer it, now or once what it saw is on
 * every member.  False where it has to wait uncopied.
 */
static bool
try_read (struct tl_core *c, struct tl_request *r)
{
  bool both = is_shared (c);

  r->copied = false;
  if (!may_read (c, r))
    return false;
  if (both && !spool_lets (c, c->spool.changes))
    return false;
  act (c, TL_DO_READ)->request = r;
  r->change = c->spool.changes;
  r->copied = !both && !spool_has (c, r->change);
  if (r->copied)
    return false;
  if (is_only_member (c) || !both) {
    done (c, r, 0);
  } else if (is_confirmed (c)) {
    /* A primary that was overtaken unknowingly gets no answer to this. */
    struct tl_action *barrier = send_sequenced (c, TL_WRITE, 0);

    fly (c, r, barrier->frame.sequence);
  } else if (c->tx_acked == c->tx_sequence) {
    done (c, r, 0);
  } else {
    fly (c, r, c->tx_sequence);
  }
  return true;
}

/* ---- Entry ---- */

static void
write_or_zero (struct tl_core *c, struct tl_request *r)
{
  struct tl_action *action;

  c->last_write_at = c->now;
  if (!mirroring (c)) {
    mark_dirty (c, r); /* before the store has it */
  } else if (!note_write (c, r)) {
    done (c, r, EIO);
    return;
  }
  action = act (c, r->op == TL_OP_WRITE ? TL_DO_WRITE : TL_DO_ZERO);
  action->request = r;
  action->offset = r->offset;
  action->length = r->length;
  action->keep = r->keep;
  r->change = c->spool.changes;

  if (mirroring (c)) {
    action = send_sequenced (c, r->op == TL_OP_WRITE ? TL_WRITE : TL_ZERO,
                             r->keep ? TL_KEEP : 0);
    action->request = r;
    action->frame.offset = r->offset;
    action->frame.length = r->length;
    if (r->op == TL_OP_WRITE) {
      action->frame.payload = r->length;
      action->frame.checksum = r->checksum;
      action->payload = TL_PAYLOAD_REQUEST;
    }
    fly (c, r, action->frame.sequence);
    return;
  }
  if (decides_alone (c) && may_answer (c, r))
    done (c, r, 0);
  else
    hold (c, r);
}

void
request (struct tl_core *c, struct tl_request *r)
{
  r->entered = r->began != 0 ? r->began : c->now;
  r->error = 0;
  r->state = REQ_NEW;
  r->slot = TL_KEPT_WRITES;
  r->copied = false;
  r->next = r->prev = NULL;
  if (c->role != TL_PRIMARY || c->stopped || c->draining ||
      r->epoch != c->epoch) {
    done (c, r, ESHUTDOWN);
    return;
  }
  if (r->op == TL_OP_FLUSH) {
    /* Every write that was answered is on all members already. */
    done (c, r, 0);
    return;
  }
  assert (r->length > 0 && r->offset <= c->config.size &&
          r->length <= c->config.size - r->offset);
  if (r->op == TL_OP_READ) {
    if (!try_read (c, r)) {
      if (fails_at_once (c, r))
        done (c, r, EIO);
      else
        hold (c, r);
    }
  } else if (mark_refuses_write (c)) {
    done (c, r, EROFS);
  } else if (fails_at_once (c, r) || hold_spool_fails (c)) {
    done (c, r, EIO);
  } else {
    write_or_zero (c, r);
  }
}

/* ---- Answers ---- */

/* R2: a write is a copy of the blocks that it fills.  Not for a member, where a
 * verify may have found since that one of them differs.
 */
static void
mark_clean (struct tl_core *c, const struct tl_request *r)
{
  uint64_t first = (r->offset + TL_BLOCK - 1) / TL_BLOCK;
  uint64_t end = (r->offset + r->length) / TL_BLOCK;

  if (!c->peer_member && r->op == TL_OP_WRITE && first < end)
    tl_map_clear (&c->dirty, first, end - first);
}

/* The peer has applied everything up to tx_acked. */
void
requests_acked (struct tl_core *c, uint64_t came, uint64_t took)
{
  struct tl_request *r;

  while ((r = c->in_flight.first) != NULL && r->sequence <= c->tx_acked) {
    if (r->op == TL_OP_WRITE)
      c->last_write_at = c->now; /* its client's next one may wait for this */
    land (c, r);
    mark_clean (c, r);
    r->landed = came;
    r->took = took;
    if ((is_only_member (c) || c->peer_member) && may_answer (c, r)) {
      done (c, r, 0);
    } else {
      /* The one who acknowledged is no complete member: wait for the view
       * without it.  Or the spool is not ready.
       */
      hold (c, r);
    }
  }
}

/* The peer is not waited for any more: what it did not acknowledge may be
 * missing there.
 */
void
requests_unsent (struct tl_core *c)
{
  struct tl_request *r;

  while ((r = c->in_flight.first) != NULL) {
    if (r->op != TL_OP_READ)
      mark_dirty (c, r);
    land (c, r);
    hold (c, r);
  }
  c->recheck = true;
}

/* Is a held write or zero on every member now? */
static bool
is_everywhere (const struct tl_core *c, const struct tl_request *r)
{
  return may_answer (c, r) &&
         (decides_alone (c) || (!is_only_member (c) && mirroring (c) &&
                                c->peer_member && !is_dirty (c, r)));
}

/* A read that waits: may it be answered now? */
static bool
goes_on (struct tl_core *c, struct tl_request *r)
{
  if (!r->copied || !may_read (c, r) || (!is_only_member (c) && is_shared (c)))
    return try_read (c, r);
  if (!spool_has (c, r->change))
    return false;
  done (c, r, 0);
  return true;
}

/* A read that waited for a session may grow too old in it. */
static void
expire_reads (struct tl_core *c, uint64_t limit)
{
  struct tl_request *r, *next;

  if (limit == NEVER || c->parts_in_flight == 0)
    return;
  for (r = c->in_flight.first; r != NULL; r = next) {
    next = r->next;
    if (r->op == TL_OP_READ && c->now >= r->entered + limit) {
      land (c, r);
      done (c, r, EIO);
    }
  }
}

void
requests_recheck (struct tl_core *c)
{
  uint64_t limit = request_limit (c);
  struct tl_request *r, *next;

  c->recheck = false;
  expire_reads (c, limit);
  for (r = c->held.first; r != NULL; r = next) {
    next = r->next;
    if (!room (c, 8)) {
      c->recheck = true;
      return;
    }
    unlink_request (&c->held, r);
    if (r->op == TL_OP_READ) {
      if (goes_on (c, r))
        continue;
    } else if (is_everywhere (c, r)) {
      done (c, r, 0);
      continue;
    }
    if ((limit != NEVER && c->now >= r->entered + limit) ||
        (r->op != TL_OP_READ && hold_spool_fails (c))) {
      done (c, r, EIO);
      continue;
    }
    /* Back to its place. */
    r->next = next;
    r->prev = next != NULL ? next->prev : c->held.last;
    if (r->prev != NULL)
      r->prev->next = r;
    else
      c->held.first = r;
    if (next != NULL)
      next->prev = r;
    else
      c->held.last = r;
    c->held.count++;
  }
}

/* All that waits fails, copied or not. */
void
requests_fail (struct tl_core *c, int error)
{
  struct tl_request *r;

  while ((r = c->in_flight.first) != NULL) {
    if (r->op != TL_OP_READ)
      mark_dirty (c, r);
    land (c, r);
    done (c, r, error);
  }
  while ((r = c->held.first) != NULL) {
    unlink_request (&c->held, r);
    done (c, r, error);
  }
}
