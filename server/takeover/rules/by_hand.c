#include "rules/by_hand.h"

bool
tl_manual_is_refused (enum tl_manual command, const struct tl_manual_facts *f)
{
  if (f->fence == TL_FENCE_OFF || f->node.role != TL_PRIMARY ||
      f->has_pool == TL_NO)
    return false;
  /* Nothing else releases a pool whose log waits. */
  if (command == TL_MANUAL_DISCONNECT)
    return f->has_clients && !f->node.suspended;
  if (command == TL_MANUAL_SWITCHOVER && f->moves)
    return false;
  return f->has_pool == TL_YES || f->has_clients;
}
