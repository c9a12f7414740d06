/* Other parameters for a node that runs: rules C1 and C2 of twinlog-views(7).
 * Another arbiter is in migrate.c.
 *
 * A reload is one command.  It is refused, or it applies as a whole with
 * TL_DO_RELOAD; nothing applies once the command was answered.
 */
#include "internal.h"

#include <stdio.h>

/* ---- May it be done? ---- */

/* C2.  NULL, or why not. */
static const char *
spool_objection (const struct tl_core *c, const struct tl_change *change)
{
  if (c->config.kept != NULL)
    return "this node runs with store=, so only a restart can add a spool";
  if (!is_member (c))
    return "spool= cannot change while this node has no current copy: wait "
           "until it is UpToDate, or restart it";
  if (change->spool && c->spool.stuck)
    return "spool= cannot change while a write to the present spool hangs: "
           "wait until that write fails, or remove spool=";
  if (change->spool && handover_expected (c))
    return "spool= cannot change while a switchover to this node may be in "
           "progress: try again when it is Primary, or in a minute";
  if (spool_state (c) != TL_SPOOL_FOLLOWS)
    return NULL; /* it protects nothing */
  if (!has_two_copies (c))
    return "spool= cannot change while this node has the only copy, which "
           "would be in RAM only: wait until both nodes are UpToDate";
  if (change->spool && spool_awaits_peer (c))
    return "spool= cannot change while the peer's spool is not in sync, or "
           "neither spool would be valid: wait until it is in sync";
  return NULL;
}

/* S12: a reload does not make writes fail. */
static const char *
required_objection (const struct tl_core *c, const struct tl_change *change)
{
  if (!change->spool_required || !is_member (c) ||
      (c->config.spool_required && !change->other_spool))
    return NULL;
  if (change->other_spool)
    return "with on-spool-failure=error or freeze (the default if spool-lag is "
           "0), writes would stop until the new spool is in sync: reload with "
           "on-spool-failure=continue first, and again without it afterwards";
  if (spool_state (c) != TL_SPOOL_FOLLOWS ||
      (c->peer_member && spool_of_peer (c) == TL_SPOOL_FAILED))
    return "with on-spool-failure=error or freeze, writes would stop now: wait "
           "until the spools are in sync";
  return NULL;
}

const char *
tl_core_refuses (const struct tl_core *c, const struct tl_change *change)
{
  const char *why = change->other_spool ? spool_objection (c, change) : NULL;

  if (why == NULL)
    why = required_objection (c, change);
  if (why == NULL && change->other_arbiter)
    why = migrate_objection (c, change);
  return why;
}

/* Does CHANGE have to wait for the agreement that is under way?  Most do not:
 * an agreement may last for as long as the arbiter is down.
 */
bool
reload_waits (const struct tl_core *c, const struct tl_change *change)
{
  return c->agree.stage != STAGE_IDLE && !is_migrating (c) &&
         (change->other_spool || (change->other_arbiter && !change->forced));
}

/* ---- Doing it ---- */

/* C1: the peer was pinged at the pace of the old deadline, and has the new one
 * from now on to be heard.
 */
static void
set_deadline (struct tl_core *c, uint64_t deadline)
{
  c->reload.hear_by = earlier (silence_ends (c), c->now + deadline);
  c->config.deadline = deadline;
}

static void
apply (struct tl_core *c)
{
  const struct tl_change *change = &c->reload.change;
  bool no_lag = change->spool_lag == 0 && c->config.spool_lag != 0;

  act (c, TL_DO_RELOAD);
  c->reload.applied = true;
  c->reload.spooled = no_lag ? c->spool.changes : 0;
  set_deadline (c, change->deadline);
  c->config.reads_local = change->reads_local;
  if (c->config.resync_rate != change->resync_rate)
    c->resync.next = c->now;
  c->config.resync_rate = change->resync_rate;
  c->config.spool_lag = change->spool_lag;
  c->config.spool_required = change->spool_required;
  c->config.spool_freezes = change->spool_freezes;
  migrate_stage (c, change);
  c->recheck = true;
}

void
run_reload (struct tl_core *c)
{
  const struct tl_change *change = c->command.operation.change;
  const char *why = tl_core_refuses (c, change);

  /* Whether CHANGE has another arbiter is about to be outdated. */
  if (is_migrating (c)) {
    reply (c, WAIT_RUN, TL_FAILED, "a view is being agreed: try again");
    return;
  }
  if (why != NULL) {
    reply (c, WAIT_RUN, TL_REFUSED, "%s", why);
    return;
  }
  c->reload.change = *change;
  c->reload.applied = false;
  c->command.wait = WAIT_RELOAD;
  c->command.by = command_limit (c);
  if (!change->other_spool) {
    apply (c);
    return;
  }
  /* C2: the old spool stays in use until the record no longer counts on it. */
  agree_keep (c, KIND_RESPOOL);
  c->pending.spool = change->spool ? random_id (c) : 0;
  agree_store (c);
}

/* The spool stays, but the state file may no longer count on it: as in S6, it
 * gets another id.
 */
static void
keep_spool (struct tl_core *c)
{
  c->spool.left_out = c->config.spool;
  changed (c);
}

void
respool_stored (struct tl_core *c)
{
  if (c->command.wait != WAIT_RELOAD || c->reload.applied) {
    keep_spool (c); /* it took too long */
    return;
  }
  spool_replace (c, c->reload.change.spool);
  apply (c);
}

void
respool_not_stored (struct tl_core *c)
{
  keep_spool (c);
  if (!c->reload.applied)
    reply (c, WAIT_RELOAD, TL_FAILED, "%s", c->trouble);
}

/* ---- The answer ---- */

/* With spool-lag=0 the spool has every acknowledged write, the earlier ones
 * included.  Its checkpoint records the new settings (S13).
 */
static bool
spool_lags (const struct tl_core *c)
{
  return spool_state (c) == TL_SPOOL_FOLLOWS &&
         (c->spool.last.changes < c->reload.spooled || lossless_outdated (c));
}

/* After each step. */
void
reload_answer (struct tl_core *c)
{
  if (c->command.wait != WAIT_RELOAD || !c->reload.applied || spool_lags (c))
    return;
  if (!c->reload.change.other_arbiter)
    reply (c, WAIT_RELOAD, TL_DONE, "%s", "");
  else if (migrate_awaits_peer (c))
    reply (c, WAIT_RELOAD, TL_DONE,
           "the arbiter changes when the peer is reloaded too");
  else if (!c->migrate.staged && c->migrate.seed == 0)
    reply (c, WAIT_RELOAD, TL_DONE, "%s",
           c->migrate.replaced
               ? "the peer cannot be promoted until it has this arbiter too"
               : "");
}

void
reload_too_late (struct tl_core *c)
{
  if (c->reload.applied)
    reply (c, WAIT_RELOAD, TL_TIMED_OUT,
           "not in effect within the deadline%s%s: the node keeps trying",
           c->trouble[0] != '\0' ? ": " : "", c->trouble);
  else
    reply (c, WAIT_RELOAD, TL_TIMED_OUT,
           "the state file was not written within the deadline: try again");
}
