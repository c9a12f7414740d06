/* The volume's lock: what its holder does before it lets go, and whom it wakes
 * then: the workers whose requests have ended, and the loop.
 */
#include "node/shared.h"

#include <linux/futex.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#define GIVE_WAY 1000 /* microseconds */

void
tl_give_way (struct tl_node *node)
{
  uint32_t waits = node->lock_waits;
  uint64_t until = tl_now () + GIVE_WAY;

  while ((int32_t)(waits - node->lock_grants) > 0 && tl_now () < until)
    sched_yield ();
}

bool
tl_wait_until (struct tl_node *node, pthread_cond_t *cond, uint64_t until)
{
  struct timespec end = {.tv_sec = (time_t)(until / 1000000),
                         .tv_nsec = (long)(until % 1000000) * 1000};

  return pthread_cond_timedwait (cond, &node->lock, &end) == 0;
}

void
tl_wake_later (struct tl_node *node, _Atomic uint32_t *state)
{
  if (node->n_wakes == TL_WAKES) {
    for (unsigned i = 0; i < TL_WAKES; i++)
      syscall (SYS_futex, node->wakes[i], FUTEX_WAKE_PRIVATE, 1);
    node->n_wakes = 0;
  }
  node->wakes[node->n_wakes++] = state;
}

void
tl_unlock (struct tl_node *node)
{
  UNZEROED _Atomic uint32_t *wakes[TL_WAKES];
  unsigned n = node->n_wakes;

  for (unsigned i = 0; i < n; i++)
    wakes[i] = node->wakes[i];
  node->n_wakes = 0;
  pthread_mutex_unlock (&node->lock);
  /* The address is all that is used: a worker that saw its state change
   * before it slept may be gone, and its stack with it.
   */
  for (unsigned i = 0; i < n; i++)
    syscall (SYS_futex, wakes[i], FUTEX_WAKE_PRIVATE, 1);
}

void
tl_pump (struct tl_node *node, struct tl_copy *copy)
{
  struct tl_conn *conn;

  do {
    for (conn = node->conns; conn && !tl_queue_ready (conn); conn = conn->next)
      ;
    if (conn)
      tl_queue_pump (node, conn, copy);
  } while (conn);
}

void
tl_send_and_unlock (struct tl_node *node)
{
  tl_pump (node, NULL);
  tl_unlock (node);
}

void
tl_poke (struct tl_node *node)
{
  if (node->poke_open)
    uv_async_send (&node->async);
}
