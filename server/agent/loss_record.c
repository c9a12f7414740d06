/* The record of an accepted loss, until an operator acknowledges it. */
#include "agent/loss.h"
#include "lib/facts.h"

#include "control/status_json.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

/* Milliseconds. */
#define REFUSE_AFTER 10000 /* a node that has just started lacks writes too */
#define COPY_AGAIN 60000   /* after a failure */
#define REMIND_EVERY 3600000

static const char *
path_of (const struct machine *m, enum loss_record which)
{
  return host_path ("/var/lib/twinlog/%s.%s", m->options.volume,
                    which == LOSS_OWN ? "loss" : "peer-loss");
}

bool
loss_read (const struct machine *m, enum loss_record which,
           char text[LOSS_SIZE])
{
  host_line (path_of (m, which), text, LOSS_SIZE);
  return text[0];
}

bool
loss_write (const struct machine *m, enum loss_record which, const char *text)
{
  if (text[0] ? host_replace (path_of (m, which), text)
              : host_remove (path_of (m, which)))
    return true;
  inform ("cannot write %s: %m", path_of (m, which));
  return false;
}

const char *
loss_of_peer (const struct machine *m)
{
  return json_string_value (json_object_get (node_peer_report (m), LOSS_KEY));
}

static void
update_copy (struct watcher *w)
{
  const char *record = loss_of_peer (w->m) ?: "";
  char copy[LOSS_SIZE];

  if (!node_peer_report (w->m) || w->now < w->copy_at)
    return;
  loss_read (w->m, LOSS_COPY, copy);
  if (strcmp (copy, record) != 0 && !loss_write (w->m, LOSS_COPY, record))
    w->copy_at = w->now + COPY_AGAIN;
}

static void
log_refusal (struct watcher *w, struct tl_decision next)
{
  const struct tl_takeover *t = &w->m->facts;

  if (next.reason != TL_BECAUSE_NO_PRIMARY || t->fence == TL_FENCE_OFF ||
      !tl_takeover_lacks_writes (&t->node) ||
      tl_takeover_spool_is_read (&t->node))
    w->refuse_at = 0;
  else if (w->refuse_at == 0)
    w->refuse_at = w->now + REFUSE_AFTER;
  else if (w->now >= w->refuse_at) {
    loss_refuse (w->m);
    w->refuse_at = w->now + REMIND_EVERY;
  }
}

void
loss_turn (struct watcher *w, struct tl_decision next)
{
  const struct machine *m = w->m;
  char text[LOSS_SIZE];
  bool own = loss_read (m, LOSS_OWN, text);

  log_refusal (w, next);
  update_copy (w);
  if (m->facts.busy ||
      !(own || (!m->facts.node.connected && loss_read (m, LOSS_COPY, text))))
    return;
  if (own && tl_takeover_peer_has_agent (&m->facts) &&
      status_is_true (node_peer_report (m), LOSS_ACKNOWLEDGES)) {
    if (loss_write (m, LOSS_OWN, ""))
      inform ("acknowledged on the other machine: %s", text);
  } else if (w->now >= w->remind_at) {
    inform ("%s; to acknowledge this, run twinlog failover %s "
            "--acknowledge-loss",
            text, m->options.volume);
    w->remind_at = w->now + REMIND_EVERY;
  }
}

void
loss_report (const struct machine *m, json_t *report)
{
  char text[LOSS_SIZE];

  if (loss_read (m, LOSS_OWN, text))
    json_object_set_new (report, LOSS_KEY, tl_json_string (text));
  if (loss_read (m, LOSS_COPY, text))
    json_object_set_new (report, "peer-" LOSS_KEY, tl_json_string (text));
  if (host_is_requested (m->options.volume, LOSS_ACCEPTS))
    json_object_set_new (report, LOSS_ACCEPTS, json_true ());
  if (host_is_requested (m->options.volume, LOSS_ACKNOWLEDGES))
    json_object_set_new (report, LOSS_ACKNOWLEDGES, json_true ());
}
