/* How long the device's requests wait.  The node's status has the verdict of
 * rule T11 of twinlog-agent(7).
 */
#ifndef TWINLOG_ATTACH_HOLD_H
#define TWINLOG_ATTACH_HOLD_H

#include "query/facts.h"

/* Seconds. */
struct hold_times {
  bool holds;         /* T11 applies */
  unsigned answer;    /* that the node may take, unless it holds a request */
  unsigned request;   /* the kernel's timeout; 0: none */
  unsigned reconnect; /* that requests wait without a connection */
};

/* For a node with the status NODE, and the time of --reconnect. */
struct hold_times hold_times (const struct volume_status *node,
                              unsigned reconnect);

/* T11 applies, and the device INDEX cannot continue.  Must its requests still
 * wait?
 */
bool hold_continues (const struct volume_status *node, int index);

/* Has the node only its spool's data, with no peer that could take over?  T11
 * then gives no reason to wait for a promotion beyond --reconnect.
 */
bool hold_is_needless (const struct volume_status *node);

#endif
