#include "node/mirror/strangers.h"

#include "unit.h"

static struct tl_strangers strangers;

static struct tl_address
address_of (const char *host, unsigned port)
{
  struct tl_address address;
  char text[100], error[300];

  snprintf (text, sizeof text, "%s:%u", host, port);
  ck_assert_msg (tl_address_parse (text, &address, error, sizeof error) == 0,
                 "%s", error);
  return address;
}

static bool
logged (unsigned number, unsigned second)
{
  struct tl_address address;
  char host[32];

  snprintf (host, sizeof host, "127.0.0.%u", number);
  address = address_of (host, 1000 + second);
  return tl_strangers_note (&strangers, &address, second * UINT64_C (1000000));
}

/* However many others come in between. */
START_TEST (once_a_minute)
{
  for (unsigned second = 0; second < 130; second++)
    for (unsigned host = 1; host <= 40; host++)
      ck_assert_int_eq (logged (host, second),
                        second % 60 == 0 && host <= TL_STRANGERS);
  ck_assert_uint_eq (strangers.count, 5200);
}
END_TEST

UNIT_MAIN ("strangers", once_a_minute)
