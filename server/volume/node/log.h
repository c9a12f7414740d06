/* What a node tells the operator: lines of the log, and what is wrong for as
 * long as it lasts.  What (lock) and (loop) mean is in shared.h.
 */
#ifndef TWINLOG_NODE_LOG_H
#define TWINLOG_NODE_LOG_H

#include "lib/line.h"
#include "lib/log.h"

#include <stdint.h>
#include <uv.h>

struct tl_node;

#define TL_LOG_LINES 64
#define TL_LOG_LINE 512

struct tl_log {
  unsigned first, n; /* (lock) a ring */
  unsigned lost;     /* (lock) lines for which there was no room */
  unsigned writers;  /* (lock) threads that are writing a line */
  struct {
    enum tl_level level;
    char text[TL_LOG_LINE];
  } lines[TL_LOG_LINES];
  bool busy; /* (loop) */
  uv_work_t work;
};

/* Queue a line for the operator: whoever reads it may be slow.  Lock held. */
void tl_log_add (struct tl_node *node, enum tl_level level, const char *format,
                 ...) __attribute__ ((format (printf, 3, 4)));
void tl_log_turn (struct tl_node *node);

/* Hand over what is queued, on this thread.  Lock not held. */
void tl_log_flush (struct tl_node *node);

/* For the stop, which must not wait for the reader.  A thread that is writing
 * a line either hangs, or writes the other lines too.
 */
void tl_log_flush_unless_stuck (struct tl_node *node);

/* ---- What is wrong ---- */

/* With what; one at a time of each. */
enum tl_matter {
  TL_AT_DISK,    /* of the state file: it does not answer */
  TL_AT_STATE,   /* the state file: it is gone */
  TL_AT_STORE,   /* the file of store=: it is gone */
  TL_AT_SPOOL,   /* spool=: it is missing or damaged */
  TL_AT_MEDIUM,  /* spool=: it is in RAM */
  TL_AT_SAVED,   /* the saved copy: it cannot be read or removed */
  TL_AT_SIZE,    /* size=: it is not in force */
  TL_AT_CONTROL, /* the control socket: it is gone */
  TL_AT_NBD,     /* the node's own NBD socket: it is gone */
  TL_AT_SOCKET,  /* nbdkit's NBD socket: it is gone */
  TL_AT_NOTIFY,  /* the command of notify= does not end */
  TL_AT_ARBITER, /* the arbiter cannot be read */
  TL_AT_LISTEN,  /* this machine lacks an address of listen= */
  TL_AT_KEYS,    /* the connection has other ones than those that count */
  TL_AT_MOVED,   /* ... or other addresses */
  TL_AT_OWN_KEY, /* its file is gone, and cannot be written */
  TL_AT_EXPIRY,  /* a certificate is not valid, or expires soon */
  TL_AT_HELD,    /* clients wait at a node that has lost the primary role */
  TL_AT_PLAIN,   /* the device of nbd-client would not wait */
  TL_MATTERS
};

#define TL_TROUBLE 480 /* a line of the log has room for it */
#define TL_TROUBLE_ALL (TL_REASON + TL_MATTERS * (TL_TROUBLE + 2))

/* It goes on until tl_trouble_over, which logs TEXT, if there was any; logged
 * where it is new.  Lock not held.
 */
void tl_trouble (struct tl_node *node, enum tl_matter matter,
                 const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
void tl_trouble_over (struct tl_node *node, enum tl_matter matter,
                      const char *text);

/* All of it behind the trouble of the CORE.  Lock held. */
void tl_trouble_all (const struct tl_node *node, const char *core,
                     char text[TL_TROUBLE_ALL]);

/* After how many milliseconds a disk or a command that has not answered is one.
 */
uint64_t tl_late_ms (const struct tl_node *node);

#endif
