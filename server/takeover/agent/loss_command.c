/* twinlog failover --accept-loss and acknowledge-loss, on either machine. */
#include "agent/loss.h"

#include <string.h>

#define ACKNOWLEDGE_WAIT 20000 /* milliseconds */
#define ATTEMPTS 5

int
loss_refuse (const struct agent *a)
{
  const struct tl_node_facts *node = &a->facts.node;

  if (tl_takeover_spool_is_read (node))
    return stop (TL_REFUSED, "%s: wait for that, and see twinlog status",
                 tl_reason_text (TL_BECAUSE_READS_SPOOL));
  if (node->connected && !tl_takeover_loss_is_known (node))
    return stop (TL_REFUSED,
                 "a spool or the peer may have the last acknowledged writes: "
                 "see twinlog status on both machines");
  if (node->connected)
    return stop (TL_REFUSED,
                 "both nodes have lost the synchronous writes of the last "
                 "seconds; to serve without them, " TL_STOP_CLIENTS
                 ", then run twinlog failover %s --accept-loss",
                 a->options.volume);
  return stop (
      TL_REFUSED,
      "this node must not take over: the other machine may have the "
      "last acknowledged writes, so start it or repair the link. If it "
      "is off for good, " TL_STOP_CLIENTS "; twinlog failover %s "
      "--accept-loss --fenced then serves with the loss of those writes",
      a->options.volume);
}

/* These waits end by themselves.  A request to the peer would make both
 * machines accept at once.
 */
static bool
is_starting (struct tl_decision decision)
{
  return decision.reason == TL_BECAUSE_PEER_UNREPORTED ||
         decision.reason == TL_BECAUSE_READS_SPOOL;
}

/* Only the peer knows whether its copy is the one to use. */
static bool
asks_peer (struct agent *a)
{
  if (a->facts.fence == TL_FENCE_OFF)
    return false;
  if (a->options.n_pools == 0)
    return announce (a, "asking the other machine, through twinlog-pools on "
                        "both, to accept the loss if it has the better copy");
  inform ("the other machine is not asked: --pool cannot be passed on");
  return false;
}

/* Without the lock, beside which the agent applies no F5.  False after the time
 * limit; *END is then the last obstacle.
 */
static bool
await_change (struct agent *a, struct tl_decision *end)
{
  int64_t until = machine_now () + PATIENCE;
  bool changed = false, starting = is_starting (*end);

  inform ("waiting: %s", tl_reason_text (end->reason));
  machine_unlock (a->lock);
  while (!changed && machine_now () < until) {
    struct tl_decision next;

    if (!starting)
      machine_request (REQUEST_ACCEPT_LOSS, 0);
    machine_await_node ();
    node_look (a);
    next = tl_takeover_next (&a->facts);
    /* A node disconnects for a moment when it is promoted. */
    changed = next.reason != TL_BECAUSE_LACKS_WRITES &&
              (starting ? !is_starting (next) : next.step != TL_STEP_WAIT);
    if (!changed)
      *end = next;
  }
  machine_withdraw (REQUEST_ACCEPT_LOSS);
  a->lock = machine_lock (VOLUME_LOCK, PATIENCE);
  return changed && a->lock != -1;
}

static int
await_peer (struct agent *a)
{
  int64_t until = machine_now () + (int64_t)TL_REPORT_VALID;

  machine_unlock (a->lock);
  for (; !a->facts.peer.current && machine_now () < until; node_look (a))
    machine_await_node ();
  if (!move_await_service (a))
    return stop (TL_FAILED, "the peer is Primary, but not everything is "
                            "served: run this command on the other machine");
  return stop (TL_DONE, "done; %s", loss_of_peer (a) ?: "no loss is on record");
}

/* --pool adds to the pools that the machine knows. */
static void
find_pools (struct agent *a)
{
  if (a->facts.fence == TL_FENCE_OFF) /* lost_logs_find has named them */
    return;
  a->facts.task.named = false;
  claims_recall (a);
  report_borrow_pools (a);
  pools_add_imported (a);
}

/* The arbiter's refusal may show the node a newer view, which it can succeed.
 */
int
goal_accept_loss (struct agent *a)
{
  struct tl_decision end = {0};
  bool again = true;

  a->facts.task.accepts_loss = true;
  a->facts.task.forced = a->options.force;
  for (unsigned i = 0; i < ATTEMPTS && again; i++) {
    uint64_t view = a->facts.node.view;

    find_pools (a);
    end = attempt (a, TL_GOAL_FAILOVER);
    if (end.reason == TL_BECAUSE_BETTER_COPY && !asks_peer (a))
      break;
    if ((a->options.dry_run && !is_starting (end)) ||
        a->facts.progress.promoted)
      break;
    if (end.reason == TL_BECAUSE_PEER_SERVES && a->facts.fence == TL_FENCE_OFF)
      return stop (TL_REFUSED, "the peer is Primary: run this command there");
    if (end.reason == TL_BECAUSE_PEER_SERVES)
      return await_peer (a);
    node_look (a);
    again = end.step == TL_STEP_WAIT ? await_change (a, &end)
                                     : end.reason == TL_BECAUSE_ACCEPTS_LOSS &&
                                           a->facts.node.view != view;
  }
  if (end.reason == TL_BECAUSE_SERVES && a->facts.n_pools == 0 &&
      a->facts.fence != TL_FENCE_OFF)
    return stop (TL_FAILED, "the volume names no pool, so none was imported: "
                            "see \"The log is lost\" in twinlog-recovery(7)");
  return goal_end (a, end);
}

static int
acknowledge_there (struct agent *a)
{
  int64_t until = machine_now () + ACKNOWLEDGE_WAIT;

  if (!announce (a, "acknowledging on the other machine: %s", loss_of_peer (a)))
    return TL_DONE;
  while (machine_now () < until) {
    machine_request (REQUEST_ACKNOWLEDGE_LOSS, 0);
    machine_await_node ();
    node_look (a);
    if (a->facts.peer.current && !loss_of_peer (a))
      return TL_DONE;
  }
  return stop (TL_FAILED, "the other machine keeps its record of the loss: run "
                          "this command there");
}

int
goal_acknowledge_loss (struct agent *a)
{
  char text[LOSS_SIZE];
  bool own = loss_read (RECORD_LOSS, text);

  if (own && announce (a, "acknowledging: %s", text) &&
      !loss_write (RECORD_LOSS, ""))
    return TL_FAILED;
  node_configure (a);
  if (loss_of_peer (a))
    return acknowledge_there (a);
  if (!a->facts.peer.current && loss_read (RECORD_PEER_LOSS, text))
    return announce (a, "acknowledging until the other machine returns: %s",
                     text) &&
                   !loss_write (RECORD_PEER_LOSS, "")
               ? TL_FAILED
               : TL_DONE;
  if (own)
    return TL_DONE;
  return a->node.answers ? stop (TL_DONE, "no loss is on record")
                         : stop (TL_UNREACHABLE, "%s", a->node.trouble.text);
}
