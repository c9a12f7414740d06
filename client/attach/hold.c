#include "attach/hold.h"
#include "attach/device.h"
#include "facts.h"

bool
hold_applies (const json_t *node)
{
  return fence_of_status (node) != TL_FENCE_OFF;
}

bool
hold_continues (const json_t *node, int index)
{
  struct tl_node_facts facts;
  char who[128];

  facts_of_status (node, &facts);
  return hold_applies (node) && tl_takeover_holds_log (&facts) &&
         device_in_use (index, who, sizeof who);
}
