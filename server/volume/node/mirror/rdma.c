#include "lib/byte.h"
#include "resources/tcp.h"
#include "node/shared.h"

#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#define NOTICE 1u /* flags of the report frame */

/* Microseconds. */
#define PAUSE_FIRST 1000000
#define PAUSE_MOST 300000000
#define PROVEN                                                                 \
  60000000 /* in use for so long, it starts with the first pause               \
            */

/* A stall ends after one part in so many of the deadline. */
#define PARTS 5

static const char off[] = "rdma=off";

void
tl_rdma_frame (struct tl_conn *conn, const struct tl_frame *frame,
               const void *payload)
{
  struct tl_reader in = {.at = payload, .left = frame->payload};
  struct tl_rdma_notice notice = {.conn = conn->id};
  struct tl_rdma *rdma = &conn->node->rdma;

  tl_get_bytes (&in, notice.token, TL_VERBS_TOKEN);
  notice.port = (uint16_t)tl_get (&in, 2);
  if (in.failed || frame->flags != NOTICE)
    return;
  for (size_t i = 0; i < MIN (in.left, TL_VERBS_REASON - 1); i++)
    notice.reason[i] =
        (char)(in.at[i] >= ' ' && in.at[i] <= '~' ? in.at[i] : '?');
  if (notice.port)
    rdma->offer = notice;
  else if (memcmp (notice.token, rdma->token, TL_VERBS_TOKEN) == 0)
    rdma->ended = notice;
  rdma->due = true;
  tl_poke (conn->node);
}

/* Lock held in the static functions, except callbacks. */
static void
send_notice (struct tl_conn *conn, uint16_t port, const char *reason)
{
  struct tl_frame frame = {TL_REPORT, NOTICE, .session = conn->session_id};
  unsigned char bytes[sizeof (struct tl_rdma_notice)], *at = bytes;

  tl_put_bytes (&at, conn->node->rdma.token, TL_VERBS_TOKEN);
  tl_put (&at, port, 2);
  tl_put_bytes (&at, reason, strlen (reason));
  frame.payload = (uint32_t)(at - bytes);
  frame.checksum = tl_payload_checksum (bytes, frame.payload);
  tl_queue_add (conn->node, conn, &frame, NULL, bytes);
}

static void
log_reason (struct tl_node *node)
{
  struct tl_rdma *rdma = &node->rdma;

  if ((node->config.rdma || rdma->since) &&
      strcmp (rdma->logged, rdma->reason) != 0)
    tl_log_add (node, TL_NOTICE, "the replication link uses TCP, not RDMA: %s",
                strcpy (rdma->logged, rdma->reason));
}

/* End the attempt, for the reason in its facts. */
static void
end (struct tl_node *node)
{
  struct tl_rdma *rdma = &node->rdma;
  struct tl_conn *session = tl_conn_find (node, rdma->conn);
  bool echoes = rdma->facts.by_peer && (rdma->since || rdma->ended.conn);
  uint64_t now = tl_now ();

  for (struct tl_conn *conn = node->conns; conn; conn = conn->next) {
    tl_transport_detach (&conn->transport);
    conn->loop_reads = conn->blocked = false;
  }
  strcpy (rdma->reason, rdma->facts.reason);
  if (session && rdma->known)
    send_notice (session, 0, echoes ? "" : rdma->reason);
  else if (session)
    log_reason (node);
  if (!rdma->pause || (rdma->since && now >= rdma->since + PROVEN))
    rdma->pause = PAUSE_FIRST;
  else
    rdma->pause = MIN (2 * rdma->pause, PAUSE_MOST);
  rdma->retry_at = now + rdma->pause;
  rdma->conn = 0;
}

static void
on_event (uv_poll_t *poll, int status, int events)
{
  struct tl_node *node = poll->data;
  struct tl_verbs_facts facts;
  struct tl_conn *conn;

  if (!node->rdma.verbs)
    return;
  tl_verbs_arm (node->rdma.verbs);
  tl_lock (node);
  conn = tl_conn_find (node, node->rdma.conn);
  if (conn)
    conn->blocked = false;
  tl_send_and_unlock (node);
  if (conn)
    tl_conn_input (conn, false);
  tl_verbs_facts (node->rdma.verbs, &facts);
  if (facts.state != node->rdma.facts.state) {
    node->rdma.due = true;
    tl_turn (node);
  }
}

static bool
watch (struct tl_node *node)
{
  struct tl_rdma *rdma = &node->rdma;

  if (rdma->poll.data)
    return true;
  rdma->watcher = epoll_create1 (EPOLL_CLOEXEC);
  if (rdma->watcher == -1)
    return false;
  if (uv_poll_init (&node->loop, &rdma->poll, rdma->watcher) != 0) {
    close (rdma->watcher);
    return false;
  }
  rdma->poll.data = node;
  return uv_poll_start (&rdma->poll, UV_READABLE, on_event) == 0;
}

/* Take up the peer's offer, or else prepare one. */
static void
begin (struct tl_node *node, struct tl_conn *conn)
{
  struct tl_rdma *rdma = &node->rdma;
  const char *reason = NULL;

  rdma->facts = (struct tl_verbs_facts){.state = TL_VERBS_STARTING};
  rdma->known = rdma->offer.conn == conn->id;
  rdma->conn = conn->id;
  rdma->since = rdma->offer.conn = 0;
  if (rdma->known)
    memcpy (rdma->token, rdma->offer.token, TL_VERBS_TOKEN);
  else
    tl_random_bytes (rdma->token, TL_VERBS_TOKEN);
  if (!node->config.rdma)
    reason = off;
  else if (!watch (node) ||
           !(rdma->verbs = tl_verbs_start (conn->transport.fd,
                                           rdma->known ? rdma->offer.port : 0,
                                           rdma->token, rdma->watcher)))
    reason =
        errno == ENOSYS ? "twinlog was built without RDMA" : strerror (errno);
  if (reason) {
    snprintf (rdma->facts.reason, TL_VERBS_REASON, "%s", reason);
    end (node);
  }
}

/* The attempt is not over.  CONN is the session's, or NULL. */
static void
proceed (struct tl_node *node, struct tl_conn *conn)
{
  struct tl_rdma *rdma = &node->rdma;

  tl_verbs_set_timeout (rdma->verbs, node->config.deadline / PARTS);
  if (!conn || conn->id != rdma->conn)
    tl_verbs_fail (rdma->verbs, "it ended with the previous connection");
  else if (rdma->ended.conn || !node->config.rdma)
    tl_verbs_fail (rdma->verbs, node->config.rdma ? NULL : off);
  tl_verbs_facts (rdma->verbs, &rdma->facts);
  if (!conn || rdma->facts.state >= TL_VERBS_FAILED)
    end (node);
  else if (rdma->offer.conn == conn->id && !rdma->since &&
           (conn->dialled || !rdma->known)) {
    /* Of two offers that cross, the dialler withdraws its own. */
    tl_verbs_fail (rdma->verbs, NULL);
    rdma->conn = 0;
  } else if (rdma->facts.state == TL_VERBS_LISTENING && !rdma->known) {
    send_notice (conn, rdma->facts.port, "");
    rdma->known = true;
  } else if (rdma->facts.state == TL_VERBS_READY && !rdma->since) {
    conn->loop_reads = true;
    if (conn->reading || !tl_transport_attach (&conn->transport, rdma->verbs))
      return;
    rdma->since = tl_now ();
    rdma->used = conn->id;
    rdma->reason[0] = rdma->logged[0] = '\0';
    tl_verbs_wake (rdma->verbs);
    tl_tcp_keep_alive (conn->transport.fd);
    tl_log_add (node, TL_INFO, "the replication link uses RDMA on %s",
                rdma->facts.device);
  }
  if (rdma->conn)
    rdma->offer.conn = 0;
}

/* Only the peer's notice shows that the session has gone on by TCP. */
static void
conclude (struct tl_node *node)
{
  struct tl_rdma *rdma = &node->rdma;

  if (rdma->facts.by_peer && rdma->ended.reason[0])
    snprintf (rdma->reason, sizeof rdma->reason, "on the peer: %s",
              rdma->ended.reason);
  log_reason (node);
  rdma->fallbacks += rdma->since != 0;
  rdma->since = rdma->ended.conn = 0;
}

void
tl_rdma_turn (struct tl_node *node)
{
  struct tl_rdma *rdma = &node->rdma;
  struct tl_verbs_facts facts;
  struct tl_conn *conn;

  if (!rdma->due || !atomic_exchange (&rdma->due, false))
    return;
  if (!rdma->verbs)
    tl_cards_release (&rdma->cards, &node->loop, 0);
  else if (rdma->since)
    tl_cards_release (&rdma->cards, &node->loop, rdma->facts.files.inode);
  tl_lock (node);
  conn = tl_conn_established (node);
  if (rdma->conn)
    proceed (node, conn);
  if (rdma->ended.conn)
    conclude (node);
  if (rdma->verbs && !rdma->conn) {
    tl_verbs_facts (rdma->verbs, &facts);
    if (facts.state == TL_VERBS_GONE) {
      tl_cards_add (&rdma->cards, &facts.files);
      tl_verbs_free (rdma->verbs);
      rdma->verbs = NULL;
    }
  }
  /* After a fallback, the next offer waits for the peer's notice. */
  if (conn && !rdma->verbs &&
      (rdma->offer.conn == conn->id ||
       (node->config.rdma && tl_now () >= rdma->retry_at &&
        !(rdma->since && rdma->used == conn->id))))
    begin (node, conn);
  tl_send_and_unlock (node);
}

const char *
tl_rdma_reason (const struct tl_conn *conn)
{
  if (!conn || !conn->node->config.rdma || conn->transport.verbs)
    return "";
  return conn->node->rdma.reason[0] ? conn->node->rdma.reason
                                    : "it is being set up";
}

void
tl_rdma_close (struct tl_rdma *rdma)
{
  tl_verbs_free (rdma->verbs);
  if (rdma->poll.data)
    close (rdma->watcher);
}
