/* Does a request that cannot complete wait, or fail?  Rule T11 of
 * twinlog-agent(7).  After an error of its log, ZFS acknowledges writes that
 * no replay finds, until its next transaction group is on disk.
 */
#ifndef TWINLOG_CORE_HOLD_H
#define TWINLOG_CORE_HOLD_H

#include "core.h"

/* The verdict, with its reason. */
enum tl_hold {
  TL_FAILS_EXPLICIT,     /* on-partner-loss=error, which is never a default */
  TL_FAILS_DISCONNECTED, /* an operator gave --disconnect */
  TL_WAITS
};

/* The verdict for this node now.  If requests wait, so must a device whose node
 * has died.
 */
enum tl_hold tl_core_hold (const struct tl_core *core);

#endif
