/* Commands that act on the volume alone.  With takeover=, they must not take
 * the log from an imported pool: the peer would fence this machine, which then
 * resets, or ZFS would acknowledge writes that no takeover finds.
 */
#ifndef TWINLOG_RULES_BY_HAND_H
#define TWINLOG_RULES_BY_HAND_H

#include "rules/takeover.h"

enum tl_manual {
  TL_MANUAL_SWITCHOVER,
  TL_MANUAL_DEMOTE,
  TL_MANUAL_DISCARD,
  TL_MANUAL_DISCONNECT /* of the block device */
};

struct tl_manual_facts {
  struct tl_node_facts node;
  enum tl_fence fence;
  enum tl_fact has_pool; /* as the agent last reported */
  bool has_clients;
  bool moves; /* it is a step of a move, which has just exported the pools */
};

bool tl_manual_is_refused (enum tl_manual command,
                           const struct tl_manual_facts *facts);

#endif
