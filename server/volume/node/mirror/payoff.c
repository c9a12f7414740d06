#include "node/mirror/payoff.h"

/* Smaller payloads wait for the round trip, unless the link is the limit. */
#define LARGE 65536

/* Bytes a second, a little more than 5 Gbit/s.  To fill a faster link, the
 * sending thread needs most of its time for copies and checksums.
 */
#define FAST 700000000

/* Losses are limited to one part in so many of the link's time. */
#define SHARE 512

/* Earlier gains cover a stretch of incompressible data, but not a long one. */
#define BALANCE_MOST (1 << 20)

/* One attempt loses at most so many times its payload's time on the wire: the
 * machine may have stalled during it.
 */
#define LOSS_MOST 2

bool
tl_payoff_likely (const struct tl_payoff *payoff, const struct tl_meter *meter,
                  uint32_t length)
{
  if (length < TL_COMPRESS_MIN || !meter->rate || meter->probes ||
      payoff->balance < 0 || (payoff->lone && length < LARGE))
    return false;
  return payoff->eager ? meter->limits || length >= LARGE
                       : meter->limits && meter->rate < FAST;
}

static int64_t
least (int64_t a, int64_t b)
{
  return a < b ? a : b;
}

void
tl_payoff_tried (struct tl_payoff *payoff, const struct tl_meter *meter,
                 uint32_t length, uint32_t saved, uint64_t nanoseconds)
{
  int64_t cost = (int64_t)(meter->rate / 1000 * nanoseconds / 1000000);
  /* A lone frame is compressed, sent, and expanded in a sixth of the time. */
  int64_t gain = saved - cost - cost / 6;

  /* In a stream, the slower of link and CPU sets the pace.  A third of the CPU
   * is left for other work.  A miss wastes only CPU time, and counts less.
   */
  if (meter->overlaps && !payoff->lone)
    gain = least (saved ? saved : -cost / 4, length - cost * 3 / 2);
  /* A series of misses means other data, whatever was gained before. */
  if (!saved && payoff->balance > 0)
    payoff->balance -= payoff->balance / 4;
  payoff->rate = meter->rate;
  payoff->balance -= least (-gain, LOSS_MOST * (int64_t)length);
  payoff->balance = least (payoff->balance, BALANCE_MOST);
}

void
tl_payoff_sent (struct tl_payoff *payoff, const struct tl_meter *meter,
                uint64_t bytes)
{
  if (payoff->balance >= 0)
    return;
  if (meter->rate < payoff->rate / 2)
    payoff->balance = 0; /* the loss was made on a much faster link */
  else
    payoff->balance += (int64_t)(bytes / SHARE);
}
