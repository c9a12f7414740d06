/* Carries out the actions of an update, in their order, as the contract in
 * core.h has them.  The counterpart of this in the plugin is
 * server/volume/node/execute.c.
 */
#include "sim.h"

#include <errno.h>
#include <string.h>

static struct op *
op_of (struct tl_request *request)
{
  return (struct op *)request;
}

static void
on_store (struct sim *sim, struct node *node, const struct tl_action *action,
          const struct tl_event *event)
{
  struct op *op = op_of (action->request);

  if (action->type != TL_DO_READ)
    spool_changes (sim, node, action->type == TL_DO_CLEAR);
  switch (action->type) {
  case TL_DO_WRITE:
    tl_store_write (node->store, op->request.offset, op->request.length,
                    op->bytes);
    break;
  case TL_DO_READ:
    tl_store_read (node->store, op->request.offset, op->request.length,
                   op->bytes);
    break;
  case TL_DO_ZERO:
    tl_store_zero (node->store, action->offset, action->length);
    break;
  case TL_DO_APPLY:
    if (event->type != TL_EV_FRAME ||
        event->frame.frame->payload != action->length ||
        action->offset + action->length > sim->size)
      sim_violate (sim, "%s applies %llu+%u, which no frame brought",
                   node->name, (unsigned long long)action->offset,
                   action->length);
    else
      tl_store_write (node->store, action->offset, action->length,
                      event->frame.payload);
    break;
  default:
    tl_store_clear (node->store);
    break;
  }
}

/* resync-rate: BYTES of a chunk are paid for before the next one goes. */
static void
check_pace (struct sim *sim, struct node *node, const struct tl_frame *frame,
            uint64_t now)
{
  uint64_t rate = node->uses.core.resync_rate;

  if (frame->type == TL_SYNC_BEGIN)
    node->paced = 0;
  if (frame->type != TL_SYNC_CHUNK || rate == 0)
    return;
  if (now < node->paced)
    sim_violate (sim, "%s sends a chunk faster than resync-rate allows",
                 node->name);
  if (now > node->paced)
    node->paced = now;
  node->paced += frame->payload * 1000 * MS / rate;
}

static void
send_frame (struct sim *sim, struct node *node, struct tl_action *action,
            const struct tl_event *event)
{
  struct tl_frame *frame = &action->frame;
  const void *payload = NULL;

  switch (action->payload) {
  case TL_PAYLOAD_NONE:
    break;
  case TL_PAYLOAD_REQUEST:
    payload = op_of (action->request)->bytes;
    if (tl_core_peer_is_member (node->core))
      node->lends = op_of (action->request)->lent = action->conn;
    if (frame->payload != action->request->length)
      sim_violate (sim, "%s sends %u of the %u bytes of a write", node->name,
                   frame->payload, action->request->length);
    break;
  case TL_PAYLOAD_STORE:
    if (frame->payload != frame->length || frame->length > sim->size ||
        frame->offset > sim->size - frame->length) {
      sim_violate (sim, "%s sends %u bytes for %llu+%u of its store",
                   node->name, frame->payload,
                   (unsigned long long)frame->offset, frame->length);
      return;
    }
    tl_store_read (node->store, frame->offset, frame->length, sim->scratch[0]);
    payload = sim->scratch[0];
    frame->checksum = tl_payload_checksum (payload, frame->length);
    break;
  case TL_PAYLOAD_SMALL:
    payload = action->small;
    break;
  }
  if (action->payload == TL_PAYLOAD_NONE && frame->payload != 0)
    sim_violate (sim, "%s sends %s with a payload of %u bytes", node->name,
                 tl_frame_name (frame->type), frame->payload);
  if (sim->violated)
    return;
  check_pace (sim, node, frame, event->now);
  if (frame->type == TL_ACK)
    restored_relied (sim, node);
  if (frame->session != 0)
    node->session = frame->session;
  if (frame->type == TL_SPOOL && frame->flags == TL_SPOOL_FAILED)
    sim->spools.of[node->index].has_failed = true;
  if (frame->type == TL_VIEW && (frame->flags & TL_PROPOSE))
    rollback_chosen (sim, node);
  if (frame->type == TL_MIGRATE && payload)
    migrate_proposes (sim, node, payload, frame->payload);
  wire_send (sim, node, action->conn, frame, payload);
  if ((frame->type >= TL_BITMAP && frame->type <= TL_HANDOVER &&
       frame->type != TL_SYNC_CHUNK) ||
      frame->type == TL_WELCOME || frame->type == TL_MIGRATE)
    schedule_notice (sim, node);
}

static void
run_one (struct sim *sim, struct node *node, struct tl_action *action,
         const struct tl_event *event)
{
  if (sim->tracing)
    sim_trace_action (sim, node, action);
  switch (action->type) {
  case TL_DO_WRITE:
  case TL_DO_READ:
  case TL_DO_ZERO:
  case TL_DO_APPLY:
  case TL_DO_CLEAR:
    on_store (sim, node, action, event);
    break;
  case TL_DO_SEND:
    send_frame (sim, node, action, event);
    break;
  case TL_DO_CLOSE:
    if (node->lends == action->conn)
      node->lends = 0;
    network_close (sim, node, action->conn);
    break;
  case TL_DO_DIAL:
    network_dial (sim, node);
    break;
  case TL_DO_STORE:
    disk_store (sim, node);
    break;
  case TL_DO_ASK:
    arbiter_ask (sim, node, action);
    schedule_notice (sim, node);
    break;
  case TL_DO_SPOOL:
    spool_ask (sim, node);
    break;
  case TL_DO_RELOAD:
    reload_applies (sim, node);
    break;
  case TL_DO_ARBITRATE:
    reload_arbitrates (sim, node);
    break;
  case TL_DO_REPLY:
    operators_reply (sim, node, action->token, action->status, action->text);
    break;
  case TL_DO_LOG:
    /* What force may lose is lost aloud. */
    if (strncmp (action->text, "promoted by force", 17) == 0)
      node->forcing = true;
    if (strstr (action->text, " was rolled back to ") && !sim->snapshots.used)
      sim_violate (sim, "%s sees one that was put back: %s", node->name,
                   action->text);
    break;
  }
}

static void
finish (struct sim *sim, struct node *node)
{
  for (struct tl_request *next, *r = sim->update.done; r; r = next) {
    struct op *op = op_of (r);

    next = r->next;
    if (!op->used || op->node != node->index) {
      sim_violate (sim, "%s answers a request that it does not have",
                   node->name);
      return;
    }
    if (r->error != 0 && r->error != EIO && r->error != ESHUTDOWN &&
        !(r->error == EROFS && sim->machines.files)) {
      sim_violate (sim, "%s fails %s with errno %d", node->name,
                   sim_op_text (op), r->error);
      return;
    }
    /* Rule I1: the socket of a real node might still refer to its store. */
    if (op->lent && op->lent == node->lends && !r->landed &&
        r->error != ESHUTDOWN) {
      sim_violate (sim, "%s ends %s, which a connected member still owes",
                   node->name, sim_op_text (op));
      return;
    }
    if (sim->tracing)
      sim_trace_done (sim, node, op);
    clients_done (sim, op);
    if (sim->violated)
      return;
  }
}

void
executor_act (struct sim *sim, struct node *node, const struct tl_event *event,
              unsigned from, unsigned to)
{
  struct tl_update *update = &sim->update;

  if (event->type == TL_EV_CLOSED && event->closed.id == node->lends)
    node->lends = 0;
  for (unsigned i = from; i < to && !sim->violated; i++)
    run_one (sim, node, &update->actions[i], event);
}

void
executor_arm (struct sim *sim, struct node *node)
{
  uint64_t wake = UINT64_MAX;

  if (node->wanted != UINT64_MAX) {
    wake = node->wanted > node->clock ? node->wanted - node->clock : 0;
    if (wake < sim->now)
      wake = sim->now;
  }
  if (wake == node->wake)
    return;
  node->wake = wake;
  node->wake_generation++;

  /* A loop thread is not always there at once: requests may come first. */
  if (wake != UINT64_MAX && rng_percent (&sim->rng, sim->loop_late))
    wake += rng_below (&sim->rng, wake == sim->now ? 500 : sim->loop_late_by);
  if (wake != UINT64_MAX)
    sim_at (sim, wake, K_WAKE, node, node->wake_generation, 0);
}

void
executor_answer (struct sim *sim, struct node *node)
{
  if (sim->violated)
    return;
  finish (sim, node);
  node->wanted = sim->update.wake;
  executor_arm (sim, node);
}

void
executor_run (struct sim *sim, struct node *node, const struct tl_event *event)
{
  if (sim->update.n > TL_ACTIONS) {
    sim_violate (sim, "%s: %u actions in one update", node->name,
                 sim->update.n);
    return;
  }
  executor_act (sim, node, event, 0, sim->update.n);
  executor_answer (sim, node);
}
