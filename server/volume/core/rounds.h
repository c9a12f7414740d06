/* The rounds in which an agent probes the other machine: rules D1 to D5 of
 * twinlog-agent(7).  The core checks a verdict against them.
 */
#ifndef TWINLOG_CORE_ROUNDS_H
#define TWINLOG_CORE_ROUNDS_H

#include <stdint.h>

/* Consecutive rounds without an answer. */
#define TL_ROUNDS_SILENT 5u
#define TL_ROUNDS_DEAD 15u
#define TL_ROUNDS_LAPSE 20u /* later events may have another cause */

#define TL_ROUNDS_PER_DEADLINE 50u
#define TL_ROUND_MIN 100000u /* microseconds */

/* The length of a round; both in microseconds. */
static inline uint64_t
tl_probe_interval (uint64_t deadline)
{
  uint64_t round = deadline / TL_ROUNDS_PER_DEADLINE;

  return round > TL_ROUND_MIN ? round : TL_ROUND_MIN;
}

#endif
