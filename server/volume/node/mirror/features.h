/* The features of twinlog-protocol(7): what the shell adds to the core's hello.
 * Pure functions, any thread.
 */
#ifndef TWINLOG_NODE_MIRROR_FEATURES_H
#define TWINLOG_NODE_MIRROR_FEATURES_H

#include "core/frame.h"

#define TL_FEATURE_LZ4 1u /* it takes compressed frames */

/* Put FEATURES into the hello FRAME with PAYLOAD: returns what is to be sent
 * instead of that, in BYTES, of TL_SMALL_MAX bytes.
 */
const void *tl_features_offer (struct tl_frame *frame, const void *payload,
                               void *bytes, uint64_t features);

/* Those that this hello offers; none if it is not well formed. */
uint64_t tl_features_offered (const void *payload, size_t length);

#endif
