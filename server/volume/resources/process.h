/* Child processes.  Whoever starts one waits for it, on a pidfd, and reaps it.
 * Any thread.
 */
#ifndef TWINLOG_RESOURCES_PROCESS_H
#define TWINLOG_RESOURCES_PROCESS_H

#include "lib/child.h"

/* Start the words of ARGUMENTS with the shell, as a process group of its own,
 * its output going to OUT and ERR.  0 or an errno value.
 */
int tl_spawn (char *const arguments[], char *const environment[], int out,
              int err, pid_t *child);

/* The environment of this process with the N WORDS, each NAME=VALUE, in place
 * of what it has of these names.  The caller frees the array, not its strings.
 * NULL where memory is short.
 */
char **tl_environment (char *const words[], unsigned n);

/* As child_fork. */
pid_t tl_fork (int death);

/* Have the times of FD set by another process: this one may end while the disk
 * does not answer.  The memory is shared, so that no request waits for copies
 * of it, as after a fork.  0 or an errno value.
 */
int tl_touch (int fd);

/* As child_poll and child_wait, for a child that one of these has started. */
int tl_reap (pid_t child);
int tl_wait (pid_t child);

/* As process 1: reap what others have left behind. */
void tl_reap_others (void);

#endif
