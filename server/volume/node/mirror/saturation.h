/* Remembers, for the status, that writes have saturated the replication link.
 * Pure functions.  Times are in microseconds.
 */
#ifndef TWINLOG_NODE_MIRROR_SATURATION_H
#define TWINLOG_NODE_MIRROR_SATURATION_H

#include "node/mirror/meter.h"

/* All 0 at first. */
struct tl_saturation {
  uint64_t total; /* saturated time, short bursts included */
  uint64_t last;  /* when saturation was last sustained, 0: never */
  uint64_t rate;  /* bytes a second at that time */

  uint64_t level;       /* rises with saturated time, falls with other time */
  uint64_t end;         /* of the last saturated measurement */
  uint64_t time, bytes; /* of recent saturated measurements */
};

void tl_saturation_add (struct tl_saturation *saturation,
                        const struct tl_measured *measured);

/* Was saturation sustained in the 15 minutes before NOW? */
bool tl_saturation_recent (const struct tl_saturation *saturation,
                           uint64_t now);

#endif
