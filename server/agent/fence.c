/* The steps of the fence: F1 to F7 of twinlog-takeover(7). */
#include "agent/agent.h"
#include "lib/status.h"

#include "state/state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POWER_LIMIT 300000 /* milliseconds for the command of takeover= */

enum tl_result
fence_scan (struct machine *m, unsigned p)
{
  /* The other machine may have added or grown a disk a moment ago, and no label
   * that this one sees need tell.
   */
  bool refresh = m->pool_facts[p].place == TL_POOL_AWAY && !m->options.dry_run;
  bool scans = !m->pools[p].fresh;

  for (bool first = true; scans; first = false) {
    struct scan scan = {0};
    bool complete;

    scan_disks (m->options.search, refresh, SCAN_LIMIT, &scan);
    complete = pool_take_disks (m, p, &scan);
    scan_clear (&scan);
    scans = first && refresh &&
            (pool_refresh_sizes (m, p, SCAN_LIMIT) ||
             (!complete && m->beside_survey));
  }
  m->pools[p].fresh = false;
  return TL_RESULT_DONE;
}

/* Is RECORD the view that the node has now? */
static bool
is_own_view (struct machine *m, const char *record)
{
  struct tl_view view;
  struct tl_uuid uuid;
  char id[17], text[37];

  if (tl_view_parse (record, &uuid, &view) == -1)
    return false;
  node_look (m);
  tl_uuid_format (&uuid, text);
  snprintf (id, sizeof id, "%016" PRIx64, view.id);
  return m->facts.node.role == TL_PRIMARY &&
         m->facts.node.view == view.number &&
         strcmp (command_word (m->status, "uuid"), text) == 0 &&
         strcmp (command_word (json_object_get (m->status, "view"), "id"),
                 id) == 0;
}

struct run
fence_ask_arbiter (const struct tl_node_config *config, const struct ucred *who,
                   const char *verb, const char *option, int64_t limit)
{
  char script[IN_FORCE_VALUE + 16], node[128];
  struct run run = {.argv = (const char *[]){"sh", "-c", script, "sh", verb,
                                             config->volume, option, NULL},
                    .limit = limit,
                    .stderr_apart = true,
                    .user = who->uid,
                    .group = who->gid,
                    .env = node};

  snprintf (script, sizeof script, "exec %s \"$@\"", config->arbiter);
  snprintf (node, sizeof node, "TWINLOG_NODE=%s", config->node);
  run_one (&run);
  run.argv = NULL;
  run.env = NULL;
  return run;
}

/* F2. */
enum tl_result
fence_confirm (struct machine *m)
{
  enum tl_result result = TL_RESULT_DONE;
  struct ucred who;
  struct run run;

  if (!announce (m, "asking the arbiter to confirm this node"))
    return result;
  if (!m->config || !m->config->arbiter)
    result = fail (m, TL_FAILED,
                   "the node's file lacks the arbiter with which the node "
                   "runs: restore that line");
  else if (!in_force_node_user (m->config->control, &who))
    result = fail (m, TL_FAILED,
                   "the node does not answer, so the arbiter was not asked");
  else {
    run = fence_ask_arbiter (m->config, &who, "read", NULL, PATIENCE);
    if (run.status != 0)
      result = fail (m, TL_FAILED, "the arbiter does not answer%s%.*s",
                     run.errors[0] ? ": " : "", (int)strcspn (run.errors, "\n"),
                     run.errors);
    else if (!is_own_view (m, run.output))
      result =
          fail (m, TL_FAILED, "the arbiter has another view than this node");
    run_clear (&run);
  }
  /* A fence by reservations starts over, and the attempt continues. */
  if (result != TL_RESULT_DONE && m->facts.fence == TL_FENCE_RESERVATION)
    inform ("%s", m->failure);
  return result;
}

/* --fence has no time limit: no other step is safe until it exits. */
enum tl_result
fence_power_off (struct machine *m)
{
  const char *command = m->options.fence;
  struct run run = {.limit = command ? 0 : POWER_LIMIT};

  if (!command && m->config)
    command = m->config->fence_command;
  if (!command)
    return fail (m, TL_FAILED,
                 "the node runs with takeover=COMMAND, but its file lacks that "
                 "command: restore the line, or run twinlog failover --fence");
  /* The command of takeover= may contain a password. */
  if (!announce (m, "fencing the other machine: %s",
                 m->options.fence ? command : "the command of takeover="))
    return TL_RESULT_DONE;
  run.argv = (const char *[]){"sh", "-c", command, NULL};
  run_aloud (&run);
  run_clear (&run);
  if (run.status != 0)
    return fail (m, TL_FAILED,
                 "fencing failed with exit status %d, and no pool was imported "
                 "after it; correct that, and run this again",
                 run.status);
  return TL_RESULT_DONE;
}

void
fence_name_gaps (const struct machine *m, unsigned p)
{
  const struct labelled *pool = &m->pools[p].is;

  for (unsigned i = 0; i < pool->n && !m->options.dry_run; i++) {
    const struct disk *disk = &pool->disks[i];

    if (pool->leaves[i].in_fence || pool->leaves[i].distributed)
      continue;
    if (pool->leaves[i].found)
      inform ("%s is outside the fence of pool %s", disk->whole, pool->name);
    else
      inform ("the missing disk %" PRIu64 " is outside the fence of pool %s",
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
    inform ("  %u of them, such as %s, %s", n, first->whole,
            preempts ? "lack PREEMPT AND ABORT: a write that is stuck there "
                       "can outlast the fence"
                     : "lack APTPL: the reservation does not survive a loss of "
                       "their power");
}

bool
fence_disks (struct machine *m, struct tl_decision decision)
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
  struct labelled *pool = &m->pools[decision.pool].is;
  enum tl_result *results = allocate (pool->n, sizeof *results);
  bool *use = allocate (pool->n, sizeof *use);
  bool watches = m->facts.goal == TL_GOAL_WATCH, all = true;
  int64_t limit = DISK_LIMIT;
  unsigned n = 0;

  /* The watcher must report in time.  A change may have to wait for udev. */
  if (watches && !m->disks_silent)
    limit = doing ? DISK_LIMIT * 2 / 3 : DISK_LIMIT / 3;
  for (unsigned i = 0; i < pool->n; i++) {
    use[i] = tl_takeover_uses (&m->facts, decision, &pool->leaves[i]);
    n += use[i];
  }
  if (decision.step == TL_STEP_REGISTER)
    keys_look_at_admission (m, false);
  if (decision.step == TL_STEP_REGISTER && !m->options.dry_run)
    release_forget (m, pool->guid);
  if (doing ? announce (m, "%s %u of the %u disks of pool %s", doing, n,
                        pool->n, pool->name)
            : true)
    reservation_hurry (steps[decision.step].command, m->keys, pool, use, limit,
                       results);
  for (unsigned i = 0; i < pool->n; i++) {
    if (!use[i] || results[i] == TL_RESULT_DONE)
      continue;
    all = use[i] = false;
    if (doing || !watches)
      inform ("  %s: %s", pool->disks[i].whole, pool->disks[i].why);
  }
  if (decision.step != TL_STEP_GIVE_BACK)
    name_weak_disks (pool, steps[decision.step].command, use);
  tl_takeover_done (&m->facts, decision, TL_RESULT_DONE, results);
  free (results);
  free (use);
  return all;
}
