#include "node_facts.h"

#include "internal.h"

void
tl_core_facts (const struct tl_core *c, uint64_t now,
               struct tl_node_facts *facts)
{
  struct tl_status s;

  tl_core_status (c, now, &s);
  *facts = (struct tl_node_facts){
      .presence = TL_NODE_ANSWERS,
      .view = s.view.number,
      .members = s.view.n_members,
      .named_primary = strcmp (s.view.primary, c->node) == 0,
      .role = s.role,
      .disk = s.disk,
      .copies = s.copies,
      .suspended = s.suspended,
      .handed_over = s.handed_over,
      .policy = c->config.policy,
      .arbiter = c->config.arbiter,
      .arbiter_fails = c->arbiter_away,
      .may_promote = s.may_promote,
      .may_promote_fenced = s.may_promote_fenced,
      .may_promote_restored = s.may_promote_restored,
      .may_promote_unknown = s.may_promote_unknown,
      .advice = s.advice,
      .restored_confirmed = s.restored_counts && s.restored_confirmed,
      .restored_lossless = s.restored_lossless,
      .spool_in_sync = s.spool == TL_SPOOL_FOLLOWS && !s.spool_ram_only &&
                       s.spool_behind == 0,
      .reads_spool = s.spool == TL_SPOOL_READING,
      .mark = s.mark,
      .stamp = s.stamp,
      .drained = s.drained,
      .may_accept_loss = s.may_accept_loss,
      .connected = s.peer_known,
      .peer_role = s.peer_known ? s.peer_role : TL_SECONDARY,
      .peer_disk = s.peer_disk,
      .peer_spool_fills =
          s.peer_spool == TL_SPOOL_WAITS || s.peer_spool == TL_SPOOL_FILLING,
      .peer_reads_spool = s.peer_spool == TL_SPOOL_READING,
      .peer_stopped = s.peer_stopped,
      .since_peer = s.heard && now > s.heard ? now - s.heard : 0,
  };
}

bool
tl_takeover_holds_log (const struct tl_node_facts *node)
{
  bool peer_lacks_writes = node->connected && !peer_serves (node) &&
                           !node->peer_reads_spool &&
                           (node->peer_disk == TL_DISK_EMPTY ||
                            node->peer_disk == TL_DISK_INCONSISTENT ||
                            node->peer_disk == TL_DISK_OUTDATED);

  if (node->mark.kind != TL_MARK_NONE) /* W4: any node may take over */
    return node->role != TL_PRIMARY || node->suspended;
  return !(node->role == TL_PRIMARY && !node->suspended) &&
         !(node->named_primary && node->members == 1) && !peer_lacks_writes;
}

bool
tl_core_withholds (const struct tl_core *c, uint64_t now)
{
  struct tl_node_facts node;

  if (tl_core_hold (c) != TL_WAITS)
    return false;
  tl_core_facts (c, now, &node);
  return c->stopped || tl_takeover_holds_log (&node);
}
