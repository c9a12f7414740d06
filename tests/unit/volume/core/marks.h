/* A pair under takeover=, for the tests of marked views. */
#ifndef TWINLOG_UNIT_MARKS_H
#define TWINLOG_UNIT_MARKS_H

#include "core/hold.h"
#include "spools.h"

#define POOL UINT64_C (0xfedcba9876543210)

/* The status of its reply; -1: there is none yet. */
static inline int
give (unsigned i, enum tl_command command, unsigned flags, uint64_t stamp)
{
  struct node *n = &c.nodes[i];
  struct tl_event event = {
      .type = TL_EV_COMMAND,
      .command = {.command = command,
                  .flags = flags,
                  .token = 1,
                  .stamp = stamp,
                  .mark = {.n_pools = 1, .pools = {POOL}}}};

  n->n_replies = 0;
  cluster_step (&c, i, &event);
  cluster_run (&c);
  return n->n_replies > 0 ? n->replies[0].status : -1;
}

static inline int
drain (unsigned i)
{
  return give (i, TL_CMD_DRAIN, 0, status_of (i)->stamp);
}

static inline void
read_arbiter (unsigned i)
{
  struct tl_event event = {
      .type = TL_EV_READ,
      .answer = {.result = c.arbiter_up ? TL_ANSWER_LOST : TL_ANSWER_UNKNOWN,
                 .known = c.arbiter_view.number != 0,
                 .uuid = c.arbiter_uuid,
                 .view = c.arbiter_view}};

  tl_core_read_begins (c.nodes[i].core);
  cluster_step (&c, i, &event);
}

/* Time passes, and the nodes read the arbiter when they want to. */
static inline void
pass_seconds (unsigned seconds)
{
  for (unsigned turn = 0; turn < 4 * seconds; turn++) {
    for (unsigned i = 0; i < 2; i++)
      if (c.nodes[i].core != NULL && tl_core_wants_read (c.nodes[i].core))
        read_arbiter (i);
    cluster_pass (&c, 250000);
  }
}

enum memory { RAM_ONLY, RAM_KEPT, RAM_SPOOLED };

/* Without TAKEOVER, as after a restart without it, no volume is sealed. */
static inline void
begin_pair_with (enum memory memory, bool takeover)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.auto_promote = true;
  c.extra.takeover = takeover;
  c.keep = memory == RAM_KEPT;
  c.extra.spool = memory == RAM_SPOOLED;
  c.extra.spool_lag = NEVER_BEHIND;
  cluster_create (&c);
  pass_seconds (1);
  ck_assert (writes (0, 'x'));
}

static inline void
begin_pair (enum memory memory)
{
  begin_pair_with (memory, true);
}

/* The cable is cut, and node a takes a write alone, and is drained. */
static inline void
drain_alone (void)
{
  cluster_cut (&c, false);
  pass_seconds (3);
  ck_assert (writes (0, 'y'));
  ck_assert_int_eq (drain (0), TL_DONE);
}

static inline void
begin_drained_alone (void)
{
  begin_pair (RAM_ONLY);
  drain_alone ();
}

#endif
