/* The secondary's side: apply frames in order, each whole, and acknowledge
 * them all at once.
 */
#include "internal.h"

#include <inttypes.h>

/* The dirty blocks as at most TL_RUNS_MAX runs; where there are more, clean
 * gaps are taken in, which only copies more.
 */
static unsigned
dirty_runs (const struct tl_map *map, struct tl_run *runs)
{
  for (uint64_t gap = 0;; gap = gap * 2 + 1) {
    uint64_t at = tl_map_next (map, 0, true);
    unsigned n = 0;

    while (at < map->blocks) {
      uint64_t end = at + tl_map_run (map, at, map->blocks);

      if (n > 0 && at - (runs[n - 1].first + runs[n - 1].count) <= gap) {
        runs[n - 1].count = end - runs[n - 1].first;
      } else {
        if (n == TL_RUNS_MAX)
          break;
        runs[n++] = (struct tl_run){.first = at, .count = end - at};
      }
      at = end < map->blocks ? tl_map_next (map, end, true) : end;
    }
    if (at >= map->blocks)
      return n;
  }
}

/* Become the target of a peer that is primary, and say so, with the blocks
 * that may differ here.
 */
void
target_ready (struct tl_core *c)
{
  struct tl_run runs[TL_RUNS_MAX];
  struct tl_action *action;
  void *bytes = small (c);
  size_t length;

  c->phase = PHASE_TARGET;
  /* So that another node is primary: one is. */
  c->demoted = c->promotion_wanted = false;
  c->session_view = c->record.view.number;
  length = tl_runs_encode (runs, dirty_runs (&c->dirty, runs), bytes);
  action = send_frame (c, TL_BITMAP, has_waived_view (c) ? TL_GONE : 0);
  action->payload = TL_PAYLOAD_SMALL;
  action->small = bytes;
  action->frame.payload = (uint32_t)length;
  action->frame.checksum = tl_payload_checksum (bytes, length);
  changed (c);
}

/* V5: a member that is resynced stays complete, but only as long as it stays a
 * member.  The view that removes it may come before or after sync-begin.
 */
void
target_removed (struct tl_core *c)
{
  if (c->resync.active && is_adopting (c) && !c->agree.member) {
    c->kept->data = TL_INCONSISTENT;
    c->member_of = 0;
  }
}

static void
sync_begin (struct tl_core *c, bool full, uint64_t bytes)
{
  if (full || !is_member (c)) {
    c->kept->data = TL_INCONSISTENT;
    c->member_of = 0;
    restored_gone (c);
  }
  if (full) {
    act (c, TL_DO_CLEAR);
    tl_map_clear (&c->dirty, 0, c->dirty.blocks);
    c->kept->map_incarnation = 0;
  }
  c->resync.active = true;
  c->resync.left = bytes / TL_BLOCK;
  target_removed (c);
  changed (c);
}

static void
sync_done (struct tl_core *c)
{
  c->kept->data = TL_COMPLETE;
  c->resynced = true;
  c->carried_data = true;
  c->resync.active = false;
  tl_map_clear (&c->dirty, 0, c->dirty.blocks);
  c->kept->map_incarnation = c->peer.incarnation;
  changed (c);
  say (c, "resync from node %s is complete", c->peer.node);
}

void
target_frame (struct tl_core *c, const struct tl_frame *f, const void *payload)
{
  struct tl_action *action;

  if (c->phase != PHASE_TARGET) {
    session_end (c, true, "%s frame where none was expected",
                 tl_frame_name (f->type));
    return;
  }
  if (f->view != c->session_view) {
    session_end (c, true, "%s frame of view %" PRIu64 " in view %" PRIu64,
                 tl_frame_name (f->type), f->view, c->session_view);
    return;
  }
  if (f->sequence != c->rx_sequence + 1) {
    session_end (c, true, "frame %" PRIu64 " where %" PRIu64 " was due",
                 f->sequence, c->rx_sequence + 1);
    return;
  }
  if (f->type == TL_SYNC_BEGIN) {
    sync_begin (c, f->flags & TL_FULL, f->offset);
  } else if (f->type == TL_SYNC_DONE) {
    if (!c->resync.active) {
      session_end (c, true, "sync-done without a resync");
      return;
    }
    sync_done (c);
  } else if (f->type == TL_VERIFY) {
    verify_compare (c, f, payload);
  } else if (f->length > 0) {
    if (c->kept->data == TL_EMPTY ||
        (f->type == TL_SYNC_CHUNK && !c->resync.active)) {
      session_end (c, true, "%s frame before sync-begin",
                   tl_frame_name (f->type));
      return;
    }
    c->carried_data = c->carried_data || !c->resync.active || f->payload > 0;
    if (f->type == TL_SYNC_CHUNK)
      c->resync.left -= earlier (c->resync.left, f->length / TL_BLOCK);
    action = act (c, f->payload > 0 ? TL_DO_APPLY : TL_DO_ZERO);
    action->offset = f->offset;
    action->length = f->length;
    action->keep = f->type == TL_ZERO && (f->flags & TL_KEEP);
  }
  c->rx_sequence = f->sequence;
  position_next (c);
  position_seen (c, 0);
}

void
target_ack (struct tl_core *c)
{
  if (c->phase != PHASE_TARGET || c->rx_sequence == c->rx_acked ||
      !spool_lets (c, c->spool.changes))
    return;
  send_frame (c, TL_ACK, 0)->frame.sequence = c->rx_sequence;
  c->rx_acked = c->rx_sequence;
}
