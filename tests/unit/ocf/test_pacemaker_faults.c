/* The rules of twinlog-pacemaker(7) on two real cores, under random faults.
 * This Pacemaker asks any node for a promotion at any time, and its fence
 * device is slow, fails, and reports after the machine is back.  Even so there
 * is never a second primary, and no primary lacks an acknowledged write.
 */
#include "volume/core/cluster.h"
#include "unit.h"

#include "ocf/rules.h"

#include <inttypes.h>

#define SEEDS 300
#define STEPS 240 /* the number of a write fits into a byte */

struct machine {
  struct tl_managed agent;
  struct tl_fencing fencing; /* of this machine */
  bool cut;                  /* by the pending operation */
  struct unit_request write;
  bool writing;
};

static struct {
  struct cluster cluster;
  struct machine machines[2];
  uint64_t seed, random;
  unsigned char written, acknowledged;
} w;

static unsigned taken[TL_MANAGED_PROMOTE_RESTORED + 1];

static unsigned
draw (unsigned n)
{
  return (unsigned)(unit_random (&w.random) % n);
}

static bool
is_on (unsigned i)
{
  return w.cluster.nodes[i].core != NULL;
}

static int64_t
wall_clock (void)
{
  return (int64_t)(w.cluster.now / 1000000);
}

static void
power_off (unsigned i, bool in_order)
{
  if (in_order) {
    cluster_step (&w.cluster, i, &(struct tl_event){.type = TL_EV_STOP});
    cluster_run (&w.cluster);
  }
  cluster_crash (&w.cluster, i);
  w.machines[i].agent = (struct tl_managed){0};
  w.machines[i].writing = false;
}

/* The next stage of an operation that fences machine I. */
static void
run_fencer (unsigned i)
{
  struct machine *target = &w.machines[i];

  if (!target->fencing.pending)
    return;
  if (!target->cut && draw (4) != 0) {
    power_off (i, false);
    target->cut = true;
    return;
  }
  target->fencing.ended = wall_clock ();
  if (target->cut)
    target->fencing.off = wall_clock ();
  target->cut = target->fencing.pending = false;
}

static void
run_agent (unsigned i, bool promoting)
{
  struct tl_managed *m = &w.machines[i].agent;
  struct cluster *c = &w.cluster;
  enum tl_managed_step step;
  struct tl_status status;

  cluster_status (c, i, &status);
  tl_core_facts (c->nodes[i].core, c->now, &m->node);
  m->session = status.connections;
  m->peer_waits = true;
  m->overdue = draw (2);
  m->fencing = (struct tl_fencing){0};
  if (tl_managed_needs_fencing (m, promoting) && draw (8) != 0) {
    m->fencing = w.machines[!i].fencing;
    m->fencing.known = true;
  }
  tl_managed_note (m, wall_clock ());
  step = promoting ? tl_managed_promote (m) : tl_managed_monitor (m);
  taken[step]++;
  if (step == TL_MANAGED_FENCE)
    w.machines[!i].fencing.pending = true;
  else if (step == TL_MANAGED_DEGRADE)
    cluster_command (c, i, TL_CMD_DEGRADE, TL_FENCED);
  else if (step == TL_MANAGED_DEMOTE)
    cluster_command (c, i, TL_CMD_DEMOTE, 0);
  else if (step == TL_MANAGED_PROMOTE || step == TL_MANAGED_PROMOTE_FENCED)
    cluster_command (c, i, TL_CMD_PROMOTE,
                     step == TL_MANAGED_PROMOTE ? 0 : TL_FENCED);
  cluster_status (c, i, &status);
  m->promoted = status.role == TL_PRIMARY && (promoting || m->promoted);
}

static void
run_client (unsigned i)
{
  struct machine *machine = &w.machines[i];

  if (machine->writing || !machine->agent.promoted)
    return;
  machine->writing = true;
  cluster_write (&w.cluster, i, &machine->write, 0, TL_BLOCK, ++w.written);
}

static void
judge (void)
{
  unsigned primaries = 0;

  for (struct machine *m = w.machines; m < w.machines + 2; m++)
    if (m->writing && m->write.done) {
      m->writing = false;
      if (m->write.core.error == 0)
        w.acknowledged = m->write.bytes[0];
    }
  for (unsigned i = 0; i < 2; i++) {
    struct tl_status status = {.role = TL_SECONDARY};

    if (is_on (i))
      cluster_status (&w.cluster, i, &status);
    if (status.role != TL_PRIMARY)
      continue;
    if (++primaries == 2)
      ck_abort_msg ("seed %" PRIu64 ": two primaries", w.seed);
    if (w.cluster.nodes[i].bytes[0] < w.acknowledged)
      ck_abort_msg ("seed %" PRIu64 ": write %u is lost", w.seed,
                    w.acknowledged);
  }
}

static void
run_event (void)
{
  unsigned i = draw (2), what = draw (100);

  if (what < 20)
    cluster_pass (&w.cluster, DEADLINE / 2);
  else if (what < 24)
    cluster_cut (&w.cluster, false);
  else if (what < 32)
    w.cluster.link = true;
  else if (what < 33)
    w.machines[i].fencing.pending = true; /* for a reason of Pacemaker's */
  else if (what < 45)
    run_fencer (i);
  else if (!is_on (i)) {
    if (draw (4) == 0)
      cluster_start (&w.cluster, i);
  } else if (what < 47)
    power_off (i, draw (2));
  else if (what < 70)
    run_agent (i, false);
  else if (what < 85)
    run_agent (i, true);
  else
    run_client (i);
}

START_TEST (no_write_is_lost)
{
  for (uint64_t seed = 1; seed <= SEEDS; seed++) {
    memset (&w, 0, sizeof w);
    w.seed = w.random = seed;
    cluster_pair (&w.cluster, TL_POLICY_FREEZE);
    for (int step = 0; step < STEPS; step++) {
      run_event ();
      cluster_run (&w.cluster);
      judge ();
    }
    cluster_free (&w.cluster);
  }
  /* An agent that did nothing would be as safe. */
  for (int step = 0; step <= TL_MANAGED_PROMOTE_FENCED; step++)
    ck_assert_msg (taken[step] >= 20, "step %d was taken %u times", step,
                   taken[step]);
}

static enum tl_fact
log_is_lost (struct cluster *c)
{
  struct tl_managed m = {.promoted = true, .log_waited = true};

  cluster_pass (c, DEADLINE);
  tl_core_facts (c->nodes[0].core, c->now, &m.node);
  return tl_managed_log_is_lost (&m, true);
}

START_TEST (a_restarted_primary_has_lost_its_log)
{
  struct cluster *c = &w.cluster;

  memset (&w, 0, sizeof w);
  cluster_pair (c, TL_POLICY_FREEZE);
  ck_assert_int_eq (log_is_lost (c), TL_NO);
  cluster_crash (c, 0);
  cluster_cut (c, false);
  cluster_start (c, 0);
  ck_assert_int_eq (log_is_lost (c), TL_UNKNOWN);
  c->link = true;
  ck_assert_int_eq (log_is_lost (c), TL_YES);
  /* Now only the pool's machine has the writes, in the RAM of ZFS. */
  cluster_crash (c, 1);
  cluster_start (c, 1);
  ck_assert_int_eq (log_is_lost (c), TL_NO);
  cluster_free (c);
}

UNIT_MAIN ("pacemaker_faults", no_write_is_lost,
           a_restarted_primary_has_lost_its_log)
