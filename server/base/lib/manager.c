/* sd_notify has no time limit: once a hung systemd's queue is full, it would
 * stop the watcher for good.
 */
#include "lib/manager.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The name of its socket, "" where there is none. */
static const char *
find (void)
{
  const char *path = getenv ("NOTIFY_SOCKET");

  return path ? path : "";
}

bool
tl_manager_listens (void)
{
  return find ()[0] != '\0';
}

bool
tl_manager_tell (const char *text)
{
  const struct timeval limit = {.tv_sec = 1};
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  const char *path = find ();
  size_t length = strlen (path);
  AUTO_CLOSE int fd = -1;

  if (length == 0)
    return true;
  if (length >= sizeof address.sun_path) {
    errno = ENAMETOOLONG;
    return false;
  }
  memcpy (address.sun_path, path, length);
  if (path[0] == '@')
    address.sun_path[0] = '\0'; /* a name that is in no directory */
  length += offsetof (struct sockaddr_un, sun_path);
  fd = socket (AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd == -1)
    return false;
  setsockopt (fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  return sendto (fd, text, strlen (text), MSG_NOSIGNAL,
                 (struct sockaddr *)&address, (socklen_t)length) != -1;
}
