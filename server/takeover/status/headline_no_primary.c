/* The headline of a node that sees no primary. */
#include "status/headline_draft.h"

#include "rules/takeover.h"

#define COMMAND_TAKES 120000 /* milliseconds */

static bool
is_current (enum tl_disk disk)
{
  return disk == TL_DISK_UPTODATE || disk == TL_DISK_CONSISTENT;
}

/* With takeover=, a node that may be promoted is promoted automatically. */
static void
promote (struct draft *d, const char *node)
{
  if (d->takeover)
    ACTION (d,
            "wait for the takeover; after a minute, run on %s: twinlog "
            "failover %s",
            node, d->volume);
  else
    ACTION (d, "on %s, run: twinlog promote %s", node, d->volume);
}

/* The core's advice weighs every copy and spool. */
static void
repeat_advice (struct draft *d)
{
  ACTION (d, "on %s, %s", d->here, text_in (d->json, "may-promote-reason"));
}

/* With an arbiter or on-partner-loss=continue, the silent peer may have the
 * only copy, and the core's advice keeps it on.
 */
static bool
fails_over_alone (struct draft *d)
{
  const struct tl_node_facts *facts = d->facts;

  if (!d->plain || !facts->may_promote_fenced ||
      facts->policy == TL_POLICY_CONTINUE)
    return false;
  ACTION (d,
          "if %s is up, start its node or repair the replication link; "
          "otherwise switch it off, and ",
          d->peer);
  draft_fail_over (d, d->here, " --fenced");
  return true;
}

/* The failover itself refuses a pool that the other machine still has. */
static void
plain_without_primary (struct draft *d)
{
  if (d->facts->may_promote)
    draft_fail_over (d, d->here, "");
  else if (is_current (d->facts->peer_disk))
    draft_fail_over (d, d->peer, "");
  else if (d->facts->may_accept_loss) {
    STATUS (d, "%s, as after a crash of both machines",
            d->facts->restored_lossless
                ? "only the spool has the writes"
                : "the last acknowledged writes may be lost");
    draft_fail_over (d, d->here, " --accept-loss");
  } else if (d->facts->disk == TL_DISK_EMPTY &&
             d->facts->peer_disk == TL_DISK_RESTORED)
    ACTION (d, "follow the status on %s, which has the only copy", d->peer);
  else
    repeat_advice (d);
}

/* A silent peer may be serving. */
static void
alone (struct draft *d)
{
  int64_t since = d->node->volume.since_peer;

  d->is->state = TL_CLIENTS_UNKNOWN;
  TITLE (d, "NOT SERVED by %s, and no contact with %s", d->here, d->peer);
  draft_add_since (d, since);
  STATUS (d, "%s cannot tell whether %s serves", d->here, d->peer);
  if (d->node->volume.link == TL_LINK_STANDALONE)
    draft_split_brain (d);
  else if (d->facts->reads_spool) {
    draft_add_status (d, "the node is reading its spool");
    draft_wait (d);
  } else if (draft_other_key (d) || fails_over_alone (d))
    return;
  else if (d->facts->may_promote)
    promote (d, d->here);
  else if (d->facts->arbiter_fails && d->facts->view != 0) {
    draft_repair_arbiter (d);
  } else {
    draft_add_status (d, text_in (d->json, "next-text"));
    ACTION (d,
            "if %s is up, repair the replication link, and follow the status "
            "there; only if it is down: on %s, %s",
            d->peer, d->here, text_in (d->json, "may-promote-reason"));
  }
}

/* The machine that has a pool, or whose agent does not say; or NULL. */
static const char *
machine_with (const struct draft *d, enum tl_fact has_pool)
{
  if (d->node->service.has_pool == has_pool)
    return d->here;
  return d->node->peer_service.has_pool == has_pool ? d->peer : NULL;
}

static void
accept_loss (struct draft *d)
{
  bool restored = d->facts->disk == TL_DISK_RESTORED ||
                  d->facts->peer_disk == TL_DISK_RESTORED;

  STATUS (d,
          "%s the last acknowledged writes, as after a power failure of both "
          "machines",
          restored ? "the spools may lack" : "both nodes have lost");
  ACTION (d,
          TL_STOP_CLIENTS
          ", then run on either machine: twinlog failover %s --accept-loss",
          d->volume);
}

/* W10.  Only the node with the better copy knows that writes are missing. */
static void
lost_log (struct draft *d)
{
  const char *holder = machine_with (d, TL_YES);
  const char *silent = machine_with (d, TL_UNKNOWN);

  if (holder) {
    STATUS (d,
            "both nodes have lost the log, but %s still has the writes in "
            "an imported pool",
            holder);
    ACTION (d,
            "to export the pool, run on %s: systemctl restart "
            "twinlog-pools@%s",
            holder, d->volume);
  } else if (silent) {
    STATUS (d,
            "both nodes have lost the log, and twinlog-pools does not "
            "report on %s",
            silent);
    ACTION (d, "on %s, run: systemctl start twinlog-pools@%s", silent,
            d->volume);
  } else if (d->node->own.n_pools == 0 && d->node->peer.n_pools == 0) {
    STATUS (d, "both nodes have lost the log, and neither knows a pool");
    ACTION (d, "follow " RECIPE ("The log is lost"));
  } else if (d->facts->may_accept_loss ||
             (report_is_fresh (&d->node->peer) && d->node->peer.knows_loss))
    accept_loss (d);
  else
    repeat_advice (d);
}

static bool
is_busy (const struct tl_agent_report *report)
{
  return report_is_fresh (report) && report->found.set.has[TL_FINDING_BUSY];
}

static void
connected (struct draft *d)
{
  const struct tl_node_facts *facts = d->facts;
  const struct takeover_status *node = d->node;
  int64_t lasts =
      report_is_fresh (&node->own) ? report_clients_since (&node->own) : 0;
  bool first = strcmp (d->here, d->peer) < 0; /* one title on both machines */

  if ((is_busy (&node->own) || is_busy (&node->peer)) &&
      lasts < COMMAND_TAKES) {
    d->is->state = TL_CLIENTS_CHANGING;
    d->is->level = HEADLINE_NOTICE;
    TITLE (d, "MOVING between %s and %s", d->here, d->peer);
    draft_add_since (d, lasts);
    STATUS (d, "a move or failover is choosing the primary");
    draft_wait (d);
    return;
  }
  d->is->state = TL_CLIENTS_NOT_SERVED;
  TITLE (d, "NOT SERVED by %s or %s", first ? d->here : d->peer,
         first ? d->peer : d->here);
  draft_add_since (d, lasts);
  /* The agent counts from the connection, which may follow a long outage. */
  if (lasts > 0 && !(is_current (facts->disk) && is_current (facts->peer_disk)))
    strncat (d->title, " or earlier", sizeof d->title - strlen (d->title) - 1);
  STATUS (d, "neither node is the primary");
  if (facts->view == 0 && facts->mark.kind == TL_MARK_NONE)
    repeat_advice (d);
  else if (tl_takeover_spool_is_read (facts)) {
    STATUS (d, "a node is still reading its spool");
    draft_wait (d);
  } else if (facts->arbiter_fails)
    draft_repair_arbiter (d);
  else if (d->plain)
    plain_without_primary (d);
  else if (d->takeover && tl_takeover_lacks_writes (facts) &&
           !facts->restored_lossless)
    lost_log (d);
  else if (d->takeover && machine_with (d, TL_YES))
    ACTION (d, "%s still has a pool, so follow " RECIPE ("No node is primary"),
            machine_with (d, TL_YES));
  else if (facts->may_promote && facts->peer_disk == TL_DISK_UPTODATE)
    /* The agent does not undo a demotion. */
    ACTION (d, "on %s, run: twinlog promote %s", d->here, d->volume);
  else if (facts->may_promote)
    promote (d, d->here);
  else if (!is_current (facts->disk) && facts->peer_disk == TL_DISK_UPTODATE)
    promote (d, d->peer);
  else {
    draft_add_status (d, text_in (d->json, "next-text"));
    repeat_advice (d);
  }
}

void
draft_without_primary (struct draft *d)
{
  d->is->level = HEADLINE_CRITICAL;
  if (d->facts->connected)
    connected (d);
  else
    alone (d);
}
