/* Which states of a core go together.  Only test programs turn these checks on;
 * the plugin does not even link them.
 */
#ifndef TWINLOG_CORE_INVARIANTS_H
#define TWINLOG_CORE_INVARIANTS_H

#include "core.h"

/* From now on, check every core of this process after each tl_core_step and
 * tl_core_moment.  REPORT gets the first invariant that does not hold, as a
 * constant sentence; it runs in the caller's thread, and may return.  Call this
 * while no other thread uses a core.
 */
void tl_invariants_enable (void (*report) (const struct tl_core *core,
                                           const char *invariant));

#endif
