/* The commands `twinlog failover`, `move` and `pools`. */
#include "agent/loss.h"

static int
failover (struct agent *a)
{
  const struct options *o = &a->options;
  int status;

  if (o->forget_pool)
    return goal_forget_pool (a);
  if (o->acknowledge_loss)
    return goal_acknowledge_loss (a);
  status = goal_begin (a);
  if (status != TL_DONE)
    return status;
  a->facts.task.grace = o->grace > 0;
  a->facts.task.power = o->fenced  ? TL_POWER_OFF
                        : o->fence ? TL_POWER_COMMAND
                                   : TL_POWER_UNTOLD;
  if (a->facts.node.role == TL_PRIMARY)
    inform ("this node is Primary already");
  if (o->fenced)
    inform ("the other machine is off, as --fenced says");
  /* F5 needs the pools before the promotion. */
  if (a->facts.fence == TL_FENCE_RESERVATION && !a->facts.task.named &&
      a->facts.node.role != TL_PRIMARY)
    claims_recall (a);
  return o->accept_loss ? goal_accept_loss (a)
                        : goal_end (a, attempt (a, TL_GOAL_FAILOVER));
}

static int
run (struct agent *a)
{
  const struct options *o = &a->options;

  if (o->program == PROGRAM_FAILOVER)
    return failover (a);
  if (o->program == PROGRAM_MOVE)
    return goal_move (a);
  if (o->prepare)
    return goal_prepare (a);
  if (o->drain)
    return goal_drain (a);
  return o->follow ? goal_follow (a) : goal_leave (a);
}

int
agent_run (const struct options *options)
{
  struct agent *a = allocate (1, sizeof *a);
  int status;

  a->options = *options;
  a->facts.task.dry_run = options->dry_run;
  node_status_clear (&a->node);
  agent_report_decode (NULL, &a->no_report);
  status = run (a);
  pools_remove_all (a);
  node_status_clear (&a->node);
  free (a);
  return status;
}
