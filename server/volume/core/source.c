/* The primary's side of mirroring and resync: rules R1 to R3 of
 * twinlog-views(7).  One ordered stream carries live writes and sync chunks, so
 * that a chunk never overtakes a newer write.
 */
#include "internal.h"

#include <inttypes.h>

/* The blocks that exist here are the ones to copy into an emptied store. */
static void
dirty_from_allocated (struct tl_core *c)
{
  const struct tl_map *allocated = c->config.allocated;
  uint64_t at = tl_map_next (allocated, 0, true);

  tl_map_clear (&c->dirty, 0, c->dirty.blocks);
  while (at < allocated->blocks) {
    uint64_t n = tl_map_run (allocated, at, allocated->blocks);

    tl_map_set (&c->dirty, at, n);
    at += n;
    if (at < allocated->blocks)
      at = tl_map_next (allocated, at, true);
  }
}

/* Is every write sent to the peer? */
bool
mirroring (const struct tl_core *c)
{
  return c->phase == PHASE_SOURCE && (c->peer_member || c->filling.joining);
}

/* This node is primary: the peer is to become the target, and say so. */
void
source_wait (struct tl_core *c)
{
  c->phase = PHASE_SOURCE_WAIT;
  c->unready = c->now;
  c->resync.active = false; /* if this node was the target of one */
}

/* The peer has got data, or needs none. */
static void
took_data (struct tl_core *c)
{
  c->carried_data = true;
  if (c->peer_member && c->lost_at != 0) {
    c->lost_at = 0;
    changed (c);
  }
}

/* The target is ready; its dirty runs are in PAYLOAD.  From now on every write
 * is mirrored to a member.
 */
void
source_bitmap (struct tl_core *c, const void *payload, size_t length)
{
  struct tl_run runs[TL_RUNS_MAX];
  unsigned n;

  if (c->phase != PHASE_SOURCE_WAIT) {
    session_end (c, true, "bitmap where none was expected");
    return;
  }
  if (tl_runs_decode (runs, &n, c->dirty.blocks, payload, length) == -1) {
    session_end (c, true, "malformed bitmap frame");
    return;
  }
  for (unsigned i = 0; i < n; i++)
    tl_map_set (&c->dirty, runs[i].first, runs[i].count);

  c->phase = PHASE_SOURCE;
  if (is_only_member (c))
    c->lost_at = 0;
  memset (&c->resync, 0, sizeof c->resync);
  memset (&c->filling, 0, sizeof c->filling);
  c->filling.patience = PATIENCE;
  c->resync.full =
      !c->peer_member &&
      (c->kept->map_incarnation != c->peer.incarnation ||
       c->peer.data == TL_EMPTY || c->peer.view.number == 0 || c->diverged);
  if (c->peer_member && c->dirty.count == 0) {
    took_data (c);
    c->recheck = true;
    changed (c);
    return;
  }
  resync_begin (c, c->resync.full);
}

/* Copy what is dirty; FULL: all that exists, into a target that empties itself
 * first.
 */
void
resync_begin (struct tl_core *c, bool full)
{
  struct tl_action *begin;

  memset (&c->resync, 0, sizeof c->resync);
  c->resync.full = full;
  if (full) {
    /* Until the target has emptied itself nothing is known of it. */
    c->kept->map_incarnation = 0;
    dirty_from_allocated (c);
  }
  begin = send_sequenced (c, TL_SYNC_BEGIN, full ? TL_FULL : 0);
  begin->frame.offset = c->dirty.count * TL_BLOCK; /* how much it will be */
  c->resync.begin_sequence = begin->frame.sequence;
  c->resync.active = true;
  c->resync.total = c->resync.pass = c->dirty.count;
  c->resync.started = c->now;
  c->counters.resyncs++;
  c->counters.resyncs_full += full;
  c->recheck = true;
  changed (c);
  say (c, "%s resync to node %s: %" PRIu64 " KiB", full ? "full" : "partial",
       c->peer.node, c->resync.total * (TL_BLOCK / 1024));
}

/* How many blocks may be under way.  While clients write their frames are not
 * to queue behind much: a little, or a part of what they queue behind
 * anyway.
 */
static uint64_t
window (const struct tl_core *c)
{
  uint64_t part = tl_core_bytes_in_flight (c) / TL_BLOCK / FOREGROUND_PART;

  /* On a slow link, writes are in flight for longer than FOREGROUND. */
  if (c->bytes_in_flight == 0 &&
      (c->last_write_at == 0 || c->now >= c->last_write_at + FOREGROUND))
    return WINDOW;
  if (!mirroring (c))
    return FILLING_WINDOW;
  if (part < FOREGROUND_WINDOW)
    return FOREGROUND_WINDOW;
  return earlier (part, WINDOW);
}

/* How many are; a chunk of zeroes is no more than its header. */
static uint64_t
under_way (const struct tl_core *c)
{
  uint64_t blocks = 0;

  for (unsigned i = 0; i < c->resync.n_chunks; i++)
    blocks += c->resync.chunks[i].data ? c->resync.chunks[i].count : 1;
  return blocks;
}

/* These blocks are not any more what a chunk under way has of them.  What it
 * may make clean is a run: the longer one of the two that are left.
 */
void
source_changed (struct tl_core *c, uint64_t first, uint64_t count)
{
  for (unsigned i = 0; i < c->resync.n_chunks; i++) {
    struct chunk *chunk = &c->resync.chunks[i];
    uint64_t end = chunk->first + chunk->count;
    uint64_t before = first > chunk->first ? first - chunk->first : 0;
    uint64_t behind = first + count < end ? end - first - count : 0;

    if (before >= chunk->count || behind >= chunk->count)
      continue;
    if (behind > before)
      chunk->first = end - behind;
    chunk->count = behind > before ? behind : before;
  }
}

/* Send what the window allows. */
void
source_pump (struct tl_core *c)
{
  const struct tl_map *allocated = c->config.allocated;
  uint64_t blocks = window (c), sent = under_way (c);

  c->resync.more = c->resync.paced = c->filling.waits = false;
  if (c->phase != PHASE_SOURCE || !c->resync.active ||
      c->resync.done_sequence != 0)
    return;

  while (c->resync.n_chunks < CHUNKS && sent < blocks) {
    uint64_t first = tl_map_next (&c->dirty, c->resync.cursor, true);
    uint64_t most = earlier (blocks - sent, CHUNK_BLOCKS), count;
    struct tl_action *action;
    bool exists;

    if (!room (c, 8)) {
      c->resync.more = true;
      return;
    }
    if (c->now < c->resync.next) {
      c->resync.paced = true;
      return;
    }
    if (first == c->dirty.blocks) {
      if (c->resync.n_chunks > 0)
        return;
      consider_joining (c);
      if (c->dirty.count == 0) {
        c->filling.waits = !mirroring (c);
        if (!c->filling.waits)
          c->resync.done_sequence =
              send_sequenced (c, TL_SYNC_DONE, 0)->frame.sequence;
        return;
      }
      c->resync.cursor = 0;
      c->resync.pass = c->dirty.count;
      continue;
    }
    exists = tl_map_test (allocated, first);
    if (!exists)
      most = TL_ZERO_MAX / TL_BLOCK;
    count = tl_map_run (&c->dirty, first, most);
    count = tl_map_run (allocated, first, count);

    action = send_sequenced (c, TL_SYNC_CHUNK, exists ? 0 : TL_ZEROES);
    action->frame.offset = first * TL_BLOCK;
    action->frame.length = (uint32_t)(count * TL_BLOCK);
    if (exists) {
      action->frame.payload = action->frame.length;
      action->payload = TL_PAYLOAD_STORE;
      c->counters.sent_bytes_resync += action->frame.length;
      if (c->config.resync_rate != 0) {
        if (c->resync.next < c->now)
          c->resync.next = c->now;
        c->resync.next +=
            (uint64_t)action->frame.length * SECOND / c->config.resync_rate;
      }
    }
    c->resync.chunks[c->resync.n_chunks++] =
        (struct chunk){.sequence = action->frame.sequence,
                       .first = first,
                       .count = count,
                       .data = exists};
    c->resync.cursor = first + count;
    sent += exists ? count : 1;
  }
}

static void
resync_acked (struct tl_core *c)
{
  unsigned kept = 0;

  if (c->resync.full && c->kept->map_incarnation == 0 &&
      c->tx_acked >= c->resync.begin_sequence)
    c->kept->map_incarnation = c->peer.incarnation;

  for (unsigned i = 0; i < c->resync.n_chunks; i++) {
    const struct chunk *chunk = &c->resync.chunks[i];

    if (chunk->sequence <= c->tx_acked) {
      if (chunk->data)
        took_data (c);
      tl_map_clear (&c->dirty, chunk->first, chunk->count);
      c->recheck = c->recheck || c->held.count > 0;
    } else {
      c->resync.chunks[kept++] = *chunk;
    }
  }
  c->resync.n_chunks = kept;

  if (c->resync.done_sequence == 0 || c->tx_acked < c->resync.done_sequence)
    return;
  if (!mirroring (c)) {
    resync_begin (c, false); /* not all was sent: see stop_joining */
  } else {
    c->resync.active = false;
    c->resync.done = true;
    took_data (c);
    c->peer.data = TL_COMPLETE;
    c->recheck = true;
    changed (c);
    say (c, "resync to node %s is complete", c->peer.node);
  }
}

/* The peer has applied everything up to SEQUENCE.  It says so at CAME, and that
 * it TOOK so long.
 */
void
source_ack (struct tl_core *c, uint64_t sequence, uint64_t came, uint64_t took)
{
  if (sequence > c->tx_sequence || sequence < c->tx_acked) {
    session_end (c, true, "acknowledgement of what was not sent");
    return;
  }
  if (sequence == c->tx_acked)
    return;
  c->tx_acked = sequence;
  position_seen (c, c->tx_sequence - c->tx_acked);
  c->progress = c->now;
  if (c->resync.active)
    resync_acked (c);
  requests_acked (c, came, took);
}
