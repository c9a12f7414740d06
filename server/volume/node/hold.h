/* Gives the core the facts of rule T11 (core/hold.h), and tells the operator
 * its verdict.  What (lock) and (loop) mean is in shared.h.
 */
#ifndef TWINLOG_NODE_HOLD_H
#define TWINLOG_NODE_HOLD_H

#include "config/automation.h"

#include <jansson.h>

struct tl_node;

/* (lock) */
struct tl_holding {
  struct tl_hold_facts facts; /* that the core has */
  enum tl_content content;
  uint64_t probed;         /* time */
  enum tl_automation peer; /* by its last report */
};

/* The peer has reported its PARAMETERS; NULL: it reports none.  This and the
 * next two: lock held, and not within a step.
 */
void tl_hold_peer (struct tl_node *node, const json_t *parameters);

/* Probe the volume, and bring the core's facts up to date. */
void tl_hold_probe (struct tl_node *node);

/* The same, but a recent probe is good enough. */
void tl_hold_update (struct tl_node *node);

/* Once a second.  Loop thread, lock not held. */
void tl_hold_look (struct tl_node *node);

#endif
