/* twinlog-failover --accept-loss and --acknowledge-loss, on either machine. */
#include "agent/loss.h"
#include "lib/clock.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#define ACKNOWLEDGE_WAIT 20000 /* milliseconds */
#define ATTEMPTS 5

int
loss_refuse (const struct machine *m)
{
  const struct tl_node_facts *node = &m->facts.node;

  if (tl_takeover_spool_is_read (node))
    return stop (TL_REFUSED, "%s: wait for that, and see twinlog status",
                 tl_reason_text (TL_BECAUSE_READS_SPOOL));
  if (node->connected)
    return stop (TL_REFUSED,
                 "both nodes have lost the synchronous writes of the last "
                 "seconds; to serve without them, run twinlog failover %s "
                 "--accept-loss",
                 m->options.volume);
  return stop (
      TL_REFUSED,
      "this node must not take over: the other machine may have the "
      "last acknowledged writes, so start it or repair the link. If it "
      "is off for good, twinlog failover %s --accept-loss --fenced "
      "serves with the loss of those writes",
      m->options.volume);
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
asks_peer (struct machine *m)
{
  if (m->options.n_pools == 0)
    return announce (m, "asking the other machine, through twinlog-pools on "
                        "both, to accept the loss if it has the better copy");
  inform ("the other machine is not asked: --pool cannot be passed on");
  return false;
}

/* Without the lock, beside which the agent applies no F5.  False after the time
 * limit; *END is then the last obstacle.
 */
static bool
await_change (struct machine *m, struct tl_decision *end)
{
  int64_t until = clock_milliseconds () + PATIENCE;
  bool changed = false, starting = is_starting (*end);
  int request = -1;

  inform ("waiting: %s", tl_reason_text (end->reason));
  if (!starting)
    request = host_lock (m->options.volume, LOSS_ACCEPTS, 1000);
  close (m->lock);
  while (!changed && clock_milliseconds () < until) {
    struct tl_decision next;

    poll (NULL, 0, 100);
    node_look (m);
    next = tl_takeover_next (&m->facts);
    /* A node disconnects for a moment when it is promoted. */
    changed = next.reason != TL_BECAUSE_LACKS_WRITES &&
              (starting ? !is_starting (next) : next.step != TL_STEP_WAIT);
    if (!changed)
      *end = next;
  }
  if (request != -1)
    close (request);
  m->lock = host_lock (m->options.volume, "lock", PATIENCE);
  return changed && m->lock != -1;
}

static int
await_peer (struct machine *m)
{
  int64_t until = clock_milliseconds () + (int64_t)(TL_REPORT_VALID / 1000);

  close (m->lock);
  for (; !m->facts.peer.current && clock_milliseconds () < until; node_look (m))
    poll (NULL, 0, 100);
  if (!move_await_service (m))
    return stop (TL_FAILED, "the peer is Primary, but not everything is "
                            "served: run this command on the other machine");
  return stop (TL_DONE, "done; %s", loss_of_peer (m) ?: "no loss is on record");
}

/* --pool adds to the pools that the machine knows. */
static void
find_pools (struct machine *m)
{
  m->facts.named = false;
  claims_recall (m);
  report_borrow_pools (m);
  pools_add_imported (m, NULL);
}

/* The arbiter's refusal may show the node a newer view, which it can succeed.
 */
int
goal_accept_loss (struct machine *m)
{
  struct tl_decision end = {0};
  bool again = true;

  m->facts.accepts_loss = true;
  m->facts.forced = m->options.force;
  for (unsigned i = 0; i < ATTEMPTS && again; i++) {
    uint64_t view = m->facts.node.view;

    find_pools (m);
    end = attempt (m, TL_GOAL_FAILOVER);
    if (end.reason == TL_BECAUSE_BETTER_COPY && !asks_peer (m))
      break;
    if ((m->options.dry_run && !is_starting (end)) ||
        m->facts.progress.promoted)
      break;
    if (end.reason == TL_BECAUSE_PEER_SERVES)
      return await_peer (m);
    node_look (m);
    again = end.step == TL_STEP_WAIT ? await_change (m, &end)
                                     : end.reason == TL_BECAUSE_ACCEPTS_LOSS &&
                                           m->facts.node.view != view;
  }
  if (end.reason == TL_BECAUSE_SERVES && m->facts.n_pools == 0)
    return stop (TL_FAILED, "the volume names no pool, so none was imported: "
                            "see \"The log is lost\" in twinlog-recovery(7)");
  return goal_end (m, end);
}

static int
acknowledge_there (struct machine *m)
{
  int64_t until = clock_milliseconds () + ACKNOWLEDGE_WAIT;

  if (!announce (m, "acknowledging on the other machine: %s", loss_of_peer (m)))
    return TL_DONE;
  m->lock = host_lock (m->options.volume, LOSS_ACKNOWLEDGES, 1000);
  while (m->lock != -1 && clock_milliseconds () < until) {
    poll (NULL, 0, 100);
    node_look (m);
    if (m->facts.peer.current && !loss_of_peer (m))
      return TL_DONE;
  }
  return stop (TL_FAILED, "the other machine keeps its record of the loss: run "
                          "this command there");
}

int
goal_acknowledge_loss (struct machine *m)
{
  char text[LOSS_SIZE];
  bool own = loss_read (m, LOSS_OWN, text);

  if (own && announce (m, "acknowledging: %s", text) &&
      !loss_write (m, LOSS_OWN, ""))
    return TL_FAILED;
  node_configure (m);
  if (loss_of_peer (m))
    return acknowledge_there (m);
  if (!node_peer_report (m) && loss_read (m, LOSS_COPY, text))
    return announce (m, "acknowledging until the other machine returns: %s",
                     text) &&
                   !loss_write (m, LOSS_COPY, "")
               ? TL_FAILED
               : TL_DONE;
  if (own)
    return TL_DONE;
  return m->status ? stop (TL_DONE, "no loss is on record")
                   : stop (TL_UNREACHABLE, "%s", m->trouble);
}
