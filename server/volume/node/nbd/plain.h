/* Devices that plain nbd-client has connected to either socket.  They would end
 * a wait of rule T11 with an error: at their timeout, or when nbdkit exits.  So
 * the node sets their timeouts before it serves their first request.
 */
#ifndef TWINLOG_NODE_NBD_PLAIN_H
#define TWINLOG_NODE_NBD_PLAIN_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/queue.h>
#include <sys/types.h>

struct tl_node;

/* Of each client.  What (lock) means is in node/shared.h. */
struct tl_plain {
  LIST_ENTRY (tl_plain) link; /* (lock) */
  _Atomic pid_t pid;          /* that connected; 0: unknown */
  uint64_t before;  /* the devices that were connected then, by N modulo 64 */
  atomic_bool seen; /* its requests need no more tl_plain_find */
  bool refused;     /* (lock) its device cannot wait, so its requests fail */
};

/* (lock) Of the node. */
struct tl_plain_device {
  LIST_HEAD (, tl_plain) clients; /* all that are admitted */
  int index;                      /* N of /dev/nbdN, while it has connections */
  pid_t pid;                      /* that made them */
};

/* The client is being admitted.  These and the next: lock not held. */
void tl_plain_begin (struct tl_node *node, struct tl_plain *client);

/* At its first request, by which time the kernel shows the device: N of its
 * /dev/nbdN, or -1.  It does not block.
 */
int tl_plain_find (const struct tl_node *node, const struct tl_plain *client);

/* Make that device wait, or refuse CLIENT.  Not on the loop: the kernel may be
 * waiting for that.
 */
void tl_plain_hold (struct tl_node *node, struct tl_plain *client, int index);

/* How many clients the node's device is.  Lock held. */
unsigned tl_plain_connections (const struct tl_node *node);

/* CLIENT has left.  Lock held. */
void tl_plain_end (struct tl_node *node, struct tl_plain *client);

#endif
