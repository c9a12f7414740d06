/* The facts of one machine for the tests of the takeover decision, and ways to
 * say which step must follow.
 */
#ifndef TWINLOG_UNIT_FACTS_H
#define TWINLOG_UNIT_FACTS_H

#include "rules/takeover.h"
#include "unit.h"

#define LEAVES 6
#define GUID 1111 /* of the first pool */

static struct tl_takeover t;
static struct tl_pool_facts pools[2];
static struct tl_leaf leaves[2][LEAVES];
static struct tl_node_facts other;
static struct tl_decision last;

static const struct tl_node_facts primary_of_two = {
    .presence = TL_NODE_ANSWERS,
    .view = 7,
    .members = 2,
    .named_primary = true,
    .role = TL_PRIMARY,
    .disk = TL_DISK_UPTODATE,
    .copies = 2,
    .policy = TL_POLICY_ARBITER,
    .arbiter = true,
    .connected = true,
    .peer_disk = TL_DISK_UPTODATE,
};

static inline struct tl_node_facts
primary_alone (void)
{
  struct tl_node_facts node = primary_of_two;

  node.members = node.copies = 1;
  node.connected = false;
  node.peer_disk = TL_DISK_UNKNOWN;
  return node;
}

static inline struct tl_node_facts
secondary_of_two (void)
{
  struct tl_node_facts node = primary_of_two;

  node.named_primary = false;
  node.role = TL_SECONDARY;
  node.peer_role = TL_PRIMARY;
  return node;
}

/* It has lost its primary, and has not asked the arbiter yet. */
static inline struct tl_node_facts
secondary_alone (void)
{
  struct tl_node_facts node = primary_alone ();

  node.members = 2;
  node.named_primary = false;
  node.role = TL_SECONDARY;
  node.disk = TL_DISK_CONSISTENT;
  node.may_promote_unknown = true;
  return node;
}

static inline struct tl_node_facts
empty_alone (void)
{
  struct tl_node_facts node = secondary_alone ();

  node.disk = TL_DISK_EMPTY;
  node.copies = 0;
  node.may_promote_unknown = false;
  return node;
}

/* The mark names the first pool. */
static inline struct tl_node_facts
marked (struct tl_node_facts node, enum tl_mark_kind kind)
{
  node.mark = (struct tl_mark){.kind = kind, .n_pools = 1, .pools = {GUID}};
  node.drained = kind == TL_MARK_DRAINED;
  return node;
}

/* Add a top-level vdev of N disks to pool P. */
static inline void
add_vdev (unsigned p, unsigned n, unsigned needed)
{
  unsigned vdev = pools[p].n_leaves;

  for (unsigned child = 0; child < n; child++)
    leaves[p][pools[p].n_leaves++] = (struct tl_leaf){
        .vdev = vdev, .child = child, .needed = needed, .found = true};
}

/* A machine with one pool, a raidz1 of three disks, that the peer had last. */
static inline void
begin (enum tl_goal goal, enum tl_fence fence, struct tl_node_facts node)
{
  t = (struct tl_takeover){.task.goal = goal,
                           .fence = fence,
                           .node = node,
                           .others = &other,
                           .pools = pools,
                           .n_pools = 1,
                           .host.listed = true,
                           .derived.since_reset = UINT64_MAX};
  for (unsigned p = 0; p < 2; p++) {
    pools[p] = (struct tl_pool_facts){.guid = GUID + p,
                                      .identified = true,
                                      .layout.txg = 4,
                                      .label = TL_LABEL_ACTIVE,
                                      .leaves = leaves[p]};
    add_vdev (p, 3, 2);
  }
}

/* The peer's agent is ready for the first pool, and has imported none. */
static inline void
peer_reports (void)
{
  t.peer = (struct tl_peer_seen){
      .current = true,
      .takes_over = true,
      .ready_for_crash = TL_YES,
      .ready_for_move = TL_YES,
      .report = {.view = t.node.view,
                 .quiet = TL_YES,
                 .tried = TL_NO,
                 .failed = TL_NO,
                 .link_down = TL_NO,
                 .imports.complete = true,
                 .n_pools = 1,
                 .pools = {{.guid = GUID, .place = TL_POOL_AWAY, .vdevs = 1}}}};
}

static inline void
add_volume (struct tl_node_facts node)
{
  other = node;
  t.n_others = 1;
}

/* DISKS, a bit for each leaf of pool 0, were read and have these keys. */
static inline void
set_keys (unsigned disks, enum tl_holder holder, bool own, bool peer)
{
  for (unsigned i = 0; i < pools[0].n_leaves; i++)
    if (disks >> i & 1) {
      leaves[0][i].read = true;
      leaves[0][i].keys = (struct tl_keys_facts){holder, own, peer, false};
    }
}

/* The disks that the last decision uses. */
static inline unsigned
used (void)
{
  unsigned disks = 0;

  for (unsigned i = 0; i < pools[last.pool].n_leaves; i++)
    if (tl_takeover_uses (&t, last, &leaves[last.pool][i]))
      disks |= 1u << i;
  return disks;
}

/* The last step ends: on the disks of FAILED and REFUSED so, else well. */
static inline bool
disks_end (unsigned failed, unsigned refused)
{
  enum tl_result results[LEAVES];

  for (unsigned i = 0; i < LEAVES; i++)
    results[i] = failed >> i & 1    ? TL_RESULT_FAILED
                 : refused >> i & 1 ? TL_RESULT_REFUSED
                                    : TL_RESULT_DONE;
  return tl_takeover_done (&t, last, TL_RESULT_DONE, results);
}

#define ends(result) tl_takeover_done (&t, last, TL_RESULT_##result, NULL)

#define next_is(STEP)                                                          \
  do {                                                                         \
    last = tl_takeover_next (&t);                                              \
    ck_assert_msg (last.step == TL_STEP_##STEP,                                \
                   "step %d (%s, %s), not " #STEP, last.step,                  \
                   tl_step_word (last.step), tl_reason_word (last.reason));    \
  } while (0)

#define because(STEP, REASON)                                                  \
  do {                                                                         \
    next_is (STEP);                                                            \
    ck_assert_str_eq (tl_reason_text (last.reason),                            \
                      tl_reason_text (TL_BECAUSE_##REASON));                   \
  } while (0)

/* The next step is STEP, and it succeeds. */
#define does(STEP)                                                             \
  do {                                                                         \
    next_is (STEP);                                                            \
    ck_assert (disks_end (0, 0));                                              \
  } while (0)

#define reaches_the_pool()                                                     \
  do {                                                                         \
    does (ATTACH);                                                             \
    does (READ_LOG);                                                           \
    does (SCAN);                                                               \
  } while (0)

#endif
