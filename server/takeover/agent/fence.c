/* The steps of the fence: F1 to F7 of twinlog-agent(7). */
#include "agent/agent.h"
#include "lib/cleanup.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define POWER_LIMIT 300000 /* milliseconds for the command of takeover= */

enum tl_result
fence_scan (struct agent *a, unsigned p)
{
  /* The other machine may have added or grown a disk a moment ago, and no label
   * that this one sees need tell.
   */
  bool refresh = a->pool_facts[p].place == TL_POOL_AWAY && !a->options.dry_run;
  /* Z6 needs the state in the labels, which a survey does not pass on. */
  bool scans =
      !a->pools[p].fresh ||
      tl_takeover_cannot_replay (a->facts.host.zfs, a->facts.memory.peer_zfs);

  for (bool first = true; scans; first = false) {
    AUTO (scan_clear) struct scan scan = {0};
    bool complete;

    machine_scan (refresh, SCAN_LIMIT, &scan);
    complete = pool_take_disks (a, p, &scan);
    scans = first && refresh &&
            (machine_refresh_sizes (&a->pools[p].is, SCAN_LIMIT) ||
             (!complete && a->beside_survey));
  }
  a->pools[p].fresh = false;
  return TL_RESULT_DONE;
}

/* Is the arbiter's record the view that the node has now? */
static bool
is_own_view (struct agent *a, const struct tl_uuid *uuid,
             const struct tl_view *view)
{
  node_look (a);
  return a->facts.node.role == TL_PRIMARY &&
         a->facts.node.view == view->number && a->node.view_id == view->id &&
         memcmp (&a->node.uuid, uuid, sizeof *uuid) == 0;
}

/* F2. */
enum tl_result
fence_confirm (struct agent *a)
{
  enum tl_result result = TL_RESULT_DONE;
  struct tl_uuid uuid = {0};
  struct tl_view view;
  char why[1024];

  if (!announce (a, "asking the arbiter to confirm this node"))
    return result;
  if (!machine_read_arbiter (&uuid, &view, why))
    result = fail (a, TL_FAILED, "%s", why);
  else if (!is_own_view (a, &uuid, &view))
    result = fail (a, TL_FAILED, "the arbiter has another view than this node");
  /* A fence by reservations starts over, and the attempt continues. */
  if (result != TL_RESULT_DONE && a->facts.fence == TL_FENCE_RESERVATION)
    tl_log (TL_WARNING, "%s", a->failure);
  return result;
}

/* --fence has no time limit: no other step is safe until it exits. */
enum tl_result
fence_power_off (struct agent *a)
{
  const char *command = a->options.fence;
  int status;

  if (!command && a->node.config)
    command = a->node.config->fence_command;
  if (!command)
    return fail (a, TL_FAILED,
                 "the node runs with takeover=COMMAND, but its file lacks that "
                 "command, or a comment may cut it short: see twinlog check, "
                 "or run twinlog failover --fence");
  /* The command of takeover= may contain a password. */
  if (!announce_as (TL_WARNING, a, "fencing the other machine: %s",
                    a->options.fence ? command : "the command of takeover="))
    return TL_RESULT_DONE;
  status = machine_power_off (command, a->options.fence ? 0 : POWER_LIMIT);
  if (status != 0)
    return fail (a, TL_FAILED,
                 "fencing failed with exit status %d, and no pool was imported "
                 "after it; correct that, and run this again",
                 status);
  return TL_RESULT_DONE;
}

void
fence_name_gaps (const struct agent *a, unsigned p)
{
  const struct labelled *pool = &a->pools[p].is;

  for (unsigned i = 0; i < pool->n && !a->options.dry_run; i++) {
    const struct disk *disk = &pool->disks[i];

    if (pool->leaves[i].in_fence || pool->leaves[i].distributed)
      continue;
    if (pool->leaves[i].found)
      tl_log (TL_WARNING, "%s is outside the fence of pool %s", disk->whole,
              pool->name);
    else
      tl_log (TL_WARNING,
              "the missing disk %" PRIu64 " is outside the fence of pool %s",
              disk->guid, pool->name);
  }
}

/* One line, however many disks have the weakness. */
static void
name_weak_disks (const struct labelled *pool, enum reservation_command command,
                 const bool *done)
{
  bool preempts = command == RESERVATION_PREEMPT;
  const struct disk *first = NULL;
  unsigned n = 0;

  for (unsigned i = 0; i < pool->n; i++)
    if (done[i] && (preempts ? pool->disks[i].no_abort
                             : command == RESERVATION_REGISTER &&
                                   pool->disks[i].no_aptpl)) {
      first = first ?: &pool->disks[i];
      n++;
    }
  if (first)
    tl_log (TL_NOTICE, "  %u of them, such as %s, %s", n, first->whole,
            preempts ? "lack PREEMPT AND ABORT: a write that is stuck there "
                       "can outlast the fence"
                     : "lack APTPL: the reservation does not survive a loss of "
                       "their power");
}

/* A planned move removes the peer's key too. */
static enum tl_level
level_of (const struct agent *a, enum tl_step step)
{
  const struct tl_node_facts *node = &a->facts.node;
  bool planned = node->handed_over || node->connected || node->peer_stopped;

  return step == TL_STEP_PREEMPT && !planned ? TL_WARNING : TL_INFO;
}

bool
fence_disks (struct agent *a, struct tl_decision decision)
{
  static const struct {
    enum reservation_command command;
    const char *doing;
  } steps[TL_STEPS] = {
      [TL_STEP_READ_KEYS] = {RESERVATION_READ, NULL},
      [TL_STEP_REGISTER] = {RESERVATION_REGISTER, "fencing: registering on"},
      [TL_STEP_PREEMPT] = {RESERVATION_PREEMPT,
                           "fencing: removing the peer's key from"},
      [TL_STEP_RESERVE] = {RESERVATION_RESERVE, "fencing: reserving"},
      [TL_STEP_HOLD] = {RESERVATION_REGISTER,
                        "the peer has admitted it: registering on"},
      [TL_STEP_EVICT] = {RESERVATION_EVICT,
                         "the peer needs no key: removing it from"},
      [TL_STEP_GIVE_BACK] = {RESERVATION_REGISTER,
                             "this machine has no pool: registering on"},
      [TL_STEP_RELEASE] = {RESERVATION_CLEAR,
                           "this machine has no pool: releasing"},
  };
  const char *doing = steps[decision.step].doing;
  struct labelled *pool = &a->pools[decision.pool].is;
  AUTO_FREE enum tl_result *results = allocate (pool->n, sizeof *results);
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);
  bool watches = a->facts.task.goal == TL_GOAL_WATCH, all = true;
  int64_t limit = DISK_LIMIT;
  unsigned n = 0;

  /* The watcher must report in time.  A change may have to wait for udev. */
  if (watches && !a->disks_silent)
    limit = doing ? DISK_LIMIT * 2 / 3 : DISK_LIMIT / 3;
  for (unsigned i = 0; i < pool->n; i++) {
    use[i] = tl_takeover_uses (&a->facts, decision, &pool->leaves[i]);
    n += use[i];
  }
  if (decision.step == TL_STEP_REGISTER)
    keys_look_at_admission (a, false);
  if (decision.step == TL_STEP_REGISTER && !a->options.dry_run)
    release_forget (pool->guid);
  if (!doing || announce_as (level_of (a, decision.step), a,
                             "%s %u of the %u disks of pool %s", doing, n,
                             pool->n, pool->name))
    machine_reserve (steps[decision.step].command, a->keys, pool, use, true,
                     limit, results);
  for (unsigned i = 0; i < pool->n; i++) {
    if (!use[i] || results[i] == TL_RESULT_DONE)
      continue;
    all = use[i] = false;
    if (doing || !watches)
      tl_log (TL_WARNING, "  %s: %s", pool->disks[i].whole, pool->disks[i].why);
  }
  if (decision.step != TL_STEP_GIVE_BACK)
    name_weak_disks (pool, steps[decision.step].command, use);
  tl_takeover_done (&a->facts, decision, TL_RESULT_DONE, results);
  return all;
}
