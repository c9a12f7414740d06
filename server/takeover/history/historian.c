#include "history/historian.h"
#include "history/alert.h"
#include "history/archive.h"
#include "history/exchange.h"
#include "history/observer.h"
#include "history/outbox.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/host.h"
#include "lib/journal.h"
#include "query/dialog.h"
#include "lib/task.h"
#include "query/volume.h"
#include "query/wake.h"
#include "serve/serve.h"

#include <inttypes.h>
#include <poll.h>
#include <sys/random.h>
#include <unistd.h>

/* Milliseconds. */
#define TURN 1000
#define REST 4000 /* more, while a ready pair does not change */
#define CONFIGURE_EVERY 5000
#define SYNC_AFTER 3000
#define MARK_EVERY (6 * HOUR)

static const char *const channel_words[CHANNELS] = {"mail", "command"};

struct errand {
  pid_t pid; /* 0: none runs */
  int fd;
};

struct historian {
  struct historian_order order;
  struct tl_parameters *file; /* the last USABLE one, or its remains */
  bool usable;
  struct tl_node_config config;
  char control[PATH_MAX], node[TL_NAME_SIZE];
  int64_t configure_at, sync_at, mark_at, hold_until;

  struct dialog dialog;
  struct observer observer;
  struct exchange exchange;
  struct outbox boxes[CHANNELS];
  struct errand senders[CHANNELS], syncer;
};

static void
configure (struct historian *h)
{
  const struct historian_order *order = &h->order;
  struct tl_parameters *spare = allocate (1, sizeof *spare), *old = h->file;
  char error[1024];
  bool usable = volume_read (spare, volume_file (order->file, order->volume),
                             order->volume, true, error, sizeof error);

  if (!usable && !h->usable) {
    tl_parameters_clear (spare);
    alert_salvage (spare, volume_file (order->file, order->volume));
  }
  if (usable || !h->usable) {
    h->usable = usable;
    h->file = spare;
    h->config = spare->config;
    spare = old;
    if (h->config.node && tl_name_valid (h->config.node))
      snprintf (h->node, sizeof h->node, "%s", h->config.node);
  }
  if (spare)
    tl_parameters_clear (spare);
  free (spare);
  h->config.volume = order->volume;
  h->config.node = h->node;
  h->observer.delay = (int64_t)(h->config.alert_delay ?: TL_ALERT_DELAY) / 1000;
  if (h->usable && order->file && !order->control)
    volume_socket_of (&h->config, h->control);
  else
    volume_socket (order->control, order->volume, h->control, NULL, 0);
  h->configure_at = clock_milliseconds () + CONFIGURE_EVERY;
}

/* ---- The journal ---- */

static const char *
boot_id (char id[64])
{
  host_line (host_path ("/proc/sys/kernel/random/boot_id"), id, 64);
  return id;
}

void
historian_record (json_t *event, const char *volume, const char *node)
{
  uint64_t id;
  char text[64];

  if (getrandom (&id, sizeof id, GRND_NONBLOCK) != sizeof id)
    id = (uint64_t)clock_nanoseconds ();
  snprintf (text, sizeof text, "%016" PRIx64, id);
  event_set (event, "id", text);
  event_set (event, "volume", volume);
  event_set (event, "node", node);
  event_set (event, "boot", boot_id (text));
  if (!json_object_get (event, "time-ms"))
    json_object_set_new (event, "time-ms", json_integer (clock_calendar ()));
  archive_write (event);
}

static void
keep (json_t *list, json_t *event)
{
  json_array_append (list, event);
  if (json_array_size (list) > EVENTS_KEPT)
    json_array_remove (list, 0);
}

static void
recall_entry (struct historian *h, const json_t *entry)
{
  int64_t calendar = clock_calendar ();
  int64_t age = calendar - earlier (number_in (entry, "time-ms"), calendar);
  struct exchange *x = &h->exchange;
  json_auto_t *event = event_checked (entry);

  for (enum channel c = 0; c < CHANNELS; c++)
    if (status_says (entry, "sent", channel_words[c]))
      outbox_sent (&h->boxes[c], text_in (entry, "through"),
                   h->observer.now - age);
  if (status_is_true (event, "peer")) {
    keep (x->copies, event);
    snprintf (x->received, sizeof x->received, "%s", text_in (event, "id"));
  } else if (event)
    keep (x->own, event);
  if (event)
    observer_recall (&h->observer, event, age);
}

/* RESET is the last mark of the boot that had the LAST event. */
static void
note_start (json_t *events, const json_t *last, const json_t *reset)
{
  const char *reason = text_in (reset, "resetting");
  char id[64];
  bool booted = last && strcmp (text_in (last, "boot"), boot_id (id)) != 0;

  if ((booted || !last) && reason[0]) {
    json_t *event =
        event_add (events, "reset", "the machine reset itself: %s", reason);

    json_object_set (event, "time-ms", json_object_get (reset, "time-ms"));
    event_alerts (event_set (event, "cause", reason));
  } else if (booted && !event_is (last, "stopped"))
    event_alerts (event_add (
        events, "crash",
        "the machine has restarted, and its journal has no shutdown; it may "
        "have lost power, crashed, or been reset"));
  event_add (events, "started", "the agent has started%s",
             booted ? ", after a boot" : "");
}

static void
recall (struct historian *h, bool again)
{
  char error[EVENT_TEXT];
  json_auto_t *entries =
      archive_exists () ? archive_read (h->order.volume, EVENTS_KEPT, error)
                        : json_array ();
  const json_t *entry, *last = NULL, *reset = NULL;
  size_t i;

  if (!entries)
    tl_log (TL_WARNING, "cannot read the history: %s", error);
  h->observer.now = clock_milliseconds ();
  json_array_foreach (entries, i, entry) {
    recall_entry (h, entry);
    if (json_object_get (entry, "resetting"))
      reset = entry;
    if (!json_object_get (entry, "boot") || json_object_get (entry, "sent") ||
        status_is_true (entry, "peer"))
      continue;
    if (last && strcmp (text_in (last, "boot"), text_in (entry, "boot")) != 0)
      reset = NULL;
    last = entry;
  }
  if (!again)
    note_start (h->observer.events, last, reset);
}

static void
record_events (struct historian *h, const struct takeover_status *node)
{
  int64_t now = h->observer.now;
  json_auto_t *copies =
      exchange_receive (&h->exchange, node, now, clock_calendar ());
  json_t *event;
  size_t i;

  json_array_foreach (h->observer.events, i, event) {
    historian_record (event, h->order.volume, h->node);
    keep (h->exchange.own, event);
    h->sync_at = now + SYNC_AFTER;
  }
  json_array_clear (h->observer.events);
  json_array_foreach (copies, i, event) {
    archive_write (event);
    keep (h->exchange.copies, event);
    observer_recall (&h->observer, event, 0);
  }
}

/* journald may remove all events of a quiet boot, whose crash must still show.
 */
static void
mark_boot (struct historian *h)
{
  json_auto_t *mark =
      event_set (json_object (), "text", "the agent still runs");

  historian_record (mark, h->order.volume, h->node);
  h->mark_at = h->observer.now + MARK_EVERY;
}

/* ---- What may hang runs in a child ---- */

/* True in the child, which lacks the agent's protection from the OOM killer. */
static bool
begin_errand (struct errand *errand)
{
  pid_t child = task_fork (&errand->fd);
  FILE *score = child == 0 ? fopen ("/proc/self/oom_score_adj", "we") : NULL;

  if (score) {
    fputs ("0", score);
    fclose (score);
  }
  errand->pid = child == -1 ? 0 : child;
  return child == 0;
}

static bool
errand_has_ended (struct errand *errand)
{
  if (!errand->pid || child_poll (errand->pid) == CHILD_RUNS)
    return false;
  errand->pid = 0;
  return true;
}

/* journald alone would take five minutes.  A takeover needs the CPU. */
static void
sync_archive (struct historian *h)
{
  int64_t grace = h->observer.succession.stage == STAGE_PROMOTED ? 30000 : 0;

  if (errand_has_ended (&h->syncer))
    close (h->syncer.fd);
  if (!h->sync_at || h->observer.now < h->sync_at + grace || h->syncer.pid)
    return;
  h->sync_at = 0;
  if (archive_exists () && archive_is_persistent () &&
      begin_errand (&h->syncer)) {
    archive_sync ();
    _exit (EXIT_SUCCESS);
  }
}

/* In the child.  The mark keeps a later historian from sending it again. */
static json_t *
send_alert (const struct alert *alert, enum channel channel)
{
  const json_t *last =
      json_array_get (alert->events, json_array_size (alert->events) - 1);
  char why[EVENT_TEXT], output[EVENT_TEXT];
  bool on = alert_target (alert->config, channel);
  json_t *mark;

  if (on && !alert_send (alert, channel, why, output))
    return json_pack ("{s:s, s:s}", "why", why, "output",
                      channel == CHANNEL_MAIL ? output : "");
  mark = json_pack ("{s:s, s:s, s:o}", "sent", channel_words[channel],
                    "through", text_in (last, "id"), "text",
                    json_sprintf ("alert \"%s\" by %s: %s", alert_kind (alert),
                                  channel_words[channel], on ? "sent" : "off"));
  historian_record (mark, alert->config->volume, alert->config->node);
  return mark;
}

static void
take_result (struct historian *h, enum channel c)
{
  json_auto_t *result = task_result (h->senders[c].fd);
  int64_t now = h->observer.now;

  if (json_object_get (result, "sent")) {
    outbox_sent (&h->boxes[c], text_in (result, "through"), now);
    h->sync_at = now;
  } else if (outbox_failed (&h->boxes[c], now, h->observer.delay))
    event_add (
        h->observer.events, "alert-failed",
        "an alert is not sent yet: %s%s%.200s; see twinlog test-alert %s",
        result ? text_in (result, "why") : "its process was killed",
        text_in (result, "output")[0] ? ": " : "", text_in (result, "output"),
        h->order.volume);
}

static void
send_alerts (struct historian *h, enum channel c, const json_t *node)
{
  struct errand *sender = &h->senders[c];
  json_t *due;

  if (errand_has_ended (sender))
    take_result (h, c);
  /* An unusable file may name a command below its mistake. */
  if (sender->pid || (!h->usable && !alert_target (&h->config, c)))
    return;
  due = outbox_next (&h->boxes[c], h->exchange.own, h->observer.now,
                     clock_calendar ());
  if (due && begin_errand (sender))
    _exit (json_dumpfd (send_alert (&(struct alert){&h->config, due, node}, c),
                        sender->fd, 0));
  json_decref (due);
}

/* The peer reports the faults of the pair if this machine cannot. */
static void
publish (const struct historian *h, const struct takeover_status *node)
{
  json_t *offer = exchange_offer (&h->exchange, node);

  for (enum channel c = 0; c < CHANNELS; c++)
    if (alert_target (&h->config, c) && !h->boxes[c].retry_pause)
      json_object_set_new (offer, "alerts", json_true ());
  historian_publish (offer, h->node);
}

/* After a boot, an alert waits a little until the node knows the state.
 * True if nothing is pending.
 */
static bool
take_turn (struct historian *h)
{
  struct takeover_status status;
  json_t *node;
  char error[1024];
  bool rests;

  if (clock_milliseconds () >= h->configure_at)
    configure (h);
  dialog_status (&h->dialog, h->control, h->order.volume, CONTROL_ASK_TIMEOUT,
                 &node, error, sizeof error);
  status = takeover_status_of (node);
  if (!h->usable && tl_name_valid (status.volume.node))
    snprintf (h->node, sizeof h->node, "%s", status.volume.node);
  h->observer.setting_up = is_primary (&status) && status.own.n_pools == 0 &&
                           serve_is_pending (h->order.volume);
  observer_look (&h->observer, &status, clock_milliseconds ());
  record_events (h, &status);
  publish (h, &status);
  if (h->observer.now >= h->mark_at)
    mark_boot (h);
  if (status.volume.facts.copies == 2)
    h->hold_until = 0;
  if (h->observer.now >= h->hold_until)
    for (enum channel c = 0; c < CHANNELS; c++)
      send_alerts (h, c, node);
  sync_archive (h);
  rests = status.verdict == VERDICT_READY && !h->sync_at;
  json_decref (node);
  for (enum channel c = 0; c < CHANNELS; c++)
    rests = rests && !h->senders[c].pid && !h->boxes[c].retry_pause;
  return rests;
}

void
historian_run (const struct historian_order *order, bool again)
{
  struct historian h = {.order = *order,
                        .node = "unknown",
                        .observer.events = json_array (),
                        .exchange = {json_array (), json_array ()}};

  configure (&h);
  recall (&h, again);
  h.mark_at = h.observer.now + MARK_EVERY;
  h.hold_until = h.observer.now + earlier (h.observer.delay / 5, 60000);
  for (;;) {
    bool rests = take_turn (&h);

    poll (NULL, 0, TURN);
    wake_for_node (h.control, order->volume, rests ? REST : 0);
  }
}
