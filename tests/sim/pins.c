/* The oracle of rules K1 to K4 of twinlog-views(7).  It judges each update by
 * what the disk holds and by who is at the other end of each connection.  It
 * never asks the core for its pin, and does not call tl_pin_admits.
 */
#include "sim.h"

#include <string.h>

#define REFUSAL_LASTS (10000 * MS)

bool
pins_entitle (const struct sim *sim, const struct node *node,
              const struct tl_proof *proof)
{
  const struct tl_pin *known = &sim->keys.of[node->index].known;

  if (proof->key)
    return !known->key[0] || strcmp (known->key, proof->key) == 0;
  return !proof->plain || known->plain;
}

bool
pins_storing (const struct sim *sim, const struct node *node)
{
  return node->storing && node->writing.pin.key[0] &&
         !sim->keys.of[node->index].known.key[0];
}

/* Who is at the other end of connection ID?  NULL: it is gone. */
static const struct tl_proof *
proof_of (struct sim *sim, struct node *node, uint32_t id)
{
  struct intruder *intruder = &sim->keys.of[node->index].intruder;
  struct conn *conn;
  unsigned e;

  if (id == intruder->id)
    return &intruder->proof;
  conn = network_find (sim, node, id, &e);
  return conn ? &conn->ends[e].proof : NULL;
}

static bool
closes (const struct tl_update *update, uint32_t id)
{
  for (unsigned i = 0; i < update->n; i++)
    if (update->actions[i].type == TL_DO_CLOSE && update->actions[i].conn == id)
      return true;
  return false;
}

static void
check_sent (struct sim *sim, struct node *node, const struct tl_action *action)
{
  const struct tl_proof *proof = proof_of (sim, node, action->conn);
  const char *name = tl_frame_name (action->frame.type);

  if (!proof)
    return;
  if (!pins_entitle (sim, node, proof))
    sim_violate (sim, "%s: %s sends %s to a connection without the pinned key",
                 proof->plain ? "K3" : "K1", node->name, name);
  else if (proof->key && action->frame.session != 0 &&
           strcmp (node->durable.pin.key, proof->key) != 0)
    sim_violate (sim,
                 "K2: %s sends %s of a session, and its pin is not durable",
                 node->name, name);
}

/* EVENT is of connection ID, whose other end has PROOF. */
static void
check_heard (struct sim *sim, struct node *node, uint32_t id,
             const struct tl_proof *proof)
{
  const struct tl_update *update = &sim->update;

  if (pins_entitle (sim, node, proof))
    return;
  sim_count (sim, T_INTRUDERS_LATE);
  if (!closes (update, id))
    sim_violate (sim, "K1: %s keeps a connection without the pinned key",
                 node->name);
  for (unsigned i = 0; i < update->n; i++)
    if (update->actions[i].type == TL_DO_APPLY ||
        (update->actions[i].type == TL_DO_LOG &&
         strstr (update->actions[i].text, STRANGE_BYE)))
      sim_violate (sim, "K1: %s acts on a frame without the pinned key",
                   node->name);
}

static bool
is_forgetting (const struct sim *sim, const struct node *node)
{
  for (unsigned i = 0; i < COMMANDS; i++) {
    const struct command *command = &sim->schedule.commands[i];

    if (command->used && command->node == node->index &&
        command->command == TL_CMD_FORGET_PEER)
      return true;
  }
  return false;
}

static void
check_dropped (struct sim *sim, struct node *node, const struct tl_record *next,
               uint64_t now)
{
  uint64_t refused_at = sim->keys.of[node->index].refused_at;

  sim_count (sim, T_PINS_FORGOTTEN);
  if (next->pin.key[0] || !is_forgetting (sim, node))
    sim_violate (sim, "K4: %s drops its pin without forget-peer", node->name);
  else if (tl_view_has (&next->view, node->record.peer) &&
           (!next->peer[0] || !refused_at || now >= refused_at + REFUSAL_LASTS))
    sim_violate (sim, "K4: %s forgets a member, or its key without a refusal",
                 node->name);
}

static void
check_stored (struct sim *sim, struct node *node, const struct tl_event *event)
{
  const struct tl_pin *known = &sim->keys.of[node->index].known;
  const struct tl_record *next = tl_core_pending (node->core);

  if (next->pin.plain != (known->plain && !next->pin.key[0]))
    sim_violate (sim, "K3: %s stores that it %s a plain peer", node->name,
                 next->pin.plain ? "admits" : "refuses");
  if (strcmp (next->pin.key, known->key) == 0)
    return;
  if (known->key[0]) {
    check_dropped (sim, node, next, event->now);
    return;
  }
  sim_count (sim, T_PINS);
  if (event->type != TL_EV_FRAME || event->frame.frame->type != TL_HELLO ||
      !event->frame.proof.key ||
      strcmp (event->frame.proof.key, next->pin.key) != 0)
    sim_violate (sim, "K2: %s pins a key that has not said hello", node->name);
  else if (closes (&sim->update, event->frame.id))
    sim_violate (sim, "K2: %s closes the connection whose key it pins",
                 node->name);
}

static void
check_reply (struct sim *sim, struct node *node, const struct tl_action *action)
{
  if (action->status == TL_DONE && action->token - 1 < COMMANDS &&
      sim->schedule.commands[action->token - 1].command == TL_CMD_FORGET_PEER &&
      sim->keys.of[node->index].known.key[0])
    sim_violate (sim, "K4: %s keeps its pin after forget-peer", node->name);
}

void
pins_check_healed (struct sim *sim)
{
  for (unsigned i = 0; i < NODES && sim->keys.wanted; i++) {
    unsigned key = sim->keys.of[!i].key;
    struct tl_proof proof = {.key = key ? sim->keys.text[key] : NULL,
                             .plain = !key};

    if (sim->keys.of[i].key && !pins_entitle (sim, &sim->nodes[i], &proof))
      sim_violate (sim, "K4: does not heal: %s still refuses its peer's key",
                   sim->nodes[i].name);
  }
}

/* The core has made a step, and none of its actions is carried out yet. */
void
pins_after_step (struct sim *sim, struct node *node,
                 const struct tl_event *event)
{
  struct keyring *ring = &sim->keys.of[node->index];

  if (!sim->keys.wanted)
    return;
  if (event->type == TL_EV_STORED && event->stored.ok)
    ring->known = node->writing.pin;
  else if (event->type == TL_EV_CONNECTED)
    check_heard (sim, node, event->connected.id, &event->connected.proof);
  else if (event->type == TL_EV_FRAME)
    check_heard (sim, node, event->frame.id, &event->frame.proof);
  else if (event->type == TL_EV_REFUSED &&
           !pins_entitle (sim, node,
                          &(struct tl_proof){.key = event->refused.key}))
    ring->refused_at = event->now;
  for (unsigned i = 0; i < sim->update.n; i++) {
    const struct tl_action *action = &sim->update.actions[i];

    if (action->type == TL_DO_SEND) {
      check_sent (sim, node, action);
      if (action->conn == ring->intruder.id)
        ring->intruder.session = action->frame.session;
    } else if (action->type == TL_DO_STORE) {
      check_stored (sim, node, event);
    } else if (action->type == TL_DO_REPLY) {
      check_reply (sim, node, action);
    }
  }
  if (closes (&sim->update, ring->intruder.id))
    ring->intruder.id = 0;
}
