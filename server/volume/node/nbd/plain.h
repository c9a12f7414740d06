/* Devices that plain nbd-client has connected to either socket.  Their request
 * timeout would end a wait of rule T11 with an error, so the node removes the
 * timeout, or reports that it cannot.
 */
#ifndef TWINLOG_NODE_NBD_PLAIN_H
#define TWINLOG_NODE_NBD_PLAIN_H

#include <stdbool.h>
#include <sys/types.h>
#include <uv.h>

struct tl_client;
struct tl_node;

#define TL_PLAIN_CLIENTS 16 /* more are not examined */

struct tl_plain_client {
  const struct tl_client *client; /* NULL: the slot is free */
  pid_t pid;                      /* that connected */
  unsigned searches;              /* for its device, still to be made */
  int index;                      /* N of /dev/nbdN; -1: none is known */
  unsigned timeout;               /* seconds that it had; 0: none is known */
  const char *failure;            /* why it still has that, or NULL */
};

struct tl_plain {
  struct tl_plain_client clients[TL_PLAIN_CLIENTS]; /* (lock) */
  bool busy;                                        /* (loop) */
  uv_work_t work;
  struct tl_plain_client examined[TL_PLAIN_CLIENTS]; /* the work's copy */
};

/* CLIENT was admitted; it has left.  These and the next: lock held. */
void tl_plain_add (struct tl_node *node, const struct tl_client *client,
                   pid_t pid);
void tl_plain_remove (struct tl_node *node, const struct tl_client *client);

/* N of such a /dev/nbdN, or -1. */
int tl_plain_device (const struct tl_node *node);

/* Once a second.  WAITS: the verdict of T11.  Loop thread, lock not held. */
void tl_plain_look (struct tl_node *node, bool waits);

#endif
