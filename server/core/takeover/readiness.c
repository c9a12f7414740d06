#include "core/takeover/readiness.h"

#include "rules.h"

_Static_assert(TL_FINDINGS <= 128, "a set of findings has 128 bits");

/* Most faults of the serving machine do not matter once it has crashed. */
static enum tl_weight
weight_of (enum tl_finding finding, bool serves)
{
  switch (finding) {
  case TL_FINDING_OLD_PEER:
  case TL_FINDING_ARBITER_UNPROVEN:
  case TL_FINDING_BUSY:
  case TL_FINDING_NOT_INSPECTED:
  case TL_FINDING_NEWER_AGENT:
  case TL_FINDING_SUSPENDED:
  case TL_FINDING_POOL_AWAY:
  case TL_FINDING_DISKS_DIFFER:
  case TL_FINDING_UNRESERVED:
    return TL_WEIGHT_UNKNOWN;
  case TL_FINDING_NO_AGENT:
  case TL_FINDING_NO_ZFS:
  case TL_FINDING_KEY_MISSING:
    return serves ? TL_WEIGHT_UNKNOWN : TL_WEIGHT_PREVENTS;
  case TL_FINDING_NO_RECORD:
  case TL_FINDING_ARBITER_LOST:
  case TL_FINDING_NO_POOL:
  case TL_FINDING_LOG_UNUSED:
  case TL_FINDING_LOG_UNLABELLED:
  case TL_FINDING_FENCE_IGNORED:
  case TL_FINDING_NFS_OFF_POOL:
  case TL_FINDING_EXPORT_UNMOUNTED:
    return TL_WEIGHT_PREVENTS;
  default:
    return serves || finding >= TL_FINDING_NOT_SERVED ? TL_WEIGHT_WARNING
                                                      : TL_WEIGHT_PREVENTS;
  }
}

static bool
reports (const struct tl_machine_facts *machine)
{
  return !machine->distant && machine->reports &&
         machine->report_age < TL_REPORT_VALID;
}

static bool
is_inspected (const struct tl_machine_facts *machine)
{
  return reports (machine) && machine->inspected &&
         machine->inspection_age < TL_INSPECTION_VALID;
}

/* The standby may see more disks than a serving machine that has lost one. */
static bool
sees_the_disks (const struct tl_machine_facts *standby,
                const struct tl_machine_facts *serving)
{
  if (standby->disks == serving->disks)
    return standby->disks_digest == serving->disks_digest;
  return standby->disks > serving->disks &&
         !(standby->findings & TL_FOUND (TL_FINDING_DISK_MISSING));
}

static bool
checks_requirements (const struct tl_machine_facts *standby,
                     const struct tl_machine_facts *serving)
{
  return standby->compares && serving->primary && reports (serving) &&
         serving->required != 0;
}

static tl_findings
of_machine (const struct tl_machine_facts *machine,
            const struct tl_machine_facts *other)
{
  tl_findings found = machine->state;
  bool checks = checks_requirements (machine, other);

  if (machine->distant)
    return 0;
  if (!reports (machine))
    return TL_FOUND (TL_FINDING_NO_AGENT);
  if (!is_inspected (machine) ||
      (checks && machine->checked != other->required))
    return found & TL_FOUND (TL_FINDING_BUSY)
               ? found
               : found | TL_FOUND (TL_FINDING_NOT_INSPECTED);
  found |= machine->findings;
  if (machine->host_id == 0)
    found |= TL_FOUND (TL_FINDING_NO_HOST_ID);
  if (!other->primary || !is_inspected (other))
    return found;
  if (!checks && !sees_the_disks (machine, other))
    found |= TL_FOUND (TL_FINDING_DISKS_DIFFER);
  if (other->multihost && machine->host_id == 0)
    found |= TL_FOUND (TL_FINDING_MULTIHOST_NEEDS_ID);
  return found;
}

static tl_findings
of_pair (const struct tl_pair_facts *pair)
{
  const struct tl_machine_facts *a = &pair->machines[0], *b = a + 1;
  tl_findings found = 0;

  if (!pair->connected)
    return TL_FOUND (TL_FINDING_DISCONNECTED);
  if (!pair->created)
    found = TL_FOUND (TL_FINDING_NOT_CREATED);
  else if (a->primary == b->primary)
    found = TL_FOUND (TL_FINDING_NO_PRIMARY);
  else if (!pair->two_copies && !pair->drained)
    found = TL_FOUND (TL_FINDING_ONE_COPY);
  if (!pair->peer_parameters)
    return found | TL_FOUND (TL_FINDING_OLD_PEER);
  if (pair->arbiter_shared == TL_NO)
    found |= TL_FOUND (TL_FINDING_TWO_ARBITERS);
  else if (pair->arbiter_shared != TL_YES && found == 0)
    found = TL_FOUND (TL_FINDING_ARBITER_UNPROVEN);
  if (pair->parameters_conflict)
    found |= TL_FOUND (TL_FINDING_PARAMETERS_CONFLICT);
  if (pair->parameters_differ)
    found |= TL_FOUND (TL_FINDING_PARAMETERS_DIFFER);
  if (is_inspected (a) && is_inspected (b) && a->host_id != 0 &&
      a->host_id == b->host_id)
    found |= TL_FOUND (TL_FINDING_SAME_HOST_ID);
  return found;
}

/* A rolling upgrade waits for the verdict before it upgrades the peer. */
static enum tl_weight
weight_in (const struct tl_pair_facts *pair, enum tl_finding finding,
           unsigned where)
{
  if (finding == TL_FINDING_ARBITER_UNPROVEN && pair->proof_impossible)
    return TL_WEIGHT_WARNING;
  if (finding == TL_FINDING_DISCONNECTED && pair->drained)
    return TL_WEIGHT_UNKNOWN;
  return weight_of (finding, where != TL_PAIR && pair->machines[where].primary);
}

void
tl_readiness (const struct tl_pair_facts *pair, struct tl_verdict *verdict)
{
  const struct tl_machine_facts *machines = pair->machines;
  const tl_findings unusable =
      TL_FOUND (TL_FINDING_NO_RECORD) | TL_FOUND (TL_FINDING_ARBITER_LOST);
  tl_findings found[] = {
      of_machine (&machines[0], &machines[1]),
      of_machine (&machines[1], &machines[0]), [TL_PAIR] = of_pair (pair)};

  /* A peer of an earlier release passes no report on. */
  for (unsigned i = 0; i < TL_PAIR; i++) {
    if (found[TL_PAIR] & TL_FOUND (TL_FINDING_OLD_PEER))
      found[i] &= ~TL_FOUND (TL_FINDING_NO_AGENT);
    if (found[TL_PAIR] & TL_FOUND (TL_FINDING_TWO_ARBITERS))
      found[i] &= ~unusable;
    if (found[i] & unusable)
      found[TL_PAIR] &= ~TL_FOUND (TL_FINDING_ARBITER_UNPROVEN);
    found[i] &= ~found[TL_PAIR];
  }
  *verdict = (struct tl_verdict){0};
  for (enum tl_weight w = TL_WEIGHT_PREVENTS; w > TL_WEIGHT_NONE; w--)
    for (enum tl_finding f = 0; f < TL_FINDINGS; f++)
      for (unsigned i = 0; i <= TL_PAIR; i++)
        if (found[i] & TL_FOUND (f) && weight_in (pair, f, i) == w)
          verdict->entries[verdict->n++] = (struct tl_verdict_entry){f, i, w};
}

/* With these a standby would serve the pools, but not to every client. */
#define PARTIAL                                                                \
  (TL_FOUND (TL_FINDING_KEY_MISSING) | TL_FOUND (TL_FINDING_EXPORTS_DIFFER) |  \
   TL_FOUND (TL_FINDING_SETUP_DIFFERS))

tl_findings
tl_readiness_tolerated (const struct tl_takeover *t)
{
  return t->link_down_for >= TL_LOST_FOR || t->outage_for >= TL_LOST_FOR
             ? PARTIAL
             : 0;
}

/* The disks also differ when the serving machine has lost its own.  A move
 * powers nothing off.  After a crash, some datasets are better than none.
 */
enum tl_fact
tl_readiness_of_standby (tl_findings findings, bool planned)
{
  enum tl_weight most = TL_WEIGHT_NONE;

  findings &= ~TL_FOUND (TL_FINDING_DISKS_DIFFER);
  /* A machine that exports its pools, or resets, needs no fence. */
  findings &= ~TL_FOUND (TL_FINDING_FENCE_IGNORED);
  if (planned)
    findings &= ~(TL_FOUND (TL_FINDING_NO_POWER_COMMAND) |
                  TL_FOUND (TL_FINDING_OTHER_VOLUME));
  else
    findings &= ~PARTIAL;
  if (planned && findings & TL_FOUND (TL_FINDING_MOVE_ONLY))
    findings &= ~TL_FOUND (TL_FINDING_TOO_FEW_DISKS);
  for (enum tl_finding f = 0; f < TL_FINDINGS; f++)
    if (findings & TL_FOUND (f) && weight_of (f, false) > most)
      most = weight_of (f, false);
  if (most == TL_WEIGHT_PREVENTS)
    return TL_NO;
  return most == TL_WEIGHT_UNKNOWN ? TL_UNKNOWN : TL_YES;
}

/* ---- Rehearsals: these ask the rules of the takeover itself ---- */

static bool
is_missing (const struct tl_leaf *leaf)
{
  return !leaf->found && !leaf->distributed;
}

static bool
is_useless (const struct tl_leaf *leaf)
{
  return !leaf->found || leaf->offline;
}

tl_findings
tl_readiness_of_disks (enum tl_fence fence, const struct tl_pool_facts *pool)
{
  bool enough = false;
  tl_findings found = 0;

  for (unsigned i = 0; i < pool->n_leaves; i++) {
    const struct tl_leaf *leaf = &pool->leaves[i];

    if (is_missing (leaf))
      found |= TL_FOUND (TL_FINDING_DISK_MISSING);
    else if (leaf->read &&
             (leaf->keys.stranger || leaf->keys.holder == TL_HOLDER_STRANGER))
      found |= TL_FOUND (TL_FINDING_STRANGER_KEY);
    if (leaf->found && leaf->too_small && !leaf->offline)
      found |= TL_FOUND (TL_FINDING_DISK_TOO_SMALL);
    enough = enough || leaf->found;
  }
  if (!enough || cover_a_vdev (pool, is_missing))
    return found | TL_FOUND (TL_FINDING_TOO_FEW_DISKS);
  if (fence == TL_FENCE_RESERVATION && !takeover_can_fence (pool))
    found |= TL_FOUND (TL_FINDING_TOO_FEW_DISKS) |
             (pool->marked && pool->imported_txg == 0
                  ? 0
                  : TL_FOUND (TL_FINDING_MOVE_ONLY));
  return found;
}

/* Leaves that lack data may complete each other, if the standby has them all.
 */
tl_findings
tl_readiness_of_vdev (const struct tl_pool_facts *vdev)
{
  bool local = false;

  for (unsigned i = 0; i < vdev->n_leaves; i++)
    local = local || (!vdev->leaves[i].found && !vdev->leaves[i].offline);
  if (cover_a_vdev (vdev, local ? is_useless : is_missing))
    return TL_FOUND (TL_FINDING_VDEV_MISSING);
  return local ? TL_FOUND (TL_FINDING_LOCAL_DISK) : 0;
}

bool
tl_readiness_may_power_off (const struct tl_node_facts *others, unsigned n)
{
  struct tl_pool_facts pool = {
      .scanned = true, .label = TL_LABEL_ACTIVE, .layout.txg = 1};
  const struct tl_takeover promoted = {
      .goal = TL_GOAL_FOLLOW,
      .fence = TL_FENCE_COMMAND,
      .node = {.presence = TL_NODE_ANSWERS, .view = 1, .role = TL_PRIMARY},
      .others = others,
      .n_others = n,
      .pools = &pool,
      .n_pools = 1,
      .progress = {.attached = true, .log_read = true, .confirmed = true}};

  return tl_takeover_next (&promoted).step == TL_STEP_POWER_OFF;
}
