/* The node refuses a report that is too long, and a silent agent looks dead. */
#include "status/report.h"

#include "lib/cleanup.h"
#include "lib/line.h"
#include "report/report_json.h"

#include <stdio.h>

#define SHORTEST 64 /* bytes: every word, number and address stays whole */

/* The encoder's table limits the depth.  NOLINTNEXTLINE(misc-no-recursion) */
static void
cut_texts (json_t *value, size_t most)
{
  const char *key;
  char text[4 * SHORTEST + sizeof "..."];
  json_t *inner;
  size_t i;

  if (json_is_string (value)) {
    tl_copy_printable (json_string_value (value), text, most + 1, false);
    json_string_set (
        value, strcat (text, json_string_length (value) > most ? "..." : ""));
  }
  json_array_foreach (value, i, inner)
    cut_texts (inner, most);
  /* The other machine acts on these. */
  json_object_foreach (value, key, inner)
    if (strcmp (key, "name") != 0 && strcmp (key, "piece") != 0 &&
        strcmp (key, "round") != 0)
      cut_texts (inner, most);
}

static json_t *
shorten (json_t *json)
{
  for (size_t most = 4 * SHORTEST; most >= SHORTEST && tl_machine_check (json);
       most /= 2)
    cut_texts (json, most);
  return json;
}

json_t *
agent_report_fit (const struct tl_agent_report *whole, char trouble[1024])
{
  json_t *json = agent_report_encode (whole);
  struct tl_agent_report report;
  AUTO_FREE char *item = NULL;

  trouble[0] = '\0';
  if (!tl_machine_check (json))
    return json;
  /* The history can wait. */
  report = *whole;
  report.events = NULL;
  report.has_moving = false;
  json_decref (json);
  json = agent_report_encode (&report);
  if (!tl_machine_check (json))
    return json;
  strcpy (trouble, "the report is too long, so its texts are shortened");
  if (!tl_machine_check (shorten (json)) || !report.requirements.piece)
    return json;
  /* The standby inspects nothing without the whole list, so it is not ready. */
  item = json_dumps (json_array_get (report.requirements.piece, 0),
                     JSON_COMPACT | JSON_ENSURE_ASCII);
  snprintf (trouble, 1024,
            "the report has no room for a requirement of the standby: correct "
            "or shorten %.100s...",
            item ?: "it");
  report.requirements.piece = NULL;
  report.found.set.has[TL_FINDING_NOT_INSPECTED] = true;
  report.found.details[TL_FINDING_NOT_INSPECTED] = trouble;
  json_decref (json);
  return shorten (agent_report_encode (&report));
}
