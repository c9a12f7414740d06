/* twinlog history and twinlog test-alert. */
#include "arguments.h"
#include "commands.h"
#include "lib/cleanup.h"
#include "lib/exit.h"
#include "history/alert.h"
#include "history/archive.h"
#include "lib/clock.h"
#include "query/volume.h"

#include "status/read.h"

#include <unistd.h>

#define SHOWN 50
#define READ_ALL 15000 /* entries; run.h keeps the output of that many */

static json_t *
select_events (const json_t *entries)
{
  json_t *events = json_array (), *ordered;
  const json_t *entry;
  size_t i;

  json_array_foreach (entries, i, entry)
    json_array_append_new (events, event_checked (entry));
  ordered = events_in_order (events);
  json_decref (events);
  return ordered;
}

static bool
records_events (const json_t *node)
{
  struct takeover_status is = takeover_status_of (node);

  return report_events (&is.own) != NULL;
}

/* What the list may lack. */
static void
add_gaps (json_t *notes, const char *control, const char *volume)
{
  json_auto_t *node = status_of (control, volume, NULL);
  struct takeover_status is = takeover_status_of (node);
  const char *gap = NULL;

  if (!node)
    gap = "the node gives no status, so recent events may be missing";
  else if (!report_events (&is.own))
    gap = "no events are recorded here: twinlog-pools@ does not run";
  else if (!report_events (&is.peer))
    gap = "the other machine sends no events now, so its latest are missing";
  if (gap)
    json_array_append_new (notes, json_sprintf ("%s: %s", volume, gap));
}

/* The names of the volumes in question, as keys. */
static json_t *
volumes_of (const struct arguments *arguments, const json_t *events)
{
  json_t *names = json_object ();
  struct volume_list list;
  const json_t *event;
  size_t i;

  json_array_foreach (events, i, event)
    json_object_set_new (names, text_in (event, "volume"), json_true ());
  volume_list (&list, arguments->volume);
  for (i = 0; i < list.n; i++)
    if (list.all[i].file[0] || list.all[i].has_socket)
      json_object_set_new (names, list.all[i].name, json_true ());
  volume_list_clear (&list);
  return names;
}

static void
print_history (const json_t *events, const json_t *notes, bool several)
{
  const json_t *each;
  char time[40];
  size_t i;

  json_array_foreach (events, i, each)
    printf ("%.19s %c %s%s%s: %s\n", event_time (each, time),
            status_is_true (each, "alert") ? '*' : ' ',
            several ? text_in (each, "volume") : "", several ? " " : "",
            text_in (each, "node"), text_in (each, "text"));
  json_array_foreach (notes, i, each)
    printf ("note: %s\n", json_string_value (each));
}

static void
show (const struct arguments *arguments, json_t *events, json_t *volumes)
{
  json_t *notes = json_array (), *all, *unused;
  const char *volume;

  if (json_array_size (events) == 0)
    json_array_append_new (notes, json_string ("the journal has no events"));
  if (json_array_size (events) > SHOWN && !arguments->given[OPTION_ALL]) {
    json_array_append_new (
        notes, json_string ("twinlog history --all shows the earlier events"));
    while (json_array_size (events) > SHOWN)
      json_array_remove (events, 0);
  }
  json_object_foreach (volumes, volume, unused)
    add_gaps (notes, arguments->value[OPTION_CONTROL], volume);
  if (!archive_is_persistent ())
    json_array_append_new (
        notes, json_string ("a reboot erases this machine's journal; set "
                            "Storage=persistent in journald.conf(5)"));
  all = json_pack ("{s:O, s:o}", "events", events, "notes", notes);
  if (arguments->given[OPTION_JSON]) {
    json_dumpf (all, stdout, JSON_INDENT (2));
    putchar ('\n');
  } else
    print_history (events, notes, json_object_size (volumes) > 1);
  json_decref (all);
}

int
command_history (const struct arguments *arguments)
{
  char error[EVENT_TEXT];
  json_auto_t *entries = archive_read (
      arguments->volume, arguments->given[OPTION_ALL] ? READ_ALL : 10 * SHOWN,
      error);
  json_t *events, *volumes;
  int status = TL_DONE;

  if (!entries)
    return command_complain (
        TL_FAILED, "cannot read the journal (%s)%s", error,
        geteuid () ? "; run this as root, or in the group adm" : "");
  events = select_events (entries);
  volumes = volumes_of (arguments, events);
  if (arguments->volume && json_object_size (volumes) == 0)
    status = command_complain (TL_FAILED,
                               "this machine has neither a volume %s nor its "
                               "events; see twinlog status --all",
                               arguments->volume);
  else
    show (arguments, events, volumes);
  json_decref (volumes);
  json_decref (events);
  return status ?: command_written ();
}

/* ---- test-alert ---- */

static int
send_test (const struct alert *alert)
{
  char why[EVENT_TEXT], output[EVENT_TEXT];
  int status = TL_DONE;
  bool any = false;

  for (enum channel c = 0; c < CHANNELS; c++) {
    const char *target = alert_target (alert->config, c);

    if (!target)
      continue;
    any = true;
    if (!alert_send (alert, c, why, output))
      status = command_complain (TL_FAILED, "%s%s%s", why,
                                 output[0] ? ": " : "", output);
    else if (c == CHANNEL_MAIL)
      printf ("the mailer has accepted a test for %s; check that it arrives\n",
              target);
    else
      puts ("the alert command has succeeded");
  }
  return any ? status
             : command_complain (TL_FAILED,
                                 "%s sends no alerts: set alert-mail= or "
                                 "alert-command= in its file",
                                 alert->config->volume);
}

int
command_test_alert (const struct arguments *arguments)
{
  json_auto_t *node =
      status_of (arguments->value[OPTION_CONTROL], arguments->volume, NULL);
  const char *volume = arguments->volume ?: text_in (node, "name");
  AUTO (tl_parameters_clear) struct tl_parameters file = {0};
  json_auto_t *events = json_array ();
  char error[1024];
  int status;

  json_object_set_new (
      event_add (events, "test", "somebody ran twinlog test-alert"), "time-ms",
      json_integer (clock_calendar ()));
  if (!tl_name_valid (volume))
    status = command_complain (TL_USAGE,
                               "name the volume: twinlog test-alert VOLUME");
  else if (!volume_read (&file, volume_file (NULL, volume), volume, true, error,
                         sizeof error))
    status = command_complain (TL_FAILED, "%s", error);
  else
    status = send_test (&(struct alert){&file.config, events, node});
  if (status == TL_DONE && !records_events (node))
    printf ("warning: real alerts need twinlog-pools@%s, which "
            "does not report now\n",
            volume);
  if (status == TL_DONE && !archive_is_persistent ())
    puts ("warning: an alert after a reset or crash needs Storage=persistent "
          "in journald.conf(5)");
  return status ?: command_written ();
}
