/* What others need of `twinlog check`.  One thread. */
#ifndef TWINLOG_CLIENT_CHECK_SPOOL_H
#define TWINLOG_CLIENT_CHECK_SPOOL_H

#include "node/config.h"

/* Why what FD holds is not the spool of this node; NULL: it is, or is blank. */
const char *check_spool_content (const struct tl_node_config *config, int fd);

#endif
