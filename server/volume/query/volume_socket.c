/* The control socket of a volume. */
#include "volume.h"
#include "lib/host.h"
#include "lib/record.h"

#include "lib/exit.h"
#include "file/file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

int
volume_connect (int fd, const char *path, char *why)
{
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  struct tl_held held;
  int r = -1, number = ENAMETOOLONG;

  if (tl_file_socket (&held, path, why) == -1)
    return -1;
  if (strlen (held.path) < sizeof address.sun_path) {
    strcpy (address.sun_path, held.path);
    r = connect (fd, (struct sockaddr *)&address, sizeof address);
    number = errno;
  }
  close (held.fd);
  errno = number;
  return r == -1 ? tl_why_errno (why) : 0;
}

enum volume_listener
volume_listener (const char *path, struct ucred *who)
{
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  enum volume_listener listener = LISTENER_UNKNOWN;
  socklen_t length = sizeof *who;
  char why[TL_WHY];

  if (fd == -1)
    return listener;
  if (volume_connect (fd, path, why) == -1) {
    if (errno == ENOENT || errno == ECONNREFUSED)
      listener = LISTENER_NO;
  } else if (!who ||
             getsockopt (fd, SOL_SOCKET, SO_PEERCRED, who, &length) == 0)
    listener = LISTENER_YES;
  close (fd);
  return listener;
}

size_t
volume_sockets (const struct volume_list *list)
{
  size_t n = 0;

  for (size_t i = 0; i < list->n; i++)
    n += list->all[i].chosen && list->all[i].has_socket;
  return n;
}

int
volume_none (const struct volume_list *list, char *error, size_t error_size)
{
  if (list->doubt[0])
    snprintf (error, error_size, "%s", list->doubt);
  else
    snprintf (error, error_size,
              "no node runs here: there is no %s/*.ctl; is nbdkit running, or "
              "is --control needed?",
              host_path (TL_RUN_DIRECTORY));
  return TL_UNREACHABLE;
}

static int
refuse_several (const struct volume_list *list, char *error, size_t error_size)
{
  char names[512] = "";

  for (size_t i = 0, used = 0; i < list->n && used < sizeof names; i++)
    if (list->all[i].chosen && list->all[i].has_socket)
      used += (size_t)snprintf (names + used, sizeof names - used, "%s%s",
                                used ? ", " : "", list->all[i].name);
  snprintf (error, error_size, "there are several volumes here, name one: %s",
            names);
  return TL_USAGE;
}

struct sockets {
  size_t n;
  char *last;
};

static void
count_socket (void *opaque, const char *path, const char *stem)
{
  struct sockets *sockets = opaque;

  sockets->n++;
  snprintf (sockets->last, PATH_MAX, "%s", path);
}

/* Does TL_RUN_DIRECTORY have exactly one socket?  Then it is in PATH. */
static bool
find_only_default (char path[PATH_MAX])
{
  struct sockets sockets = {0, path};

  volume_each_file (host_path (TL_RUN_DIRECTORY), "", ".ctl", count_socket,
                    &sockets);
  return sockets.n == 1;
}

int
volume_socket (const char *control, const char *name, char path[PATH_MAX],
               char *error, size_t error_size)
{
  struct volume_list list;
  int status = TL_DONE;

  snprintf (path, PATH_MAX, "%s",
            control ?: host_path (TL_RUN_DIRECTORY "/%s.ctl", name ?: ""));
  if (control)
    return status;
  volume_list (&list, name);
  for (size_t i = 0; i < list.n; i++)
    if (list.all[i].chosen && (name || list.all[i].has_socket))
      memcpy (path, list.all[i].control, PATH_MAX);
  if (!name && volume_sockets (&list) == 0)
    status = volume_none (&list, error, error_size);
  else if (!name && volume_sockets (&list) > 1 && !find_only_default (path))
    status = refuse_several (&list, error, error_size);
  volume_list_clear (&list);
  return status;
}

/* Any other file may be that of a second node of the volume on this machine. */
static bool
is_file_of (const char *file, const char *name)
{
  char *record = record_of_settings (name), recorded[PATH_MAX];

  record_value (record, "file", recorded, sizeof recorded);
  free (record);
  return tl_file_same (file, volume_file (NULL, name)) ||
         tl_file_same (file, recorded);
}

void
volume_socket_of (const struct tl_node_config *config, char path[PATH_MAX])
{
  if (config->file && is_file_of (config->file, config->volume) &&
      volume_listener (config->control, NULL) == LISTENER_NO &&
      volume_socket (NULL, config->volume, path, NULL, 0) == TL_DONE &&
      volume_listener (path, NULL) != LISTENER_NO)
    return;
  snprintf (path, PATH_MAX, "%s", config->control);
}
