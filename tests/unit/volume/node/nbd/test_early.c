/* Which writes are sent ahead. */
#include "node/nbd/client.h"

#include "unit.h"

/* Microseconds for 64 KiB. */
enum { GIGABIT = 600, TEN_GIGABIT = 100 };

static struct tl_node node;
static struct tl_nbd_client client = {.node = &node, .requests = 1};

/* Bytes sent ahead of a write that then spends these times on the LINK and at
 * the PEER.
 */
static uint32_t
write_one (uint32_t length, unsigned link, unsigned peer)
{
  struct tl_nbd_request request = {
      .client = &client,
      .type = TL_NBD_CMD_WRITE,
      .length = length,
      .call = {
          .unpadded = length,
          .request = {.sent = 7, .landed = 7 + link + peer, .took = peer}}};
  uint32_t early = tl_nbd_early_plan (&request);

  tl_nbd_early_learn (&request);
  return early;
}

START_TEST (not_on_a_fast_link)
{
  client.slow_writes = 0;
  for (unsigned i = 1; i <= 20; i++)
    ck_assert_uint_eq (write_one (65536, i % 4 ? GIGABIT : TEN_GIGABIT, 0), 0);
  for (unsigned i = 0; i < 20; i++)
    ck_assert_uint_eq (write_one (65536, TEN_GIGABIT, 5000), 0);
}
END_TEST

START_TEST (only_large_and_alone)
{
  for (unsigned i = 0; i < 4; i++)
    write_one (65536, GIGABIT, 10);
  ck_assert_uint_eq (write_one (8192, 1, 0), 0);
  client.requests++;
  ck_assert_uint_eq (write_one (65536, GIGABIT, 0), 0);
  client.requests--;
  node.nbd.under_way++;
  ck_assert_uint_eq (write_one (65536, GIGABIT, 0), 0);
  node.nbd.under_way--;
  ck_assert_uint_eq (write_one (12288, GIGABIT, 0), 2048);
  ck_assert_uint_eq (write_one (65536, TEN_GIGABIT, 0), TL_SMALL_MAX);
  ck_assert_uint_eq (write_one (65536, GIGABIT, 0), 0);
}
END_TEST

UNIT_MAIN ("early", not_on_a_fast_link, only_large_and_alone)
