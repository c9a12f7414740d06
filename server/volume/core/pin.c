/* The peer's key is pinned at the first hello that fits the volume.  That hello
 * waits for the state file, and its connection stays open: a primary that saw
 * it end would continue without its secondary.
 */
#include "internal.h"

#include <stdio.h>

/* A node that is refused tries again every second. */
#define REFUSAL_LASTS (10 * SECOND)

bool
tl_fingerprint_valid (const char *text)
{
  static const char base64[] =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

  return strspn (text, base64) == TL_FINGERPRINT_SIZE - 2 &&
         strcmp (text + TL_FINGERPRINT_SIZE - 2, "=") == 0;
}

bool
tl_pin_admits (const struct tl_pin *pin, const struct tl_proof *proof)
{
  if (proof->plain)
    return pin->plain;
  return proof->key == NULL || pin->key[0] == '\0' ||
         strcmp (pin->key, proof->key) == 0;
}

const struct tl_pin *
tl_core_pin (const struct tl_core *c)
{
  return &c->record.pin;
}

/* ---- Storing it ---- */

bool
is_pinning (const struct tl_core *c)
{
  return c->agree.stage != STAGE_IDLE && c->agree.kind == KIND_PIN;
}

/* Is anything under way but a pin, which concerns no view and no role? */
bool
is_agreeing (const struct tl_core *c)
{
  return c->agree.stage != STAGE_IDLE && !is_pinning (c);
}

/* KEY is empty for configured keys, and to forget the pin. */
void
pin_store (struct tl_core *c, const char *key)
{
  agree_idle (c);
  c->agree.kind = KIND_PIN;
  c->agree.stage = STAGE_STORE_VIEW;
  c->pending = c->record;
  c->pending.pin = (struct tl_pin){0};
  snprintf (c->pending.pin.key, sizeof c->pending.pin.key, "%s", key);
  c->pin.n_held = 0;
  agree_store (c);
}

/* K2: must GREETING, whose sender has PROOF, wait for the state file? */
bool
pin_holds (struct tl_core *c, const struct greeting *greeting,
           const struct tl_proof *proof)
{
  const struct tl_pin *pin = &c->record.pin;
  const char *key = proof->key ?: "";
  /* K3: to remove configured keys later must not let a plain peer in. */
  bool changes = proof->key != NULL ? pin->key[0] == '\0'
                                    : proof->node != NULL && pin->plain;

  if (!is_pinning (c) && !changes)
    return false;
  if (!is_pinning (c))
    pin_store (c, key);
  if (!changes || strcmp (key, c->pending.pin.key) != 0)
    conn_refuse (c, TL_WARNING, greeting->conn, "another key is being pinned");
  else if (c->pin.n_held == 0 ||
           (c->pin.n_held == 1 && c->pin.held[0].conn != greeting->conn))
    c->pin.held[c->pin.n_held++] = *greeting;
  return true;
}

void
pin_stored (struct tl_core *c)
{
  const char *key = c->record.pin.key;
  const struct tl_proof proof = {.key = key[0] != '\0' ? key : NULL};

  c->pin.refusal = TL_KEY_ACCEPTED;
  if (c->pin.n_held == 0) {
    say (c, "the peer's key is forgotten: the next key is pinned");
    reply (c, WAIT_AGREED, TL_DONE, "node %s may connect with a new key",
           c->record.peer);
    return;
  }
  if (proof.key != NULL)
    say (c, "pinned the peer's key %s", key);
  /* K1, K3: whoever is still connected has not shown this key. */
  session_close (c, TL_NOTICE, false,
                 "the connection is older than the pinned key");
  for (unsigned i = 0; i < c->pin.n_held; i++)
    if (awaits_hello (c, c->pin.held[i].conn))
      hello_take (c, &c->pin.held[i], &proof);
}

/* The pin may be durable all the same.  Its owner has got nothing, and the next
 * pin replaces it.
 */
void
pin_not_stored (struct tl_core *c)
{
  agree_idle (c);
  for (unsigned i = 0; i < c->pin.n_held; i++)
    if (awaits_hello (c, c->pin.held[i].conn))
      conn_refuse (c, TL_WARNING, c->pin.held[i].conn,
                   text (c, "node %s cannot write its state file", c->node));
  next_told (c);
}

/* ---- Another key ---- */

enum tl_key_refusal
pin_refusal (const struct tl_core *c, uint64_t now)
{
  return now < c->pin.refused_at + REFUSAL_LASTS ? c->pin.refusal
                                                 : TL_KEY_ACCEPTED;
}

/* One end has refused a connection whose other end holds KEY. */
void
pin_refused (struct tl_core *c, const char *key, bool by_peer)
{
  bool admits = tl_pin_admits (&c->record.pin, &(struct tl_proof){.key = key});
  enum tl_key_refusal refusal =
      admits ? TL_KEY_REFUSED_THERE : TL_KEY_REFUSED_HERE;

  if (admits && !by_peer)
    return;
  if (pin_refusal (c, c->now) != refusal)
    changed (c);
  c->pin.refusal = refusal;
  c->pin.refused_at = c->now;
  snprintf (c->pin.refused, sizeof c->pin.refused, "%s", admits ? "" : key);
  /* The log has each text once, so these name no key. */
  if (c->phase == PHASE_NONE)
    disconnected (
        c, TL_WARNING,
        text (c,
              admits ? "the peer has pinned another key than this node's: run "
                       "twinlog forget-peer %s there"
                     : "the other end does not have the pinned key: if the "
                       "peer has a new key, run twinlog forget-peer %s here",
              c->volume),
        false);
}

void
pin_status (const struct tl_core *c, uint64_t now, struct tl_status *s)
{
  s->pin = c->record.pin;
  s->key_refusal = pin_refusal (c, now);
  if (s->key_refusal == TL_KEY_REFUSED_HERE)
    memcpy (s->refused_key, c->pin.refused, sizeof s->refused_key);
}
