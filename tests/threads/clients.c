/* Clients: each is let in where a node takes it, and reads and writes until a
 * request fails; then it looks for the primary again.  Here they call the node
 * as nbdkit does, in nbd.c they speak NBD: each client does both, by turns.
 */
#include "threads.h"

#include <stdlib.h>
#include <string.h>

struct buffer {
  unsigned char bytes[MOST_SECTORS * SECTOR];
};

/* Mostly a few sectors, at times many; at times whole blocks. */
static void
choose_range (struct client *client, struct op *op)
{
  struct rng *rng = &client->rng;

  /* Like a log that wraps around, so that only some of them overlap. */
  if (client->test->bulk && rng_percent (rng, 85)) {
    op->count = MOST_SECTORS;
    op->first = (uint32_t)(client->written * MOST_SECTORS % SECTORS);
    return;
  }
  op->count = (uint32_t)rng_between (
      rng, 1, rng_percent (rng, 15) ? MOST_SECTORS : SECTORS_OF_BLOCK);
  op->first = (uint32_t)rng_below (rng, SECTORS - op->count + 1);
  if (rng_percent (rng, 40)) {
    op->first -= op->first % SECTORS_OF_BLOCK;
    op->count += SECTORS_OF_BLOCK - 1;
    op->count -= op->count % SECTORS_OF_BLOCK;
  }
}

static int
run_op (struct client *client, struct tl_node *node, struct tl_client *inside,
        struct op *op, unsigned char *bytes)
{
  uint64_t offset = (uint64_t)op->first * SECTOR;
  uint32_t length = op->count * SECTOR;
  int error = 0;

  op->start = now_us ();
  atomic_store (&client->since, op->start);
  switch (op->kind) {
  case OP_READ:
    error = tl_node_read (node, inside, bytes, length, offset);
    break;
  case OP_WRITE:
    error = tl_node_write (node, inside, bytes, length, offset);
    break;
  case OP_ZERO:
    error = tl_node_zero (node, inside, length, offset, op->count % 2);
    break;
  }
  atomic_store (&client->since, 0);
  op->end = now_us ();
  op->ok = error == 0;
  /* What nbdkit would do with the buffer: nothing may refer to it now. */
  history_add (&client->history, op, bytes);
  if (op->kind == OP_WRITE)
    memset (bytes, 0xa5, length);
  return error;
}

/* A hole is a read of zeroes, and judged as one. */
bool
walk_extent (void *opaque, uint64_t offset, uint64_t length, bool allocated)
{
  static const unsigned char zeroes[SIZE];
  struct walk *walk = opaque;
  const struct op op = {.kind = OP_READ,
                        .start = walk->start,
                        .end = now_us (),
                        .first = (uint32_t)(offset / SECTOR),
                        .count = (uint32_t)(length / SECTOR),
                        .ok = true};

  walk->gap |= offset != walk->next || length == 0;
  walk->next = offset + length;
  if (!allocated)
    history_add (&walk->client->history, &op, zeroes);
  return true;
}

void
walk_end (const struct walk *walk)
{
  if (walk->gap || walk->next != SIZE)
    violation (walk->client->test, "the extents of the volume have a gap");
}

/* Requests that return no data: they must end, and the extents be whole. */
static int
ask (struct client *client, struct tl_node *node, struct tl_client *inside)
{
  struct walk walk = {.client = client, .start = now_us ()};
  int error;

  atomic_store (&client->since, walk.start);
  error = tl_node_flush (node, inside);
  if (!error)
    error =
        tl_node_extents (node, inside, (uint32_t)SIZE, 0, walk_extent, &walk);
  atomic_store (&client->since, 0);
  if (!error)
    walk_end (&walk);
  return error;
}

bool
client_choose (struct client *client, struct op *op, unsigned char *bytes)
{
  uint64_t dice = rng_below (&client->rng, 100);

  if (dice == 0)
    return false;
  memset (op, 0, sizeof *op);
  choose_range (client, op);
  if (dice >= 95)
    op->kind = OP_ZERO;
  else if (dice >= (client->test->bulk ? 10 : 40)) {
    op->kind = OP_WRITE;
    op->id = ((uint64_t)(client->index + 1) << 40) | ++client->written;
    history_fill (bytes, op->id, op->first, op->count);
  }
  return true;
}

static int
one_request (struct client *client, struct tl_node *node,
             struct tl_client *inside)
{
  struct buffer buffer;
  struct op op;

  return client_choose (client, &op, buffer.bytes)
             ? run_op (client, node, inside, &op, buffer.bytes)
             : ask (client, node, inside);
}

/* The worker of a request that waits alone reads for itself. */
bool
client_may (const struct client *client)
{
  uint64_t turn = now_us () / 150000 % 4;

  return client->test->bulk || turn > 1 || client->index <= turn;
}

/* Be let in at NODE, and go on until a request fails there. */
static void
visit (struct client *client, struct tl_node *node)
{
  struct tl_client *inside;
  char why[512];

  atomic_store (&client->since, now_us ());
  inside = tl_node_admit (node, why, sizeof why);
  atomic_store (&client->since, 0);
  if (!inside)
    return;
  while (!atomic_load (&client->test->stop)) {
    if (!client_may (client)) {
      pause_ms (1);
      continue;
    }
    if (one_request (client, node, inside) != 0)
      break;
    if (rng_percent (&client->rng, 1))
      break; /* a client that comes anew */
  }
  tl_node_leave (node, inside);
}

static void *
client_main (void *opaque)
{
  struct client *client = opaque;
  struct test *test = client->test;
  bool speak = test->seed % 6 == 1 || test->seed % 6 == 2;

  /* With `bulk`, the second client comes now and then, and no other. */
  while (client->index && before_long_stall_ends (test))
    pause_ms (10);
  while (!atomic_load (&test->stop) && (!test->bulk || client->index < 2)) {
    for (unsigned i = 0; i < 2; i++) {
      struct slot *slot = &test->slots[i];
      struct tl_node *node;

      if (test->bulk ? client->index == 0
                     : speak && rng_percent (&client->rng, 50)) {
        nbd_visit (client, slot);
        continue;
      }
      node = slot_enter (slot);
      if (!node)
        continue;
      visit (client, node);
      slot_leave (slot);
    }
    pause_ms (test->bulk && client->index ? 100 : 2);
  }
  return NULL;
}

void
clients_start (struct test *test)
{
  for (unsigned i = 0; i < CLIENTS; i++) {
    struct client *client = &test->clients[i];

    client->test = test;
    client->index = i;
    rng_seed (&client->rng, test->seed * 100 + i);
    if (pthread_create (&client->thread, NULL, client_main, client) != 0)
      abort ();
  }
}

void
clients_stop (struct test *test)
{
  atomic_store (&test->stop, true);
  for (unsigned i = 0; i < CLIENTS; i++)
    pthread_join (test->clients[i].thread, NULL);
}

bool
clients_read_all (struct test *test, struct slot *slot)
{
  struct client *client = &test->clients[0];
  struct tl_node *node = slot_enter (slot);
  struct tl_client *inside;
  struct buffer buffer;
  struct op op = {.kind = OP_READ, .count = SECTORS_OF_BLOCK};
  char why[512];
  int error = 0;

  if (!node)
    return false;
  inside = tl_node_admit (node, why, sizeof why);
  if (!inside) {
    violation (test, "after healing node %s lets nobody in: %s", slot->name,
               why);
    slot_leave (slot);
    return false;
  }
  for (op.first = 0; op.first < SECTORS && !error; op.first += op.count)
    error = run_op (client, node, inside, &op, buffer.bytes);
  tl_node_leave (node, inside);
  slot_leave (slot);
  if (error)
    violation (test, "after healing a read of node %s fails: %s", slot->name,
               strerror (error));
  return !error;
}
