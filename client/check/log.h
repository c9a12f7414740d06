/* For `twinlog check`: how a ZFS log on the volume can still return errors. */
#ifndef CHECK_LOG_H
#define CHECK_LOG_H

#include "config/config.h"

#include <jansson.h>

/* A new array of warnings. */
json_t *check_log (const struct tl_node_config *config);

void check_log_show (const json_t *warnings, const char *margin);

#endif
