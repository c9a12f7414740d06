#include "hold.h"

#include "node/node.h"

#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <sys/socket.h>
#include <unistd.h>

void
tl_hold_identify (struct tl_node *node, struct tl_client *client)
{
  struct sockaddr_storage address;
  socklen_t size = sizeof address;

  if (nbdkit_peer_name ((struct sockaddr *)&address, &size) == 0 &&
      address.ss_family == AF_UNIX)
    tl_node_identify (node, client, (pid_t)nbdkit_peer_pid ());
}

void
tl_hold_withhold (struct tl_node *node)
{
  enum tl_withheld withheld;
  bool left = false;

  while ((withheld = tl_node_withholds (node)) != TL_WITHHELD_NOT) {
    if (withheld == TL_WITHHELD_UNTIL_EXIT)
      pause ();
    else if (left)
      return;
    else if (nbdkit_nanosleep (0, 100000000) == -1) {
      /* That also fails when nbdkit quits, just before the node stops. */
      left = true;
      sleep (1);
    }
  }
}
