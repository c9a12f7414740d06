/* NBD clients: who is let in, and when. */
#include "node/shared.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

/* Are requests from before ADMISSION in flight, which it must not overtake?  A
 * zero may take longer than the deadline, and is waited for only if its client
 * may be gone: the built-in server knows that of its own, and says `behind`.
 */
static bool
must_wait (const struct tl_node *node, const struct tl_admission *admission)
{
  for (const struct tl_inside *inside = node->inside_first;
       inside && inside->number <= admission->number; inside = inside->next)
    if (!admission->own || !inside->own_zero)
      return true;
  return admission->behind;
}

int
tl_admit_try (struct tl_node *node, struct tl_admission *admission, char *why,
              size_t why_size)
{
  if (!node->started || node->over) {
    snprintf (why, why_size, "volume %s: node %s is %s", node->config.volume,
              node->config.node, node->over ? "ending" : "not running");
    return -1;
  }
  if (tl_core_admit (node->core, why, why_size) == -1)
    return -1;
  if (!admission->until) {
    admission->number = node->entered;
    admission->until = tl_now () + node->config.deadline;
  }
  if (!must_wait (node, admission)) {
    admission->epoch = tl_core_epoch (node->core);
    tl_conn_recall (node); /* of an earlier time as primary */
    return 1;
  }
  if (tl_now () < admission->until)
    return 0;
  snprintf (why, why_size,
            "volume %s: requests of an earlier client are still in flight",
            node->config.volume);
  return -1;
}

struct tl_client *
tl_node_admit (struct tl_node *node, char *why, size_t why_size)
{
  struct tl_client *client = calloc (1, sizeof *client);
  struct tl_admission admission = {.until = 0};
  int in;

  if (!client) {
    snprintf (why, why_size, "volume %s: no memory", node->config.volume);
    return NULL;
  }
  tl_lock (node);
  while ((in = tl_admit_try (node, &admission, why, why_size)) == 0) {
    node->admitting++;
    tl_wait_until (node, &node->changed, admission.until);
    node->admitting--;
  }
  node->clients += in == 1;
  tl_unlock (node);
  client->epoch = admission.epoch;
  if (in == -1) {
    free (client);
    return NULL;
  }
  tl_plain_begin (node, &client->plain);
  return client;
}

void
tl_node_identify (struct tl_node *node, struct tl_client *client, pid_t pid)
{
  client->plain.pid = pid;
}

void
tl_node_leave (struct tl_node *node, struct tl_client *client)
{
  tl_lock (node);
  node->clients--;
  tl_plain_end (node, &client->plain);
  tl_unlock (node);
  free (client);
}

void
tl_node_status (struct tl_node *node, struct tl_status *status)
{
  tl_lock (node);
  tl_core_status (node->core, tl_now (), status);
  tl_unlock (node);
}

void
tl_node_describe (struct tl_node *node, char *text, size_t size)
{
  struct tl_status status;

  tl_node_status (node, &status);
  snprintf (text, size, "twinlog %s on node %s: %s, %s", node->config.volume,
            node->config.node, tl_role_name (status.role),
            tl_disk_name (status.disk));
}
