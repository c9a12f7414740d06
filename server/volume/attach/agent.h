/* The agent: the process that stays with an attached device and gives it a new
 * connection where the old one ended.  One thread.
 */
#ifndef TWINLOG_ATTACH_AGENT_H
#define TWINLOG_ATTACH_AGENT_H

#include "attach/hold.h"
#include "attach/kernel.h"
#include "attach/lock.h"

struct agent {
  const char *volume;
  const char *control; /* path of the control socket */
  const char *socket;  /* of --socket, NULL: the one that the node names */
  const char *identifier;
  unsigned handshake;      /* milliseconds that one may take */
  unsigned reconnect;      /* seconds of --reconnect */
  struct hold_times times; /* in force */
  bool foreground;         /* log to standard error */
  int fd;           /* of the connection, -1: not ours, its state unknown */
  struct lock lock; /* held */
  struct lock_content content; /* what is known; the pid is filled in */
};

/* Stay until the device is detached or must not go on.  Closes what AGENT
 * holds and returns the exit status of the process.
 */
int attach_run_agent (struct agent *agent);

/* detach.c: as kernel_disconnect, for a device of either kind. */
int attach_disconnect (int index, char *error, size_t error_size);

/* protect.c: shield this process from memory pressure; false if refused. */
bool agent_protect (void);

#endif
