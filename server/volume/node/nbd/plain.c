#include "node/shared.h"
#include "blockdev/sysfs.h"
#include "blockdev/timeouts.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Seconds.  Linux closes one of several connections for each request that has
 * waited 30 seconds, unless the device has a timeout: nbd_xmit_timeout.  This
 * one still fits the kernel's 32 bits of jiffies.
 */
#define WEEKS 2000000U

/* TEXT is empty unless the attribute EXISTS. */
struct attribute {
  bool exists;
  char text[256];
};

static struct attribute
attribute (int index, const char *name)
{
  struct attribute a;
  char disk[16];

  snprintf (disk, sizeof disk, "nbd%d", index);
  a.exists = tl_sysfs_line (disk, name, a.text, sizeof a.text);
  return a;
}

static uint64_t
number_of (int index, const char *name)
{
  return strtoull (attribute (index, name).text, NULL, 10);
}

/* A device of `twinlog attach`, whose agent sets the timeouts. */
static bool
has_agent (int index)
{
  return strncmp (attribute (index, "backend").text, TL_NBD_MARK,
                  strlen (TL_NBD_MARK)) == 0;
}

/* The next device of the volume's size in DEVICES, which may be NULL; or -1. */
static int
next_device (const struct tl_node *node, DIR *devices)
{
  for (const struct dirent *entry; devices && (entry = readdir (devices));) {
    int index = (int)strtol (
        entry->d_name + strcspn (entry->d_name, "0123456789"), NULL, 10);

    if (strncmp (entry->d_name, "nbd", strlen ("nbd")) == 0 &&
        number_of (index, "size") == node->config.size / 512)
      return index;
  }
  if (devices)
    closedir (devices);
  return -1;
}

static uint64_t
bit (int index)
{
  return UINT64_C (1) << index % 64;
}

/* The kernel keeps the id of the process that configured a device. */
static bool
is_configured_by (int index, const struct tl_plain *client)
{
  return client->pid > 0 && number_of (index, "pid") == (uint64_t)client->pid;
}

void
tl_plain_begin (struct tl_node *node, struct tl_plain *client)
{
  DIR *devices = opendir (TL_SYSFS_DISKS);

  for (int index; (index = next_device (node, devices)) != -1;)
    if (attribute (index, "pid").exists)
      client->before |= bit (index);
  tl_lock (node);
  LIST_INSERT_HEAD (&node->plain.clients, client, link);
  tl_unlock (node);
}

/* The process is another one after the fork of nbd-client -nonetlink, and is
 * unknown over TCP or from a container.  Such a client may own a device that
 * has appeared since its handshake.
 */
int
tl_plain_find (const struct tl_node *node, const struct tl_plain *client)
{
  DIR *devices = opendir (TL_SYSFS_DISKS);
  int own = -1, fresh = -1;

  for (int index; (index = next_device (node, devices)) != -1;)
    if (is_configured_by (index, client))
      own = index;
    else if (!(client->before & bit (index)) &&
             attribute (index, "pid").exists && !has_agent (index))
      fresh = index;
  if (own == -1)
    return fresh;
  return has_agent (own) ? -1 : own;
}

void
tl_plain_hold (struct tl_node *node, struct tl_plain *client, int index)
{
  struct attribute backend = attribute (index, "backend");
  const char *failure = NULL;
  bool waits, several, own;

  tl_lock (node);
  waits = tl_core_hold (node->core) != TL_FAILS_EXPLICIT;
  several = node->clients > 1; /* sysfs does not show the connections */
  tl_unlock (node);
  if (waits)
    failure = tl_nbd_set_timeouts (index, *backend.text ? backend.text : NULL,
                                   several ? WEEKS : 0, TL_NBD_FOR_EVER);
  /* The backend may appear last, but before the kernel takes a message. */
  if (has_agent (index))
    return;
  own = is_configured_by (index, client);
  tl_lock (node);
  client->refused |= failure != NULL;
  if (own && !failure) {
    node->plain.index = index;
    node->plain.pid = client->pid;
  }
  tl_unlock (node);
  if (failure)
    tl_trouble (node, TL_AT_PLAIN,
                "/dev/nbd%d is refused, because the node cannot make its "
                "requests wait (%s): run nbd-client -d /dev/nbd%d, and use "
                "twinlog attach %s",
                index, failure, index, node->config.volume);
}

unsigned
tl_plain_connections (const struct tl_node *node)
{
  const struct tl_plain *client;
  unsigned n = 0;

  LIST_FOREACH (client, &node->plain.clients, link)
    n += node->plain.pid != 0 && client->pid == node->plain.pid;
  return n;
}

void
tl_plain_end (struct tl_node *node, struct tl_plain *client)
{
  LIST_REMOVE (client, link);
  if (tl_plain_connections (node) == 0)
    node->plain.pid = 0;
  if (client->refused)
    node->trouble[TL_AT_PLAIN][0] = '\0';
}
