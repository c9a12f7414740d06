/* The facts of the volume's node, from its status and its settings in force. */
#include "agent/agent.h"
#include "machine/disks/leftover.h"
#include "attach/device.h"
#include "lib/control.h"
#include "lib/facts.h"

#include "state/state.h"

#include <string.h>
#include <unistd.h>

int
node_ask (const char *volume, const char *control, json_t **node,
          struct tl_node_facts *facts, char error[1024])
{
  int status = status_ask (control, volume, NULL, CONTROL_ASK_TIMEOUT, node,
                           error, 1024);

  if (status == TL_DONE)
    facts_of_status (*node, facts);
  else
    *facts = (struct tl_node_facts){
        .presence = status == TL_UNREACHABLE &&
                            volume_listener (control, NULL) == LISTENER_NO
                        ? TL_NODE_ABSENT
                        : TL_NODE_SILENT};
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

/* Read the file, and find the settings in force.  ERROR is about the file. */
static void
read_settings (struct machine *m, char error[1024])
{
  struct options *o = &m->options;

  if (!m->settings.config.control)
    m->control_by_name = !o->control && !o->config;
  tl_parameters_clear (&m->parameters);
  m->file_usable = in_force_find (&m->settings, o->volume, o->control,
                                  o->config, &m->parameters, error);
  if (m->file_usable || m->settings.config.state)
    m->config = &m->settings.config;
  if (m->config && !o->control)
    o->control = m->config->control;
  if (m->config && o->follow && !o->dry_run && !in_force_record (&m->settings))
    inform ("cannot record the node's settings in /run: %m");
}

/* Nobody listens at the node's socket.  Its process or its RAM may still exist,
 * or it may have restarted with another socket.
 */
static void
look_for_node (struct machine *m)
{
  struct tl_node_facts *node = &m->facts.node;
  struct volume_list list;
  char error[1024];

  node->kept =
      m->config && m->config->store && access (m->config->store, F_OK) == 0;
  volume_list (&list, m->options.volume);
  for (size_t i = 0; i < list.n; i++) {
    const struct volume *volume = &list.all[i];
    bool same = strcmp (volume->control, m->settings.config.control) == 0;

    node->kept |= volume->kept;
    if (volume->runs && (same || m->control_by_name))
      node->presence = TL_NODE_SILENT;
    if (volume->chosen && !same && m->control_by_name &&
        volume_listener (volume->control, NULL) != LISTENER_NO) {
      node->presence = TL_NODE_SILENT; /* until the next look */
      m->options.control = NULL;
      read_settings (m, error);
    }
  }
  volume_list_clear (&list);
}

static void
ask_own (struct machine *m)
{
  const char *control = m->settings.config.control;
  char error[1024];

  json_decref (m->status);
  m->unreachable = node_ask (m->options.volume, control, &m->status,
                             &m->facts.node, m->trouble);
  if (m->facts.node.presence == TL_NODE_ABSENT)
    look_for_node (m);
  else if (m->status &&
           in_force_loaded (control, m->status) != m->settings.loaded)
    read_settings (m, error);
}

void
node_look (struct machine *m)
{
  struct tl_takeover *t = &m->facts;
  struct reservation_keys keys;

  ask_own (m);
  report_look (m);
  t->device = access (m->log_device, F_OK) == 0;
  if (!m->status)
    return;
  t->fence = fence_of_status (m->status);
  keys = keys_of_status (m->status);
  if ((t->node.view != 0 || t->node.mark.kind != TL_MARK_NONE) && keys.own)
    m->keys = keys;
}

bool
node_configure (struct machine *m)
{
  char error[1024] = "", name[DEVICE_NAME_SIZE];

  read_settings (m, error);
  device_name_path (m->options.volume, name);
  snprintf (m->log_device, sizeof m->log_device, "%s", host_path ("%s", name));
  node_look (m);
  if (!m->file_usable &&
      (m->options.config || m->facts.fence != TL_FENCE_OFF)) {
    fail (m, TL_FAILED, "%s%s", error,
          m->options.config ? ""
                            : "; the node runs with takeover=, so correct that "
                              "file, or name the node's with --config");
    return false;
  }
  return true;
}
