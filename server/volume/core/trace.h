/* What goes into the core and what comes out of it, in words: one line for each
 * event and each action.  `nbdkit -D twinlog.core=1` and the simulator print
 * them: twinlog-code(7).  Pure functions: each adds to a line of the caller.
 */
#ifndef TWINLOG_CORE_TRACE_H
#define TWINLOG_CORE_TRACE_H

#include "core.h"

#define TL_TRACE_SIZE 512

struct tl_trace {
  size_t n; /* characters in `line`, which ends with a NUL; begin with 0 */
  char line[TL_TRACE_SIZE];
};

/* What does not fit is left out. */
void tl_trace_add (struct tl_trace *trace, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Of a view's id, and of a session's, the last four digits. */
void tl_trace_view (struct tl_trace *trace, const struct tl_view *view);
void tl_trace_request (struct tl_trace *trace,
                       const struct tl_request *request);
void tl_trace_command (struct tl_trace *trace, enum tl_command command,
                       unsigned flags);

/* What tl_core_step is told; what it answers: an action, which CORE has not
 * been told the end of, and a request of tl_update.done.
 */
void tl_trace_event (struct tl_trace *trace, const struct tl_event *event);
void tl_trace_action (struct tl_trace *trace, const struct tl_core *core,
                      const struct tl_action *action);
void tl_trace_done (struct tl_trace *trace, const struct tl_request *request);

#endif
