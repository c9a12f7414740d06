/* A fork of this process that hands back JSON.  Unlike a program of run.h, it
 * keeps the session and the descriptors, and the caller reaps it.
 */
#ifndef TWINLOG_LIB_TASK_H
#define TWINLOG_LIB_TASK_H

#include <jansson.h>
#include <sys/types.h>

/* As fork.  The child writes its result to *FD, and is killed when the
 * parent dies.
 */
pid_t task_fork (int *fd);

/* The result of a child that has exited, or NULL.  FD is closed. */
json_t *task_result (int fd);

#endif
