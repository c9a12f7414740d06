/* A trial of a node's start, for twinlog check. */
#ifndef TWINLOG_RESOURCES_CHECK_H
#define TWINLOG_RESOURCES_CHECK_H

#include "config/config.h"

/* Would tl_node_open succeed?  The arbiter is not asked.  WRONG is called
 * with one line for each thing that is in the way.  Where the node RUNS
 * already, what it has taken is not looked at; SPOOL is the spool= that it runs
 * with, or NULL.  Changes nothing.
 */
void tl_node_check (const struct tl_node_config *written, bool runs,
                    const char *spool,
                    void (*wrong) (void *opaque, const char *what),
                    void *opaque);

#endif
