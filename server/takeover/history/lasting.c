/* One alert for each finding that lasts.  The events "finding" and
 * "finding-ended" of both machines are the record of what was reported.
 */
#include "history/observer.h"

/* The findings of one status. */
struct sight {
  const struct takeover_status *node;
  const char *texts[TL_FINDINGS][PLACES]; /* NULL: not found */
  enum place primary;                     /* PLACE_PAIR: there is none */
};

static enum place
place_of (const struct takeover_status *node, const char *name)
{
  if (!name || !name[0])
    return PLACE_PAIR;
  return strcmp (node->volume.node, name) == 0 ? PLACE_HERE : PLACE_PEER;
}

static void
gather (struct sight *s, const struct takeover_status *node)
{
  const char *warning = node->write_through.warning;
  struct status_finding entry;

  *s = (struct sight){.node = node, .primary = PLACE_PAIR};
  if (is_primary (node))
    s->primary = PLACE_HERE;
  else if (peer_is_primary (node))
    s->primary = PLACE_PEER;
  for (size_t i = 0; status_finding (node, i, &entry); i++)
    if (entry.kind < TL_FINDINGS)
      s->texts[entry.kind][place_of (node, entry.node)] = entry.text;
  if (warning[0] && s->primary != PLACE_PAIR)
    s->texts[TL_FINDING_NO_WRITE_THROUGH][s->primary] = warning;
}

static bool
is_inspected (const struct sight *s, enum place machine)
{
  return (machine == PLACE_HERE || is_connected (s->node)) &&
         !s->texts[TL_FINDING_NO_AGENT][machine] &&
         !s->texts[TL_FINDING_BUSY][machine] &&
         !s->texts[TL_FINDING_NOT_INSPECTED][machine];
}

/* Would a finding at PLACE show?  Many need the primary's inspection too. */
static bool
is_visible (const struct sight *s, enum place place)
{
  return s->primary != PLACE_PAIR && is_inspected (s, s->primary) &&
         (place == s->primary || is_inspected (s, !s->primary));
}

/* ---- The record ---- */

static void
mark_told (struct lasting *l, bool by_peer, bool on_primary, int64_t at)
{
  l->told_here |= !by_peer;
  l->on_primary = on_primary;
  condition_alerted (&l->is, at);
}

static void
mark_ended (struct lasting *l)
{
  l->told_here = false;
  condition_ended (&l->is);
}

/* The peer's event is not enough if its alerts fail or are off. */
static bool
is_told (const struct lasting *l, const struct takeover_status *node)
{
  return l->told_here ||
         (l->is.remind_at &&
          (!report_events (&node->peer) || report_sends_alerts (&node->peer)));
}

static json_t *
label (json_t *event, const struct sight *s, enum tl_finding f,
       enum place place)
{
  if (place != PLACE_PAIR) {
    event_set (event, "machine",
               place == PLACE_HERE ? s->node->volume.node
                                   : s->node->volume.peer);
    event_set (event, "role", place == s->primary ? "Primary" : "Secondary");
  }
  return event_set (event, "reason", tl_finding_word (f));
}

static json_t *
tell (struct observer *o, const struct sight *s, enum tl_finding f,
      enum place place)
{
  mark_told (&o->findings[f][place], false, place == s->primary, o->now);
  return label (event_add (o->events, "finding", "[%s] %s", tl_finding_word (f),
                           s->texts[f][place]),
                s, f, place);
}

void
lasting_recall (struct observer *o, const json_t *event, int64_t age)
{
  enum tl_finding f = tl_finding_of_word (text_in (event, "reason"));
  const char *machine = text_in (event, "machine");
  bool by_peer = status_is_true (event, "peer");
  enum place place = PLACE_PAIR;

  if (f == TL_FINDINGS)
    return;
  if (machine[0])
    place = status_says (event, "node", machine) == by_peer ? PLACE_PEER
                                                            : PLACE_HERE;
  if (event_is (event, "finding"))
    mark_told (&o->findings[f][place], by_peer,
               status_says (event, "role", "Primary"), o->now - age);
  else if (event_is (event, "finding-ended"))
    mark_ended (&o->findings[f][place]);
}

void
lasting_cover (struct observer *o, const struct takeover_status *node,
               struct status_finding entry)
{
  enum tl_finding f = entry.kind;
  enum place place = place_of (node, entry.node);
  struct sight s;

  if (f == TL_FINDINGS || is_told (&o->findings[f][place], node))
    return;
  gather (&s, node);
  tell (o, &s, f, place);
}

/* ---- A look ---- */

/* Has a finding that was reported at FROM followed its role to the other
 * machine, as those of a pool do?
 */
static bool
has_moved (const struct observer *o, const struct sight *s, enum tl_finding f,
           enum place from)
{
  const struct lasting *l = &o->findings[f][from];

  return from != PLACE_PAIR && !s->texts[f][from] && s->texts[f][!from] &&
         l->on_primary != (from == s->primary) && is_told (l, s->node) &&
         !is_told (&o->findings[f][!from], s->node);
}

static void
note_found (struct observer *o, const struct sight *s, enum tl_finding f,
            enum place place, int64_t step)
{
  struct lasting *l = &o->findings[f][place];

  l->is.good_for = 0;
  if (l->is.bad_for >= o->delay && !is_told (l, s->node) &&
      !(place != PLACE_PAIR && has_moved (o, s, f, !place)) &&
      !conditions_peer_speaks (s->node))
    event_alerts (tell (o, s, f, place));
  l->is.bad_for += step;
}

/* Each relapse makes the end wait four times as long. */
static void
note_absent (struct observer *o, const struct sight *s, enum tl_finding f,
             enum place place, int64_t step)
{
  struct lasting *l = &o->findings[f][place];
  bool told = l->is.remind_at;

  if (l->is.good_for < (told ? o->delay << 2 * l->is.relapses : o->delay / 5))
    l->is.good_for += step;
  else if (!told)
    mark_ended (l);
  else if (!conditions_peer_speaks (s->node)) {
    label (event_add (o->events, "finding-ended", "[%s] has ended",
                      tl_finding_word (f)),
           s, f, place);
    mark_ended (l);
  }
}

void
lasting_look (struct observer *o, const struct takeover_status *node,
              int64_t step)
{
  struct sight s;
  bool outage;

  if (view_number (node) == 0 || o->setting_up)
    return;
  gather (&s, node);
  outage = conditions_see_outage (node);
  for (enum tl_finding f = 0; f < TL_FINDINGS; f++)
    for (enum place place = 0; place < PLACES; place++) {
      struct condition *is = &o->findings[f][place].is;
      unsigned silent;

      if (!s.texts[f][place] && !is->bad_for && !is->remind_at)
        continue;
      silent = outage && place == s.primary ? TL_IS_UNMAILED | TL_IS_SYMPTOM
                                            : TL_IS_UNMAILED;
      if (has_moved (o, &s, f, place))
        is->good_for = 0;
      else if (s.texts[f][place] && !tl_finding_is (f, silent))
        note_found (o, &s, f, place, step);
      else if (!s.texts[f][place] && is_visible (&s, place))
        note_absent (o, &s, f, place, step);
    }
}
