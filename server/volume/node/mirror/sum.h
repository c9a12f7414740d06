/* The value of tl_payload_checksum, begun while the end of the payload is still
 * on its way.  Any thread.
 */
#ifndef TWINLOG_NODE_MIRROR_SUM_H
#define TWINLOG_NODE_MIRROR_SUM_H

#include <stddef.h>
#include <stdint.h>
#include <xxhash.h>

struct tl_sum {
  size_t done;         /* bytes; 0 before a payload */
  XXH3_state_t *state; /* from XXH3_createState */
};

/* The first LENGTH bytes of PAYLOAD have arrived.  The payload may move between
 * calls.
 */
void tl_sum_advance (struct tl_sum *sum, const void *payload, size_t length);

/* The checksum of the whole PAYLOAD.  SUM is then ready for the next one. */
uint64_t tl_sum_end (struct tl_sum *sum, const void *payload, size_t length);

#endif
