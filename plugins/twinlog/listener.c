#include "listener.h"

#include "options.h"

#include "resources/socket.h"

#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/* nbdkit never removes the socket of --unix, and fails if the path exists.  It
 * binds the socket after get_ready.
 */
void
tl_listener_clear (void)
{
  const char *path = tl_nbdkit.unix_path;
  char *whole =
      path && strcmp (path, "-") != 0 ? nbdkit_absolute_path (path) : NULL;

  if (whole)
    tl_socket_clear (whole);
  free (whole);
}

/* By default nbdkit serves everybody on all addresses.  From 1.36, --run makes
 * a private Unix socket instead.
 */
int
tl_listener_admit (int readonly)
{
  struct sockaddr_storage address;
  socklen_t size = sizeof address;

  if (!tl_nbdkit.default_port ||
      (nbdkit_peer_name ((struct sockaddr *)&address, &size) == 0 &&
       address.ss_family == AF_UNIX))
    return 0;
  nbdkit_error ("client refused: nbdkit listens on TCP only by default; give "
                "--unix, or --ipaddr or --port to serve network clients");
  return -1;
}
