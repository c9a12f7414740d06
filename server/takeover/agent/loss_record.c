/* The record of an accepted loss, until an operator acknowledges it. */
#include "agent/loss.h"

#include <string.h>

/* Milliseconds. */
#define REFUSE_AFTER 10000 /* a node that has just started lacks writes too */
#define COPY_AGAIN 60000   /* after a failure */
#define REMIND_EVERY 3600000

bool
loss_read (enum record which, char text[LOSS_SIZE])
{
  char *all = machine_load (which, 0);

  snprintf (text, LOSS_SIZE, "%s", all ?: "");
  text[strcspn (text, "\n")] = '\0';
  free (all);
  return text[0];
}

bool
loss_write (enum record which, const char *text)
{
  if (machine_store (which, 0, text[0] ? text : NULL))
    return true;
  inform ("cannot write %s: %m", machine_record_name (which, 0));
  return false;
}

const char *
loss_of_peer (const struct agent *a)
{
  return string_in (node_peer_report (a), LOSS_KEY);
}

static void
update_copy (struct watcher *w)
{
  const char *record = loss_of_peer (w->a) ?: "";
  char copy[LOSS_SIZE];

  if (!node_peer_report (w->a) || w->now < w->copy_at)
    return;
  loss_read (RECORD_PEER_LOSS, copy);
  if (strcmp (copy, record) != 0 && !loss_write (RECORD_PEER_LOSS, record))
    w->copy_at = w->now + COPY_AGAIN;
}

static void
log_refusal (struct watcher *w, struct tl_decision next)
{
  const struct tl_takeover *t = &w->a->facts;

  if (next.reason != TL_BECAUSE_NO_PRIMARY || t->fence == TL_FENCE_OFF ||
      !tl_takeover_lacks_writes (&t->node) ||
      tl_takeover_spool_is_read (&t->node))
    w->refuse_at = 0;
  else if (w->refuse_at == 0)
    w->refuse_at = w->now + REFUSE_AFTER;
  else if (w->now >= w->refuse_at) {
    loss_refuse (w->a);
    w->refuse_at = w->now + REMIND_EVERY;
  }
}

void
loss_turn (struct watcher *w, struct tl_decision next)
{
  const struct agent *a = w->a;
  char text[LOSS_SIZE];
  bool own = loss_read (RECORD_LOSS, text);

  log_refusal (w, next);
  update_copy (w);
  if (a->facts.busy || !(own || (!a->facts.node.connected &&
                                 loss_read (RECORD_PEER_LOSS, text))))
    return;
  if (own && tl_takeover_peer_has_agent (&a->facts) &&
      status_is_true (node_peer_report (a), LOSS_ACKNOWLEDGES)) {
    if (loss_write (RECORD_LOSS, ""))
      inform ("acknowledged on the other machine: %s", text);
  } else if (w->now >= w->remind_at) {
    inform ("%s; to acknowledge this, run twinlog acknowledge-loss %s", text,
            a->options.volume);
    w->remind_at = w->now + REMIND_EVERY;
  }
}

void
loss_report (const struct agent *a, json_t *report)
{
  char text[LOSS_SIZE];

  if (loss_read (RECORD_LOSS, text))
    json_object_set_new (report, LOSS_KEY, tl_json_string (text));
  if (loss_read (RECORD_PEER_LOSS, text))
    json_object_set_new (report, "peer-" LOSS_KEY, tl_json_string (text));
  if (request_stands (a, REQUEST_ACCEPT_LOSS, 0))
    json_object_set_new (report, LOSS_ACCEPTS, json_true ());
  if (request_stands (a, REQUEST_ACKNOWLEDGE_LOSS, 0))
    json_object_set_new (report, LOSS_ACKNOWLEDGES, json_true ());
}
