/* nbdkit -D twinlog.core=1: see the core run.  A line is written at once, by
 * whoever holds the lock: so the lines are in order, and the last ones before a
 * crash are there.  The lock is not to wait for a slow reader, though: a line
 * for which there is no room is lost, and the next one says so.
 */
#include "core/trace.h"
#include "node/shared.h"

#include <inttypes.h>
#include <stdio.h>

void
tl_node_trace (struct tl_node *node, bool (*print) (const char *line))
{
  node->trace = print;
}

static void
print (struct tl_node *node, uint64_t now, const char *text)
{
  char line[TL_TRACE_SIZE + TL_NAME_SIZE + 64];

  if (node->trace_lost) {
    snprintf (line, sizeof line,
              "core: %u lines were lost: their reader is slow",
              node->trace_lost);
    if (node->trace (line))
      node->trace_lost = 0;
  }
  snprintf (line, sizeof line, "core %" PRIu64 ".%06" PRIu64 " %s: %s",
            now / 1000000, now % 1000000, node->config.node, text);
  if (!node->trace (line))
    node->trace_lost++;
}

void
tl_step_traced (struct tl_node *node, const struct tl_event *event)
{
  struct tl_update *update = &node->update;
  struct tl_trace trace = {.n = 0};

  tl_trace_event (&trace, event);
  print (node, event->now, trace.line);
  tl_core_step (node->core, event, update);
  for (unsigned i = 0; i < update->n; i++) {
    trace.n = 0;
    tl_trace_add (&trace, "  ");
    tl_trace_action (&trace, node->core, &update->actions[i]);
    print (node, event->now, trace.line);
  }
  for (struct tl_request *done = update->done; done; done = done->next) {
    trace.n = 0;
    tl_trace_add (&trace, "  ");
    tl_trace_done (&trace, done);
    print (node, event->now, trace.line);
  }
}
