/* May this machine reset itself now?  Every reset passes through here: rules
 * T5 and T15 of twinlog-agent(7).
 *
 * A dying node can look alive for any time, so two copies do not prove that the
 * other machine stays up.  A machine therefore resets only after its peer can
 * see that it may, and only if it sees no such sign of the peer.
 */
#include "rules.h"

#define ANSWERS (5 * TL_SECOND_MS) /* an agent whose last report is newer */

/* What the other volumes say against a reset, mostly about the peer. */
struct signs {
  bool stranded;
  bool has_pool, hangs;
  bool announced, announced_first; /* by its watcher */
  bool ousted, ousted_first;       /* it has a pool without the role */
  bool silent;                     /* so it may reset unannounced */
  bool unseen; /* a node that would show these signs has no link */
};

/* A machine's nodes die one by one, so a report outlasts its connection. */
static bool
counts (bool current, uint64_t age)
{
  return current || age < TL_BOOT_TAKES;
}

static void
add_signs (const struct tl_node_facts *node, struct signs *signs)
{
  const struct tl_rival *rival = &node->rival;
  bool ousted =
      node->role == TL_PRIMARY || (node->connected && !peer_serves (node));

  signs->stranded |= node->stranded;
  signs->unseen |= !node->connected && !rival->has_pool;
  if (!rival->has_pool || !counts (rival->current, rival->age))
    return;
  signs->has_pool = true;
  signs->hangs |= rival->hangs;
  signs->announced |= rival->announced;
  signs->announced_first |= rival->announced && rival->first;
  signs->ousted |= ousted;
  signs->ousted_first |= ousted && rival->first;
  signs->silent |= rival->age >= TL_REPORT_VALID;
}

/* The peer's announcement for this volume, or 0. */
static uint64_t
peers_reset (const struct tl_takeover *t)
{
  return counts (t->peer.current, t->peer.age) ? t->peer.report.reset : 0;
}

static bool
is_confirmed (const struct tl_takeover *t)
{
  return t->memory.reset != 0 && t->peer.report.seen == t->memory.reset &&
         peers_reset (t) == 0;
}

/* T16.  A reset ends every volume of the machine. */
static bool
any_is_maintained (const struct tl_takeover *t)
{
  for (unsigned i = 0; i < t->n_others; i++)
    if (t->others[i].maintained)
      return true;
  return is_maintained (t);
}

/* A machine that has a choice gives way to one that has none. */
static struct tl_decision
by_choice (const struct tl_takeover *t, struct signs signs, enum tl_reason why)
{
  bool announces = t->task.goal == TL_GOAL_WATCH;
  bool heeded = t->peer.report.has_step;

  if (any_is_maintained (t) && !t->host.shuts_down)
    return decide (TL_STEP_WAIT, TL_BECAUSE_MAINTENANCE);
  if (signs.stranded)
    return decide (TL_STEP_WAIT, TL_BECAUSE_OTHER_NOT_READY);
  if (signs.hangs && announces && why != TL_BECAUSE_DISKS_LOST)
    return decide (TL_STEP_WAIT, TL_BECAUSE_SAME_HANG);
  if (signs.ousted || signs.silent || (signs.has_pool && !heeded) ||
      (announces ? signs.announced_first : signs.announced))
    return decide (TL_STEP_WAIT, TL_BECAUSE_PEER_MAY_RESET);
  if (announces && heeded && (signs.announced || !is_confirmed (t)))
    return decide (TL_STEP_ANNOUNCE_RESET, why);
  return decide (TL_STEP_RESET, why);
}

/* The role has left the peer, and its pools may not have. */
static bool
peer_may_be_ousted (const struct tl_takeover *t)
{
  const struct tl_agent_report *report = &t->peer.report;
  bool may = !t->peer.current || report->view != t->node.view ||
             report_has_pool (report);

  return may && t->peer.takes_over && t->node.connected &&
         !peer_serves (&t->node);
}

/* A serving peer resets for this volume only after a confirmation. */
static bool
must_ask (const struct tl_takeover *t, struct signs signs)
{
  return t->peer.current && t->peer.age < ANSWERS &&
         (!peer_serves (&t->node) || signs.has_pool || signs.unseen);
}

/* The peer cannot see that a Primary is fenced, and may see nothing of a volume
 * whose nodes are not connected.  Such a machine gives way.
 */
static struct tl_decision
without_choice (const struct tl_takeover *t, struct signs signs,
                enum tl_reason why)
{
  bool asks = must_ask (t, signs);
  bool yields =
      asks ? signs.announced_first || peers_reset (t) > t->memory.reset
           : signs.announced || peers_reset (t) != 0 || peer_may_be_ousted (t);

  /* The peer may be resetting for its other pool, and sees no sign of this. */
  if (!asks && t->node.connected &&
      (signs.unseen || (signs.has_pool && t->node.role == TL_PRIMARY)))
    return decide (TL_STEP_WAIT, TL_BECAUSE_PEER_MAY_RESET);
  if (yields || signs.ousted_first ||
      (signs.ousted && (t->node.role == TL_PRIMARY || !t->node.connected)))
    return decide (TL_STEP_WAIT, TL_BECAUSE_PEER_MAY_RESET);
  if (asks && (signs.announced || !is_confirmed (t)))
    return decide (TL_STEP_ANNOUNCE_RESET, why);
  return decide (TL_STEP_RESET, why);
}

/* Does a report of that AGE, with that UPTIME, show a boot that a connected
 * node has missed?
 */
static bool
shows_missed_boot (const struct tl_takeover *t, uint64_t uptime, uint64_t age)
{
  uint64_t silence_us = t->node.connected ? t->node.since_peer : 0;

  for (unsigned i = 0; i < t->n_others; i++)
    if (t->others[i].connected && t->others[i].since_peer > silence_us)
      silence_us = t->others[i].since_peer;
  return uptime != 0 && uptime + age < silence_us / 1000;
}

/* The peer may boot again within a deadline.  Its new report for one volume
 * then replaces the signs of its reset, while the node of another volume still
 * counts the copy that is gone.
 */
static bool
has_missed_a_boot (const struct tl_takeover *t)
{
  for (unsigned i = 0; i < t->n_others; i++)
    if (shows_missed_boot (t, t->others[i].rival.uptime,
                           t->others[i].rival.age))
      return true;
  return shows_missed_boot (t, t->peer.report.uptime, t->peer.age);
}

bool
tl_takeover_reset_is_forced (enum tl_reason why)
{
  return why == TL_BECAUSE_FENCED || why == TL_BECAUSE_POOL_ON_BOTH;
}

struct tl_decision
takeover_reset (const struct tl_takeover *t, enum tl_reason why)
{
  bool forced = tl_takeover_reset_is_forced (why);
  struct signs signs = {0};

  if (takeover_has_only_copy (t) || has_missed_a_boot (t))
    return decide (TL_STEP_WAIT, TL_BECAUSE_ONLY_COPY);
  /* A shutdown also stops the services, but leaves the pools to the peer. */
  if (!forced && t->task.goal == TL_GOAL_WATCH && t->host.stopped &&
      !t->host.leaving)
    return decide (TL_STEP_WAIT, TL_BECAUSE_STOPPED);
  /* A reset in place of a shutdown is no loop, and disturbs no maintenance. */
  if (!forced && t->task.goal == TL_GOAL_WATCH && !t->host.shuts_down &&
      t->derived.since_reset < TL_RESET_EVERY)
    return decide (TL_STEP_WAIT, TL_BECAUSE_RESET_RECENTLY);
  for (unsigned i = 0; i < t->n_others; i++)
    add_signs (&t->others[i], &signs);
  /* Otherwise no confirmation could ever come. */
  signs.unseen &= t->peer.takes_over && t->task.goal == TL_GOAL_WATCH;
  return forced || peer_serves (&t->node) ? without_choice (t, signs, why)
                                          : by_choice (t, signs, why);
}
