/* The way through the gate: wait for the first byte, which tells TLS from a
 * frame; then the steps of the handshake, each off the loop and one at a time,
 * since a stranger chooses how long they compute.
 *
 * What can go wrong: the other side is too slow, or one of too many, or fails
 * to prove itself.  That is counted, and seldom logged; the core is told only
 * of a dial that it asked for.
 */
#include "resources/tcp.h"
#include "node/shared.h"

#include <errno.h>
#include <stdio.h>
#include <sys/epoll.h>

#define PROOF_MS 3000
#define PLAIN_MS 500 /* in which a peer turns a plain connection away */
#define GUESTS 16    /* accepted connections that wait here, at most */

/* Handshakes that fail: 20 at once, then 20 a second.  Microseconds. */
#define HANDSHAKE_COSTS 50000
#define CREDIT 1000000

int
tl_gate_own_key (const char *state, struct tl_keys **keys, char *error,
                 size_t error_size)
{
  int r = tl_own_key_read (keys, state, error, error_size);

  return r == 1 && tl_own_key_make (keys, state, error, error_size) == -1 ? -1
                                                                          : r;
}

void
tl_gate_use (struct tl_gate *gate, struct tl_keys *keys,
             const struct tl_tls_config *config)
{
  if (config->own && !gate->own)
    gate->own = keys;
  tl_keys_release (gate->keys);
  gate->keys = config->own ? tl_keys_hold (gate->own) : keys;
  gate->strict = config->typed || !config->own;
}

int
tl_gate_open (struct tl_node *node, bool pinned, char *error, size_t error_size)
{
  const struct tl_node_config *config = &node->config;
  struct tl_keys *keys;
  int r =
      config->tls.own
          ? tl_gate_own_key (config->state, &keys, error, error_size)
          : tl_keys_load (&keys, &config->tls, config->node, error, error_size);

  if (r == -1)
    return -1;
  tl_gate_use (&node->gate, keys, &config->tls);
  node->gate.made = r == 1;
  if (node->gate.made && pinned) {
    tl_lock (node);
    tl_log_add (node, TL_WARNING,
                "%s" TL_OWN_KEY_SUFFIX " was missing, so this node has a new "
                "key: run twinlog forget-peer %s on the peer",
                config->state, config->volume);
    tl_unlock (node);
  }
  return 0;
}

void
tl_gate_undo (struct tl_node *node)
{
  if (node->gate.made)
    tl_own_key_remove (node->config.state);
}

bool
tl_gate_admits_plain (const struct tl_node *node)
{
  return !node->gate.keys ||
         (!node->gate.strict &&
          tl_pin_admits (tl_core_pin (node->core),
                         &(struct tl_proof){.plain = true}));
}

static bool
admits_plain (struct tl_node *node)
{
  bool admits;

  tl_lock (node);
  admits = tl_gate_admits_plain (node);
  tl_unlock (node);
  return admits;
}

void
tl_gate_close (struct tl_node *node)
{
  struct tl_gate *gate = &node->gate;

  if (gate->has_thread) {
    sem_post (&gate->go);
    pthread_join (gate->thread, NULL);
    sem_destroy (&gate->go);
  }
  tl_keys_release (gate->keys);
  tl_keys_release (gate->own);
}

/* ---- Turned away ---- */

void
tl_gate_stranger (struct tl_node *node, const struct tl_address *address,
                  bool dialled, const char *reason)
{
  struct tl_strangers *strangers = &node->gate.strangers;
  char text[TL_ADDRESS_TEXT];

  tl_address_format (address, text);
  snprintf (strangers->last, sizeof strangers->last, "%s %s: %s",
            dialled ? "to" : "from", text, reason);
  if (!tl_strangers_note (strangers, address, tl_now ()))
    return;
  tl_lock (node);
  tl_log_add (node, TL_WARNING, "closed a replication connection %s",
              strangers->last);
  tl_unlock (node);
}

static void
refuse (struct tl_conn *conn, const char *reason)
{
  struct tl_node *node = conn->node;

  tl_gate_stranger (node, conn->dialled ? &conn->listed : &conn->from,
                    conn->dialled, reason);
  tl_conn_end (conn);
  node->gate.attempt += conn->dialled;
  if (conn->dialled && !conn->renews) {
    tl_dial_learn (conn);
    /* Always the same words, which the core logs once. */
    tl_dial_failed (node, "the TLS handshake failed");
  }
}

static void
on_late (uv_timer_t *timer)
{
  refuse (timer->data, "it did not authenticate within 3 seconds");
}

/* Of too many the oldest goes, and a silent one before any other. */
static void
make_room (struct tl_node *node)
{
  struct tl_conn *oldest = NULL;
  unsigned n = 0;

  for (struct tl_conn *conn = node->conns; conn; conn = conn->next)
    if (conn->phase == TL_PHASE_PROVING && !conn->dialled) {
      n++;
      if (!oldest || oldest->tls || !conn->tls)
        oldest = conn;
    }
  if (n >= GUESTS)
    refuse (oldest, "too many connections are waiting to authenticate");
}

/* ---- The handshake ---- */

static void
proved (struct tl_conn *conn)
{
  struct tl_gate *gate = &conn->node->gate;
  const struct tl_tls_facts *facts = tl_tls_facts (conn->tls);

  if (facts->keys != gate->keys) {
    refuse (conn, "the keys of this node changed meanwhile");
    return;
  }
  if (conn->dialled)
    gate->attempt = 0;
  else
    gate->spent -= HANDSHAKE_COSTS;
  if (conn->renews || facts->wish == TL_WISH_RENEW)
    tl_renew_proved (conn);
  else
    tl_conn_up (conn);
}

static void
failed (struct tl_conn *conn)
{
  const struct tl_tls_facts *facts = tl_tls_facts (conn->tls);
  struct tl_event event = {
      .type = TL_EV_REFUSED,
      .refused = {.key = facts->proof.key, .by_peer = facts->refused}};

  if (facts->refuses || facts->refused) {
    tl_lock (conn->node);
    tl_step (conn->node, &event);
    tl_send_and_unlock (conn->node);
  }
  refuse (conn, facts->failure);
}

static void *
work (void *opaque)
{
  struct tl_node *node = opaque;
  struct tl_gate *gate = &node->gate;

  for (;;) {
    if (sem_wait (&gate->go) == -1)
      continue;
    if (!gate->working)
      return NULL;
    gate->step = tl_tls_shake (gate->working->tls);
    tl_lock (node);
    gate->worked = true;
    tl_poke (node);
    tl_unlock (node);
  }
}

/* What this node has dialled comes first, then the oldest. */
static void
work_on (struct tl_node *node)
{
  struct tl_gate *gate = &node->gate;
  struct tl_conn *next = NULL;

  for (struct tl_conn *conn = node->conns; conn; conn = conn->next)
    if (conn->phase == TL_PHASE_PROVING && conn->due &&
        !(next && next->dialled))
      next = conn;
  if (gate->working || !next)
    return;
  next->due = false;
  gate->working = next;
  sem_post (&gate->go);
}

void
tl_gate_turn (struct tl_node *node)
{
  struct tl_gate *gate = &node->gate;
  struct tl_conn *conn = gate->working;
  bool worked;

  if (!conn)
    return;
  tl_lock (node);
  worked = gate->worked;
  gate->worked = false;
  tl_unlock (node);
  if (!worked)
    return;
  gate->working = NULL;
  if (conn->phase == TL_PHASE_PROVING) {
    tl_conn_mind (conn, true);
    if (gate->step == TL_TLS_DONE)
      proved (conn);
    else if (gate->step == TL_TLS_FAILED)
      failed (conn);
    else
      tl_conn_watch (conn, gate->step == TL_TLS_READS ? EPOLLIN : EPOLLOUT);
  }
  work_on (node);
}

static bool
begin (struct tl_conn *conn, enum tl_tls_wish wish, unsigned own)
{
  struct tl_gate *gate = &conn->node->gate;
  struct tl_pin pin;

  tl_lock (conn->node);
  pin = *tl_core_pin (conn->node->core);
  tl_unlock (conn->node);
  if (!gate->has_thread && sem_init (&gate->go, 0, 0) == 0 &&
      pthread_create (&gate->thread, NULL, work, conn->node) == 0) {
    pthread_setname_np (gate->thread, "twinlog-gate");
    gate->has_thread = true;
  }
  if (gate->has_thread)
    conn->tls = tl_tls_new (gate->keys, conn->transport.fd, wish, own, &pin);
  if (!conn->tls)
    refuse (conn, "no memory is left for TLS");
  return conn->tls;
}

/* The first byte of an accepted one.  Does a handshake begin? */
static bool
hear (struct tl_conn *conn)
{
  struct tl_gate *gate = &conn->node->gate;
  unsigned char first;
  ssize_t n = recv (conn->transport.fd, &first, 1, MSG_PEEK | MSG_DONTWAIT);
  uint64_t now = tl_now ();

  if (n == -1 && errno == EAGAIN)
    return false;
  if (n != 1)
    refuse (conn, "it disconnected without sending data");
  else if (first != TL_TLS_FIRST && !admits_plain (conn->node))
    refuse (conn, "it does not use TLS; " TL_TLS_LACKS);
  else if (first != TL_TLS_FIRST || !gate->keys)
    tl_conn_up (conn);
  else if (gate->spent >= now + CREDIT)
    refuse (conn, "too many TLS handshakes have failed just now");
  else {
    gate->spent = (gate->spent > now ? gate->spent : now) + HANDSHAKE_COSTS;
    return begin (conn, TL_WISH_NONE, 0);
  }
  return false;
}

/* A plain connection beside the session's has no proof but that the peer has
 * accepted it, and has not closed it again.
 */
static void
on_kept (uv_timer_t *timer)
{
  struct tl_conn *conn = timer->data;
  struct tl_address peer = {.length = sizeof peer.storage};

  if (getpeername (conn->transport.fd, (struct sockaddr *)&peer.storage,
                   &peer.length) == 0 &&
      !conn->node->gate.keys)
    tl_renew_proved (conn);
  else
    tl_conn_end (conn);
}

void
tl_gate_ready (struct tl_conn *conn)
{
  if (conn->renews && !conn->tls) {
    tl_conn_end (conn); /* turned away */
    return;
  }
  if (!conn->tls && !hear (conn))
    return;
  tl_conn_mind (conn, false);
  conn->due = true;
  work_on (conn->node);
}

void
tl_gate_enter (struct tl_conn *conn)
{
  struct tl_gate *gate = &conn->node->gate;
  unsigned keys = gate->keys ? tl_keys_own (gate->keys) : 0;
  bool plain = !conn->renews && admits_plain (conn->node);
  /* Each key in turn, and then none, if the peer may still lack one. */
  unsigned own = keys && conn->dialled ? gate->attempt % (keys + plain) : 0;

  if (conn->renews && !keys) {
    conn->phase = TL_PHASE_PROVING;
    uv_timer_start (&conn->timer, on_kept, PLAIN_MS, 0);
    tl_conn_watch (conn, EPOLLIN);
    return;
  }
  if (own == keys) {
    gate->attempt = 0;
    tl_conn_up (conn);
    return;
  }
  if (!conn->dialled)
    make_room (conn->node);
  conn->phase = TL_PHASE_PROVING;
  conn->began = tl_now ();
  tl_tcp_no_delay (conn->transport.fd);
  uv_timer_start (&conn->timer, on_late, PROOF_MS, 0);
  tl_conn_watch (conn, conn->dialled ? EPOLLOUT : EPOLLIN);
  if (conn->dialled)
    begin (conn, conn->renews ? conn->renews : TL_WISH_TALK, own);
}
