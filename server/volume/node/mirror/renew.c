/* New keys or addresses for a pair that runs.  A primary that loses its
 * connection may go on alone at once, so the new one is made first, and by the
 * secondary.  Once both have proved themselves on it, the secondary tells its
 * core that the old one has ended, and says hello.  The old socket stays open
 * meanwhile: the primary sees only a partner that connects anew, and keeps it
 * as a member.
 *
 * To the cores that is a link that one side has lost; no rule knows of it.  A
 * primary with new keys asks the secondary to begin.
 */
#include "node/shared.h"

/* Microseconds.  The core takes a hello in a younger session for one that has
 * crossed its own.
 */
#define SETTLED 3000000
#define AGAIN 3500000 /* the last try has ended by then */

/* The connection of the session, if it may be replaced now; and the STATUS. */
static struct tl_conn *
settled (struct tl_node *node, struct tl_status *status)
{
  uint64_t now = tl_now ();
  struct tl_conn *conn;

  tl_lock (node);
  conn = tl_conn_session (node);
  tl_core_status (node->core, now, status);
  tl_unlock (node);
  return conn && now >= conn->began + SETTLED && !node->dial.under_way &&
                 status->link == TL_LINK_CONNECTED && !status->verify_active
             ? conn
             : NULL;
}

void
tl_renew_proved (struct tl_conn *conn)
{
  struct tl_node *node = conn->node;
  struct tl_status status;
  struct tl_conn *old = settled (node, &status);

  if (old && status.role != TL_PRIMARY && conn->renews == TL_WISH_TALK) {
    node->gate.renewed = tl_now ();
    tl_conn_replace (old, conn,
                     old->moved ? "it moves to the new address"
                                : "it is renewed with the present keys");
    return;
  }
  if (old && status.role != TL_PRIMARY && !conn->dialled)
    node->gate.asked = old->id;
  tl_conn_end (conn);
}

bool
tl_renew_under_way (const struct tl_node *node)
{
  return node->gate.renewed && tl_now () < node->gate.renewed + SETTLED &&
         !tl_conn_session (node);
}

static void
look_at_expiry (struct tl_node *node)
{
  char text[TL_TROUBLE];

  if (tl_keys_validity (node->gate.keys, time (NULL), text, sizeof text) ==
      TL_KEYS_VALID)
    tl_trouble_over (node, TL_AT_EXPIRY, "no certificate needs attention");
  else
    tl_trouble (node, TL_AT_EXPIRY, "%s, then run twinlog reload", text);
}

static void
look_at_addresses (struct tl_node *node, const struct tl_conn *session)
{
  if (session && session->moved)
    tl_trouble (node, TL_AT_MOVED,
                "the connection keeps its earlier addresses until both nodes "
                "have only the new ones: run twinlog reload on the peer");
  else
    tl_trouble_over (node, TL_AT_MOVED, "no connection has earlier addresses");
}

/* Does listen= have the address of this node's end of CONN? */
static bool
is_listened_at (const struct tl_node *node, const struct tl_conn *conn)
{
  struct tl_address own = {.length = sizeof own.storage};

  for (unsigned i = 0; i < node->listen.n; i++)
    if (tl_address_wildcard (&node->listen.at[i]))
      return true;
  return getsockname (conn->transport.fd, (struct sockaddr *)&own.storage,
                      &own.length) == -1 ||
         tl_addresses_find (&node->listen, &own) != -1;
}

void
tl_renew_addresses (struct tl_node *node, const struct tl_addresses *peer)
{
  if (peer) {
    node->peer = *peer; /* those that have joined are forgotten */
    node->n_given = peer->n;
  }
  node->dial.first = node->dial.besides = 0;
  for (struct tl_conn *conn = node->conns; conn; conn = conn->next) {
    int i = tl_addresses_find (&node->peer, &conn->listed);

    conn->moved = i == -1 || !is_listened_at (node, conn);
    conn->peer = i == -1 ? 0 : (unsigned)i;
    if (i != -1)
      conn->listed = node->peer.at[i];
  }
}

void
tl_renew_look (struct tl_node *node)
{
  struct tl_gate *gate = &node->gate;
  struct tl_status status;
  struct tl_conn *conn;
  bool stale;

  look_at_expiry (node);
  tl_lock (node);
  conn = tl_conn_session (node);
  tl_unlock (node);
  look_at_addresses (node, conn);
  stale = conn && gate->keys &&
          !(conn->tls && tl_tls_facts (conn->tls)->keys == gate->keys);
  if (stale)
    tl_trouble (node, TL_AT_KEYS, "the connection %s",
                conn->tls
                    ? "keeps its earlier keys until the peer accepts this "
                      "node's keys: run twinlog reload there"
                    : "stays unencrypted until the peer uses TLS: finish "
                      "its upgrade, or run twinlog reload there");
  else
    tl_trouble_over (node, TL_AT_KEYS, "no connection has earlier keys");
  if (!conn || !(stale || conn->moved || gate->asked == conn->id) ||
      tl_now () < gate->renew_at || !settled (node, &status))
    return;
  if (status.role == TL_PRIMARY && !stale)
    return; /* the secondary has the new addresses too, and begins */
  gate->renew_at = tl_now () + AGAIN;
  tl_dial_beside (conn,
                  status.role == TL_PRIMARY ? TL_WISH_RENEW : TL_WISH_TALK);
}

void
tl_renew_keys (struct tl_node *node, struct tl_keys *keys,
               const struct tl_tls_config *config)
{
  tl_gate_use (&node->gate, keys, config);
  node->gate.attempt = 0;
  node->gate.renew_at = 0;
  if (!node->ending)
    tl_renew_look (node);
}
