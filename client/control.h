/* Talking with a node over its control socket: one request line, one answer
 * line, both JSON objects.  Any thread may call these.
 */
#ifndef TWINLOG_CLIENT_CONTROL_H
#define TWINLOG_CLIENT_CONTROL_H

#include "lib/volume.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CONTROL_DIRECTORY TL_RUN_DIRECTORY
/* Milliseconds for an answer: a command may wait for the arbiter, a question
 * is answered at once.
 */
#define CONTROL_TIMEOUT 60000
#define CONTROL_ASK_TIMEOUT 5000
#define CONTROL_PATH_SIZE PATH_MAX

/* The results are exit statuses (enum tl_status_code); where not 0, one line
 * is in ERROR.
 */

/* Send REQUEST to the node at PATH and wait at most TIMEOUT milliseconds for
 * its answer, which is an object with a valid "status"; the caller drops the
 * reference.  TL_DONE says that *ANSWER is set, not what it says.
 */
int control_ask (const char *path, const json_t *request, unsigned timeout,
                 json_t **answer, char *error, size_t error_size);

/* Tells the process of the node at PATH from the one before it and the one
 * after it: when it made that socket, in nanoseconds of the system's clock.  0:
 * there is none.
 */
int64_t control_process (const char *path);

/* Where the node with the status NODE serves NBD: at GIVEN if that is not NULL,
 * else on its own socket, else, where it has none or is of an earlier release,
 * on nbdkit's.  PATH has CONTROL_PATH_SIZE bytes.  True: it is its own.
 */
bool control_nbd_socket (const json_t *node, const char *given, char *path);

/* Copy TEXT, which came from outside, without its control characters. */
const char *control_clean (const char *text, char *buffer, size_t size);

#endif
