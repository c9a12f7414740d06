/* When a node's view may become the arbiter's record. */
#include "unit.h"

#include "arbiter/rules/seed.h"

static struct tl_record state = {.uuid = {{1}},
                                 .view = {5, 55, 44, "a", 2, {"a", "b"}}};

static struct tl_seed_facts
healthy (const struct tl_view *record)
{
  return (struct tl_seed_facts){.state = &state,
                                .view = record,
                                .uuid = &state.uuid,
                                .running = true,
                                .seeding = TL_SEEDING_WRITE,
                                .connected = true};
}

static void
expect (struct tl_seed_facts facts, enum tl_seed plain, enum tl_seed forced)
{
  ck_assert_int_eq (tl_seed_decide (&facts), plain);
  facts.forced = true;
  ck_assert_int_eq (tl_seed_decide (&facts), forced);
}

START_TEST (records)
{
  static const struct tl_uuid other = {{2}};
  struct tl_view view = state.view;
  struct tl_seed_facts facts = healthy (&view);

  expect (healthy (NULL), TL_SEED_WRITE, TL_SEED_WRITE);
  expect (facts, TL_SEED_PRESENT, TL_SEED_PRESENT);
  view.id++;
  expect (facts, TL_SEED_SUPERSEDED, TL_SEED_SUPERSEDED);
  view.number = 4;
  expect (facts, TL_SEED_WRITE, TL_SEED_WRITE);
  view.number = 6;
  expect (facts, TL_SEED_SUPERSEDED, TL_SEED_SUPERSEDED);
  state.waived[state.n_waived++] = (struct tl_past){view.number, view.id};
  expect (facts, TL_SEED_PRESENT, TL_SEED_PRESENT);
  facts.uuid = &other;
  expect (facts, TL_SEED_OTHER_VOLUME, TL_SEED_WRITE);
}
END_TEST

START_TEST (nodes)
{
  struct tl_seed_facts facts = healthy (NULL);

  facts.connected = false;
  expect (facts, TL_SEED_ALONE, TL_SEED_WRITE);
  facts.reconfigured = true;
  expect (facts, TL_SEED_RECONFIGURED, TL_SEED_WRITE);
  facts.running = false;
  expect (facts, TL_SEED_STOPPED, TL_SEED_WRITE);
  facts = healthy (NULL);
  facts.peer_primary = true;
  expect (facts, TL_SEED_SECONDARY, TL_SEED_SECONDARY);
  state.view.number = 0;
  expect (healthy (NULL), TL_SEED_NO_VIEW, TL_SEED_NO_VIEW);
}
END_TEST

START_TEST (two_arbiters)
{
  struct tl_seed_facts facts = healthy (NULL);

  facts.seeding = TL_SEEDING_RENEW;
  expect (facts, TL_SEED_RENEW, TL_SEED_RENEW);
  facts.seeding = TL_SEEDING_PEER;
  expect (facts, TL_SEED_PEER, TL_SEED_WRITE);
  facts.seeding = TL_SEEDING_UNKNOWN;
  expect (facts, TL_SEED_UNPROVEN, TL_SEED_WRITE);
  facts.seeding = TL_SEEDING_HELD;
  facts.connected = false;
  expect (facts, TL_SEED_HELD, TL_SEED_HELD);
  facts.reconfigured = true;
  expect (facts, TL_SEED_RECONFIGURED, TL_SEED_WRITE);
  facts.connected = true;
  expect (facts, TL_SEED_HELD, TL_SEED_HELD);
}
END_TEST

UNIT_MAIN ("seed", two_arbiters, records, nodes)
