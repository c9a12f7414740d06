/* How a connection ends, on the loop thread: conn.c tells its whole way. */
#include "node/shared.h"
#include "resources/tcp.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#define LINGER_MS 200
#define REPLACED_MS 2000 /* as long as the core waits for a hello */

/* Even a closed socket goes on sending, and would send later content. */
static void
recall (struct tl_conn *conn)
{
  if (conn->lent)
    tl_tcp_reset (conn->transport.fd);
  conn->lent = 0;
}

void
tl_conn_recall (struct tl_node *node)
{
  for (struct tl_conn *conn = node->conns; conn; conn = conn->next)
    if (conn->core_done)
      recall (conn);
}

void
tl_conn_free (struct tl_conn *conn)
{
  struct tl_node *node = conn->node;
  struct tl_conn **link;

  tl_lock (node);
  for (link = &node->conns; *link != conn; link = &(*link)->next)
    ;
  *link = conn->next;
  recall (conn);
  tl_unlock (node);
  close (conn->watcher);
  tl_transport_close (&conn->transport);
  tl_compress_free (conn->compress);
  tl_tls_free (conn->tls);
  XXH3_freeState (conn->sum.state);
  free (conn->buffer);
  free (conn);
}

static void
on_closed (uv_handle_t *handle)
{
  struct tl_conn *conn = handle->data;

  conn->handles--;
  tl_turn (conn->node);
}

/* End it at once.  Nothing but tl_conn_turn uses it afterwards. */
void
tl_conn_end (struct tl_conn *conn)
{
  struct tl_node *node = conn->node;

  if (conn->phase == TL_PHASE_GONE)
    return;
  if (conn->id)
    tl_dial_learn (conn);
  conn->phase = TL_PHASE_GONE;
  tl_lock (node);
  conn->core_done = true;
  tl_queue_drop (node, conn);
  tl_send_and_unlock (node);
  uv_close ((uv_handle_t *)&conn->poll, on_closed);
  uv_close ((uv_handle_t *)&conn->timer, on_closed);
}

/* Lock held. */
static void
tell_core (struct tl_conn *conn, const char *reason)
{
  struct tl_event event = {.type = TL_EV_CLOSED};

  if (conn->core_done)
    return;
  conn->core_done = true;
  event.closed.id = conn->id;
  event.closed.reason = reason;
  tl_queue_drop (conn->node, conn);
  tl_step (conn->node, &event);
}

void
tl_conn_fail (struct tl_conn *conn, const char *reason)
{
  tl_lock (conn->node);
  tell_core (conn, reason);
  tl_send_and_unlock (conn->node);
  tl_conn_end (conn);
}

void
tl_conn_replace (struct tl_conn *old, struct tl_conn *conn, const char *reason)
{
  struct tl_node *node = conn->node;

  tl_lock (node);
  old->replaced = true;
  tell_core (old, reason);
  node->dial_wanted = false; /* CONN is the answer */
  tl_send_and_unlock (node);
  tl_conn_up (conn);
}

static void
on_linger_timer (uv_timer_t *timer)
{
  tl_conn_end (timer->data);
}

/* The core is done with it and the stream was ended.  Closing now could make
 * the kernel throw away what is under way, our last word included.
 */
void
tl_conn_linger (struct tl_conn *conn)
{
  conn->phase = TL_PHASE_LINGER;
  tl_conn_watch (conn, EPOLLIN);
  uv_timer_start (&conn->timer, on_linger_timer,
                  conn->replaced ? REPLACED_MS : LINGER_MS, 0);
}

void
tl_conn_discard (struct tl_conn *conn)
{
  ssize_t n;

  for (unsigned i = 0; i < 4; i++) {
    n = recv (conn->transport.fd, conn->buffer, TL_RECEIVE_SIZE, MSG_DONTWAIT);
    /* A process that ends with our last word unread resets the connection. */
    if (n == 0) {
      tl_lock (conn->node);
      tl_core_bye_answered (conn->node->core);
      tl_unlock (conn->node);
    }
    if (n == 0 || (n == -1 && errno != EAGAIN && errno != EINTR)) {
      tl_conn_end (conn);
      return;
    }
    if (n == -1)
      return;
  }
}

void
tl_conn_end_all (struct tl_node *node)
{
  struct tl_conn *conn;

  for (conn = node->conns; conn; conn = conn->next) {
    bool done;

    tl_lock (node);
    done = conn->core_done;
    tl_unlock (node);
    if (conn->phase < TL_PHASE_UP || (conn->phase == TL_PHASE_UP && !done))
      tl_conn_end (conn);
  }
}
