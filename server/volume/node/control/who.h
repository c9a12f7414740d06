/* What the process at the other end of the control socket may do.  The kernel
 * tells who that is, whatever has become of the socket's mode.
 */
#ifndef TWINLOG_NODE_CONTROL_WHO_H
#define TWINLOG_NODE_CONTROL_WHO_H

#include "config/config.h"

enum tl_may { TL_MAY_NOTHING, TL_MAY_LOOK, TL_MAY_ACT };

enum tl_may tl_who_may (int fd, const struct tl_node_config *config);

#endif
