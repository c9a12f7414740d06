/* The headline of a node that sees no primary. */
#include "status/headline_draft.h"

#include "rules/takeover.h"

#define COMMAND_TAKES 120000 /* milliseconds */

static void
run_on (struct draft *d, const char *node, const char *command)
{
  ACTION (d, "on %s, run: twinlog %s %s", node, command, d->volume);
}

/* With takeover=, a node that may be promoted is promoted automatically. */
static void
promote (struct draft *d, const char *node)
{
  if (d->takeover)
    ACTION (d,
            "wait for the takeover; after a minute, on %s, run: twinlog "
            "failover %s",
            node, d->volume);
  else
    run_on (d, node, "promote");
}

/* The core's advice weighs every copy and spool. */
static void
follow_advice (struct draft *d)
{
  switch (d->facts->advice) {
  case TL_ADVICE_WAIT:
  case TL_ADVICE_SILENCE:
    return draft_wait (d);
  case TL_ADVICE_CREATE:
    STATUS (d, "the volume is not created");
    return run_on (d, d->here, "create");
  case TL_ADVICE_PEER:
    ACTION (d, "follow the status on %s, which may have more data", d->peer);
    return;
  case TL_ADVICE_STATE_FILE:
    draft_add_status (d, "a state file is missing");
    ACTION (d, "follow " RECIPE ("The state file fails"));
    return;
  case TL_ADVICE_SPOOL:
    draft_add_status (d, "a spool or saved copy has not been read");
    ACTION (d, "follow " RECIPE ("The spool has failed"));
    return;
  case TL_ADVICE_RESTORED:
    if (d->facts->restored_lossless) {
      draft_add_status (d, "the spool has every acknowledged write");
      ACTION (d, "on %s, run: twinlog promote %s --restored", d->here,
              d->volume);
      return;
    }
    [[fallthrough]];
  case TL_ADVICE_FORCE:
    draft_add_status (d, "the last acknowledged writes may be lost");
    ACTION (d, "follow %s",
            d->takeover ? RECIPE ("The log is lost")
            : d->facts->advice == TL_ADVICE_RESTORED
                ? PLAIN_RECIPE ("Both machines crashed")
                : PLAIN_RECIPE ("No node has all the data"));
    return;
  default:
    ACTION (d, "follow " RECIPE ("No node is primary"));
  }
}

/* The failover itself refuses a pool that the other machine still has. */
static void
plain_without_primary (struct draft *d)
{
  bool lossless = d->facts->restored_lossless;

  if (d->facts->may_promote)
    run_on (d, d->here, "failover");
  else if (tl_disk_is_current (d->facts->peer_disk))
    run_on (d, d->peer, "failover");
  else if (d->facts->may_accept_loss) {
    STATUS (d, "%s, as after a crash of both machines",
            lossless ? "only the spool has the writes"
                     : "the last acknowledged writes may be lost");
    ACTION (d, "%son %s, run: twinlog failover %s --accept-loss",
            lossless ? "" : "to give up those writes, ", d->here, d->volume);
  } else
    follow_advice (d);
}

/* A silent peer may be serving, and the node's facts change while it tries to
 * take over.  So only a recipe names a command that could harm the peer.  A
 * plain pair's failover loses nothing, unless an arbiter or
 * on-partner-loss=continue lets the peer continue alone.
 */
static void
alone (struct draft *d)
{
  const struct tl_node_facts *facts = d->facts;

  d->is->state = TL_CLIENTS_UNKNOWN;
  TITLE (d, "no contact with %s", d->peer);
  draft_add_since (d, d->node->volume.since_peer);
  STATUS (d, "%s does not serve, and cannot tell whether %s does", d->here,
          d->peer);
  if (facts->reads_spool)
    draft_add_status (d, "the node is reading its spool");
  if (facts->arbiter_fails)
    draft_add_status (d, text_in (d->json, "arbiter-reason"));
  if (d->node->volume.link == TL_LINK_STANDALONE)
    draft_split_brain (d);
  else if (draft_other_key (d))
    return;
  else if (facts->view == 0)
    ACTION (d, "start %s, or follow " RECIPE ("The nodes do not connect"),
            d->peer);
  else if (d->plain && facts->may_promote_fenced &&
           facts->policy != TL_POLICY_CONTINUE)
    ACTION (d,
            "read the status on %s; only if it is switched off, on %s, run: "
            "twinlog failover %s --fenced",
            d->peer, d->here, d->volume);
  else if (facts->may_promote && !d->takeover)
    promote (d, d->here);
  else
    ACTION (d, "read the status on %s; if it is down, follow %s", d->peer,
            d->takeover ? RECIPE ("The primary is lost")
                        : PLAIN_RECIPE ("RECOVERY WITHOUT TAKEOVER"));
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
          "only giving up those writes helps; " TL_STOP_CLIENTS
          ", then run: twinlog failover %s --accept-loss",
          d->volume);
}

/* W10.  Only the node with the better copy knows that writes are missing. */
static void
lost_log (struct draft *d)
{
  const char *holder = machine_with (d, TL_YES);

  if (holder) {
    STATUS (d,
            "both nodes have lost the log, but %s still has the writes in "
            "an imported pool",
            holder);
    ACTION (d,
            "to export the pool, on %s, run: systemctl restart "
            "twinlog-pools@%s",
            holder, d->volume);
  } else if (d->node->own.n_pools == 0 && d->node->peer.n_pools == 0) {
    STATUS (d, "both nodes have lost the log, and neither knows a pool");
    ACTION (d, "follow " RECIPE ("The log is lost"));
  } else if (d->facts->may_accept_loss ||
             (report_is_fresh (&d->node->peer) && d->node->peer.knows_loss))
    accept_loss (d);
  else
    follow_advice (d);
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
  const char *silent = machine_with (d, TL_UNKNOWN);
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
  if (lasts > 0 && !(tl_disk_is_current (facts->disk) &&
                     tl_disk_is_current (facts->peer_disk)))
    strncat (d->title, " or earlier", sizeof d->title - strlen (d->title) - 1);
  STATUS (d, "neither node is the primary");
  if (facts->view == 0 && facts->mark.kind == TL_MARK_NONE)
    follow_advice (d);
  else if (tl_takeover_spool_is_read (facts)) {
    STATUS (d, "a node is still reading its spool");
    draft_wait (d);
  } else if (facts->arbiter_fails)
    draft_repair_arbiter (d);
  else if (d->plain)
    plain_without_primary (d);
  else if (d->takeover && silent) { /* a new primary would fence it */
    STATUS (
        d,
        "neither node is the primary, and twinlog-pools does not report on %s",
        silent);
    draft_start_agent (d, silent);
  } else if (d->takeover && tl_takeover_lacks_writes (facts) &&
             !facts->restored_lossless)
    lost_log (d);
  else if (d->takeover && machine_with (d, TL_YES))
    ACTION (d, "%s still has a pool, so follow " RECIPE ("No node is primary"),
            machine_with (d, TL_YES));
  else if (facts->may_promote && facts->peer_disk == TL_DISK_UPTODATE)
    /* The agent does not undo a demotion. */
    run_on (d, d->here, "promote");
  else if (facts->may_promote || facts->may_promote_unknown)
    promote (d, d->here);
  else if (!tl_disk_is_current (facts->disk) &&
           facts->peer_disk == TL_DISK_UPTODATE)
    promote (d, d->peer);
  else
    follow_advice (d);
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
