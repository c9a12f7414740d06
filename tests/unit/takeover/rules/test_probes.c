/* Rules D1 to D5: two cores, each with the probes of its machine. */
#include "volume/core/cluster.h"
#include "rules/probes.h"
#include "sim/rng.h"
#include "unit.h"

#define ROUND 100000u
#define MINUTE 600u /* rounds */

/* What is wrong. */
enum {
  CABLE = 1,    /* both ends of the replication link lose their carrier */
  SWITCH = 2,   /* nobody answers on the clients' network */
  PORT_A = 4,   /* only machine a is cut off from it */
  FROZEN_A = 8, /* the machine neither answers nor probes */
  FROZEN_B = 16,
  STALLED_A = 32 /* its kernel answers, and its node gets no verdict */
};

static struct cluster c;
static struct tl_probes probes[2];
static struct tl_probe_facts facts[2];
static enum tl_probe_verdict highest[2];

static struct tl_status
status_of (unsigned i)
{
  struct tl_status status;

  cluster_status (&c, i, &status);
  return status;
}

static void
tell (unsigned i, bool dead, uint64_t time)
{
  cluster_step (
      &c, i,
      &(struct tl_event){.type = TL_EV_SILENCE, .silence = {dead, time}});
  cluster_run (&c);
}

static void
probe (unsigned i, unsigned faults)
{
  bool lives = !(faults & FROZEN_A << !i);
  struct tl_probe_answers answers = {
      {lives && !(faults & CABLE), lives && !(faults & (SWITCH | PORT_A))},
      !(faults & (i == 0 ? SWITCH | PORT_A : SWITCH))};
  enum tl_probe_verdict verdict;

  tl_probes_round (&probes[i], &answers, ROUND);
  verdict = tl_probes_verdict (&probes[i], &facts[i], faults & CABLE);
  if (verdict > highest[i])
    highest[i] = verdict;
  if (verdict != TL_PEER_MAY_LIVE && !(i == 0 && faults & STALLED_A))
    tell (i, verdict == TL_PEER_DEAD, c.now);
  if (c.link)
    facts[!i].peer_armed = tl_probes_limit (&probes[i], &facts[i],
                                            TL_PEER_SILENT) == TL_LIMIT_NONE;
}

static void
pass (unsigned rounds, unsigned faults)
{
  c.link = !(faults & ~(SWITCH | PORT_A));
  while (rounds--) {
    c.now += ROUND;
    cluster_run (&c);
    for (unsigned i = 0; i < 2; i++)
      if (!(faults & FROZEN_A << i))
        probe (i, faults);
  }
}

static void
begin (unsigned rounds)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.auto_promote = true;
  c.extra.deadline = 50 * ROUND;
  cluster_create (&c);
  for (unsigned i = 0; i < 2; i++) {
    probes[i] = (struct tl_probes){.armed = false};
    facts[i] = (struct tl_probe_facts){.own_ports = TL_PORTS_TWO_CARDS,
                                       .peer_ports = TL_PORTS_TWO_CARDS,
                                       .witness = true};
    highest[i] = TL_PEER_MAY_LIVE;
  }
  pass (rounds, 0);
}

static void
end_with (enum tl_role role_of_b)
{
  ck_assert_int_eq (status_of (1).role, role_of_b);
  cluster_free (&c);
}

START_TEST (pulled_plug)
{
  begin (MINUTE);
  pass (14, FROZEN_A | CABLE);
  ck_assert (status_of (1).peer_known);
  pass (1, FROZEN_A | CABLE);
  end_with (TL_PRIMARY);
}
END_TEST

START_TEST (standby_dies)
{
  static struct unit_request r;

  begin (MINUTE);
  pass (4, FROZEN_B);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  ck_assert (!r.done);
  pass (1, FROZEN_B);
  ck_assert (r.done && r.core.error == 0);
  end_with (TL_SECONDARY);
}
END_TEST

/* Silence alone needs the consent of both machines. */
START_TEST (frozen_primary)
{
  for (unsigned consent = 0; consent < 4; consent++) {
    begin (MINUTE);
    facts[1].own = consent & 1 ? TL_BY_SILENCE : TL_BY_CARRIER;
    facts[1].peer = consent & 2 ? TL_BY_SILENCE : TL_BY_CARRIER;
    pass (30, FROZEN_A);
    ck_assert (status_of (1).peer_known == (consent != 3));
    end_with (consent == 3 ? TL_PRIMARY : TL_SECONDARY);
  }
}
END_TEST

/* Each history ends in silence on both networks, without a carrier. */
START_TEST (coincidences)
{
  static const struct {
    unsigned rounds, faults;
  } histories[][3] = {
      {{20, STALLED_A | CABLE | SWITCH}},
      {{5, STALLED_A | CABLE | SWITCH}, {15, STALLED_A | CABLE | PORT_A}},
      {{3, CABLE}, {20, CABLE | FROZEN_A}},
      {{3, PORT_A}, {20, STALLED_A | CABLE | PORT_A}},
      {{20, FROZEN_A}, {10, FROZEN_A | CABLE}},
      {{5, CABLE}, {MINUTE - 1, 0}, {20, FROZEN_A | CABLE}},
      {{5, FROZEN_A}, {MINUTE - 1, 0}, {20, FROZEN_A | CABLE}},
      {{5, FROZEN_B}, {MINUTE - 1, 0}, {20, FROZEN_A | CABLE}}};

  for (size_t i = 0; i < sizeof histories / sizeof *histories; i++) {
    begin (MINUTE);
    for (unsigned k = 0; k < 3; k++)
      pass (histories[i][k].rounds, histories[i][k].faults);
    ck_assert_msg (highest[1] != TL_PEER_DEAD, "history %zu", i);
    pass (MINUTE, 0);
    pass (15, FROZEN_A | CABLE);
    end_with (TL_PRIMARY);
  }
}
END_TEST

/* As when its interfaces are restarted. */
START_TEST (living_primary_asks_first)
{
  begin (MINUTE);
  pass (20, CABLE | PORT_A);
  ck_assert_int_eq (highest[1], TL_PEER_DEAD);
  end_with (TL_SECONDARY);
}
END_TEST

START_TEST (one_network_is_no_evidence)
{
  begin (MINUTE);
  pass (30, CABLE);
  pass (MINUTE, 0);
  pass (30, SWITCH);
  pass (10, SWITCH | CABLE);
  ck_assert (highest[0] == TL_PEER_MAY_LIVE && highest[1] == TL_PEER_MAY_LIVE);
  end_with (TL_SECONDARY);
}
END_TEST

#define limits_are(silent, dead)                                               \
  ck_assert (tl_probes_limit (&probes[1], &facts[1], TL_PEER_SILENT) ==        \
                 TL_LIMIT_##silent &&                                          \
             tl_probes_limit (&probes[1], &facts[1], TL_PEER_DEAD) ==          \
                 TL_LIMIT_##dead)

START_TEST (limits)
{
  begin (MINUTE - 1);
  limits_are (ARMING, ARMING);
  pass (1, 0);
  facts[1].own_ports = TL_PORTS_ONE_CARD;
  limits_are (NONE, NONE);
  facts[1].witness = false;
  limits_are (NONE, NO_WITNESS);
  facts[1].peer_armed = false;
  limits_are (NONE, ARMING);
  pass (21, SWITCH);
  limits_are (CLIENTS_SILENT, CLIENTS_SILENT);
  pass (21, CABLE);
  limits_are (LINK_SILENT, LINK_SILENT);
  pass (MINUTE, 0);
  facts[1].peer_ports = TL_PORTS_ONE_CARD;
  limits_are (NONE, ONE_CARD);
  facts[1].own_ports = TL_PORTS_SHARED;
  limits_are (SHARED_PORT, SHARED_PORT);
  facts[1].peer_ports = TL_PORTS_UNKNOWN;
  limits_are (NO_REPORT, NO_REPORT);
  facts[1].peer_ports = TL_PORTS_NO_NETWORK;
  limits_are (NO_NETWORK, NO_NETWORK);
  facts[1].peer = TL_BY_DEADLINE;
  limits_are (OFF, OFF);
  end_with (TL_SECONDARY);
}
END_TEST

START_TEST (node_checks_the_verdict)
{
  static struct unit_request r;

  begin (10);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  pass (3, CABLE);
  tell (0, true, c.now);
  pass (10, CABLE);
  tell (1, true, c.now);
  pass (7, CABLE);
  tell (1, false, c.now);
  tell (1, true, c.now + 1);
  tell (1, true, c.now - 6 * ROUND);
  ck_assert (status_of (0).peer_known && status_of (1).peer_known);
  tell (1, true, c.now - 5 * ROUND);
  end_with (TL_PRIMARY);
}
END_TEST

/* Whatever the networks do, a primary that runs keeps its role. */
START_TEST (random_faults)
{
  unsigned verdicts = 0;
  struct rng rng;

  rng_seed (&rng, 1);
  begin (MINUTE);
  for (unsigned storm = 0; storm < 300; storm++) {
    for (unsigned step = 0; step < 4; step++)
      pass ((unsigned)rng_below (&rng, rng_percent (&rng, 50) ? 5 : 25),
            (unsigned)rng_next (&rng) & (CABLE | SWITCH | PORT_A | FROZEN_B));
    pass ((unsigned)rng_between (&rng, MINUTE - 20, MINUTE + 40), 0);
    ck_assert_msg (status_of (1).role == TL_SECONDARY, "storm %u", storm);
    verdicts += highest[1] == TL_PEER_DEAD;
    highest[1] = TL_PEER_MAY_LIVE;
  }
  ck_assert_uint_gt (verdicts, 0);
  end_with (TL_SECONDARY);
}
END_TEST

UNIT_MAIN ("probes", pulled_plug, standby_dies, frozen_primary, coincidences,
           living_primary_asks_first, one_network_is_no_evidence, limits,
           node_checks_the_verdict, random_faults)
