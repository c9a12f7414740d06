/* What both resource agents of twinlog-pacemaker(7) share: the interface of the
 * Open Cluster Framework, version 1.1.  One thread.
 */
#ifndef TWINLOG_OCF_OCF_H
#define TWINLOG_OCF_OCF_H

#include "lib/log.h"
#include "lib/run.h"

#include <stdint.h>

enum ocf_status {
  OCF_SUCCESS = 0,
  OCF_ERR_GENERIC = 1,
  OCF_ERR_ARGS = 2, /* wrong on this machine */
  OCF_ERR_UNIMPLEMENTED = 3,
  OCF_ERR_INSTALLED = 5,
  OCF_ERR_CONFIGURED = 6, /* wrong on every machine */
  OCF_NOT_RUNNING = 7,
  OCF_RUNNING_PROMOTED = 8,
  OCF_FAILED_PROMOTED = 9,
  OCF_DEGRADED = 190,
  OCF_DEGRADED_PROMOTED = 191,
};

struct ocf_action {
  const char *name; /* NULL ends a table */
  int (*run) (const char *volume);
};

/* The main function of an agent.  It checks the parameter `volume`, and runs
 * the action that ARGV names.
 */
int ocf_main (int argc, char **argv, const char *meta_data,
              const struct ocf_action *actions);

/* The resource's parameter without surrounding blanks; NULL if it is empty. */
const char *ocf_parameter (const char *name);

/* Is this a monitor action that does not recur? */
bool ocf_is_probe (void);

/* Milliseconds until the action must be winding up, at least 1. */
int64_t ocf_time_left (void);

/* Milliseconds that a last step may take even then. */
int64_t ocf_time_to_finish (void);

/* Subtract from the time that is left.  A negative value gives it back. */
void ocf_reserve_time (int64_t milliseconds);

/* Pause briefly before another try.  False: no time is left for one. */
bool ocf_retry (void);

/* Run a program for at most MOST milliseconds (0: for the time that is left).
 * Its exit status; the first line of its output is in SAID.
 */
#define OCF_LINE 512
int ocf_run (const char *const *argv, int64_t most, char said[OCF_LINE]);

/* Give the reason for STATUS, which the cluster's status shows; STATUS. */
int ocf_exit (int status, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

#endif
