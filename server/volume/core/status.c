/* What status shows of a node, and whether it lets an NBD client in. */
#include "internal.h"

#include <inttypes.h>
#include <stdio.h>

const char *
tl_role_name (enum tl_role role)
{
  return role == TL_PRIMARY ? "Primary" : "Secondary";
}

const char *
tl_disk_name (enum tl_disk disk)
{
  static const char *const names[] = {
      [TL_DISK_UNKNOWN] = "DUnknown",  [TL_DISK_EMPTY] = "Empty",
      [TL_DISK_RESTORED] = "Restored", [TL_DISK_INCONSISTENT] = "Inconsistent",
      [TL_DISK_OUTDATED] = "Outdated", [TL_DISK_CONSISTENT] = "Consistent",
      [TL_DISK_UPTODATE] = "UpToDate",
  };

  return names[disk];
}

const char *
tl_link_name (enum tl_link link)
{
  static const char *const names[] = {
      [TL_LINK_STANDALONE] = "StandAlone", [TL_LINK_CONNECTING] = "Connecting",
      [TL_LINK_CONNECTED] = "Connected",   [TL_LINK_SYNCSOURCE] = "SyncSource",
      [TL_LINK_SYNCTARGET] = "SyncTarget",
  };

  return names[link];
}

const char *
tl_policy_name (enum tl_policy policy)
{
  static const char *const names[] = {
      [TL_POLICY_ERROR] = "error",
      [TL_POLICY_ARBITER] = "arbiter",
      [TL_POLICY_FREEZE] = "freeze",
      [TL_POLICY_CONTINUE] = "continue",
  };

  return names[policy];
}

const char *
tl_loss_name (enum tl_loss loss)
{
  static const char *const names[] = {
      [TL_LOSS_UNKNOWN] = "unknown",
      [TL_LOSS_NONE] = "none",
      [TL_LOSS_POSSIBLE] = "possible",
  };

  return names[loss];
}

const char *
tl_advice_name (enum tl_advice advice)
{
  static const char *const names[TL_ADVICES] = {
      [TL_ADVICE_NONE] = "",           [TL_ADVICE_WAIT] = "wait",
      [TL_ADVICE_SILENCE] = "silence", [TL_ADVICE_PEER] = "peer",
      [TL_ADVICE_CREATE] = "create",   [TL_ADVICE_STATE_FILE] = "state-file",
      [TL_ADVICE_SPOOL] = "spool",     [TL_ADVICE_RESTORED] = "restored",
      [TL_ADVICE_FORCE] = "force",     [TL_ADVICE_DISCARD] = "discard",
  };

  return names[advice];
}

static enum tl_disk
disk (const struct tl_core *c)
{
  if (known_data (c) == TL_EMPTY)
    return c->spool.found.id != 0 ? TL_DISK_RESTORED : TL_DISK_EMPTY;
  if (c->kept->data == TL_INCONSISTENT)
    return TL_DISK_INCONSISTENT;
  if (!is_member (c))
    return c->phase == PHASE_TARGET && c->resynced ? TL_DISK_CONSISTENT
                                                   : TL_DISK_OUTDATED;
  if (c->role == TL_PRIMARY || is_only_member (c) || c->phase == PHASE_TARGET ||
      (c->phase == PHASE_IDLE && c->peer_member))
    return TL_DISK_UPTODATE;
  return TL_DISK_CONSISTENT;
}

static enum tl_disk
peer_disk (const struct tl_core *c)
{
  if (c->phase == PHASE_NONE)
    return TL_DISK_UNKNOWN;
  if (c->peer.data == TL_EMPTY)
    return c->resync.active && c->phase == PHASE_SOURCE ? TL_DISK_INCONSISTENT
           : peer_extent (c) == TL_COMPLETE             ? TL_DISK_RESTORED
                                                        : TL_DISK_EMPTY;
  if (c->peer.data == TL_INCONSISTENT)
    return TL_DISK_INCONSISTENT;
  if (c->peer.role == TL_PRIMARY || (c->peer_member && c->peer_stored))
    return TL_DISK_UPTODATE;
  if (c->resync.active && c->phase == PHASE_SOURCE)
    return TL_DISK_INCONSISTENT;
  return c->resync.done || c->peer_member ? TL_DISK_CONSISTENT
                                          : TL_DISK_OUTDATED;
}

static enum tl_link
link_state (const struct tl_core *c)
{
  if (c->standalone)
    return TL_LINK_STANDALONE;
  if (c->phase == PHASE_NONE)
    return TL_LINK_CONNECTING;
  if (c->resync.active)
    return c->phase == PHASE_SOURCE ? TL_LINK_SYNCSOURCE : TL_LINK_SYNCTARGET;
  return TL_LINK_CONNECTED;
}

static unsigned
copies (const struct tl_core *c)
{
  if (!is_member (c))
    return c->phase != PHASE_NONE && c->peer.role == TL_PRIMARY ? 1 : 0;
  if (c->phase == PHASE_NONE || c->record.view.n_members < 2)
    return 1;
  if (c->role == TL_PRIMARY)
    return c->peer_member && c->peer_stored && mirroring (c) ? 2 : 1;
  if (c->phase == PHASE_TARGET)
    return 2;
  return c->peer_member ? 2 : 1;
}

/* Blocks.  A target knows what it was told, and until the end never that it has
 * everything.
 */
static uint64_t
out_of_sync (const struct tl_core *c)
{
  if (c->phase != PHASE_TARGET || !c->resync.active)
    return c->dirty.count;
  return c->resync.left > 0 ? c->resync.left : 1;
}

static void
suspended (const struct tl_core *c, struct tl_status *s)
{
  if (c->role != TL_PRIMARY)
    return;
  if (unrecorded_blocks (c)) {
    s->suspended = true;
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "neither the spool nor the state file of node %s can be written: "
              "see \"The state file fails\" in twinlog-recovery(7)",
              c->node);
    return;
  }
  if (unrecorded_awaits_arbiter (c)) {
    s->suspended = true;
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "the spool of node %s has failed, and that cannot be recorded "
              "until the arbiter answers",
              c->node);
    return;
  }
  if (spool_refuses (c)) {
    s->suspended = true;
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "the spool of node %s has failed: with on-spool-failure=%s "
              "until it works again, or until a reload with "
              "on-spool-failure=continue",
              spool_state (c) == TL_SPOOL_FAILED ? c->node : c->peer.node,
              c->config.spool_freezes ? "freeze, writes wait"
                                      : "error, writes fail");
    return;
  }
  s->suspended =
      c->draining || (!decides_alone (c) &&
                      (!(mirroring (c) && c->peer_member) || c->lost_at != 0));
  if (!s->suspended)
    return;
  if (c->draining)
    snprintf (
        s->suspended_reason, sizeof s->suspended_reason,
        "switchover: new requests fail, and requests in flight are draining");
  else if (is_agreeing (c))
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "view %" PRIu64 " is not agreed yet%s%.180s",
              c->agree.view.number, c->trouble[0] != '\0' ? ": " : "",
              c->trouble);
  else if (c->phase == PHASE_SOURCE && c->peer_member)
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "node %s has reconnected and has accepted no data yet",
              c->peer.node);
  else if (c->arbiter_away)
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "%s: writes need both copies or the arbiter; %.120s",
              c->phase == PHASE_NONE ? "the peer is disconnected"
                                     : "the peer's copy is incomplete",
              c->trouble);
  else if (c->phase != PHASE_NONE)
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "node %s is connecting", c->peer.node);
  else
    snprintf (s->suspended_reason, sizeof s->suspended_reason,
              "the peer is disconnected: %s until it is back, or until "
              "degrade --fenced%s",
              request_limit (c) == NEVER ? "requests wait"
                                         : "writes fail after the deadline",
              c->config.arbiter ? "; it may have been promoted, so check its "
                                  "status before you power it off"
                                : "");
}

void
tl_core_status (const struct tl_core *c, uint64_t now, struct tl_status *s)
{
  *s = c->counters;
  s->role = c->role;
  s->disk = disk (c);
  s->link = link_state (c);
  memcpy (s->peer, c->record.peer, sizeof s->peer);
  s->peer_known = c->phase != PHASE_NONE;
  s->peer_role = (enum tl_role)c->peer.role;
  s->peer_disk = peer_disk (c);
  s->peer_stopped = c->peer_stopped;
  s->handed_over = c->role == TL_PRIMARY && c->handed_over;
  s->promotion = c->promotion;
  s->uuid = c->record.uuid;
  s->view = c->record.view;
  s->copies = copies (c);
  suspended (c, s);
  advise_promotion (c, s);
  s->out_of_sync = out_of_sync (c) * TL_BLOCK;
  if (c->resync.active && c->phase == PHASE_SOURCE) {
    s->resync_total = c->resync.total * TL_BLOCK;
    s->resync_done = c->resync.total > c->dirty.count
                         ? (c->resync.total - c->dirty.count) * TL_BLOCK
                         : 0;
    s->resync_started = c->resync.started;
  }
  s->verify_active = c->verify.active;
  s->verify_interrupted = c->verify.interrupted;
  s->verify_checked = c->verify.checked * TL_BLOCK;
  s->verify_different = c->verify.different * TL_BLOCK;
  s->verify_ended = c->verify.ended;
  s->in_flight = c->in_flight.count + c->held.count;
  s->changed = c->changed;
  s->heard = c->heard;
  memcpy (s->disconnect_reason, c->disconnect_reason,
          sizeof s->disconnect_reason);
  memcpy (s->trouble, c->trouble, sizeof s->trouble);
  pin_status (c, now, s);
  spool_status (c, now, s);
  migrate_status (c, s);
  sharing_status (c, s);
  restored_status (c, s);
  mark_status (c, s);
  s->may_accept_loss = may_accept_loss (c);
}

/* May an NBD client be let in? */
int
tl_core_admit (const struct tl_core *c, char *why, size_t why_size)
{
  if (c->stopped) {
    snprintf (why, why_size, "node %s is shutting down", c->node);
    return -1;
  }
  if (c->role == TL_PRIMARY && c->command.wait == WAIT_SWITCHOVER) {
    snprintf (why, why_size,
              "node %s is switching over to node %s: attach there", c->node,
              c->peer.node);
    return -1;
  }
  if (c->role == TL_PRIMARY && c->agree.stage != STAGE_IDLE &&
      c->agree.kind == KIND_DISCARD) {
    snprintf (why, why_size, "node %s is discarding its data", c->node);
    return -1;
  }
  if (c->role == TL_PRIMARY)
    return 0;
  if (c->record.view.number == 0 &&
      (c->phase == PHASE_NONE || c->peer.view.number == 0))
    snprintf (why, why_size,
              "volume %s was not created yet: run twinlog create", c->volume);
  else if (c->phase != PHASE_NONE && c->peer.role == TL_PRIMARY)
    snprintf (why, why_size,
              "node %s is Secondary: node %s is Primary, attach there", c->node,
              c->peer.node);
  else
    snprintf (why, why_size,
              "node %s is Secondary and its data is %s: see twinlog status%s",
              c->node, tl_disk_name (disk (c)),
              advise_has_agent (c) ? "" : ", and twinlog promote");
  return -1;
}
