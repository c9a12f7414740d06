/* All volumes of this machine, whether their nodes run or not. */
#ifndef TWINLOG_CLIENT_VOLUMES_H
#define TWINLOG_CLIENT_VOLUMES_H

#include <jansson.h>
#include <stddef.h>

struct status_question;

/* The volumes that have a socket, a configuration file or an enabled unit.
 * *VOLUMES gets an object for each, with its "name"
 * and its "control" socket, in the order of the names; the caller drops the
 * reference, whatever the result.  An exit status; if there is no volume, it is
 * not 0 and one line is in ERROR.
 */
int volumes_find (json_t **volumes, char *error, size_t error_size);

/* Ask all nodes at the same time, so that a hung node delays no other answer.
 * A volume without "control" is found by its name.  Appends each status to
 * NODES, or else an object with "name" and "error".  Returns the exit status
 * for the first node that did not answer, or 0.
 */
int volumes_ask (const json_t *volumes, const struct status_question *question,
                 json_t *nodes);

#endif
