/* Dialling the peer.  Its addresses are tried in the order of peer=, each a
 * moment after the one before, and the first one that answers is taken: a dead
 * cable costs that moment.  They are not tried at once, since the peer, to
 * which two connections came, would keep the later one, and we the earlier.
 *
 * With mptcp=on plain TCP is tried after that: somewhere on the way packets may
 * be dropped for an option that is not known there.  Where plain TCP answers,
 * multipath TCP is given a last chance, since the cable may have come back just
 * then.
 */
#include "node/shared.h"
#include "resources/tcp.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Between two addresses: more than a trip there and back. */
#define NEXT_MS 250

/* How long each may take: a packet that was lost is sent again after 1 s. */
#define DIAL_MS 2000
#define PLAIN_MS 1200 /* until plain TCP is tried, and then multipath again */

/* How long the others have, once all are tried and one machine has said that no
 * node listens there: it may any moment.
 */
#define REFUSED_MS 500

/* For how long it is remembered that multipath TCP does not get through. */
#define REMEMBER UINT64_C (3600000000) /* microseconds */

/* An attempt that began, but was not answered. */
#define NO_ANSWER ETIMEDOUT

static void on_next (uv_timer_t *timer);
static void on_enough (uv_timer_t *timer);
static void on_dial_timer (uv_timer_t *timer);

/* ---- The end of a round ---- */

/* Why each address could not be reached. */
static void
explain (const struct tl_node *node, char *why, size_t why_size)
{
  char address[TL_ADDRESS_TEXT], missing[TL_ADDRESS_TEXT + 100];
  size_t used = 0;

  for (unsigned i = 0; i < node->peer.n && used < why_size; i++) {
    int error = node->dial.errors[i];
    const char *what = strerror (error);

    if (error == NO_ANSWER)
      what = "no answer to the attempt to connect";
    else if (error == EADDRNOTAVAIL &&
             tl_listen_missing (&node->listen, missing, sizeof missing))
      what = missing;
    tl_address_format (&node->peer.at[i], address);
    if (error)
      used += (size_t)snprintf (why + used, why_size - used, "%s%s: %s",
                                used ? "; " : "", address, what);
  }
}

static void
end_round (struct tl_node *node)
{
  node->dial.under_way = false;
  node->dial.held = NULL;
  uv_timer_stop (&node->dial.timer);
}

void
tl_dial_failed (struct tl_node *node, const char *why)
{
  struct tl_event event = {.type = TL_EV_CLOSED};

  tl_lock (node);
  event.closed.id = 0;
  event.closed.reason = why;
  tl_step (node, &event);
  tl_send_and_unlock (node);
}

static void
fail (struct tl_node *node)
{
  char why[TL_ADDRESSES * 160];

  end_round (node);
  explain (node, why, sizeof why);
  tl_dial_failed (node, why);
}

/* End all attempts but that of CONN, or all. */
static void
end_others (struct tl_node *node, const struct tl_conn *conn)
{
  struct tl_conn *other;

  for (other = node->conns; other; other = other->next)
    if (other != conn && other->phase == TL_PHASE_DIALLING)
      tl_conn_end (other);
}

/* Take CONN. */
static void
win (struct tl_conn *conn)
{
  struct tl_node *node = conn->node;

  if (conn == node->dial.held) {
    node->dial.plain_until = tl_now () + REMEMBER;
    tl_lock (node);
    tl_log_add (node, TL_WARNING,
                "mptcp=on: plain TCP reaches the peer, multipath TCP does not: "
                "does a firewall drop TCP option 30? There is one path");
    tl_unlock (node);
  }
  end_round (node);
  end_others (node, conn);
  tl_gate_enter (conn);
}

/* ---- Attempts ---- */

/* The address that we connect from.  The peer checks it: it is to be one that
 * the peer knows us by, whichever way the packets take.  False: leave it to the
 * kernel.
 */
static bool
choose_source (const struct tl_node *node, const struct tl_address *peer,
               struct tl_address *from)
{
  struct tl_address usual = {.length = sizeof usual.storage};
  const struct tl_address *first = NULL;
  unsigned n = 0;
  int fd, found;

  for (unsigned i = 0; i < node->listen.n; i++) {
    const struct tl_address *here = &node->listen.at[i];

    if (tl_address_wildcard (here))
      return false;
    if (here->storage.ss_family == peer->storage.ss_family &&
        (!tl_address_loopback (here) || tl_address_loopback (peer)) && n++ == 0)
      first = here;
  }
  if (!first)
    return false;
  *from = *first;
  if (n == 1)
    return true;

  /* The one of the same cable, as the kernel would choose it. */
  fd = socket (peer->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd == -1)
    return true;
  if (connect (fd, (const struct sockaddr *)&peer->storage, peer->length) ==
          0 &&
      getsockname (fd, (struct sockaddr *)&usual.storage, &usual.length) == 0) {
    found = tl_addresses_find (&node->listen, &usual);
    if (found != -1)
      *from = node->listen.at[found];
  }
  close (fd);
  return true;
}

/* Begin to connect; 0, or why that is not possible.  RENEWS: outside of a
 * round. */
static int
attempt (struct tl_node *node, unsigned i, bool mptcp, enum tl_tls_wish renews)
{
  const struct tl_address *peer = &node->peer.at[i];
  struct tl_address from;
  struct tl_conn *conn;
  int one = 1, error = 0;
  int fd = tl_tcp_socket (peer->storage.ss_family, mptcp);

  if (fd == -1)
    return errno;
  if (choose_source (node, peer, &from)) {
    tl_address_set_port (&from, 0);
    setsockopt (fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &one, sizeof one);
    if (bind (fd, (struct sockaddr *)&from.storage, from.length) == -1)
      error = errno;
  }
  if (!error &&
      connect (fd, (const struct sockaddr *)&peer->storage, peer->length) ==
          -1 &&
      errno != EINPROGRESS)
    error = errno;
  if (error) {
    close (fd);
    return error;
  }
  conn = tl_conn_make (node, fd, true);
  if (!conn)
    return ENOMEM;
  conn->peer = i;
  conn->listed = *peer;
  conn->plain = node->config.mptcp && !mptcp;
  conn->renews = renews;
  if (renews) {
    tl_gate_enter (conn);
    return 0;
  }
  uv_timer_start (&conn->timer, on_dial_timer, DIAL_MS, 0);
  tl_conn_watch (conn, EPOLLOUT);
  return 0;
}

static bool
wants_mptcp (const struct tl_node *node)
{
  return node->config.mptcp && tl_now () >= node->dial.plain_until;
}

void
tl_dial_beside (const struct tl_conn *session, enum tl_tls_wish wish)
{
  struct tl_node *node = session->node;
  unsigned i =
      session->moved ? node->dial.besides++ % node->peer.n : session->peer;

  attempt (node, i, wants_mptcp (node), wish);
}

static bool
pending (const struct tl_node *node)
{
  const struct tl_conn *conn;

  for (conn = node->conns; conn; conn = conn->next)
    if (conn->phase == TL_PHASE_DIALLING)
      return true;
  return false;
}

static bool
refused (const struct tl_node *node)
{
  for (unsigned i = 0; i < node->peer.n; i++)
    if (node->dial.errors[i] == ECONNREFUSED)
      return true;
  return false;
}

/* Try what comes next. */
static void
go_on (struct tl_node *node)
{
  struct tl_dial *dial = &node->dial;
  unsigned n = node->peer.n;
  bool mptcp = wants_mptcp (node);
  unsigned steps = mptcp ? 2 * n : n;

  while (dial->step < steps) {
    unsigned i = (dial->first + dial->step) % n;
    bool plain = dial->step >= n;
    uint64_t now = tl_now (), due = dial->began + PLAIN_MS * UINT64_C (1000);

    if (plain && now < due && pending (node)) {
      uv_timer_start (&dial->timer, on_next, (due - now + 999) / 1000, 0);
      return;
    }
    dial->step++;
    dial->errors[i] = attempt (node, i, mptcp && !plain, TL_WISH_NONE);
    if (!dial->errors[i]) {
      dial->errors[i] = NO_ANSWER;
      uv_timer_start (&dial->timer, on_next, NEXT_MS, 0);
      return;
    }
  }
  if (!pending (node))
    fail (node);
  else if (refused (node))
    uv_timer_start (&dial->timer, on_enough, REFUSED_MS, 0);
}

static void
on_enough (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;

  end_others (node, NULL);
  fail (node);
  tl_turn (node);
}

static void
on_next (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;

  go_on (node);
  tl_turn (node);
}

/* CONN came to nothing, because of ERROR. */
static void
lost (struct tl_conn *conn, int error)
{
  struct tl_node *node = conn->node;
  struct tl_dial *dial = &node->dial;

  dial->errors[conn->peer] = error;
  tl_conn_end (conn);
  if (conn == dial->held)
    dial->held = NULL;
  if (dial->held)
    win (dial->held);
  else
    go_on (node);
}

static void
on_dial_timer (uv_timer_t *timer)
{
  struct tl_conn *conn = timer->data;

  if (conn == conn->node->dial.held)
    win (conn);
  else
    lost (conn, NO_ANSWER);
  tl_turn (conn->node);
}

void
tl_dial_learn (const struct tl_conn *conn)
{
  struct tl_node *node = conn->node;
  bool lasted = tl_now () >= conn->began + 2 * node->config.deadline;

  node->dial.first = lasted ? 0 : (conn->peer + 1) % node->peer.n;
}

void
tl_conn_dial (struct tl_node *node)
{
  struct tl_dial *dial = &node->dial;

  dial->under_way = true;
  dial->began = tl_now ();
  dial->step = 0;
  memset (dial->errors, 0, sizeof dial->errors);
  go_on (node);
}

void
tl_conn_dialled (struct tl_conn *conn)
{
  struct tl_node *node = conn->node;
  struct tl_dial *dial = &node->dial;
  int error = 0;
  socklen_t length = sizeof error;

  if (getsockopt (conn->transport.fd, SOL_SOCKET, SO_ERROR, &error, &length) ==
      -1)
    error = errno;
  if (!error && conn == dial->held)
    error = ECONNRESET; /* nothing else ends its waiting */
  if (error) {
    lost (conn, error);
    return;
  }
  if (!conn->plain || tl_now () < dial->plain_until) {
    win (conn);
    return;
  }
  end_others (node, conn);
  uv_timer_stop (&dial->timer);
  dial->held = conn;
  if (attempt (node, conn->peer, true, TL_WISH_NONE) != 0) {
    win (conn);
    return;
  }
  tl_conn_watch (conn, 0);
  uv_timer_start (&conn->timer, on_dial_timer, PLAIN_MS, 0);
}
