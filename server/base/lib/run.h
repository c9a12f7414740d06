/* Runs the programs that the agent needs.  Any of them may hang in the kernel,
 * so each has a time limit, a session of its own, and none of the caller's
 * descriptors.  One thread.
 */
#ifndef TWINLOG_LIB_RUN_H
#define TWINLOG_LIB_RUN_H

#include <stdint.h>
#include <sys/types.h>

/* An argv, valid until the end of the block. */
#define WORDS(...) ((const char *[]){__VA_ARGS__, NULL})

#define RUN_HUNG 124    /* the status of a program that has not ended */
#define RUN_MISSING 127 /* ... and of one that could not be started */
#define RUN_PILE 4      /* see SUBJECT */

struct run {
  /* Set by the caller; 0 is the default of each. */
  const char *const *argv; /* found in PATH; NULL: run_all passes it over */
  int64_t limit;           /* milliseconds; 0: none */
  /* With PATIENT, LIMIT is for doing nothing, and a program that computes or
   * waits for a disk gets ten times as long.  It is then left running, since a
   * late import is better than half of one.  Any other program is killed, also
   * when the caller dies.
   */
  bool patient;
  bool stderr_apart; /* standard error goes to ERRORS, not to OUTPUT */
  int keep_fd;       /* above 2: the program inherits this descriptor */
  uid_t user;        /* it runs as this user, with the user's groups */
  gid_t group;       /* ... or this group, if the user has no name */
  const char *env;   /* one more NAME=VALUE */
  bool without_dns;  /* a name that needs a name server fails at once */
  /* The child calls this instead of starting ARGV, and exits with the result.
   * It must write with dprintf, not through the buffers of stdio.
   */
  int (*function) (const char *const *argv);
  /* While RUN_PILE programs of this subject, such as a disk, have reached their
   * limit and still exist, no further one starts: its status is RUN_HUNG.
   */
  const char *subject;
  /* Called with the result of a program that has ended.  If it returns true,
   * the result is cleared and ARGV, which it may have changed, starts next.
   * LIMIT is for the whole sequence, and a slow one delays no other.
   */
  bool (*then) (struct run *run);
  void *context; /* for THEN */

  /* The result.  run_clear frees the texts, which are never NULL. */
  int status; /* its exit status, 128 + a signal, RUN_HUNG or RUN_MISSING */
  char *output, *errors;
  size_t length; /* of OUTPUT, which may be binary */
  int64_t took;  /* milliseconds */
};

/* Run all at once, until each has ended or reached its limit.  A later call
 * reaps the programs that did not end.  The caller must neither ignore SIGCHLD
 * nor reap children that it did not fork.
 */
void run_all (struct run *runs, unsigned n);

/* The same, but at most MOST at a time.  Each LIMIT begins with its program.
 * One that has used half of it no longer counts, since it may hang.
 */
void run_some (struct run *runs, unsigned n, unsigned most);

/* The same for one; its status. */
int run_one (struct run *run);

/* Does ARGV exit with 0 within LIMIT?  Its output is dropped. */
bool run_succeeds (int64_t limit, const char *const *argv);

/* Run ARGV for its output, with STDERR_APART.  The caller clears the result. */
struct run run_ask (int64_t limit, const char *const *argv);

/* run_one in two halves.  LIMIT begins with run_wait, which frees
 * CHILD.  In between, run_kill may kill the program's process group.
 */
struct child *run_start (struct run *run);
void run_kill (const struct child *child);
int run_wait (struct run *run, struct child *child);

/* Until the next call, no program starts or is awaited after AT, a time of
 * clock_milliseconds; 0: no such limit.
 */
void run_set_deadline (int64_t at);

void run_clear (struct run *run);

#endif
