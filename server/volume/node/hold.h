/* Tells the operator when rule T11 (core/hold.h) leaves clients waiting. */
#ifndef TWINLOG_NODE_HOLD_H
#define TWINLOG_NODE_HOLD_H

#include "core/hold.h"

struct tl_node;

/* Once a second.  Loop thread, lock not held. */
void tl_hold_look (struct tl_node *node);

#endif
