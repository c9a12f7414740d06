/* The nodes' keys, and the shell's part in the pin (node/mirror/gate.c and
 * renew.c).  A machine may return without its key; an operator then runs
 * forget-peer.  An old volume begins without keys, and each node gets its key
 * at a restart or a reload.
 *
 * All chance here comes from a generator of its own, so that a seed without
 * keys takes the same course as without this file.
 */
#include "sim.h"

#include <stdio.h>
#include <string.h>

static void
make_key (struct sim *sim, struct node *node)
{
  sim->keys.of[node->index].key = ++sim->keys.last;
  TRACE (sim, "%s: has the key %.8s", node->name,
         sim->keys.text[sim->keys.last]);
}

static void
give_old_record (struct sim *sim, struct node *node)
{
  struct tl_record record = {
      .volume = "slog0", .size = sim->size, .pin.plain = true};

  strcpy (record.node, node->name);
  disk_put_back (node, &record);
  node->has_record = node->has_durable = true;
}

void
keyring_reset (struct sim *sim)
{
  struct keys *keys = &sim->keys;
  struct rng *rng = &keys->rng;

  *keys = (struct keys){.off = keys->off, .last = STRANGE_KEY};
  rng_seed (rng, sim->seed ^ 0x6b657973u);
  keys->wanted = !keys->off && !sim->machines.wanted && rng_percent (rng, 80);
  if (!keys->wanted)
    return;
  keys->old = rng_percent (rng, 30);
  keys->intrudes = rng_percent (rng, 35) ? 15 : 0;
  keys->loses = rng_percent (rng, 25) ? 25 : 0;
  for (unsigned i = 1; i < KEYS; i++)
    snprintf (keys->text[i], sizeof keys->text[i], "key%05u%035u=", i, 0);
  sim_count (sim, T_WITH_KEYS);
  for (unsigned i = 0; i < NODES; i++)
    if (keys->old)
      give_old_record (sim, &sim->nodes[i]);
    else
      make_key (sim, &sim->nodes[i]);
}

void
keyring_start (struct sim *sim, struct node *node)
{
  struct keys *keys = &sim->keys;
  struct keyring *ring = &keys->of[node->index];

  *ring = (struct keyring){.key = ring->key, .known = node->record.pin};
  if (!keys->wanted || node->life == 1 || sim->schedule.stage != HEAL_NO)
    return;
  if (ring->key == 0) {
    if (rng_percent (&keys->rng, 50))
      make_key (sim, node);
  } else if (keys->last < KEYS - 1 - NODES &&
             rng_percent (&keys->rng, node->has_record ? keys->loses : 60)) {
    sim_count (sim, T_KEYS_LOST);
    make_key (sim, node);
  }
}

/* ---- The gate ---- */

static bool
admits_plain (struct sim *sim, struct node *node)
{
  return sim->keys.of[node->index].key == 0 ||
         tl_pin_admits (tl_core_pin (node->core),
                        &(struct tl_proof){.plain = true});
}

bool
keyring_shake (struct sim *sim, struct node *node, struct tl_proof proofs[2])
{
  struct keys *keys = &sim->keys;
  struct node *party[2] = {node, node_other (sim, node)};
  unsigned key[2] = {keys->of[node->index].key, keys->of[!node->index].key};
  bool plain = admits_plain (sim, party[0]) && admits_plain (sim, party[1]);
  bool refuses[2];

  /* A dialler also tries without TLS, after a handshake has failed. */
  if (!key[0] || !key[1] || (plain && rng_percent (&keys->rng, 40))) {
    for (unsigned e = 0; e < 2; e++)
      proofs[e] = (struct tl_proof){.plain = key[e] != 0};
    return plain;
  }
  for (unsigned e = 0; e < 2; e++) {
    proofs[e] = (struct tl_proof){.key = keys->text[key[!e]]};
    refuses[e] = !tl_pin_admits (tl_core_pin (party[e]->core), &proofs[e]);
  }
  if (!refuses[0] && !refuses[1])
    return true;
  for (unsigned e = 0; e < 2; e++)
    sim_at (sim, sim->now + rng_below (&keys->rng, sim->network.delay_max),
            K_REFUSED, party[e], key[!e], refuses[!e]);
  return false;
}

void
keyring_refused (struct sim *sim, struct node *node, uint64_t key, bool by_peer)
{
  struct tl_event event = {
      .type = TL_EV_REFUSED,
      .refused = {.key = sim->keys.text[key], .by_peer = by_peer}};

  node_step (sim, node, &event);
}

/* A secondary replaces a plain connection, and the primary is not told. */
static void
renew (struct sim *sim, struct node *node)
{
  struct network *net = &sim->network;

  if (!sim->keys.of[0].key || !sim->keys.of[1].key ||
      !node_connected (sim, node) || node_primary (sim, node))
    return;
  for (size_t i = net->live; i < net->n; i++) {
    struct conn *conn = net->conns[i];
    unsigned e = conn->ends[0].node != node->index;

    if (conn->ends[e].state != END_OPEN || conn->ends[e].proof.key)
      continue;
    sim_count (sim, T_LINKS_RENEWED);
    TRACE (sim, "%s: renews its connection with keys", node->name);
    conn->lingers = true;
    network_tell (sim, conn, i, e, sim->now);
  }
}

/* ---- Operators ---- */

static void
forget (struct sim *sim, struct node *node)
{
  if (sim->schedule.stage == HEAL_NO && rng_percent (&sim->keys.rng, 20))
    node->disk_bad_until = sim->now + sim->disk_delay;
  operators_send (sim, node, TL_CMD_FORGET_PEER, 0, 0);
}

/* Operators who see a refusal run forget-peer.  Until the faults cease, some do
 * not compare the fingerprints first.
 */
void
keyring_manage (struct sim *sim)
{
  struct keys *keys = &sim->keys;

  for (unsigned i = 0; i < NODES && keys->wanted && !sim->violated; i++) {
    struct node *node = &sim->nodes[i];
    const struct tl_status *status;

    if (!node->alive)
      continue;
    if (!keys->of[!i].key && !admits_plain (sim, node))
      make_key (sim, node_other (sim, node));
    status = node_status (sim, node);
    if (status->key_refusal == TL_KEY_REFUSED_HERE &&
        (strcmp (status->refused_key, keys->text[keys->of[!i].key]) == 0 ||
         (sim->schedule.stage == HEAL_NO && rng_percent (&keys->rng, 50))))
      forget (sim, node);
  }
}

/* Now and then, until the faults cease. */
void
keyring_turn (struct sim *sim)
{
  struct keys *keys = &sim->keys;
  struct node *node = &sim->nodes[rng_below (&keys->rng, NODES)];

  if (!keys->wanted || sim->violated || !node->alive)
    return;
  if (!keys->of[node->index].key && sim->schedule.created &&
      rng_percent (&keys->rng, 40))
    make_key (sim, node);
  if (keys->old)
    renew (sim, node);
  if (rng_percent (&keys->rng, 40))
    keyring_manage (sim);
  intruder_tries (sim, node, false);
}
