/* A stranger with the peer's name and address, and with another key or none.
 * It connects to a node or takes its call, and goes through the handshake.
 * Time passes after the shell's check, so the pin may change before any step.
 *
 * Before the first pin a node must trust whoever comes first.  The stranger may
 * then get pinned, but it begins no session: no guarantee covers a peer that
 * lies about its data.
 */
#include "sim.h"

#include <string.h>

enum stage { CONNECTS, GREETS, WELCOMES, HANGS_UP };

static void
go_on (struct sim *sim, struct node *node, enum stage stage)
{
  struct rng *rng = &sim->keys.rng;
  uint64_t most = sim->network.delay_max;

  if (rng_percent (rng, 50))
    most += 2 * sim->disk_delay;
  sim_at (sim, sim->now + rng_below (rng, most), K_INTRUDER, node, stage, 0);
}

bool
intruder_tries (struct sim *sim, struct node *node, bool dialled)
{
  struct keys *keys = &sim->keys;
  struct keyring *ring = &keys->of[node->index];
  struct tl_proof proof = {.plain = true};

  if (!ring->key || ring->intruder.busy || sim->schedule.stage != HEAL_NO ||
      !rng_percent (&keys->rng, keys->intrudes * (ring->known.key[0] ? 1 : 3)))
    return false;
  sim_count (sim, T_INTRUDERS);
  if (rng_percent (&keys->rng, 60))
    proof = (struct tl_proof){.key = keys->text[STRANGE_KEY]};
  if (!tl_pin_admits (tl_core_pin (node->core), &proof)) {
    if (proof.key)
      sim_at (sim, sim->now, K_REFUSED, node, STRANGE_KEY,
              rng_percent (&keys->rng, 50));
    return false;
  }
  ring->intruder =
      (struct intruder){.busy = true, .dialled = dialled, .proof = proof};
  go_on (sim, node, CONNECTS);
  return true;
}

static void
say (struct sim *sim, struct node *node, uint8_t type)
{
  const struct intruder *intruder = &sim->keys.of[node->index].intruder;
  struct tl_hello hello = {.version_min = TL_PROTOCOL,
                           .version_max = TL_PROTOCOL,
                           .volume = "slog0",
                           .size = sim->size,
                           .incarnation = 2,
                           .arbiter = node->uses.core.arbiter};
  unsigned char bytes[TL_SMALL_MAX] = STRANGE_BYE;
  struct tl_frame frame = {.type = type,
                           .session = intruder->dialled ? 3 : intruder->session,
                           .payload = sizeof STRANGE_BYE - 1};
  struct tl_event event = {.type = TL_EV_FRAME,
                           .frame = {.id = intruder->id,
                                     .frame = &frame,
                                     .payload = bytes,
                                     .proof = intruder->proof,
                                     .came = sim->now}};

  strcpy (hello.node, node_other (sim, node)->name);
  if (type != TL_BYE)
    frame.payload = (uint32_t)tl_hello_encode (&hello, bytes);
  node_step (sim, node, &event);
}

/* Must NODE refuse a session with the stranger? */
static bool
is_barred (struct sim *sim, struct node *node, const struct tl_proof *proof)
{
  return !pins_entitle (sim, node, proof) ||
         (pins_storing (sim, node) &&
          strcmp (node->writing.pin.key, sim->keys.text[STRANGE_KEY]) != 0);
}

void
intruder_acts (struct sim *sim, struct node *node, uint64_t stage)
{
  struct intruder *intruder = &sim->keys.of[node->index].intruder;
  bool barred = is_barred (sim, node, &intruder->proof);
  struct tl_event event = {.type = TL_EV_CLOSED,
                           .closed = {intruder->id, "connection reset"}};

  TRACE (sim, "fault: a stranger with %s is at %s",
         intruder->proof.key ? "a key" : "no key", node->name);
  intruder->busy = stage == CONNECTS || (stage != HANGS_UP && intruder->id);
  if (intruder->busy)
    go_on (sim, node, stage + 1);
  if (stage == CONNECTS) {
    intruder->id = ++node->next_conn;
    node->dialling &= !intruder->dialled;
    event = (struct tl_event){
        .type = TL_EV_CONNECTED,
        .connected = {intruder->id, intruder->dialled, intruder->proof}};
    node_step (sim, node, &event);
  } else if (!intruder->id) {
    return;
  } else if (stage == HANGS_UP) {
    intruder->id = 0;
    node_step (sim, node, &event);
  } else if (rng_percent (&sim->keys.rng, 20)) {
    say (sim, node, TL_BYE);
  } else if (stage == GREETS && (barred || !intruder->dialled)) {
    say (sim, node, TL_HELLO);
  } else if (barred) {
    say (sim, node, intruder->dialled ? TL_HELLO : TL_WELCOME);
  }
}
