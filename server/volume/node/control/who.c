#include "node/control/who.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* Was GROUP one of its supplementary groups when it connected? */
static bool
is_member (int fd, gid_t group)
{
  socklen_t length = 0;
  bool member = false;
  gid_t *groups;

  getsockopt (fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &length); /* how many */
  groups = length ? malloc (length) : NULL;
  if (groups &&
      getsockopt (fd, SOL_SOCKET, SO_PEERGROUPS, groups, &length) == 0)
    for (size_t i = 0; i < length / sizeof *groups; i++)
      member |= groups[i] == group;
  free (groups);
  return member;
}

enum tl_may
tl_who_may (int fd, const struct tl_node_config *config)
{
  struct ucred who;
  socklen_t length = sizeof who;

  if (getsockopt (fd, SOL_SOCKET, SO_PEERCRED, &who, &length) == -1)
    return TL_MAY_NOTHING;
  if (who.uid == 0 || who.uid == geteuid ())
    return TL_MAY_ACT;
  if (config->status_group &&
      (who.gid == config->status_gid || is_member (fd, config->status_gid)))
    return TL_MAY_LOOK;
  return TL_MAY_NOTHING;
}
