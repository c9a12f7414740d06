#include "core/takeover/withhold.h"

#include "core/internal.h"
#include "core/takeover/takeover.h"

bool
tl_core_withholds (const struct tl_core *c, uint64_t now)
{
  struct tl_node_facts node;

  if (!tl_hold_waits (tl_core_hold (c)))
    return false;
  tl_core_facts (c, now, &node);
  return c->stopped || tl_takeover_holds_log (&node);
}
