/* When the node asks the arbiter.  It asks for each compare-and-swap that the
 * core wants; and to read, when the core compares arbiters, at the start and
 * about once a minute: an arbiter that cannot be read is then known long before
 * it is needed.  The wait is on a thread of libuv's pool.
 */
#include "node/shared.h"

#include <stdio.h>
#include <string.h>

static void
run (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_arbiter *arbiter = &node->arbiter.call;

  if (arbiter->command)
    tl_arbiter_run (arbiter, arbiter->command, node->config.volume,
                    arbiter->limit);
  else {
    arbiter->result = TL_ANSWER_UNKNOWN;
    strcpy (arbiter->reason, "a reload has removed it");
  }
}

/* When to see again whether it can be read: the loop looks every second. */
#define NEXT_TRY 900000 /* microseconds */

/* ... and when, if it could be. */
static uint64_t
next_look (const struct tl_node_config *config)
{
  uint64_t timeout = config->arbiter_timeout;

  return tl_now () + 6 * (timeout && timeout < TL_ARBITER_LIMIT
                              ? timeout
                              : TL_ARBITER_LIMIT);
}

/* Why the answer shows an arbiter that is of no use to this node; or "". */
static const char *
failure (const struct tl_arbiter *arbiter)
{
  const struct tl_ask *ask = &arbiter->asking;

  if (arbiter->result == TL_ANSWER_UNKNOWN)
    return arbiter->reason;
  if (arbiter->result == TL_ANSWER_DONE || ask->create)
    return "";
  if (!arbiter->known)
    return "it has no record of this volume";
  if (!tl_uuid_equal (&arbiter->uuid, &ask->uuid))
    return "its record is of another volume";
  return arbiter->view.number < ask->before.number
             ? "its record is older than the view of this node"
             : "";
}

/* For the status only. */
static void
remember (struct tl_arbiter_work *arbiter)
{
  arbiter->asked = true;
  snprintf (arbiter->failure, sizeof arbiter->failure, "%s",
            failure (&arbiter->call));
}

/* The record was read, and EVENT has it.  No view is agreed by a read. */
static void
tried (struct tl_node *node, struct tl_event *event)
{
  struct tl_arbiter_work *arbiter = &node->arbiter;
  bool fails = arbiter->call.result == TL_ANSWER_UNKNOWN;

  tl_lock (node);
  tl_reload_settle (node);
  if (!arbiter->wanted && !node->over && !arbiter->outdated) {
    char *trouble = node->trouble[TL_AT_ARBITER];
    bool failed = trouble[0];

    trouble[0] = 0;
    if (fails)
      snprintf (trouble, TL_TROUBLE, "arbiter: %s", arbiter->call.reason);
    if (fails && !failed)
      tl_log_add (node, TL_ERROR, "%s", trouble);
    else if (!fails && failed)
      tl_log_add (node, TL_INFO, "the arbiter answers");
    remember (arbiter);
    arbiter->try_at =
        arbiter->failure[0] ? tl_now () + NEXT_TRY : next_look (&node->config);
    tl_step (node, event);
  }
  tl_send_and_unlock (node);
}

static void
after (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;
  struct tl_arbiter_work *arbiter = &node->arbiter;
  struct tl_event event = {.type = TL_EV_READ};

  arbiter->busy = false;
  event.answer.result = arbiter->call.result;
  event.answer.known = arbiter->call.known;
  event.answer.uuid = arbiter->call.uuid;
  event.answer.view = arbiter->call.view;
  event.answer.reason = arbiter->call.reason;
  if (arbiter->call.reading) {
    tried (node, &event);
    tl_turn (node);
    return;
  }
  tl_lock (node);
  tl_reload_settle (node);
  if (!arbiter->outdated) {
    remember (arbiter);
    arbiter->try_at = next_look (&node->config);
  }
  /* While the record is wrong, probes may leave no time for a read. */
  if (arbiter->call.result == TL_ANSWER_LOST)
    tl_step (node, &event);
  event.type = TL_EV_ANSWER;
  tl_step (node, &event);
  tl_send_and_unlock (node);
  tl_turn (node);
}

void
tl_arbiter_turn (struct tl_node *node)
{
  struct tl_arbiter_work *arbiter = &node->arbiter;
  bool start_one = false, wanted;

  tl_lock (node);
  tl_reload_settle (node); /* the core may ask a new one already */
  wanted = arbiter->wanted && !node->over;
  if (arbiter->busy) {
    tl_unlock (node);
    /* What the core asks does not wait for a trial. */
    if ((wanted && arbiter->call.reading) || arbiter->outdated)
      tl_arbiter_kill (&arbiter->call);
    return;
  }
  arbiter->read_due = false;
  if (wanted) {
    arbiter->wanted--;
    arbiter->call.asking = arbiter->ask;
    node->trouble[TL_AT_ARBITER][0] = 0;
    start_one = true;
  } else if (node->config.arbiter && !node->over &&
             (tl_now () >= arbiter->try_at ||
              tl_core_wants_read (node->core))) {
    struct tl_status status;

    /* The record must not be behind the view that was stored before. */
    tl_core_status (node->core, tl_now (), &status);
    arbiter->call.asking = (struct tl_ask){.create = status.view.number == 0,
                                           .uuid = status.uuid,
                                           .before = status.view};
    start_one = true;
  }
  if (start_one)
    tl_core_read_begins (node->core);
  tl_unlock (node);
  if (!start_one)
    return;
  tl_arbiter_aim (&arbiter->call, &node->config);
  arbiter->call.reading = !wanted;
  arbiter->call.known = arbiter->outdated = false;
  arbiter->call.unwanted = false; /* no work runs */
  arbiter->call.reason[0] = 0;
  arbiter->work.data = node;
  arbiter->busy = uv_queue_work (&node->loop, &arbiter->work, run, after) == 0;
}

void
tl_arbiter_forget (struct tl_node *node)
{
  struct tl_arbiter_work *arbiter = &node->arbiter;

  arbiter->outdated = true;
  arbiter->asked = false;
  arbiter->try_at = 0;
  node->trouble[TL_AT_ARBITER][0] = 0;
}
