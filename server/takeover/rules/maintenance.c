#include "rules.h"

/* A number is a logical clock that keeps up with the wall clock.  Its low bits
 * decide between orders that do not know of each other, in favour of "off".
 */
#define TIE_BITS 16
#define OFF ((UINT64_C (1) << TIE_BITS) - 1)
#define NUMBER_MOST (UINT64_C (1) << 62)

uint64_t
tl_maintenance_left (const struct tl_maintenance *m)
{
  return m->until > m->now ? m->until - m->now : 0;
}

bool
tl_maintenance_within (const struct tl_maintenance *m, uint64_t time)
{
  return m->until != 0 && m->now < m->until + time;
}

bool
tl_maintenance_is_off (uint64_t number)
{
  return (number & OFF) == OFF;
}

/* An order that ends nothing begins no grace period. */
static void
obey (struct tl_maintenance *m, struct tl_maintenance_order order)
{
  if (order.left > 0 || m->until > m->now)
    m->until =
        m->now +
        (order.left < TL_MAINTENANCE_MOST ? order.left : TL_MAINTENANCE_MOST);
  m->number = order.number;
  m->estimated = order.estimated;
}

void
tl_maintenance_command (struct tl_maintenance *m, uint64_t time,
                        int64_t calendar, uint64_t random)
{
  uint64_t next = (m->number >> TIE_BITS) + 1;
  uint64_t clock = calendar > (int64_t)next ? (uint64_t)calendar : next;

  obey (m, (struct tl_maintenance_order){.number = clock << TIE_BITS |
                                                   (time ? random % OFF : OFF),
                                         .left = time});
}

/* Only an estimate is ever corrected, so no two machines prolong an order. */
void
tl_maintenance_hear (struct tl_maintenance *m,
                     struct tl_maintenance_order order, uint64_t age)
{
  bool corrects;

  order.left = order.left > age ? order.left - age : 0;
  corrects = order.number == m->number && m->estimated &&
             (!order.estimated || order.left < tl_maintenance_left (m));
  if (corrects || (order.number > m->number && order.number < NUMBER_MOST))
    obey (m, order);
}

/* Each start uses up some time, even if the wall clock stands still. */
void
tl_maintenance_recall (struct tl_maintenance *m,
                       struct tl_maintenance_order order, int64_t seconds)
{
  bool plausible =
      seconds >= 0 && (uint64_t)seconds < TL_MAINTENANCE_MOST / TL_SECOND_MS;

  order.estimated = true;
  tl_maintenance_hear (m, order,
                       plausible ? (uint64_t)(seconds + 1) * TL_SECOND_MS
                                 : UINT64_MAX);
}
