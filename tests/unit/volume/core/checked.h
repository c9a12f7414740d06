/* A test fails as soon as one of its cores breaks an invariant. */
#ifndef TWINLOG_UNIT_CHECKED_H
#define TWINLOG_UNIT_CHECKED_H

#include "core/invariants.h"

#include <check.h>

static inline void
invariant_broken (const struct tl_core *core, const char *invariant)
{
  ck_abort_msg ("invariant %s", invariant);
}

#endif
