/* The key "detection" of the status: how each machine would notice the death of
 * the other, according to its agent.
 */
#include "status/keys.h"
#include "core/rounds.h"

#include <stdio.h>

static bool
is_by (const struct tl_reported_detection *way, enum tl_detection by)
{
  return way && strcmp (way->by, tl_detection_word (by)) == 0;
}

/* OURS: this machine is the one that would notice. */
static json_t *
death_json (const struct tl_status_input *in,
            const struct status_reports *reports, bool of_primary, bool ours)
{
  const struct tl_agent_report *report = ours ? &reports->own : &reports->peer;
  const struct tl_reported_detection *told =
      of_primary ? &report->probes.primary : &report->probes.standby;
  const struct tl_reported_detection *way =
      report_is_fresh (report) && told->reported ? told : NULL;
  double deadline =
      real_in (ours ? in->parameters : in->peer_parameters, "deadline");
  double slow = of_primary ? 2 * deadline : deadline, fast;
  enum tl_detection by = TL_BY_DEADLINE;
  char text[512];

  if (deadline <= 0 || deadline > UINT32_MAX)
    return NULL;
  fast = (double)tl_probe_interval ((uint64_t)(deadline * 1e6)) / 1e6 *
         (of_primary ? TL_ROUNDS_DEAD : TL_ROUNDS_SILENT);
  if (fast >= slow) {
    snprintf (text, sizeof text, "%g s, by the deadline", slow);
  } else if (is_by (way, TL_BY_CARRIER)) {
    by = TL_BY_CARRIER;
    snprintf (text, sizeof text,
              "%g s if the replication link loses its carrier, as after a "
              "power failure with a direct cable; otherwise %g s",
              fast, slow);
  } else if (is_by (way, TL_BY_SILENCE)) {
    by = TL_BY_SILENCE;
    snprintf (text, sizeof text, "%g s, by silence on both networks", fast);
  } else {
    snprintf (text, sizeof text, "%g s, by the deadline: %.400s", slow,
              way ? way->text : "an agent does not run");
  }
  return json_pack ("{s:s, s:f, s:o, s:o}", "by", tl_detection_word (by),
                    "seconds", by == TL_BY_DEADLINE ? slow : fast, "reason",
                    tl_json_string (way ? way->reason : "no-report"), "text",
                    tl_json_string (text));
}

void
tl_status_detection (json_t *node, const struct tl_status_input *in,
                     const struct status_reports *reports)
{
  const struct tl_status *status = in->status;
  bool primary = status->role == TL_PRIMARY;
  json_t *both = NULL;

  if (in->config->fence != TL_FENCE_OFF && status->peer_known &&
      status->peer_role != status->role)
    both = json_pack ("{s:o, s:o}", "primary",
                      death_json (in, reports, true, !primary), "standby",
                      death_json (in, reports, false, primary));
  json_object_set_new (node, "detection", both ?: json_null ());
}
