/* A lasting connection to a node, for a process that asks often.  After the
 * first status and the first report, only their changes are sent and parsed.
 * The results are those that a new connection would give.
 */
#ifndef TWINLOG_QUERY_DIALOG_H
#define TWINLOG_QUERY_DIALOG_H

#include "query/status.h"

#include <sys/stat.h>

/* All 0 at first. */
struct dialog {
  pid_t owner; /* the process that has connected; 0: there is no connection */
  int fd;
  struct stat socket;
  json_t *status, *report; /* the last ones on this connection, or NULL */
};

/* As status_ask.  The caller must not modify *NODE. */
int dialog_status (struct dialog *dialog, const char *control,
                   const char *volume, unsigned timeout, json_t **node,
                   char *error, size_t error_size);

/* Give REPORT to the node, within CONTROL_ASK_TIMEOUT.  The result is an exit
 * status.
 */
int dialog_report (struct dialog *dialog, const char *control,
                   const char *volume, json_t *report, char error[1024]);

/* A fork that lives long calls this before it closes or reuses descriptors, so
 * that the node sees the connection end.
 */
void dialog_close (struct dialog *dialog);

#endif
