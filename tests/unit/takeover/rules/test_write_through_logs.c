/* The steps of one change of the logs: rules W2 and W7. */
#include "unit.h"

#include "rules/write_through.h"

#include <stdio.h>
#include <string.h>

static struct tl_node_facts node;
static struct tl_pool_log logs[3];
static struct tl_logs l;
static enum tl_logs_step failing;
static bool faulted; /* zed has recorded a fault, which hides the offline */
static bool writer;  /* something else writes to the volume */

/* N logs: the volume, and the other sides of its mirror. */
static void
begin (enum tl_logs_goal goal, unsigned n)
{
  bool back = goal == TL_LOGS_RESTORE;

  node = (struct tl_node_facts){.role = TL_PRIMARY};
  l = (struct tl_logs){.goal = goal,
                       .node = &node,
                       .may_end = true,
                       .listed = true,
                       .logs = logs,
                       .n = n,
                       .n_pools = 1,
                       .device = true,
                       .readable = true,
                       .other_data = TL_NO};
  for (unsigned i = 0; i < n; i++)
    logs[i] = (struct tl_pool_log){
        .side = i > 0,
        .state = back ? TL_LOG_OFFLINE : TL_LOG_ONLINE,
        .place = i > 0 ? TL_PLACE_UNKNOWN : TL_PLACE_LABELLED,
        .noted = back};
  failing = TL_LOGS_END;
  writer = faulted = false;
}

static void
set_mark (bool drained)
{
  node.mark.kind = drained ? TL_MARK_DRAINED : TL_MARK_NONE;
  l.pool_has_left = false;
}

static void
take_effect (enum tl_logs_step step, struct tl_pool_log *log)
{
  if (step == TL_LOGS_ATTACH)
    l.device = true;
  else if (step == TL_LOGS_MARK || step == TL_LOGS_UNMARK)
    set_mark (step == TL_LOGS_MARK);
  else if (step == TL_LOGS_OFFLINE) {
    node.stamp += log->state == TL_LOG_ONLINE || writer;
    log->state = faulted ? TL_LOG_FAILED : TL_LOG_OFFLINE;
  } else if (step == TL_LOGS_CLEAR) {
    faulted = false;
    log->state = TL_LOG_OFFLINE;
  } else if (step == TL_LOGS_ONLINE || step == TL_LOGS_REOPEN)
    log->state = TL_LOG_ONLINE;
  else if (step == TL_LOGS_PARTITION)
    log->place = TL_PLACE_BLANK;
  else if (step == TL_LOGS_ADD || step == TL_LOGS_REPLACE)
    log->place = TL_PLACE_SUCCEEDED;
  else if (step != TL_LOGS_CONFIRM && step != TL_LOGS_SYNC &&
           step != TL_LOGS_ENLIST)
    log->noted = step == TL_LOGS_NOTE;
}

/* The steps, each with the number of its log, and then the obstacle. */
static const char *
change (void)
{
  static const char *const words[] = {
      "",        "attach",  "confirm", "mark",   "unmark",    "note",
      "offline", "sync",    "enlist",  "online", "partition", "add",
      "remove",  "replace", "forget",  "clear",  "reopen"};
  static char text[512];
  FILE *trace = fmemopen (text, sizeof text, "w");
  struct tl_logs_decision next;

  while ((next = tl_logs_next (&l)).step != TL_LOGS_END) {
    fprintf (trace, "%s%.0u ", words[next.step], next.log);
    ck_assert_int_lt (ftell (trace), 400);
    tl_logs_done (&l, next, next.step != failing);
    if (next.step != failing)
      take_effect (next.step, &logs[next.log]);
    else if (failing == TL_LOGS_ONLINE)
      logs[next.log].state = TL_LOG_FAILED;
  }
  fprintf (trace, "-> %s", tl_obstacle_word (next.obstacle));
  fclose (trace);
  return text;
}

#define expect(goal, n, circumstances, steps)                                  \
  do {                                                                         \
    begin (TL_LOGS_##goal, n);                                                 \
    (void)(circumstances);                                                     \
    ck_assert_str_eq (change (), steps);                                       \
  } while (0)

START_TEST (drain)
{
  expect (DRAIN, 1, l.device = false,
          "attach note offline offline confirm mark -> none");
  expect (DRAIN, 1, logs->state = TL_LOG_OFFLINE,
          "offline confirm mark -> none");
  expect (DRAIN, 1, writer = true,
          "note offline offline offline offline -> other-data");
  expect (DRAIN, 1, l.other_data = TL_UNKNOWN, "note offline -> other-data");
  expect (DRAIN, 1, l.pool_away = true, "note offline -> pool-away");
  expect (DRAIN, 1, l.n_pools = 9, "note offline -> too-many-pools");
  expect (DRAIN, 2, logs->misnamed = true, "-> log-name");
  expect (DRAIN, 0, 0, "-> no-log");
  expect (DRAIN, 0, l.pool_away = true, "-> pool-away");
  expect (DRAIN, 1, l.listed = false, "-> not-listed");
  expect (DRAIN, 1, l.pool_suspended = true, "-> pool-suspended");
  expect (DRAIN, 1, node.suspended = true, "-> node");
  expect (DRAIN, 1, l.readable = false, "-> log-fails");
  expect (DRAIN, 2, (logs->state = TL_LOG_FAILED, failing = TL_LOGS_REOPEN),
          "reopen -> log-fails");
  expect (DRAIN, 1, failing = TL_LOGS_NOTE, "note -> refused");
  expect (DRAIN, 1, failing = TL_LOGS_CONFIRM,
          "note offline offline confirm -> arbiter");
  expect (DRAIN, 2, failing = TL_LOGS_OFFLINE, "note1 offline1 -> refused");
  expect (DRAIN, 3, logs[2].state = TL_LOG_FAILED,
          "note2 offline2 note1 offline1 note offline offline offline1 "
          "offline2 confirm mark -> none");
}
END_TEST

static void
is_drained (void)
{
  set_mark (true);
  logs->state = TL_LOG_OFFLINE;
  logs->noted = true;
}

static void
fails_to_open (void)
{
  logs->state = TL_LOG_FAILED;
  logs->place = TL_PLACE_BLANK;
}

START_TEST (stay_drained)
{
  expect (DRAIN, 1, is_drained (), "-> none");
  expect (DRAIN, 1, (is_drained (), l.repeats = true), "offline -> none");
  expect (
      DRAIN, 2, is_drained (),
      "confirm unmark note1 offline1 offline offline1 confirm mark -> none");
  expect (DRAIN, 2, (is_drained (), logs[1].state = TL_LOG_FAILED),
          "confirm unmark -> log-fails");
  expect (DRAIN, 1, (is_drained (), l.pool_has_left = true),
          "offline confirm mark -> none");
  expect (DRAIN, 0, (is_drained (), l.pool_has_left = true),
          "confirm unmark -> no-log");
  expect (DRAIN, 0, (is_drained (), l.pool_has_left = l.pool_away = true),
          "-> none");
}
END_TEST

START_TEST (restore)
{
  expect (RESTORE, 2, (set_mark (true), l.device = false),
          "attach confirm unmark enlist online forget enlist1 online1 forget1 "
          "-> none");
  expect (RESTORE, 1, logs->noted = false, "-> none");
  expect (RESTORE, 1, (set_mark (true), logs->noted = false),
          "confirm unmark -> none");
  expect (RESTORE, 1, (set_mark (true), l.pool_away = true), "-> pool-away");
  expect (RESTORE, 1, (set_mark (true), l.readable = false), "-> log-fails");
  expect (RESTORE, 1, (set_mark (true), failing = TL_LOGS_UNMARK),
          "confirm unmark -> node");
  expect (RESTORE, 1, l.may_end = false, "-> node");
  expect (RESTORE, 1, (logs->state = TL_LOG_FAILED, failing = TL_LOGS_REOPEN),
          "reopen -> log-fails");
  expect (RESTORE, 1, logs->place = TL_PLACE_UNKNOWN, "-> log-fails");
  expect (RESTORE, 2, failing = TL_LOGS_ONLINE,
          "enlist online offline -> refused");
}
END_TEST

START_TEST (renew)
{
  expect (RESTORE, 1, logs->place = TL_PLACE_MISSING,
          "partition add remove -> none");
  expect (RESTORE, 1, fails_to_open (), "offline add remove -> none");
  expect (RESTORE, 2, logs->place = TL_PLACE_BLANK,
          "enlist1 online1 replace forget forget1 -> none");
  expect (RESTORE, 2, (logs->place = TL_PLACE_BLANK, failing = TL_LOGS_REPLACE),
          "enlist1 online1 replace offline1 -> refused");
  expect (RESTORE, 1, (logs->place = TL_PLACE_BLANK, l.other_data = TL_UNKNOWN),
          "-> other-data");
  expect (RESTORE, 1, (logs->place = TL_PLACE_BLANK, l.pool_away = true),
          "-> pool-away");
  expect (RESTORE, 1, (logs->place = TL_PLACE_BLANK, failing = TL_LOGS_ADD),
          "add -> refused");
}
END_TEST

static void
meets_the_seal (void)
{
  is_drained ();
  logs->state = TL_LOG_FAILED;
}

/* The mark stays until the pool has recorded the log as offline again. */
START_TEST (by_hand_while_drained)
{
  expect (DRAIN, 1, meets_the_seal (), "offline -> none");
  expect (DRAIN, 1, (meets_the_seal (), logs->noted = false),
          "note offline -> none");
  expect (DRAIN, 1, (meets_the_seal (), faulted = true),
          "offline clear -> none");
  expect (DRAIN, 1, (meets_the_seal (), failing = TL_LOGS_OFFLINE),
          "offline -> refused");
  expect (RESTORE, 1, meets_the_seal (),
          "offline confirm unmark enlist online forget -> none");
  expect (RESTORE, 1, (meets_the_seal (), failing = TL_LOGS_OFFLINE),
          "offline -> refused");
  expect (RESTORE, 1, (is_drained (), logs->place = TL_PLACE_BLANK),
          "offline confirm unmark add remove -> none");
}
END_TEST

static void
fails (enum tl_log_place place, bool empty)
{
  *logs = (struct tl_pool_log){
      .state = TL_LOG_FAILED, .place = place, .empty = empty};
}

START_TEST (failed_in_write_back)
{
  expect (RESTORE, 1, fails (TL_PLACE_LABELLED, false), "reopen -> none");
  expect (RESTORE, 1, (fails (TL_PLACE_LABELLED, true), faulted = true),
          "note offline clear enlist online forget -> none");
  expect (RESTORE, 1, fails (TL_PLACE_BLANK, true),
          "note offline add remove -> none");
  expect (RESTORE, 1, fails (TL_PLACE_BLANK, false), "-> log-fails");
  expect (RESTORE, 1,
          (fails (TL_PLACE_UNKNOWN, false), l.device = l.readable = false),
          "-> log-fails");
  expect (DRAIN, 1, fails (TL_PLACE_LABELLED, false),
          "reopen note offline offline confirm mark -> none");
  expect (DRAIN, 1, fails (TL_PLACE_BLANK, true),
          "note offline confirm mark -> none");
  expect (DRAIN, 1, fails (TL_PLACE_BLANK, false), "-> log-fails");
}
END_TEST

/* The counts are of all, the open and the offline logs. */
START_TEST (unused)
{
  ck_assert (!tl_logs_are_unused (1, 1, 0, TL_MARK_NONE));
  ck_assert (!tl_logs_are_unused (2, 1, 1, TL_MARK_NONE));
  ck_assert (!tl_logs_are_unused (1, 0, 1, TL_MARK_DRAINED));
  ck_assert (!tl_logs_are_unused (0, 0, 0, TL_MARK_NONE));
  ck_assert (tl_logs_are_unused (1, 0, 1, TL_MARK_NONE));
  ck_assert (tl_logs_are_unused (1, 0, 1, TL_MARK_LOST));
  ck_assert (tl_logs_are_unused (2, 1, 0, TL_MARK_NONE));
  ck_assert (tl_logs_are_unused (1, 0, 0, TL_MARK_DRAINED));
}
END_TEST

START_TEST (pause_and_discard)
{
  expect (PAUSE, 3, logs[2].state = TL_LOG_FAILED, "offline1 offline -> none");
  expect (PAUSE, 2, node.suspended = true, "offline1 sync -> log-fails");
  expect (DISCARD, 2, (logs->state = TL_LOG_FAILED, l.readable = false),
          "note offline -> none");
}
END_TEST

static void
was_dropped (void)
{
  node.mark.kind = TL_MARK_LOST;
  logs->noted = l.device = false;
  fails_to_open ();
}

/* The attempt that imported the pool has not taken its log offline. */
START_TEST (after_a_loss)
{
  expect (RESTORE, 1, was_dropped (),
          "note offline attach confirm unmark add remove -> none");
  expect (DRAIN, 1, was_dropped (), "note offline attach confirm mark -> none");
  expect (DRAIN, 1, (was_dropped (), l.pool_away = true),
          "note offline -> pool-away");
}
END_TEST

UNIT_MAIN ("write_through_logs", drain, stay_drained, restore, renew,
           by_hand_while_drained, failed_in_write_back, unused,
           pause_and_discard, after_a_loss)
