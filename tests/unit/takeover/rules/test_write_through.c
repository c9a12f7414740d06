/* When the logs leave the volume and return: rules W1 and W7. */
#include "unit.h"

#include "rules/write_through.h"

static struct tl_write_through w;
static struct tl_pool_facts pool;
static struct tl_takeover t;
static uint64_t now;

#define after(seconds, expected)                                               \
  ck_assert_int_eq (                                                           \
      tl_write_through_watch (&w, &t, now += (seconds) * TL_SECOND_MS),        \
      TL_LOGS_##expected)
#define ends(obstacle) tl_write_through_ended (&w, TL_OBSTACLE_##obstacle, now)

static void
begin (unsigned copies)
{
  pool = (struct tl_pool_facts){.guid = 7, .place = TL_POOL_HERE};
  t = (struct tl_takeover){.fence = TL_FENCE_RESERVATION,
                           .node = {.presence = TL_NODE_ANSWERS,
                                    .role = TL_PRIMARY,
                                    .copies = copies,
                                    .members = copies,
                                    .connected = copies == 2,
                                    .peer_disk = TL_DISK_UPTODATE},
                           .peer.current = copies == 2,
                           .pools = &pool,
                           .n_pools = 1,
                           .memory.turn.tried = true};
  w = (struct tl_write_through){0};
  now = 1;
}

START_TEST (there_and_back)
{
  begin (1);
  after (0, DRAIN);
  after (100, KEEP);
  ends (NONE);
  after (9, KEEP);
  after (1, DRAIN);
  t.node.copies = t.node.members = 2;
  after (0, KEEP);
  ends (REFUSED);
  ck_assert_int_eq (w.obstacle, TL_OBSTACLE_NONE);
  after (9, KEEP);
  after (1, RESTORE);
  ends (NONE);
  after (1000, KEEP);
  pool.place = TL_POOL_AWAY;
  after (0, RESTORE);
}
END_TEST

/* As after a handover, or after the removal of the mark. */
START_TEST (peer_stores_a_view)
{
  begin (2);
  t.progress.imported = true;
  t.node.copies = 1;
  ck_assert (!tl_write_through_before_serving (&w, &t));
  after (0, KEEP);
  t.node.members = 1;
  after (0, DRAIN);
}
END_TEST

START_TEST (flapping_link_changes_once)
{
  begin (1);
  after (0, DRAIN);
  t.node.mark.kind = TL_MARK_DRAINED;
  for (unsigned i = 0; i < 5; i++) {
    ends (NONE);
    t.node.copies = t.node.members = 2;
    after (1, KEEP);
    after (9, KEEP);
    t.node.copies = t.node.members = 1;
    after (0, DRAIN);
  }
}
END_TEST

START_TEST (before_serving)
{
  begin (1);
  ck_assert (!tl_write_through_before_serving (&w, &t));
  t.progress.imported = true;
  ck_assert (tl_write_through_before_serving (&w, &t));
  w.mode = TL_WRITE_THROUGH_OFF;
  ck_assert (!tl_write_through_before_serving (&w, &t));
  begin (2);
  t.progress.imported = true;
  ck_assert (!tl_write_through_before_serving (&w, &t));
  w.requested = true;
  ck_assert (tl_write_through_before_serving (&w, &t));
  t.node.mark.kind = TL_MARK_DRAINED;
  ck_assert (!tl_write_through_before_serving (&w, &t));
}
END_TEST

START_TEST (offline_is_repeated)
{
  begin (2);
  w.requested = true;
  after (100, DRAIN);
  t.node.mark.kind = TL_MARK_DRAINED;
  for (unsigned i = 1; i <= 60; i++) {
    ends (NONE);
    after (10, DRAIN);
    ck_assert (w.repeats == (i % 30 == 0));
  }
}
END_TEST

START_TEST (modes)
{
  for (unsigned i = 0; i < 4; i++) {
    bool drains = i < 2;

    begin (1);
    w.mode = drains ? TL_WRITE_THROUGH_ALWAYS : TL_WRITE_THROUGH_OFF;
    t.node.spool_in_sync = i % 2;
    ck_assert (tl_write_through_before_leaving (&w, &t) == drains);
    ck_assert (!tl_write_through_may_end (&w, &t));
    if (!drains) {
      after (0, KEEP);
      after (100, KEEP);
      t.node.mark.kind = TL_MARK_LOST;
    }
    after (0, DRAIN);
  }
}
END_TEST

START_TEST (requests)
{
  begin (2);
  w.mode = TL_WRITE_THROUGH_OFF;
  w.peer_requested = true;
  after (0, DRAIN);
  ends (NONE);
  ck_assert_int_eq (w.cause, TL_CAUSE_PEER_REQUESTED);
  ck_assert (!tl_write_through_may_end (&w, &t));
  t.peer.age = TL_REPORT_VALID;
  after (15, RESTORE);
  w.requested = true;
  after (0, KEEP);
  ends (NODE);
  after (0, DRAIN);
  ck_assert (tl_write_through_before_leaving (&w, &t));
}
END_TEST

START_TEST (only_an_idle_primary_changes)
{
  for (unsigned i = 0; i < 7; i++) {
    begin (2);
    w.requested = true;
    t.host.busy = i == 0;
    t.host.importing = i == 1;
    t.memory.turn.tried = i != 2;
    t.node.suspended = i == 3;
    t.node.role = i == 4 ? TL_SECONDARY : TL_PRIMARY;
    t.node.presence = i == 5 ? TL_NODE_SILENT : TL_NODE_ANSWERS;
    t.fence = i == 6 ? TL_FENCE_OFF : TL_FENCE_COMMAND;
    after (0, KEEP);
    after (100, KEEP);
  }
  t.node.mark.kind = TL_MARK_DRAINED; /* takeover= was removed since */
  after (0, RESTORE);
}
END_TEST

START_TEST (retries)
{
  begin (2);
  w.requested = true;
  after (0, DRAIN);
  ends (ARBITER);
  after (0, KEEP);
  after (1, DRAIN);
  ends (ARBITER);
  t.node.view++;
  after (0, DRAIN);
  for (unsigned pause = 10; pause <= 160; pause *= 2) {
    ends (REFUSED);
    t.node.view++;
    after (pause < 120 ? pause - 1 : 119, KEEP);
    after (1, DRAIN);
  }
  after (100, KEEP);
  ends (REFUSED);
  after (399, KEEP);
  tl_write_through_retry (&w);
  after (0, DRAIN);
}
END_TEST

START_TEST (leaving)
{
  begin (2);
  ck_assert (!tl_write_through_before_leaving (&w, &t));
  t.peer.age = 3 * TL_SECOND_MS;
  ck_assert (tl_write_through_before_leaving (&w, &t));
  begin (2);
  w.stopping = true;
  ck_assert (tl_write_through_before_leaving (&w, &t));
  ck_assert (!tl_write_through_may_end (&w, &t));
  t.node.role = TL_SECONDARY;
  ck_assert (!tl_write_through_before_leaving (&w, &t));
}
END_TEST

START_TEST (words)
{
  ck_assert_str_eq (tl_write_through_word (TL_WRITE_THROUGH_OFF), "off");
  for (enum tl_cause cause = 1; cause < TL_CAUSES; cause++)
    ck_assert (tl_cause_word (cause)[0] && tl_cause_text (cause)[0]);
  for (enum tl_obstacle o = 1; o < TL_OBSTACLES; o++)
    ck_assert (tl_obstacle_word (o)[0] && tl_obstacle_text (o)[0]);
}
END_TEST

UNIT_MAIN ("write_through", there_and_back, peer_stores_a_view,
           flapping_link_changes_once, before_serving, offline_is_repeated,
           modes, requests, only_an_idle_primary_changes, retries, leaving,
           words)
