/* Child processes.  A child keeps the caller's session, descriptors and signal
 * mask; run.h isolates a program, and limits its time.  To wait for a child
 * among other events, poll the descriptor of pidfd_open(2).
 *
 * The caller must not ignore SIGCHLD if it needs a status.  Any thread, except
 * for the list of abandoned children.
 */
#ifndef TWINLOG_LIB_CHILD_H
#define TWINLOG_LIB_CHILD_H

#include <signal.h>
#include <sys/types.h>
#include <sys/wait.h>

#define CHILD_OUTLIVES 0 /* as DEATH: no signal */

/* As fork.  The child gets the signal DEATH when the calling thread exits. */
pid_t child_fork (int death);

/* Set DEATH later, in the child, which exits if PARENT has already died.  A
 * change of the user clears DEATH.
 */
void child_tie (pid_t parent, int death);

/* In a child: connect the standard streams to /dev/null.  False with errno. */
bool child_drop_streams (void);

/* Start FILE, which is found in PATH.  -1 with errno. */
pid_t child_spawn (const char *file, const char *const *argv);

/* A STATUS is that of waitpid, so 0 is success; or one of these. */
enum { CHILD_LOST = -1, CHILD_RUNS = -2 };

/* Reap CHILD, and return its STATUS.  Only child_wait blocks.  A CHILD of -1 is
 * lost, and errno still says why it has not started.
 */
int child_poll (pid_t child);
int child_wait (pid_t child);

/* Reap any child that has exited; 0 if there is none. */
pid_t child_poll_any (int *status);

/* The child's exit code, or OTHERWISE if it was killed or is lost. */
int child_exit_code (int status, int otherwise);

/* The same as a shell reports it: 128 + a signal, or 127 if it is lost. */
int child_shell_code (int status);

/* No signal ends a child that waits for a dead disk, so remember it under
 * SUBJECT, which may be NULL, until child_reap_abandoned finds it exited.
 */
void child_abandon (pid_t child, const char *subject);
void child_reap_abandoned (void);
unsigned child_count_abandoned (const char *subject);

#endif
