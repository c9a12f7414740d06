/* What is wrong around a node, beside what its core knows of: status shows it
 * for as long as it lasts, and the log has it once.
 */
#include "node/shared.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* At most, of a deadline that is longer. */
#define LATE_MOST 10000 /* milliseconds */

uint64_t
tl_late_ms (const struct tl_node *node)
{
  /* With as much between two looks it is named within the deadline. */
  uint64_t late = node->config.deadline / 2 / 1000;

  return late < LATE_MOST ? late : LATE_MOST;
}

void
tl_trouble (struct tl_node *node, enum tl_matter matter, const char *format,
            ...)
{
  char text[TL_TROUBLE];
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (text, sizeof text, format, arguments);
  va_end (arguments);
  tl_lock (node);
  if (strcmp (text, node->trouble[matter]) != 0) {
    strcpy (node->trouble[matter], text);
    tl_log_add (node, matter == TL_AT_LISTEN ? TL_NOTICE : TL_WARNING, "%s",
                text);
  }
  tl_unlock (node);
}

void
tl_trouble_over (struct tl_node *node, enum tl_matter matter, const char *text)
{
  tl_lock (node);
  if (node->trouble[matter][0])
    tl_log_add (node, TL_INFO, "%s", text);
  node->trouble[matter][0] = 0;
  tl_unlock (node);
}

void
tl_trouble_all (const struct tl_node *node, const char *core,
                char text[TL_TROUBLE_ALL])
{
  size_t length = (size_t)snprintf (text, TL_TROUBLE_ALL, "%s", core);

  for (unsigned i = 0; i < TL_MATTERS; i++)
    if (node->trouble[i][0])
      length += (size_t)snprintf (text + length, TL_TROUBLE_ALL - length,
                                  "%s%s", length ? "; " : "", node->trouble[i]);
}
