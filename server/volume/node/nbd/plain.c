#include "node/shared.h"
#include "blockdev/timeouts.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The device appears only after the handshake, and most clients have none. */
#define SEARCHES 30
/* What queue/io_timeout shows without a timeout, too; milliseconds. */
#define KERNEL_DEFAULT 30000

void
tl_plain_add (struct tl_node *node, const struct tl_client *client, pid_t pid)
{
  for (unsigned i = 0; i < TL_PLAIN_CLIENTS && pid > 0; i++)
    if (!node->plain.clients[i].client) {
      node->plain.clients[i] = (struct tl_plain_client){
          .client = client, .pid = pid, .searches = SEARCHES, .index = -1};
      return;
    }
}

void
tl_plain_remove (struct tl_node *node, const struct tl_client *client)
{
  for (unsigned i = 0; i < TL_PLAIN_CLIENTS; i++)
    if (node->plain.clients[i].client == client)
      node->plain.clients[i] = (struct tl_plain_client){.client = NULL};
}

int
tl_plain_device (const struct tl_node *node)
{
  for (unsigned i = 0; i < TL_PLAIN_CLIENTS; i++)
    if (node->plain.clients[i].client && node->plain.clients[i].index != -1)
      return node->plain.clients[i].index;
  return -1;
}

/* ---- In the thread pool: the kernel may be waiting for the loop ---- */

/* The first line of an attribute; empty if there is none. */
static const char *
attribute (const char *device, const char *name, char text[32])
{
  char path[320];
  FILE *file;

  snprintf (path, sizeof path, "/sys/block/%s/%s", device, name);
  file = fopen (path, "re");
  if (!file || !fgets (text, 32, file))
    text[0] = '\0';
  if (file)
    fclose (file);
  text[strcspn (text, "\n")] = '\0';
  return text;
}

static uint64_t
number (const char *device, const char *name)
{
  char text[32];

  return strtoull (attribute (device, name, text), NULL, 10);
}

/* The kernel keeps the id of the process that configured a device.  A device of
 * `twinlog attach` has an identifier, and its agent sets the timeouts.
 */
static void
examine (struct tl_node *node, const char *device)
{
  uint64_t pid = number (device, "pid"), timeout;
  char text[32];

  if (!pid || number (device, "size") != node->config.size / 512 ||
      attribute (device, "backend", text)[0])
    return;
  for (unsigned i = 0; i < TL_PLAIN_CLIENTS; i++) {
    struct tl_plain_client *client = &node->plain.examined[i];

    if (!client->searches || (uint64_t)client->pid != pid)
      continue;
    timeout = number (device, "queue/io_timeout");
    client->timeout =
        timeout == KERNEL_DEFAULT ? 0 : (unsigned)(timeout / 1000);
    client->index = (int)strtol (device + strlen ("nbd"), NULL, 10);
    client->failure = tl_nbd_set_timeouts (client->index, NULL, 0, 0);
  }
}

static void
search (uv_work_t *work)
{
  DIR *devices = opendir ("/sys/block");
  const struct dirent *entry;

  if (!devices)
    return;
  while ((entry = readdir (devices)))
    if (strncmp (entry->d_name, "nbd", strlen ("nbd")) == 0)
      examine (work->data, entry->d_name);
  closedir (devices);
}

/* ---- On the loop ---- */

static void
searched (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;

  node->plain.busy = false;
  tl_lock (node);
  for (unsigned i = 0; i < TL_PLAIN_CLIENTS; i++) {
    struct tl_plain_client *client = &node->plain.clients[i];
    const struct tl_plain_client *found = &node->plain.examined[i];

    if (!found->searches || found->client != client->client ||
        found->pid != client->pid)
      continue;
    *client = *found;
    client->searches = found->index == -1 ? found->searches - 1 : 0;
    if (found->timeout && !found->failure)
      tl_log_add (node, TL_INFO,
                  "/dev/nbd%d: removed nbd-client's timeout of %u s, because "
                  "this log must wait instead of failing",
                  found->index, found->timeout);
  }
  tl_unlock (node);
  tl_turn (node);
}

void
tl_plain_look (struct tl_node *node, bool waits)
{
  struct tl_plain *plain = &node->plain;
  const struct tl_plain_client *timed = NULL;
  bool due = false;

  if (plain->busy)
    return;
  tl_lock (node);
  memcpy (plain->examined, plain->clients, sizeof plain->examined);
  tl_unlock (node);
  for (unsigned i = 0; i < TL_PLAIN_CLIENTS && waits; i++) {
    due = due || plain->examined[i].searches;
    if (plain->examined[i].timeout && plain->examined[i].failure)
      timed = &plain->examined[i];
  }
  if (timed)
    tl_trouble (node, TL_AT_TIMEOUT,
                "/dev/nbd%d shows a timeout of %u s, which the node cannot "
                "remove (%s): after a timeout, ZFS can lose acknowledged "
                "writes. Export the pool, and replace nbd-client with twinlog "
                "attach",
                timed->index, timed->timeout, timed->failure);
  else
    tl_trouble_over (node, TL_AT_TIMEOUT,
                     "the warning about nbd-client's timeout has ended");
  plain->work.data = node;
  plain->busy =
      due && uv_queue_work (&node->loop, &plain->work, search, searched) == 0;
}
