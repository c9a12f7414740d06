/* The facts of this machine's nodes, from their status and configuration. */
#include "takeover/machine.h"
#include "arguments.h"
#include "attach/device.h"
#include "commands.h"
#include "configuration.h"
#include "control.h"
#include "facts.h"

#include "state/state.h"

#include <glob.h>
#include <string.h>
#include <unistd.h>

/* An exit status; *NODE is the caller's. */
static int
ask (const char *volume, const char *control, json_t **node,
     struct tl_node_facts *facts, char error[1024])
{
  struct arguments one = {.value[OPTION_CONTROL] = control,
                          .given[OPTION_CONTROL] = control != NULL,
                          .volume = volume};
  int status =
      command_ask_status (&one, CONTROL_ASK_TIMEOUT, node, error, 1024);

  if (status == TL_DONE)
    facts_of_status (*node, facts);
  else
    *facts = (struct tl_node_facts){
        .presence = status == TL_UNREACHABLE ? TL_NODE_ABSENT : TL_NODE_SILENT};
  return status;
}

json_t *
node_peer_report (const struct machine *m)
{
  json_t *report = json_object_get (m->status, "peer-machine");

  return status_is_true (report, "current") && json_object_get (report, "next")
             ? report
             : NULL;
}

static bool
is_kept (const struct tl_node_config *config)
{
  return config && config->store && access (config->store, F_OK) == 0;
}

void
node_look (struct machine *m)
{
  struct tl_takeover *t = &m->facts;
  struct tl_uuid uuid;

  json_decref (m->status);
  m->unreachable = ask (m->options.volume, m->options.control, &m->status,
                        &t->node, m->trouble);
  t->node.kept = t->node.presence == TL_NODE_ABSENT && is_kept (m->config);
  report_look (m);
  t->device = access (m->log_device, F_OK) == 0;
  if (!m->status)
    return;
  /* takeover= counts once the node runs with it: only then is the arbiter of
   * the file the one that the node asks.
   */
  t->fence = fence_of_status (m->status);
  if (t->node.view != 0 &&
      tl_uuid_parse (command_word (m->status, "uuid"), &uuid) == 0) {
    m->keys.own = tl_takeover_key (&uuid, command_word (m->status, "node"));
    m->keys.peer =
        tl_takeover_key (&uuid, command_word (m->status, "peer-node"));
  }
}

static bool
read_file (struct tl_parameters *parameters, const char *file, char *error,
           size_t size)
{
  tl_parameters_init (parameters, &configuration_host);
  return configuration_read (parameters, file, error, size);
}

/* The volume of FILE, if it has no process but still has its RAM. */
static void
add_if_kept (struct machine *m, const char *file)
{
  struct tl_node_facts *facts = &m->others[m->facts.n_others];
  struct tl_parameters other;
  json_t *node = NULL;
  char error[1024];

  if (read_file (&other, file, error, sizeof error) &&
      is_kept (&other.config) &&
      strcmp (other.config.volume, m->options.volume) != 0 &&
      ask (NULL, other.config.control, &node, facts, error) == TL_UNREACHABLE) {
    facts->kept = true;
    m->facts.n_others++;
  }
  json_decref (node);
  tl_parameters_clear (&other);
}

void
node_look_at_others (struct machine *m)
{
  const char *directory = host_path ("%s", CONTROL_DIRECTORY);
  char error[1024], path[CONTROL_PATH_SIZE];
  json_t *volumes = NULL, *name, *node;
  glob_t files = {0};
  unsigned n = 0;
  size_t i;

  control_volumes (directory, &volumes, error, sizeof error);
  json_array_foreach (volumes, i, name) {
    const char *volume = json_string_value (name);

    if (n == VOLUMES_MAX || strcmp (volume, m->options.volume) == 0 ||
        control_find (directory, NULL, volume, path, error, sizeof error) !=
            TL_DONE)
      continue;
    ask (NULL, path, &node, &m->others[n++], error);
    json_decref (node);
  }
  json_decref (volumes);
  m->facts.others = m->others;
  m->facts.n_others = n;
  glob (host_path ("/etc/twinlog/*.conf"), 0, NULL, &files);
  for (i = 0; i < files.gl_pathc && m->facts.n_others < VOLUMES_MAX; i++)
    add_if_kept (m, files.gl_pathv[i]);
  globfree (&files);
}

bool
node_configure (struct machine *m)
{
  const struct tl_node_config *config = &m->parameters.config;
  const char *volume = m->options.volume;
  const char *file =
      m->options.config ?: host_path ("/etc/twinlog/%s.conf", volume);
  char error[1024], name[DEVICE_NAME_SIZE];
  struct tl_parameters fresh;
  bool usable;

  usable = read_file (&fresh, file, error, sizeof error);
  if (usable && strcmp (fresh.config.volume, volume) != 0)
    usable = command_explain (false, error, sizeof error,
                              "%s configures the volume %s, not %s", file,
                              fresh.config.volume, volume);
  if (usable) {
    tl_parameters_clear (&m->parameters);
    m->parameters = fresh;
    m->config = config;
  } else
    tl_parameters_clear (&fresh);
  if (m->config && !m->options.control) {
    static char control[CONTROL_PATH_SIZE];

    snprintf (control, sizeof control, "%s", config->control);
    m->options.control = control;
  }
  device_name_path (volume, name);
  snprintf (m->log_device, sizeof m->log_device, "%s", host_path ("%s", name));
  node_look (m);
  m->facts.lossless =
      m->config && config->spool_lag == 0 && config->spool_required;
  if (!usable && (m->options.config || m->facts.fence != TL_FENCE_OFF)) {
    fail (m, TL_FAILED, "%s%s", error,
          m->options.config ? ""
                            : "; the node runs with takeover=, so correct that "
                              "file, or name the node's with --config");
    return false;
  }
  return true;
}
