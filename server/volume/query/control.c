#include "control.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

int64_t
control_process (const char *path)
{
  struct stat st;

  return stat (path, &st) == 0
             ? (int64_t)st.st_mtim.tv_sec * 1000000000 + st.st_mtim.tv_nsec
             : 0;
}

bool
control_nbd_socket (const json_t *node, const char *given, char *path)
{
  const char *own = string_in (node, "nbd-socket");

  if (given || own)
    snprintf (path, CONTROL_PATH_SIZE, "%s", given ? given : own);
  else
    snprintf (path, CONTROL_PATH_SIZE, CONTROL_DIRECTORY "/%s.sock",
              command_word (node, "name"));
  return own && strcmp (path, own) == 0;
}
