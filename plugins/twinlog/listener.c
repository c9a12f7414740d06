#include "listener.h"

#include "options.h"

#include "resources/socket.h"

#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <stdlib.h>
#include <string.h>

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
