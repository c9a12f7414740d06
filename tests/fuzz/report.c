/* The payload of a report frame.  What the node takes of it leaves a status
 * that is one line of JSON, of bounded length, and can be passed on unchanged.
 *
 * Input: the payload.
 */
#include "fuzz.h"

#include "node/control/status_json.h"
#include "status/keys.h"

#include <stdlib.h>

static const struct tl_node_config config = {
    .volume = "v", .node = "a", .status_keys = tl_status_takeover};

static void
check_status (const struct tl_report *report)
{
  static struct tl_latency latency;
  static const struct tl_status status;
  struct tl_status_more more = {.config = &config,
                                .listen = "",
                                .peer = "",
                                .connected = "",
                                .write = &latency,
                                .read = &latency,
                                .peer_report = *report};
  char *line = tl_result_json ("node", tl_status_json (&status, &more));
  json_t *answer = json_loads (line, JSON_REJECT_DUPLICATES, NULL);
  const json_t *node = json_object_get (answer, "node");
  const json_t *machine = json_object_get (node, "peer-machine");

  HOLDS (!strchr (line, '\n') && strlen (line) < TL_REPORT_MAX + 4096);
  HOLDS (json_is_object (json_object_get (node, "peer-parameters")));
  HOLDS (report->machine ? json_is_false (json_object_get (machine, "current"))
                         : json_is_null (machine));
  HOLDS (json_number_value (json_object_get (machine, "seconds-old")) >= 0);
  HOLDS (report->age < UINT64_MAX / 2); /* the node adds to it */
  json_decref (answer);
  free (line);
}

void
fuzz_one (struct tl_reader *in)
{
  struct tl_report report;
  char *again;

  if (in->left > TL_REPORT_MAX ||
      tl_report_decode (&report, in->at, in->left) == -1)
    return;
  check_status (&report);
  again = tl_report_encode (&report);
  HOLDS (again && strlen (again) <= TL_REPORT_MAX);
  free (again);
  json_decref (report.parameters);
  json_decref (report.usage);
  json_decref (report.machine);
}

/* A seed whose machine has BEGIN and END so many TIMES around a number. */
static void
seed (const char *begin, const char *end, unsigned times, const char *age)
{
  seed_text ("{\"parameters\":{\"size\":4096},\"machine\":{\"current\":[");
  for (unsigned i = 0; i < times; i++)
    seed_text (begin);
  seed_text ("1");
  for (unsigned i = 0; i < times; i++)
    seed_text (end);
  seed_text ("]},\"age\":");
  seed_text (age);
  seed_text ("}");
  seed_end ();
}

void
fuzz_seeds (void)
{
  seed_text ("{\"parameters\":{},\"machine\":null,\"age\":0}");
  seed_end ();
  seed_text ("{\"parameters\":{},\"machine\":null,\"age\":0,"
             "\"usage\":{\"clients\":true,\"pools\":[\"tank\"]}}");
  seed_end ();
  seed ("\"\\n\\u00e4\",", "", 1, "250000");
  seed ("", "", 0, "-1");
  seed ("[", "]", TL_MACHINE_DEPTH - 2, "0");
  seed ("[", "]", 2044, "0");
  seed ("1e5,", "", 5000, "0"); /* longer when it is written again */
}
