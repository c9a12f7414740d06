/* What is asked of the inside of a node. */
#include "threads.h"
#include "node/shared.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

void
inside_squeeze (struct slot *slot)
{
  struct tl_node *node = slot_enter (slot);
  int bytes = 4096; /* the kernel takes what it needs at least */
  unsigned rate = 10u << 20;

  if (!node)
    return;
  tl_lock (node);
  for (struct tl_conn *conn = node->conns; conn; conn = conn->next)
    if (setsockopt (conn->transport.fd, SOL_SOCKET, SO_SNDBUF, &bytes,
                    sizeof bytes) ||
        setsockopt (conn->transport.fd, SOL_SOCKET, SO_MAX_PACING_RATE, &rate,
                    sizeof rate))
      violation (slot->test, "a connection cannot be made small");
  tl_unlock (node);
  slot_leave (slot);
}

void
inside_fill_link (struct slot *slot, bool full)
{
  struct tl_node *node = slot_enter (slot);

  if (!node)
    return;
  tl_lock (node);
  for (struct tl_conn *conn = node->conns; conn; conn = conn->next)
    if (!conn->sending) {
      conn->meter.limits = full;
      conn->meter.fit = (struct tl_fit){.window = 32 << 10, .left = full};
      conn->meter.gain = 0;
    }
  tl_unlock (node);
  slot_leave (slot);
}

/* Somebody reads what comes from the peer, or the loop watches for it. */
void
inside_watched (struct test *test, struct slot *slot)
{
  struct tl_node *node = slot_enter (slot);

  if (!node)
    return;
  tl_lock (node);
  for (struct tl_conn *conn = node->conns; conn; conn = conn->next)
    if (conn->id && !conn->core_done && !conn->reading &&
        (conn->worker_reads || !(conn->watching & EPOLLIN)))
      violation (test, "nobody would see what comes from the peer");
  tl_unlock (node);
  slot_leave (slot);
}

void
inside_count (struct test *test, struct tl_node *node)
{
  tl_lock (node);
  test->in_place += node->writes_in_place;
  test->in_pieces += node->writes_in_pieces;
  tl_unlock (node);
}

void
inside_since (struct slot *slot, uint64_t time)
{
  struct tl_node *node = slot_enter (slot);
  const struct tl_inside *inside;

  if (!node)
    return;
  tl_lock (node);
  for (inside = node->inside_first; inside; inside = inside->next)
    if (inside->began < time && !inside->own_zero) {
      violation (slot->test, "a client is inside with a request from before");
      break;
    }
  tl_unlock (node);
  slot_leave (slot);
}

/* The node still has the requests of clients that have died, for a moment. */
static void
wait_for_clients (struct slot *slot)
{
  uint64_t until = now_us () + CONVERGE;
  unsigned clients = 1;

  while (clients && now_us () < until) {
    struct tl_node *node = slot_enter (slot);

    if (!node)
      return;
    tl_lock (node);
    clients = node->clients;
    tl_unlock (node);
    slot_leave (slot);
    if (clients)
      pause_ms (1);
  }
  if (clients)
    violation (slot->test, "node %s has %u clients, and all have gone",
               slot->name, clients);
}

static unsigned char *
copy_store (struct slot *slot)
{
  unsigned char *bytes = malloc (SIZE);
  struct tl_node *node = slot_enter (slot);

  if (!node || !bytes) {
    free (bytes);
    if (node)
      slot_leave (slot);
    return NULL;
  }
  tl_lock (node);
  tl_store_read (node->store, 0, SIZE, bytes);
  tl_unlock (node);
  slot_leave (slot);
  return bytes;
}

void
judge_stores (struct test *test)
{
  unsigned char *a, *b;
  unsigned differ = 0, first = 0;

  for (unsigned i = 0; i < 2; i++)
    wait_for_clients (&test->slots[i]);
  a = copy_store (&test->slots[0]);
  b = copy_store (&test->slots[1]);
  if (!a || !b)
    violation (test, "a store cannot be read");
  for (unsigned i = 0; a && b && i < SECTORS; i++)
    if (memcmp (a + i * SECTOR, b + i * SECTOR, SECTOR) != 0 && !differ++)
      first = i;
  if (differ)
    violation (test, "the stores differ in %u sectors, the first is %u", differ,
               first);
  free (a);
  free (b);
}
