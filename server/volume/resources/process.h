/* Child processes.  Whoever starts one waits for it, on a pidfd, and reaps it.
 * Any thread.
 */
#ifndef TWINLOG_RESOURCES_PROCESS_H
#define TWINLOG_RESOURCES_PROCESS_H

#include <sys/types.h>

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

/* fork(2) */
pid_t tl_fork (void);

/* Have the times of FD set by another process: this one may end while the disk
 * does not answer.  The memory is shared, so that no request waits for copies
 * of it, as after a fork.  0 or an errno value.
 */
int tl_touch (int fd);

/* Reap CHILD if it has ended: 1, with what waitpid says in STATUS.  0 where it
 * has not, -1 where its status is lost.  Does not wait.
 */
int tl_reap (pid_t child, int *status);

/* As process 1: reap what others have left behind. */
void tl_reap_others (void);

#endif
