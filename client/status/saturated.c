#include "status/saturated.h"
#include "query/control.h"

#define LINE 1024

static bool
describe (const json_t *node, char line[LINE])
{
  const json_t *link = json_object_get (node, "link");
  double rate = real_in (link, "bytes-per-second");
  double age = real_in (link, "seconds-since-saturated");
  char advice[512];

  if (!status_is_true (link, "saturated"))
    return false;
  snprintf (
      line, LINE, "saturated %.0f %s ago, at %.0f MB/s; %s",
      age < 120 ? age : age / 60, age < 120 ? "s" : "min", rate / 1e6,
      control_clean (command_word (link, "advice"), advice, sizeof advice));
  return true;
}

void
saturated_show (const json_t *node, FILE *stream)
{
  char line[LINE];

  if (describe (node, line))
    fprintf (stream, "    link: %s\n", line);
}

void
saturated_warn (const json_t *node, json_t *warnings)
{
  char line[LINE];

  if (describe (node, line))
    json_array_append_new (warnings,
                           json_sprintf ("the replication link was %s", line));
}
