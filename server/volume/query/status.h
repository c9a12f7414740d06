/* Talking with a node over its control socket: one request line, one answer
 * line, both JSON objects.  Any thread may call these.
 */
#ifndef TWINLOG_QUERY_STATUS_H
#define TWINLOG_QUERY_STATUS_H

#include "lib/fields.h"

#include <limits.h>
#include <stddef.h>
#include <sys/socket.h>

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

/* The same for the node at CONTROL or, if that is NULL, of VOLUME.  REQUEST is
 * used up.  The result is the answer's status; only TL_DONE sets *ANSWER.
 */
int control_request (const char *control, const char *volume, json_t *request,
                     unsigned timeout, json_t **answer, char *error,
                     size_t error_size);

/* The status object of that node, which must have VOLUME unless that is NULL.
 * OPTION, such as "histograms", may be NULL.
 */
int status_ask (const char *control, const char *volume, const char *option,
                unsigned timeout, json_t **node, char *error,
                size_t error_size);

/* The same within CONTROL_ASK_TIMEOUT; NULL after any failure. */
json_t *status_of (const char *control, const char *volume, const char *option);

/* The steps of those functions.  UNTIL is by clock_milliseconds. */
int control_connect (const char *path, int64_t until, int *fd, char *error,
                     size_t error_size);
int control_exchange (int fd, const char *path, const json_t *request,
                      int64_t until, json_t **answer, char *error,
                      size_t error_size);
int control_result (json_t **answer, char *error, size_t error_size);
int status_check (const json_t *node, const char *control, const char *volume,
                  char *error, size_t error_size);

/* Pause after an answer with "again".  False: no time is left for another try.
 */
bool control_await_room (int64_t until);

/* The kernel says WHO has sent the status; see SO_PASSCRED in unix(7). */
bool status_sender (const char *control, struct ucred *who);

#endif
