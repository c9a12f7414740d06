/* The keys of the status for write-through and for an accepted loss.  Rule W8:
 * only the node's own knowledge of the mark gives the state "on".  The serving
 * machine's report supplies the other states and the reasons.
 */
#include "status/keys.h"

#include "rules/write_through.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#define KEY "write-through"
#define LINE 1024

/* NULL unless it is fresh. */
static const struct tl_agent_report *
serving_report (const struct tl_status_input *in,
                const struct status_reports *reports)
{
  const struct tl_agent_report *report =
      in->facts->role == TL_PRIMARY ? &reports->own
      : peer_serves (in->facts)     ? &reports->peer
                                    : NULL;

  return report && report_is_fresh (report) ? report : NULL;
}

static bool
requests (const struct tl_agent_report *report)
{
  return report_is_fresh (report) && report->write_through.requested;
}

static bool
has_cause (const struct tl_reported_write_through *told, enum tl_cause cause)
{
  return strcmp (told->cause, tl_cause_word (cause)) == 0;
}

static const char *
cause_of (const struct tl_reported_write_through *told)
{
  if (has_cause (told, TL_CAUSE_PEER_REQUESTED))
    return tl_cause_word (TL_CAUSE_REQUESTED);
  return has_cause (told, TL_CAUSE_NONE) ? "" : told->cause;
}

/* Only one that does not pass by itself. */
static const char *
obstacle_of (const struct tl_reported_write_through *told)
{
  static const enum tl_obstacle passing[] = {TL_OBSTACLE_NONE, TL_OBSTACLE_NODE,
                                             TL_OBSTACLE_BUSY};

  for (size_t i = 0; i < countof (passing); i++)
    if (strcmp (told->obstacle, tl_obstacle_word (passing[i])) == 0)
      return "";
  return told->obstacle;
}

static bool
was_drained (const struct tl_status_input *in)
{
  return in->facts->mark.kind == TL_MARK_DRAINED;
}

/* Of a volume that is not known to be drained. */
static const char *
state_of (const struct tl_status_input *in,
          const struct tl_agent_report *report)
{
  const struct tl_reported_write_through *told;

  if (!report || was_drained (in))
    return "unknown";
  told = &report->write_through;
  if (told->state == TL_THROUGH_UNKNOWN)
    return "unknown";
  if (cause_of (told)[0])
    return obstacle_of (told)[0] ? "refused" : "starting";
  return told->state == TL_THROUGH_OFF ? "off" : "stopping";
}

static void
add_clause (char line[LINE], const char *text, const char *name)
{
  size_t used = strlen (line);

  if (text[0])
    snprintf (line + used, LINE - used, "%s%s%s", used ? "; " : "", text, name);
}

static json_t *
explain (const struct tl_status_input *in, const struct status_reports *reports,
         const struct tl_reported_write_through *told, bool drained)
{
  char line[LINE] = "";

  if (requests (&reports->own))
    add_clause (line, "requested on ", in->config->node);
  if (requests (&reports->peer))
    add_clause (line, "requested on ", in->status->peer);
  if (has_cause (told, TL_CAUSE_ONE_COPY))
    add_clause (line, "the volume has one copy", "");
  if (drained)
    add_clause (line, "every acknowledged write is on the pool's disks", "");
  else if (was_drained (in))
    add_clause (line, "it was on, but the arbiter does not confirm that now",
                "");
  /* The report may be older than the mark. */
  if (!drained || !cause_of (told)[0])
    add_clause (line, told->text, "");
  return tl_json_string (line);
}

static json_t *
write_through_json (const struct tl_status_input *in,
                    const struct status_reports *reports, bool drained)
{
  static const struct tl_reported_write_through untold = {
      .cause = "", .obstacle = "", .text = ""};
  const struct tl_agent_report *report = serving_report (in, reports);
  const struct tl_reported_write_through *told =
      report ? &report->write_through : &untold;
  bool reached = drained && cause_of (told)[0];

  return json_pack (
      "{s:s, s:s, s:s, s:o, s:s, s:b, s:b}", "state",
      drained ? "on" : state_of (in, report), "cause", cause_of (told),
      "obstacle", reached ? "" : obstacle_of (told), "text",
      explain (in, reports, told, drained), "warning",
      drained || !report ? "" : report->inspection.offline_warning, "requested",
      requests (&reports->own), "peer-requested", requests (&reports->peer));
}

/* Also from an old report: only an acknowledgement ends it.  The agent keeps a
 * copy of the record of a peer that is away.
 */
static const char *
accepted_loss (const struct status_reports *reports)
{
  const struct tl_agent_report *own = &reports->own, *peer = &reports->peer;
  bool peer_tells = peer->current && (peer->has_step || peer->log_loss[0]);

  if (own->log_loss[0])
    return own->log_loss;
  return peer_tells || !own->json ? peer->log_loss : own->peer_log_loss;
}

void
tl_status_write_through (json_t *node, const struct tl_status_input *in,
                         const struct status_reports *reports)
{
  bool applies = in->config->fence != TL_FENCE_OFF,
       drained = in->facts->drained;
  const char *loss = accepted_loss (reports);

  json_object_set_new (node, KEY,
                       applies || drained
                           ? write_through_json (in, reports, drained)
                           : json_null ());
  json_object_set_new (node, "log-loss",
                       applies || loss[0] ? json_string (loss) : json_null ());
}
