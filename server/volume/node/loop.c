/* The loop thread: it connects, accepts, reads, keeps the time, serves the
 * control socket, and has slow work done off the loop.  Other threads leave
 * what is to be done in fields guarded by the lock and poke it; it then looks
 * at all of them in turn.
 */
#include "node/shared.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define PAUSE_MS 1000
#define SECOND_MS 1000

static void on_timer (uv_timer_t *timer);

/* ---- Time ---- */

/* Set the timer to what the core wants. */
static void
arm (struct tl_node *node)
{
  uint64_t wake, now = tl_now ();

  tl_lock (node);
  wake = node->over ? UINT64_MAX : node->wake;
  if (wake == node->armed) {
    tl_unlock (node);
    return;
  }
  node->armed = wake;
  tl_unlock (node);

  if (wake == UINT64_MAX) {
    uv_timer_stop (&node->timer);
    return;
  }
  uv_update_time (&node->loop);
  uv_timer_start (&node->timer, on_timer,
                  wake <= now ? 0 : (wake - now + 999) / 1000, 0);
}

static void
on_timer (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;

  tl_lock (node);
  node->armed = UINT64_MAX;
  tl_tell_time (node);
  tl_send_and_unlock (node);
  tl_turn (node);
}

static void
add_to_history (struct tl_node *node)
{
  uint64_t now = tl_now ();
  struct tl_status status;
  struct tl_waits waits;

  if (!tl_history_due (&node->history, now))
    return;
  tl_lock (node);
  tl_core_status (node->core, now, &status);
  waits = node->waits;
  tl_unlock (node);
  tl_history_add (&node->history, now, status.bytes_written,
                  &node->write_latency, &waits);
}

static void
note_tick (struct tl_node *node)
{
  uint64_t now = tl_now ();

  tl_lock (node);
  node->ticks =
      (struct tl_ticks){.last_due = node->ticks.next_due,
                        .last_ran = now,
                        .next_due = now + SECOND_MS * UINT64_C (1000)};
  tl_unlock (node);
}

static void
on_second (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;
  uint64_t done;

  note_tick (node);
  tl_look_begin (node);
  if (!node->arbiter.busy)
    tl_arbiter_tidy (&node->arbiter.call);
  tl_reap_others ();
  tl_registration_try (&node->registration, &node->config);
  tl_renew_look (node);
  tl_reports_look (node);
  tl_hold_look (node);
  tl_trim_look (node);
  node->rdma.due = true;
  add_to_history (node);

  if (node->config.mptcp) {
    tl_mptcp_look (node);
    tl_joined_look (node);
  }
  if (node->cpu_latency.fd != -1) {
    tl_lock (node);
    done = node->entered + node->applied;
    tl_unlock (node);
    tl_cpu_latency_look (&node->cpu_latency, done);
  }
  tl_turn (node);
}

/* ---- A cleared store ---- */

/* Zero its memory, or refill a log's, one piece in each iteration. */
static void
on_scrub (uv_idle_t *idle)
{
  struct tl_node *node = idle->data;

  tl_give_way (node);
  tl_lock (node);
  node->scrubbed =
      node->over || !(tl_store_scrub (node->store) || tl_trim_refill (node));
  if (node->scrubbed)
    uv_idle_stop (idle);
  tl_unlock (node);
}

/* ---- Listening ---- */

static void
on_listen (uv_poll_t *poll, int status, int events)
{
  struct tl_node *node = poll->data;

  tl_conn_accept (node);
  tl_turn (node);
}

static void
on_control (uv_poll_t *poll, int status, int events)
{
  struct tl_node *node = poll->data;

  tl_control_accept (node);
  tl_turn (node);
}

static void
on_nbd (uv_poll_t *poll, int status, int events)
{
  tl_nbd_accept (poll->data);
}

static void
watch_listeners (struct tl_node *node)
{
  if (node->nbd_file.fd != -1)
    uv_poll_start (&node->nbd_poll, UV_READABLE, on_nbd);
  uv_poll_start (&node->listen_poll, UV_READABLE, on_listen);
  uv_poll_start (&node->control_poll, UV_READABLE, on_control);
}

static void
on_resume (uv_timer_t *timer)
{
  watch_listeners (timer->data);
}

void
tl_loop_pause (struct tl_node *node)
{
  uv_poll_stop (&node->listen_poll);
  uv_poll_stop (&node->control_poll);
  if (node->nbd_file.fd != -1)
    uv_poll_stop (&node->nbd_poll);
  uv_timer_start (&node->resume, on_resume, PAUSE_MS, 0);
}

void
tl_loop_listen (struct tl_node *node, struct tl_bound *bound,
                struct tl_bound *made)
{
  bool over;

  uv_poll_stop (bound == &node->nbd_file ? &node->nbd_poll
                                         : &node->control_poll);
  tl_lock (node);
  over = node->over;
  if (over)
    tl_socket_unlink (made);
  else if (dup3 (made->fd, bound->fd, O_CLOEXEC) != -1) {
    bound->dev = made->dev;
    bound->ino = made->ino;
  }
  tl_unlock (node);
  close (made->fd);
  if (!over)
    watch_listeners (node);
}

/* ---- The end ---- */

static void
close_handles (struct tl_node *node)
{
  tl_lock (node);
  node->poke_open = false;
  tl_unlock (node);
  tl_nbd_free (node);
  uv_close ((uv_handle_t *)&node->async, NULL);
  uv_close ((uv_handle_t *)&node->scrub, NULL);
  uv_close ((uv_handle_t *)&node->timer, NULL);
  uv_close ((uv_handle_t *)&node->persist.late, NULL);
  uv_close ((uv_handle_t *)&node->notify.late, NULL);
}

/* Once tl_node_stop was called: end everything; the loop runs out when the
 * last connection has lingered and the last work has returned.
 */
static void
end (struct tl_node *node)
{
  if (!node->ending) {
    node->ending = true;
    uv_close ((uv_handle_t *)&node->listen_poll, NULL);
    uv_close ((uv_handle_t *)&node->control_poll, NULL);
    if (node->nbd_file.fd != -1)
      uv_close ((uv_handle_t *)&node->nbd_poll, NULL);
    uv_close ((uv_handle_t *)&node->resume, NULL);
    uv_close ((uv_handle_t *)&node->second, NULL);
    uv_close ((uv_handle_t *)&node->report_pause, NULL);
    uv_close ((uv_handle_t *)&node->notify.again, NULL);
    uv_close ((uv_handle_t *)&node->dial.timer, NULL);
    if (node->rdma.poll.data)
      uv_close ((uv_handle_t *)&node->rdma.poll, NULL);
    /* Whoever tries to connect now is refused rather than kept waiting. */
    tl_listen_close (node);
    tl_socket_close (&node->control_file);
    tl_socket_close (&node->nbd_file);
    tl_control_end_all (node);
  }
  tl_nbd_end_all (node);
  tl_conn_end_all (node);
  tl_notify_end (node);
  tl_persist_end (node);
  if (!node->closing && !node->conns && tl_nbd_idle (node) &&
      tl_control_idle (node) && !node->persist.busy && !node->arbiter.busy &&
      !node->notify.busy && !node->look.busy && !node->log_queue.busy) {
    node->closing = true;
    close_handles (node);
  }
}

void
tl_turn (struct tl_node *node)
{
  bool over;

  if (node->closing)
    return;
  tl_reload_turn (node);
  tl_control_turn (node);
  tl_reports_turn (node);
  tl_gate_turn (node);
  tl_rdma_turn (node);
  tl_conn_turn (node);
  tl_persist_turn (node);
  tl_arbiter_turn (node);
  tl_notify_turn (node);
  tl_log_turn (node);
  tl_nbd_turn (node); /* the others may have ended requests */
  tl_lock (node);
  over = node->over;
  if (!node->scrubbed)
    uv_idle_start (&node->scrub, on_scrub);
  tl_unlock (node);
  if (over)
    end (node);
  else
    arm (node);
}

static void
on_poke (uv_async_t *async)
{
  tl_turn (async->data);
}

int
tl_loop_init (struct tl_node *node, char *error, size_t error_size)
{
  int r = uv_loop_init (&node->loop);

  if (r == 0) {
    r = uv_async_init (&node->loop, &node->async, on_poke);
    if (r != 0)
      uv_loop_close (&node->loop);
  }
  if (r != 0) {
    snprintf (error, error_size, "cannot make the event loop: %s",
              uv_strerror (r));
    return -1;
  }
  uv_idle_init (&node->loop, &node->scrub);
  node->scrub.data = node;
  uv_timer_init (&node->loop, &node->timer);
  uv_timer_init (&node->loop, &node->resume);
  uv_timer_init (&node->loop, &node->second);
  uv_timer_init (&node->loop, &node->report_pause);
  node->report_pause.data = node;
  uv_timer_init (&node->loop, &node->notify.again);
  uv_timer_init (&node->loop, &node->dial.timer);
  uv_timer_init (&node->loop, &node->notify.late);
  uv_timer_init (&node->loop, &node->persist.late);
  uv_poll_init (&node->loop, &node->listen_poll, node->listen_fd);
  uv_poll_init (&node->loop, &node->control_poll, node->control_file.fd);
  if (node->nbd_file.fd != -1)
    uv_poll_init (&node->loop, &node->nbd_poll, node->nbd_file.fd);
  node->async.data = node->timer.data = node->resume.data = node->second.data =
      node->notify.again.data = node->notify.late.data =
          node->persist.late.data = node->dial.timer.data =
              node->listen_poll.data = node->control_poll.data =
                  node->nbd_poll.data = node;
  tl_nbd_init (node);
  watch_listeners (node);
  tl_history_add (&node->history, tl_now (), 0, &node->write_latency,
                  &node->waits);
  note_tick (node);
  uv_timer_start (&node->second, on_second, SECOND_MS, SECOND_MS);
  tl_lock (node);
  node->poke_open = true;
  node->wake = node->armed = UINT64_MAX;
  tl_unlock (node);
  return 0;
}

void *
tl_loop_main (void *opaque)
{
  struct tl_node *node = opaque;

  tl_turn (node);
  uv_run (&node->loop, UV_RUN_DEFAULT);
  uv_loop_close (&node->loop);
  tl_lock (node);
  node->loop_ended = true;
  pthread_cond_broadcast (&node->changed);
  tl_unlock (node);
  return NULL;
}
