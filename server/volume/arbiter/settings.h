/* The configuration file of a volume, for the arbiter's programs. */
#ifndef TWINLOG_ARBITER_SETTINGS_H
#define TWINLOG_ARBITER_SETTINGS_H

#include "config/config.h"

/* Exit with one line unless NAME is valid for WHAT, a volume or a node. */
void settings_check_name (const char *name, const char *what);

/* Read FILE, or the usual file of VOLUME if FILE is NULL.  After a failure,
 * exit with one line that ends with ADVICE.
 */
const struct tl_node_config *
settings_read (const char *file, const char *volume, const char *advice);

#endif
