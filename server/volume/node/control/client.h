/* One client of the control socket.  Loop thread, lock not held. */
#ifndef TWINLOG_NODE_CONTROL_CLIENT_H
#define TWINLOG_NODE_CONTROL_CLIENT_H

#include "node/control/control.h"

/* Serve the connection FD as CLIENT, which is unused.  0, or -1. */
int tl_control_open (struct tl_control_client *client, int fd, bool looks);

/* The same, but FD is turned away if it cannot be served. */
void tl_control_seat (struct tl_control_client *client, int fd, bool looks);

/* Is a command of CLIENT under way? */
bool tl_control_waits (struct tl_control_client *client);

/* The reply to `status`, to be freed; or NULL. */
char *tl_control_status (struct tl_control_client *client, unsigned flags);

/* Take REPORT, or the changes in that list.  The reply, as above. */
char *tl_control_report (struct tl_control_client *client, json_t *report);

/* Close CLIENT with LINE, which is freed. */
void tl_control_dismiss (struct tl_control_client *client, char *line);

#endif
