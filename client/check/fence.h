/* twinlog check --prove-fence.  The agents do the work: see proof/proof.h. */
#ifndef TWINLOG_CLIENT_CHECK_FENCE_H
#define TWINLOG_CLIENT_CHECK_FENCE_H

#include "config/config.h"

#include <jansson.h>

/* The object "fence-proof" of twinlog(1).  With SHOW, each disk is printed when
 * it has been tested.
 */
json_t *check_fence (const struct tl_node_config *config, bool show);

/* Has the PROOF tested any disk? */
bool check_fence_ran (const json_t *proof);

/* Print the last line. */
void check_fence_show (const json_t *proof);

#endif
