/* How a command reaches the agent of VOLUME: see "The agent's socket" in
 * twinlog-agent(7).
 */
#ifndef TWINLOG_MACHINE_REQUESTS_H
#define TWINLOG_MACHINE_REQUESTS_H

#include "machine/types.h"

#include <sys/socket.h>

#define REQUEST_VERSION 1
#define REQUEST_SOCKET "twinlog-%s.agent" /* in /run */

/* This request outlasts its command and the agent, so it is a file. */
#define WRITE_THROUGH_REQUEST "/run/twinlog-%s.write-through"

extern const char *const request_words[REQUEST_KINDS];

/* A socket that is connected to the agent's, or that BINDS it; -1 with errno.
 */
int request_socket (const char *volume, bool binds);

/* Have the agent take a turn now, and not only within a second. */
void request_wake (const char *volume);

/* The connection that carries the request, or -1 with errno. */
int request_send (const char *volume, enum request_kind kind, uint64_t pool);
int request_maintenance (const char *volume, uint64_t seconds);

/* The next message within LIMIT milliseconds, or NULL.  *OPEN: more may come.
 */
json_t *request_receive (int fd, int limit, bool *open);

/* MESSAGE is used up.  It does not wait. */
bool request_write (int fd, json_t *message);

/* As the operations of machine.h. */
int64_t request_inspection (const char *volume);
int64_t request_count_inspections (const char *volume, bool adding);
uint64_t write_through_request (const char *volume);

#endif
