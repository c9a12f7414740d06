/* Rule T11 of twinlog-agent(7): hold.h. */
#include "internal.h"

/* A program that imports pools is evidence of ZFS where no label can be seen,
 * as below dm-crypt.
 */
static bool
is_zfs_log (const struct tl_hold_facts *facts, enum tl_automation automation)
{
  return facts->content == TL_CONTENT_ZFS ||
         (facts->content == TL_CONTENT_UNKNOWN &&
          automation >= TL_AUTOMATION_POOLS);
}

bool
tl_hold_is_log (const struct tl_hold_facts *facts)
{
  return facts->own == TL_AUTOMATION_TAKEOVER ||
         is_zfs_log (facts, facts->own) || is_zfs_log (facts, facts->peer);
}

static bool
spool_freezes (const struct tl_hold_facts *facts,
               const struct tl_core_config *config)
{
  return config->spool_required && facts->spool_freezes;
}

enum tl_hold
tl_hold_rule (const struct tl_hold_facts *facts,
              const struct tl_core_config *config)
{
  enum tl_automation automation =
      facts->own > facts->peer ? facts->own : facts->peer;

  if (facts->explicit_error)
    return TL_FAILS_EXPLICIT;
  if (facts->own == TL_AUTOMATION_TAKEOVER)
    return TL_WAITS_TAKEOVER;
  if (spool_freezes (facts, config))
    return TL_WAITS_SPOOL;
  if (!is_zfs_log (facts, automation))
    return TL_FAILS_NO_ZFS;
  if (config->spool_required && config->spool_lag == 0)
    return TL_WAITS_SPOOL;
  if (config->policy == TL_POLICY_FREEZE) /* as Pacemaker requires */
    return TL_WAITS_FREEZE;
  if (automation == TL_AUTOMATION_UNKNOWN)
    return TL_WAITS_PEER_UNKNOWN;
  return automation == TL_AUTOMATION_NONE ? TL_FAILS_NO_TAKEOVER
                                          : TL_WAITS_TAKEOVER;
}

void
tl_core_hold_facts (struct tl_core *c, const struct tl_hold_facts *facts)
{
  c->hold.facts = *facts;
}

enum tl_hold
tl_core_hold (const struct tl_core *c)
{
  const struct tl_hold_facts *facts = &c->hold.facts;
  enum tl_hold hold = tl_hold_rule (facts, &c->config);

  if (!tl_hold_waits (hold) || facts->own == TL_AUTOMATION_TAKEOVER)
    return hold;
  if (c->role != TL_PRIMARY)
    return c->hold.disconnected ? TL_FAILS_DISCONNECTED : hold;
  if (c->draining)
    return TL_FAILS_DISCONNECTED;
  if (c->phase != PHASE_NONE || spool_freezes (facts, &c->config))
    return hold;
  if (decides_alone (c))
    return hold == TL_WAITS_SPOOL ? hold : TL_FAILS_NO_TAKEOVER;
  /* The other policies have their own way to continue. */
  if (c->peer_stopped && c->config.policy == TL_POLICY_ERROR)
    return TL_FAILS_PEER_STOPPED;
  return hold;
}

/* The node loses the primary role, or is demoted without having it. */
void
hold_role_lost (struct tl_core *c)
{
  c->hold.disconnected =
      tl_hold_waits (tl_hold_rule (&c->hold.facts, &c->config)) &&
      c->command.wait != WAIT_NONE &&
      (c->command.operation.flags & TL_DISCONNECT);
}

/* Can a request wait for nothing but a spool? */
static bool
has_all_members (const struct tl_core *c)
{
  return decides_alone (c) ||
         (c->peer_member && c->lost_at == 0 && c->now < silence_ends (c));
}

/* Do requests wait without a time limit? */
bool
hold_requests (const struct tl_core *c)
{
  return tl_hold_waits (tl_core_hold (c)) ||
         (spool_freezes (&c->hold.facts, &c->config) && has_all_members (c));
}

/* ---- A required spool that has failed ---- */

/* After each step.  A machine that was paused takes its spool for failed.  One
 * deadline later the spool has answered, or the node knows that it has lost its
 * peer.
 */
void
hold_pump (struct tl_core *c)
{
  if (!spool_refuses (c) || !hold_requests (c))
    c->hold.spool_fails_at = 0;
  else if (c->hold.spool_fails_at == 0)
    c->hold.spool_fails_at = c->now + c->config.deadline;
}

uint64_t
hold_wake (const struct tl_core *c)
{
  return c->hold.spool_fails_at > c->now ? c->hold.spool_fails_at : NEVER;
}

/* S12: do writes fail now because of a spool? */
bool
hold_spool_fails (const struct tl_core *c)
{
  if (!spool_refuses (c) || c->hold.facts.spool_freezes)
    return false;
  return !hold_requests (c) ||
         (c->hold.spool_fails_at != 0 && c->now >= c->hold.spool_fails_at &&
          has_all_members (c));
}
