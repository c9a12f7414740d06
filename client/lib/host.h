/* The paths and users of this machine. */
#ifndef TWINLOG_CLIENT_LIB_HOST_H
#define TWINLOG_CLIENT_LIB_HOST_H

#include <stdbool.h>
#include <sys/types.h>

/* Empty, or in a test the directory that stands for the root. */
const char *host_root (void);

/* A path below host_root.  Valid for the next few calls of this thread. */
const char *host_path (const char *format, ...)
    __attribute__ ((format (printf, 1, 2)));

/* Continue as USER with its groups, or with GROUP if it has no name.  User 0
 * changes nothing.  False with errno.
 */
bool host_become (uid_t user, gid_t group);

#endif
