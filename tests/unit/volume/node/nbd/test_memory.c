/* The memory of requests: how much one takes, and what is kept of it. */
#include "node/nbd/client.h"

#include "unit.h"

#include <errno.h>
#include <sys/mman.h>

#define BURST 64u

static struct tl_node node;
static struct tl_nbd_client client = {.node = &node};
static struct tl_nbd_request *requests[BURST];

/* So many requests of LENGTH bytes at once, and then none. */
static void
burst (uint32_t length)
{
  for (unsigned i = 0; i < BURST; i++) {
    requests[i] = tl_nbd_take (&client, length);
    ck_assert_ptr_nonnull (requests[i]);
  }
  for (unsigned i = 0; i < BURST; i++)
    tl_nbd_give (requests[i]);
  ck_assert_uint_eq (client.held, 0);
  ck_assert_uint_le (node.nbd.memory.kept, 32 * MIB);
}

START_TEST (a_power_of_two_takes_no_more)
{
  for (uint32_t length = TL_BLOCK; length <= TL_NBD_LONGEST; length *= 2)
    for (uint32_t less = 0; less < 2; less++) {
      struct tl_nbd_request *request = tl_nbd_take (&client, length - less);

      ck_assert_uint_le (client.held, sizeof *request + length);
      request->data[length - less - 1] = 1;
      tl_nbd_give (request);
    }
  tl_nbd_memory_free (&node.nbd.memory);
  ck_assert_uint_eq (node.nbd.memory.kept, 0);
}
END_TEST

START_TEST (the_rest_of_a_burst_goes_back)
{
  unsigned there = 0;

  for (unsigned round = 0; round < 3; round++)
    burst (MIB);
  for (unsigned i = 0; i < BURST; i++)
    there += msync (requests[i], 1, MS_ASYNC) == 0 || errno != ENOMEM;
  ck_assert_uint_eq (there, 31); /* 32 with their requests are too much */
  tl_nbd_memory_free (&node.nbd.memory);
}
END_TEST

START_TEST (the_latest_size_is_kept)
{
  size_t kept;

  burst (MIB);
  burst (MIB / 4);
  kept = node.nbd.memory.kept;
  for (unsigned i = 0; i < BURST; i++)
    requests[i] = tl_nbd_take (&client, MIB / 4);
  ck_assert_uint_eq (kept - node.nbd.memory.kept, client.held);
  for (unsigned i = 0; i < BURST; i++)
    tl_nbd_give (requests[i]);
  tl_nbd_memory_free (&node.nbd.memory);
}
END_TEST

UNIT_MAIN ("nbd-memory", a_power_of_two_takes_no_more,
           the_rest_of_a_burst_goes_back, the_latest_size_is_kept)
