/* Commands of an operator or a cluster engine: one at a time, each answered
 * within its time.  What a command does is in the file of its subject.
 */
#include "internal.h"

/* When a command is answered at the latest. */
uint64_t
command_limit (const struct tl_core *c)
{
  if (c->presence.times != 0)
    return c->presence.limit; /* it has waited for the peer's answer */
  return c->now + arbitrated_limit (c);
}

/* The command is answered once what was begun to be agreed is stored. */
void
command_awaits_agreed (struct tl_core *c)
{
  c->command.wait = WAIT_AGREED;
  c->command.by = command_limit (c);
}

/* Does COMMAND have to leave clients alone?  LOSS: what they lose beside their
 * requests, or "".
 */
bool
command_blocked (struct tl_core *c, const char *command, const char *loss)
{
  unsigned n = c->command.operation.clients;

  if (n == 0 || (c->command.operation.flags & TL_DISCONNECT))
    return false;
  reply (c, WAIT_RUN, TL_REFUSED,
         "%u NBD client%s attached%s: detach first, or %s --disconnect to fail "
         "their requests",
         n, n == 1 ? " is" : "s are", loss, command);
  return true;
}

/* Does the command have to wait for an agreement that is under way? */
static bool
is_behind_agreement (const struct tl_core *c)
{
  return c->command.operation.command == TL_CMD_RELOAD
             ? reload_waits (c, c->command.operation.change)
             : c->agree.stage != STAGE_IDLE;
}

static void
run (struct tl_core *c)
{
  c->command.wait = WAIT_RUN;
  if (is_behind_agreement (c)) {
    reply (c, WAIT_RUN, TL_FAILED, "a view is being agreed%s%s: try again",
           c->trouble[0] != '\0' ? ": " : "", c->trouble);
    return;
  }
  switch (c->command.operation.command) {
  case TL_CMD_CREATE:
    run_create (c);
    break;
  case TL_CMD_PROMOTE:
    run_promote (c);
    break;
  case TL_CMD_DEMOTE:
    run_demote (c);
    break;
  case TL_CMD_DEGRADE:
    run_degrade (c);
    break;
  case TL_CMD_SWITCHOVER:
    run_switchover (c);
    break;
  case TL_CMD_DISCARD:
    run_discard (c);
    break;
  case TL_CMD_FORGET_PEER:
    run_forget_peer (c);
    break;
  case TL_CMD_VERIFY:
    run_verify (c);
    break;
  case TL_CMD_RELOAD:
    run_reload (c);
    break;
  case TL_CMD_SEED:
    run_seed (c);
    break;
  case TL_CMD_DRAIN:
    run_drain (c);
    break;
  case TL_CMD_UNDRAIN:
    run_undrain (c);
    break;
  }
}

void
command (struct tl_core *c, const struct tl_event *event)
{
  const struct tl_operation *operation = &event->command;

  if (c->stopped) {
    answer_token (c, operation->token, TL_FAILED, PROCESS_ENDS);
    return;
  }
  if (c->command.wait != WAIT_NONE) {
    answer_token (c, operation->token, TL_FAILED,
                  "another command is in progress: try again");
    return;
  }
  c->command.operation = *operation;
  c->presence.times = 0;
  if (is_behind_agreement (c) || create_needs_peer (c)) {
    c->command.wait = WAIT_TURN;
    c->command.by = command_limit (c);
    return;
  }
  run (c);
}

/* Runs the command that waits once the agreement has ended, or the peer is
 * connected or has answered, that it waited for, or its time is up.
 */
void
command_waiting (struct tl_core *c)
{
  if (c->command.wait != WAIT_TURN || presence_awaited (c))
    return;
  if (c->now < c->command.by &&
      (is_behind_agreement (c) || create_needs_peer (c)))
    return;
  run (c);
}

/* ---- Time ---- */

static void
agreed_too_late (struct tl_core *c)
{
  if (c->agree.stage == STAGE_ASK_PEER)
    session_end (c, true, "the peer did not agree within the deadline");
  else if (c->agree.kind == KIND_PROMOTE)
    c->promotion_wanted = true;
  reply (c, WAIT_AGREED, TL_TIMED_OUT,
         "not agreed within the deadline%s%s: the node keeps trying",
         c->trouble[0] != '\0' ? ": " : "", c->trouble);
}

static void
switchover_too_late (struct tl_core *c)
{
  bool idle = !is_agreeing (c);

  if (c->draining || c->role != TL_PRIMARY)
    reply (c, WAIT_SWITCHOVER, TL_TIMED_OUT,
           "node %s is not Primary within the deadline; node %s is %s",
           c->peer.node, c->node, tl_role_name (c->role));
  else
    reply (c, WAIT_SWITCHOVER, TL_FAILED,
           "node %s does not show that it can store a view: see the trouble "
           "in its status; node %s stays Primary",
           idle ? c->peer.node : c->node, c->node);
  if (idle)
    c->draining = false;
}

/* The command under way has had its time. */
void
command_timers (struct tl_core *c)
{
  if (c->now < c->command.by)
    return;
  switch (c->command.wait) {
  case WAIT_NONE:
  case WAIT_RUN:
  case WAIT_TURN: /* command_waiting */
    break;
  case WAIT_AGREED:
    agreed_too_late (c);
    break;
  case WAIT_RELOAD:
    reload_too_late (c);
    break;
  case WAIT_SEED:
    reply (
        c, WAIT_SEED, TL_TIMED_OUT,
        "the arbiter has no new view within the deadline: see twinlog status");
    break;
  case WAIT_SWITCHOVER:
    switchover_too_late (c);
    break;
  case WAIT_HANDOVER:
    reply (c, WAIT_HANDOVER, TL_TIMED_OUT,
           "node %s did not hand over within the deadline", c->peer.node);
    break;
  case WAIT_CREATED:
    reply (c, WAIT_CREATED, TL_TIMED_OUT,
           "created, but node %s did not join within the deadline: the node "
           "keeps trying",
           c->peer.node);
    break;
  }
}
