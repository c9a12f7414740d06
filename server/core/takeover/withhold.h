/* The part of rule T11 (core/hold.h) that depends on whether the peer may take
 * over.
 */
#ifndef TWINLOG_CORE_WITHHOLD_H
#define TWINLOG_CORE_WITHHOLD_H

#include "core/core.h"

/* A request has ended with ESHUTDOWN.  Must its client be left without an
 * answer for now?  Afterwards the owner submits the request again.
 */
bool tl_core_withholds (const struct tl_core *core, uint64_t now);

#endif
