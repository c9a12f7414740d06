#include "node/shared.h"

#include "core/node_facts.h"

void
tl_hold_look (struct tl_node *node)
{
  struct tl_status status;
  bool stranded;

  tl_lock (node);
  tl_core_status (node->core, tl_now (), &status);
  stranded = node->clients && status.role != TL_PRIMARY &&
             tl_core_withholds (node->core, tl_now ());
  tl_unlock (node);
  if (stranded)
    tl_trouble (node, TL_AT_HELD,
                "this node is no longer primary, and its clients' requests "
                "wait because the peer may take over: see \"The pool is "
                "blocked\" in twinlog-recovery(7)");
  else
    tl_trouble_over (node, TL_AT_HELD, "no client waits for a takeover now");
}

enum tl_withheld
tl_node_withholds (struct tl_node *node)
{
  enum tl_withheld withheld = TL_WITHHELD_NOT;

  tl_lock (node);
  if (tl_core_withholds (node->core, tl_now ()))
    withheld = node->over ? TL_WITHHELD_UNTIL_EXIT : TL_WITHHELD_FOR_NOW;
  tl_unlock (node);
  return withheld;
}
