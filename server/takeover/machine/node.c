/* The volume's node, its settings in force, and its arbiter. */
#include "machine/here.h"
#include "attach/device.h"
#include "history/historian.h"
#include "query/control.h"
#include "query/facts.h"
#include "query/dialog.h"
#include "machine/inspect/inspect.h"
#include "machine/node_status.h"
#include "probes/probes.h"
#include "state/state.h"

static struct tl_parameters parameters; /* the file as it is, if FILE_USABLE */
static bool file_usable;
static const struct tl_node_config *config; /* in force; NULL: no file */
static bool control_by_name; /* so a restarted node may have another socket */
static struct prober prober;
static struct dialog dialog;

bool
machine_configure (char error[1024])
{
  struct options *o = &here.options;

  if (!here.settings.config.control)
    control_by_name = !o->control && !o->config;
  tl_parameters_clear (&parameters);
  file_usable = in_force_find (&here.settings, o->volume, o->control, o->config,
                               &parameters, error);
  if (file_usable || here.settings.config.state)
    config = &here.settings.config;
  if (config && !o->control)
    o->control = config->control;
  if (config && o->follow && !o->dry_run && !in_force_record (&here.settings))
    tl_log (TL_WARNING, "cannot record the node's settings in /run: %m");
  return file_usable;
}

/* Nobody listens at the node's socket.  Its process or its RAM may still exist,
 * or it may have restarted with another socket.
 */
static void
look_for_node (struct tl_node_facts *node)
{
  AUTO (volume_list_clear) struct volume_list list = {};
  char error[1024];

  node->kept = config && config->store && access (config->store, F_OK) == 0;
  volume_list (&list, here.options.volume);
  for (size_t i = 0; i < list.n; i++) {
    const struct volume *volume = &list.all[i];
    bool same = strcmp (volume->control, here.settings.config.control) == 0;

    node->kept |= volume->kept;
    if (volume->runs && (same || control_by_name))
      node->presence = TL_NODE_SILENT;
    if (volume->chosen && !same && control_by_name &&
        volume_listener (volume->control, NULL) != LISTENER_NO) {
      node->presence = TL_NODE_SILENT; /* until the next look */
      here.options.control = NULL;
      machine_configure (error);
    }
  }
}

/* The commands use a device of nbd-client in place of their own.  Each of its
 * connections counts as a client of the node.
 */
static void
find_device (const json_t *node, struct node_status *status)
{
  struct volume_status volume = volume_status_of (node);
  int plain = volume.plain_device;
  char name[DEVICE_NAME_SIZE];

  here.plain_device = plain != -1;
  if (here.plain_device)
    snprintf (name, sizeof name, "/dev/nbd%d", plain);
  else
    device_name_path (here.options.volume, name);
  snprintf (here.log_device, sizeof here.log_device, "%s",
            host_path ("%s", name));
  if (volume.plain_connections > 1)
    status->clients -= volume.plain_connections - 1;
}

void
machine_node (struct node_status *status)
{
  const char *control = here.settings.config.control;
  struct outcome trouble = {0};
  struct tl_node_facts facts;
  json_auto_t *node = NULL;
  char error[1024];

  trouble.status = node_follow (&dialog, here.options.volume, control, &node,
                                &facts, trouble.text);
  if (facts.presence == TL_NODE_ABSENT)
    look_for_node (&facts);
  else if (node && in_force_loaded (control, node) != here.settings.loaded)
    machine_configure (error);
  node_status_parse (node, status);
  if (node)
    find_device (node, status);
  status->facts = facts;
  status->trouble = trouble;
  status->config = config;
  status->resized =
      file_usable && parameters.config.size != here.settings.config.size;
  status->device = access (here.log_device, F_OK) == 0;
}

static void
add_reports (json_t *node, struct tl_node_facts *facts)
{
  bool first = strcmp (volume_status_of (node).name, here.options.volume) < 0;
  struct node_status status = {0};

  node_status_parse (node, &status);
  node_status_as_other (&status, first, facts);
  node_status_clear (&status);
}

void
machine_other_volumes (struct others *others)
{
  json_auto_t *answers = json_array ();

  others_find (others, here.options.volume, answers);
  for (unsigned i = 0, k = 0; i < others->n; i++)
    if (others->facts[i].presence == TL_NODE_ANSWERS)
      add_reports (json_array_get (answers, k++), &others->facts[i]);
}

/* False if the node is silent, or may have left its RAM behind. */
static bool
add_running (struct others *others, const struct volume *volume)
{
  struct tl_node_facts *facts = &others->facts[others->n];
  json_auto_t *node = NULL;
  char error[1024];

  node_ask (NULL, volume->control, &node, facts, error);
  add_reports (node, facts);
  if (facts->presence == TL_NODE_ANSWERS)
    return ++others->n < VOLUMES_MAX - 1;
  return facts->presence == TL_NODE_ABSENT && !volume->runs && !volume->kept &&
         !volume->doubt[0];
}

/* It waits for one silent node at most, since a watchdog may be running. */
void
machine_running_nodes (struct node_status *status, struct others *others)
{
  struct tl_node_facts facts;
  AUTO (volume_list_clear) struct volume_list list = {};
  json_auto_t *node = NULL;
  char error[1024];
  bool known;

  volume_list_running (&list, NULL);
  known = !list.doubt[0];
  others->n = 0;
  for (size_t i = 0; i < list.n && known; i++)
    known = is (list.all[i].name, here.options.volume) ||
            add_running (others, &list.all[i]);
  if (known)
    node_follow (&dialog, here.options.volume, here.settings.config.control,
                 &node, &facts, error);
  node_status_parse (node, status);
  if (!status->answers)
    status->facts.presence = TL_NODE_SILENT;
}

void
machine_report (struct tl_agent_report *report)
{
  static char last[1024];
  char trouble[sizeof last], refusal[sizeof last];
  json_auto_t *json = NULL;
  int status;

  prober_report (&prober, &report->probes);
  historian_report (report);
  json = agent_report_fit (report, trouble);
  json_decref (report->events);
  status = dialog_report (&dialog, here.options.control, here.options.volume,
                          json, refusal);
  /* The next look finds a node that does not answer. */
  if (status == TL_UNREACHABLE || status == TL_TIMED_OUT)
    return;
  if (status != TL_DONE)
    snprintf (trouble, sizeof trouble,
              "the node has not taken the report: %.900s", refusal);
  if (trouble[0] && strcmp (trouble, last) != 0)
    tl_log (TL_WARNING, "%s", trouble);
  strcpy (last, trouble);
}

void
node_close (void)
{
  dialog_close (&dialog);
}

bool
machine_read_arbiter (struct tl_uuid *uuid, struct tl_view *view,
                      char why[1024])
{
  struct ucred who;
  AUTO (run_clear) struct run run = {};

  if (!config || !config->arbiter)
    return command_explain (false, why, 1024,
                            "the node's file lacks the arbiter with which the "
                            "node runs: restore that line");
  if (!in_force_node_user (config->control, &who))
    return command_explain (
        false, why, 1024,
        "the node does not answer, so the arbiter was not asked");
  run = in_force_ask_arbiter (config, &who, "read", NULL, PATIENCE);
  if (run.status != 0)
    snprintf (why, 1024, "the arbiter does not answer%s%.*s",
              run.errors[0] ? ": " : "", (int)strcspn (run.errors, "\n"),
              run.errors);
  else if (tl_view_parse (run.output, uuid, view) == -1)
    *view = (struct tl_view){0};
  return run.status == 0;
}

bool
machine_probe_peer (const struct node_status *status, unsigned *silence)
{
  bool changed =
      prober_turn (&prober, status->json, here.settings.config.control);

  historian_note_turn (); /* only a watcher probes */
  *silence = prober.news.judged ? tl_probes_silence (&prober.news.probes) : 0;
  return changed;
}

void
machine_inspect (struct subject *subject, struct inspection *into)
{
  subject->volume = here.options.volume;
  subject->file_name = here.options.config;
  subject->share = here.options.share;
  subject->log_device = here.log_device;
  subject->config = config;
  subject->file = file_usable ? &parameters.config : NULL;
  inspect_all (subject, into);
}
