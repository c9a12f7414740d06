/* The steps that concern the node's role and its device.  They run the command
 * `twinlog`, so that they say what it says.
 */
#include "agent/agent.h"
#include "lib/clock.h"
#include "machine/inspect/inspect.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#define COMMAND_LIMIT 900000 /* milliseconds; each has a limit of its own */
#define INSPECTION_WAIT (3 * INSPECT_LIMIT) /* a zpool that hangs is found */
#define REPORT_WAIT 5000

#define MOST_WORDS 12

/* twinlog VERB VOLUME [FLAG], in ARGV, which is all NULL. */
static struct run
command (const struct machine *m, const char *verb, const char *flag,
         const char *argv[MOST_WORDS])
{
  const struct options *o = &m->options;
  const char *program = getenv ("TWINLOG_COMMAND");
  bool attaches = strcmp (verb, "attach") == 0;
  unsigned n = 1;

  argv[0] = program && program[0] ? program : program_invocation_name;
  if (o->control_given) {
    argv[n++] = "--control";
    argv[n++] = o->control;
  }
  argv[n++] = verb;
  argv[n++] = o->volume;
  if (o->control && !o->control_given) {
    argv[n++] = "--control";
    argv[n++] = o->control;
  }
  if (o->device && (attaches || strcmp (verb, "detach") == 0)) {
    argv[n++] = "--device";
    argv[n++] = o->device;
  }
  if (o->socket && attaches) {
    argv[n++] = "--socket";
    argv[n++] = o->socket;
  }
  argv[n] = flag;
  return (struct run){
      .argv = argv, .limit = COMMAND_LIMIT, .stderr_apart = true};
}

/* Run that command; its exit status. */
static int
tell (const struct machine *m, const char *verb, const char *flag, bool aloud)
{
  const char *argv[MOST_WORDS] = {NULL};
  struct run run = command (m, verb, flag, argv);

  (aloud ? run_aloud : run_one) (&run);
  run_clear (&run);
  return run.status;
}

typedef bool condition (const struct tl_takeover *t);

/* Until HOLDS, for at most LIMIT milliseconds. */
static bool
await (struct machine *m, condition *holds, int64_t limit)
{
  int64_t until = clock_milliseconds () + limit;

  for (node_look (m); !holds (&m->facts); node_look (m)) {
    if (clock_milliseconds () >= until)
      return false;
    poll (NULL, 0, 100);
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
peer_has_reported (const struct tl_takeover *t)
{
  for (unsigned p = 0; p < t->n_pools && t->node.connected; p++)
    if (!t->pools[p].settled &&
        tl_takeover_peer_has (t, &t->pools[p]) == TL_UNKNOWN)
      return false;
  return true;
}

/* The request travels in the report of this machine's agent.  Its number. */
static int64_t
request_inspections (struct machine *m)
{
  int64_t now = clock_milliseconds ();
  int64_t request = report_of_own_agent (m) && m->facts.fence != TL_FENCE_OFF
                        ? inspect_request (m->options.volume)
                        : -1;

  if (request != -1) {
    m->inspected_since = now;
    inform ("checking that the other machine is ready");
  }
  return request;
}

void
role_inspect_both (struct machine *m)
{
  int64_t request;

  node_configure (m);
  if (!is_primary (&m->facts) || !m->facts.node.connected ||
      host_is_locked (m->options.volume, "lock"))
    return;
  request = request_inspections (m);
  while (request != -1 && inspect_is_awaited (m->status, request) &&
         clock_milliseconds () < m->inspected_since + INSPECTION_WAIT) {
    poll (NULL, 0, 100);
    node_look (m);
  }
}

/* An agent reports each second, so a new connection does not have to wait long
 * for one.
 */
static void
await_inspection (struct machine *m)
{
  const struct tl_peer_seen *peer = &m->facts.peer;
  int64_t began, took = 0;

  if (!m->inspected_since && request_inspections (m) == -1)
    return;
  began = m->inspected_since;
  for (; took < INSPECTION_WAIT; took = clock_milliseconds () - began) {
    node_look (m);
    if (tl_takeover_peer_reports (&m->facts)
            ? peer->ready_for_move != TL_UNKNOWN &&
                  peer->inspection_age < (uint64_t)took * 1000
            : took > REPORT_WAIT)
      return;
    poll (NULL, 0, 100);
  }
}

/* After a promote that timed out, the node keeps trying. */
static enum tl_result
promote (struct machine *m, const char *flag, bool aloud)
{
  int status = tell (m, "promote", flag, aloud);

  if (status == TL_TIMED_OUT) {
    inform ("the promotion is not decided yet: waiting for it");
    if (!await (m, is_primary, PATIENCE))
      return fail (m, TL_FAILED,
                   "this node is not Primary yet, but may become so: see "
                   "twinlog status, and run this again");
    status = TL_DONE;
  }
  if (status == TL_DONE)
    return TL_RESULT_DONE;
  fail (m, TL_FAILED,
        "this node was not promoted; see above, and run this again");
  return status == TL_REFUSED ? TL_RESULT_REFUSED : TL_RESULT_FAILED;
}

/* Under systemd the agent of the device lives in a unit of its own. */
static bool
attaches_by_unit (const struct machine *m)
{
  return m->options.follow && getenv ("NOTIFY_SOCKET") && host_has_systemd ();
}

static void
begin_attach (struct machine *m)
{
  char unit[128];
  const char *argv[MOST_WORDS] = {NULL};
  const char *const start[] = {"systemctl", "start", unit, NULL};

  if (m->attaching || !announce (m, "attaching the volume"))
    return;
  snprintf (unit, sizeof unit, "twinlog-attach@%s", m->options.volume);
  m->attach = attaches_by_unit (m)
                  ? (struct run){.argv = start, .limit = COMMAND_LIMIT}
                  : command (m, "attach", NULL, argv);
  m->attaching = run_start (&m->attach);
  m->attach.argv = NULL;
}

bool
role_await_attach (struct machine *m)
{
  if (!m->attaching)
    return true;
  run_wait (&m->attach, m->attaching);
  m->attaching = NULL;
  say_output (&m->attach, "the attach");
  run_clear (&m->attach);
  return m->attach.status == 0;
}

static enum tl_result
attach (struct machine *m)
{
  begin_attach (m);
  if (role_await_attach (m))
    return TL_RESULT_DONE;
  if (attaches_by_unit (m))
    return fail (
        m, TL_FAILED,
        "the volume is not attached: see systemctl status twinlog-attach@%s",
        m->options.volume);
  return fail (m, TL_FAILED,
               "the volume could not be attached; see above. Nothing was "
               "imported; correct that, and run this again");
}

static enum tl_result
detach (struct machine *m)
{
  if (!announce (m, "detaching the volume"))
    return TL_RESULT_DONE;
  m->detach_tried = true; /* it may take effect after it has timed out */
  return tell (m, "detach", NULL, true) == TL_DONE
             ? TL_RESULT_DONE
             : fail (m, TL_FAILED, "the volume stays here");
}

/* A switchover that failed or timed out may still take effect: nobody serves
 * until the arbiter or the peer has answered.
 */
static enum tl_result
switch_over (struct machine *m, const char *flag)
{
  int status;

  if (!announce (m, "switching over to the peer"))
    return TL_RESULT_DONE;
  status = tell (m, "switchover", flag, true);
  if (status == TL_DONE)
    return TL_RESULT_DONE;
  inform ("checking which node has the role");
  if (!await (m, somebody_serves, PATIENCE))
    return fail (m, TL_FAILED,
                 "neither machine serves the volume: see twinlog status for "
                 "the reason, and run this again");
  if (peer_is_primary (&m->facts))
    return TL_RESULT_DONE;
  return fail (m, status == TL_REFUSED ? TL_REFUSED : TL_FAILED,
               "the role was not handed over");
}

static void
await_step (struct machine *m, enum tl_step step)
{
  double deadline =
      json_number_value (json_object_get (m->status, "deadline-seconds"));
  int spool = m->facts.goal == TL_GOAL_MOVE ? 600 : 60;

  if (step == TL_STEP_AWAIT_SILENCE) {
    inform ("the peer seems to be connected: waiting for its next heartbeat");
    await (m, peer_is_not_primary, (int64_t)(deadline * 1000) + 3000);
  } else if (step == TL_STEP_AWAIT_GRACE) {
    inform ("the peer has %g s to come back", (double)m->options.grace / 1000);
    await (m, peer_is_primary, m->options.grace);
  } else if (step == TL_STEP_AWAIT_INSPECTION) {
    await_inspection (m);
  } else if (step == TL_STEP_AWAIT_REPORT) {
    if (announce (m, "waiting until the other machine reports its pools") &&
        await (m, is_connected, REPORT_WAIT))
      await (m, peer_has_reported, PATIENCE);
  } else if (announce (m,
                       "waiting up to %d s until the peer's spool is in sync",
                       spool) &&
             !await (m, spool_is_filled, spool * INT64_C (1000)))
    inform (
        "the peer's spool is not in sync yet: until it is, the peer has the "
        "volume in RAM only");
}

enum tl_result
role_step (struct machine *m, enum tl_step step)
{
  const char *fenced = m->facts.power == TL_POWER_OFF ? "--fenced" : NULL;

  switch (step) {
  case TL_STEP_DEGRADE:
    if (announce (m, "the peer was stopped: running degraded, with one copy"))
      tell (m, "degrade", "--fenced", true);
    return TL_RESULT_DONE;
  case TL_STEP_PROBE:
    inform (
        "the peer seems to be connected: asking it, to take over if it is not");
    return promote (m, fenced, false);
  case TL_STEP_PROMOTE:
  case TL_STEP_PROMOTE_FENCED:
    if (!announce (m, "promoting this node"))
      return TL_RESULT_DONE;
    return promote (m, step == TL_STEP_PROMOTE ? NULL : "--fenced", true);
  case TL_STEP_PROMOTE_RESTORED:
    if (announce (m, "both machines were down: promoting this node, whose "
                     "spool has every acknowledged write"))
      tell (m, "promote", "--restored", true);
    return TL_RESULT_DONE;
  case TL_STEP_BEGIN_ATTACH:
    begin_attach (m);
    return TL_RESULT_DONE;
  case TL_STEP_ATTACH:
    return attach (m);
  case TL_STEP_DETACH:
    return detach (m);
  case TL_STEP_SWITCHOVER:
    return switch_over (m, NULL);
  case TL_STEP_SWITCHOVER_FORCED:
    return switch_over (m, "--force");
  default:
    await_step (m, step);
    return TL_RESULT_DONE;
  }
}
