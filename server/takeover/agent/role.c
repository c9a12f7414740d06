/* The steps that concern the node's role and its device. */
#include "agent/agent.h"

/* Milliseconds. */
#define INSPECTION_WAIT (3 * INSPECT_LIMIT) /* a zpool that hangs is found */
#define REPORT_WAIT 5000

/* Its exit status. */
static int
tell (enum tl_command command, unsigned flags, bool aloud)
{
  struct tl_operation operation = {.command = command, .flags = flags};

  return machine_command (&operation, aloud).status;
}

typedef bool condition (const struct tl_takeover *t);

/* Until HOLDS, for at most LIMIT milliseconds. */
static bool
await (struct agent *a, condition *holds, int64_t limit)
{
  int64_t until = machine_now () + limit;

  for (node_look (a); !holds (&a->facts); node_look (a)) {
    if (machine_now () >= until)
      return false;
    machine_await_node ();
  }
  return true;
}

static bool
is_primary (const struct tl_takeover *t)
{
  return t->node.role == TL_PRIMARY;
}

static bool
is_connected (const struct tl_takeover *t)
{
  return t->node.connected;
}

static bool
peer_is_primary (const struct tl_takeover *t)
{
  return t->node.peer_role == TL_PRIMARY;
}

static bool
peer_is_not_primary (const struct tl_takeover *t)
{
  return !peer_is_primary (t);
}

static bool
somebody_serves (const struct tl_takeover *t)
{
  return peer_is_primary (t) || (is_primary (t) && !t->node.suspended);
}

static bool
spool_is_filled (const struct tl_takeover *t)
{
  return !t->node.peer_spool_fills;
}

static bool
peer_lacks_pools (const struct tl_takeover *t)
{
  for (unsigned p = 0; p < t->n_pools && t->node.connected; p++)
    if (!t->pools[p].progress.settled && t->pools[p].on_peer != TL_NO &&
        (tl_takeover_asks_node (t) ||
         tl_takeover_peer_has (t, &t->pools[p]) != TL_NO))
      return false;
  return true;
}

static bool
peer_has_reported (const struct tl_takeover *t)
{
  for (unsigned p = 0; p < t->n_pools && t->node.connected; p++)
    if (!t->pools[p].progress.settled &&
        tl_takeover_peer_has (t, &t->pools[p]) == TL_UNKNOWN)
      return false;
  return true;
}

/* The request travels in the report of this machine's agent.  Its number. */
static int64_t
request_inspections (struct agent *a)
{
  int64_t now = machine_now ();
  int64_t request = own_agent_runs (a) && a->facts.fence != TL_FENCE_OFF
                        ? machine_request_inspection ()
                        : -1;

  if (request != -1) {
    a->inspected_since = now;
    inform ("checking that the other machine is ready");
  }
  return request;
}

void
role_inspect_both (struct agent *a)
{
  int64_t request;

  node_configure (a);
  if (!is_primary (&a->facts) || !a->facts.node.connected ||
      machine_is_locked (VOLUME_LOCK))
    return;
  request = request_inspections (a);
  while (request != -1 && inspect_is_awaited (&a->node, request) &&
         machine_now () < a->inspected_since + INSPECTION_WAIT) {
    machine_await_node ();
    node_look (a);
  }
}

/* An agent reports each second, so a new connection does not have to wait long
 * for one.
 */
static void
await_inspection (struct agent *a)
{
  const struct tl_peer_seen *peer = &a->facts.peer;
  int64_t began, took = 0;

  if (!a->inspected_since && request_inspections (a) == -1)
    return;
  began = a->inspected_since;
  for (; took < INSPECTION_WAIT; took = machine_now () - began) {
    node_look (a);
    if (tl_takeover_peer_reports (&a->facts)
            ? peer->ready_for_move != TL_UNKNOWN &&
                  peer->inspection_age < (uint64_t)took
            : took > REPORT_WAIT)
      return;
    machine_await_node ();
  }
}

/* After a promote that timed out, the node keeps trying. */
static enum tl_result
promote (struct agent *a, unsigned flags, bool aloud)
{
  int status = tell (TL_CMD_PROMOTE, flags, aloud);

  if (status == TL_TIMED_OUT) {
    inform ("the promotion is not decided yet: waiting for it");
    if (!await (a, is_primary, PATIENCE))
      return fail (a, TL_FAILED,
                   "this node is not Primary yet, but may become so: see "
                   "twinlog status, and run this again");
    status = TL_DONE;
  }
  if (status == TL_DONE)
    return TL_RESULT_DONE;
  fail (a, TL_FAILED,
        "this node was not promoted; see above, and run this again");
  return status == TL_REFUSED ? TL_RESULT_REFUSED : TL_RESULT_FAILED;
}

static void
begin_attach (struct agent *a)
{
  if (a->attaching || a->node.plain_device ||
      !announce (a, "attaching the volume"))
    return;
  machine_begin_attach ();
  a->attaching = true;
}

struct outcome
role_await_attach (struct agent *a)
{
  if (!a->attaching)
    return (struct outcome){0};
  a->attaching = false;
  return machine_await_attach ();
}

static enum tl_result
attach (struct agent *a)
{
  struct outcome end;

  begin_attach (a);
  end = role_await_attach (a);
  return end.status == 0 ? TL_RESULT_DONE : fail (a, TL_FAILED, "%s", end.text);
}

static enum tl_result
detach (struct agent *a)
{
  /* A standby has no device, but may have what a device left behind. */
  bool quiet = a->facts.node.role != TL_PRIMARY && !a->facts.host.device;

  if (quiet ? a->options.dry_run : !announce (a, "detaching the volume"))
    return TL_RESULT_DONE;
  a->detach_tried = true; /* it may take effect after it has timed out */
  return machine_detach () ? TL_RESULT_DONE
                           : fail (a, TL_FAILED, "the volume stays here");
}

/* A switchover that failed or timed out may still take effect: nobody serves
 * until the arbiter or the peer has answered.
 */
static enum tl_result
switch_over (struct agent *a, unsigned flags)
{
  int status;

  if (!announce (a, "switching over to the peer"))
    return TL_RESULT_DONE;
  status = tell (TL_CMD_SWITCHOVER, flags, true);
  if (status == TL_DONE)
    return TL_RESULT_DONE;
  inform ("checking which node has the role");
  if (!await (a, somebody_serves, PATIENCE))
    return fail (a, TL_FAILED,
                 "neither machine serves the volume: see twinlog status for "
                 "the reason, and run this again");
  if (peer_is_primary (&a->facts))
    return TL_RESULT_DONE;
  return fail (a, status == TL_REFUSED ? TL_REFUSED : TL_FAILED,
               "the role was not handed over");
}

/* Without takeover=, the peer's node reports.  If its machine has just been
 * switched off, the connection lasts for the deadline.
 */
static void
await_report (struct agent *a)
{
  if (!announce (a, "waiting until the other machine reports its pools") ||
      !await (a, is_connected, REPORT_WAIT))
    return;
  if (tl_takeover_asks_node (&a->facts) || a->facts.progress.powered_off ||
      a->facts.task.power == TL_POWER_OFF)
    await (a, peer_lacks_pools, a->node.deadline + 3000);
  else
    await (a, peer_has_reported, PATIENCE);
}

static void
await_step (struct agent *a, enum tl_step step)
{
  int spool = a->facts.task.goal == TL_GOAL_MOVE ? 600 : 60;

  if (step == TL_STEP_AWAIT_SILENCE) {
    inform ("the peer seems to be connected: waiting for its next heartbeat");
    await (a, peer_is_not_primary, a->node.deadline + 3000);
  } else if (step == TL_STEP_AWAIT_GRACE) {
    inform ("the peer has %g s to come back", (double)a->options.grace / 1000);
    await (a, peer_is_primary, a->options.grace);
  } else if (step == TL_STEP_AWAIT_INSPECTION) {
    await_inspection (a);
  } else if (step == TL_STEP_AWAIT_REPORT) {
    await_report (a);
  } else if (announce (a,
                       "waiting up to %d s until the peer's spool is in sync",
                       spool) &&
             !await (a, spool_is_filled, spool * INT64_C (1000)))
    tl_log (
        TL_WARNING,
        "the peer's spool is not in sync yet: until it is, the peer has the "
        "volume in RAM only");
}

enum tl_result
role_step (struct agent *a, enum tl_step step)
{
  unsigned fenced = a->facts.task.power == TL_POWER_OFF ? TL_FENCED : 0;

  switch (step) {
  case TL_STEP_PROBE:
    inform (
        "the peer seems to be connected: asking it, to take over if it is not");
    return promote (a, fenced, false);
  case TL_STEP_PROMOTE:
  case TL_STEP_PROMOTE_FENCED:
    if (!announce (a, "promoting this node"))
      return TL_RESULT_DONE;
    return promote (a, step == TL_STEP_PROMOTE ? 0 : TL_FENCED, true);
  case TL_STEP_PROMOTE_RESTORED:
    if (announce (a, "both machines were down: promoting this node, whose "
                     "spool has every acknowledged write"))
      tell (TL_CMD_PROMOTE, TL_RESTORED, true);
    return TL_RESULT_DONE;
  case TL_STEP_DEGRADE:
    return !announce (a, "continuing with one copy") ||
                   tell (TL_CMD_DEGRADE, TL_FENCED, true) == TL_DONE
               ? TL_RESULT_DONE
               : fail (a, TL_FAILED, "this node still waits for its peer");
  case TL_STEP_BEGIN_ATTACH:
    begin_attach (a);
    return TL_RESULT_DONE;
  case TL_STEP_ATTACH:
    return attach (a);
  case TL_STEP_DETACH:
    return detach (a);
  case TL_STEP_SWITCHOVER:
    return switch_over (a, 0);
  case TL_STEP_SWITCHOVER_FORCED:
    return switch_over (a, TL_FORCE);
  default:
    await_step (a, step);
    return TL_RESULT_DONE;
  }
}
