/* The sockets of a node.  Any thread may call these. */
#ifndef TWINLOG_QUERY_CONTROL_H
#define TWINLOG_QUERY_CONTROL_H

#include "lib/say.h"
#include "query/status.h"
#include "query/volume.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#define CONTROL_DIRECTORY TL_RUN_DIRECTORY

/* Tells the process of the node at PATH from the one before it and the one
 * after it: when it made that socket, in nanoseconds of the system's clock.  0:
 * there is none.
 */
int64_t control_process (const char *path);

/* Where the node with the status NODE serves NBD: at GIVEN if that is not NULL,
 * else on its own socket, else, where it has none, on nbdkit's.  PATH has
 * CONTROL_PATH_SIZE bytes.  True: it is its own.
 */
bool control_nbd_socket (const json_t *node, const char *given, char *path);

#endif
