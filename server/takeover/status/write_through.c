/* The keys of the status for write-through and for an accepted loss.  Rule W8:
 * only the node's own knowledge of the mark gives the state "on".  The serving
 * machine's report supplies the other states and the reasons.
 */
#include "status/keys.h"

#include <stdio.h>
#include <string.h>

#define KEY "write-through"
#define LINE 1024

static const json_t *
serving_report (const struct tl_status_input *in)
{
  if (in->facts->role == TL_PRIMARY)
    return held_fresh (&in->own);
  return peer_serves (in->facts) ? held_fresh (&in->peer) : NULL;
}

static bool
requests (const struct held_report *report)
{
  return status_is_true (json_object_get (held_fresh (report), KEY),
                         "requested");
}

static const char *
cause_of (const json_t *told)
{
  if (status_says (told, "cause", "peer-requested"))
    return "requested";
  return status_says (told, "cause", "none") ? "" : text_in (told, "cause");
}

/* Only one that does not pass by itself. */
static const char *
obstacle_of (const json_t *told)
{
  return status_says (told, "obstacle", "none") ||
                 status_says (told, "obstacle", "node") ||
                 status_says (told, "obstacle", "busy")
             ? ""
             : text_in (told, "obstacle");
}

static bool
was_drained (const struct tl_status_input *in)
{
  return in->facts->mark.kind == TL_MARK_DRAINED;
}

/* Of a volume that is not known to be drained. */
static const char *
state_of (const struct tl_status_input *in, const json_t *report)
{
  const json_t *told = json_object_get (report, KEY);

  if (!report || was_drained (in) || status_says (told, "state", "unknown"))
    return "unknown";
  if (cause_of (told)[0])
    return obstacle_of (told)[0] ? "refused" : "starting";
  return !told || status_says (told, "state", "off") ? "off" : "stopping";
}

static void
add_clause (char line[LINE], const char *text, const char *name)
{
  size_t used = strlen (line);

  if (text[0])
    snprintf (line + used, LINE - used, "%s%s%s", used ? "; " : "", text, name);
}

static json_t *
explain (const struct tl_status_input *in, const json_t *told, bool drained)
{
  char line[LINE] = "";

  if (requests (&in->own))
    add_clause (line, "requested on ", in->config->node);
  if (requests (&in->peer))
    add_clause (line, "requested on ", in->status->peer);
  if (status_says (told, "cause", "one-copy"))
    add_clause (line, "the volume has one copy", "");
  if (drained)
    add_clause (line, "every acknowledged write is on the pool's disks", "");
  else if (was_drained (in))
    add_clause (line, "it was on, but the arbiter does not confirm that now",
                "");
  /* The report may be older than the mark. */
  if (!drained || !cause_of (told)[0])
    add_clause (line, text_in (told, "text"), "");
  return tl_json_string (line);
}

static json_t *
write_through_json (const struct tl_status_input *in, bool drained)
{
  const json_t *report = serving_report (in);
  const json_t *told = json_object_get (report, KEY);
  const json_t *inspection = json_object_get (report, "inspection");
  bool reached = drained && cause_of (told)[0];

  return json_pack (
      "{s:s, s:s, s:s, s:o, s:s, s:b, s:b}", "state",
      drained ? "on" : state_of (in, report), "cause", cause_of (told),
      "obstacle", reached ? "" : obstacle_of (told), "text",
      explain (in, told, drained), "warning",
      drained ? "" : text_in (inspection, "offline-warning"), "requested",
      requests (&in->own), "peer-requested", requests (&in->peer));
}

/* Also from an old report: only an acknowledgement ends it.  The agent keeps a
 * copy of the record of a peer that is away.
 */
static const char *
accepted_loss (const struct tl_status_input *in)
{
  const json_t *own = in->own.json;
  const json_t *peer = in->peer.json;
  bool peer_tells = in->peer.current && (json_object_get (peer, "next") ||
                                         json_object_get (peer, "log-loss"));

  if (text_in (own, "log-loss")[0])
    return text_in (own, "log-loss");
  return peer_tells || !json_is_object (own) ? text_in (peer, "log-loss")
                                             : text_in (own, "peer-log-loss");
}

void
tl_status_write_through (json_t *node, const struct tl_status_input *in)
{
  bool applies = in->config->fence != TL_FENCE_OFF,
       drained = in->facts->drained;
  const char *loss = accepted_loss (in);

  json_object_set_new (node, KEY,
                       applies || drained ? write_through_json (in, drained)
                                          : json_null ());
  json_object_set_new (node, "log-loss",
                       applies || loss[0] ? json_string (loss) : json_null ());
}
