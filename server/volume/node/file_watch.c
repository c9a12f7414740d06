/* What a node has in file systems may be removed under it, by a program that
 * cleans up for example, and would be missed only when it is needed.  So it is
 * looked for every second, off the loop, and made again where that is possible.
 */
#include "node/shared.h"
#include "resources/paths.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define TL_LINK 64      /* bytes of a path in /proc */
#define LATE_ADDRESS 60 /* looks; at a boot, the network may need this long */

/* ---- The looks; off the loop ---- */

/* Is there no file at PATH?  Not to be allowed to look is no answer. */
static bool
is_gone (const char *path, struct stat *file)
{
  return stat (path, file) == -1 && (errno == ENOENT || errno == ENOTDIR);
}

static bool
is_other (const char *path, dev_t dev, ino_t ino)
{
  struct stat file = {.st_dev = dev, .st_ino = ino};

  return is_gone (path, &file) || file.st_dev != dev || file.st_ino != ino;
}

static void
look_at_own (struct tl_looked *own)
{
  struct tl_bound *bound = &own->bound;

  own->gone = bound->path && is_other (bound->path, bound->dev, bound->ino);
  bound->fd = -1;
  if (own->gone)
    tl_socket_bind (bound, own->reason, sizeof own->reason);
}

static void
look_at_addresses (struct tl_node *node)
{
  char text[TL_TROUBLE];

  if (!tl_listen_missing (&node->look.listen, text, sizeof text)) {
    node->look.unlistened = 0;
    tl_trouble_over (node, TL_AT_LISTEN,
                     "this machine has all addresses of listen=");
    return;
  }
  tl_trouble (node, TL_AT_LISTEN, "%s", text);
  if (++node->look.unlistened == LATE_ADDRESS) {
    tl_lock (node);
    tl_log_add (node, TL_WARNING, "%s", text);
    tl_unlock (node);
  }
}

static void
link_to (const struct tl_look *look, char target[TL_LINK])
{
  snprintf (target, TL_LINK, "/proc/%d/fd/%d", (int)getpid (), look->socket);
}

/* nbdkit listens on, but a socket cannot get its name back.  A link that leads
 * to it through its descriptor serves clients that may follow it, as root may.
 */
static void
look_at_socket (struct tl_look *look)
{
  const struct tl_seen *seen = &look->seen[TL_SEEN_SOCKET];
  char target[TL_LINK], waste[TL_WHY];
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  struct stat file;

  look->linked = false;
  if (!seen->path || !seen->gone || look->socket <= 0 ||
      lstat (seen->path, &file) == 0)
    return;
  link_to (look, target);
  if (tl_path_make_parent ("unix", seen->path, waste, sizeof waste) == -1 ||
      tl_place_find (&place, seen->path, false, waste) == -1)
    return;
  look->linked = symlinkat (target, place.dir, place.name) == 0;
}

/* The next start would make a new key, which the peer refuses. */
static void
look_at_key (struct tl_node *node)
{
  char why[TL_TROUBLE];
  int r = tl_own_key_restore (node->look.own_key, node->config.state, why,
                              sizeof why);

  if (r == -1) {
    tl_trouble (node, TL_AT_OWN_KEY, "%s", why);
    return;
  }
  tl_trouble_over (node, TL_AT_OWN_KEY, "the node's key is back");
  if (r == 1) {
    tl_lock (node);
    tl_log_add (node, TL_WARNING,
                "%s" TL_OWN_KEY_SUFFIX " was removed, and has been restored: "
                "find out what removed it",
                node->config.state);
    tl_unlock (node);
  }
}

static void
run (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_look *look = &node->look;
  struct stat file;

  look->state_gone =
      (look->state_expected && is_gone (node->config.state, &file)) ||
      !tl_state_locked (node->config.state, node->state_lock);
  if (look->own_key && !look->state_gone)
    look_at_key (node);
  for (unsigned i = 0; i < TL_SEEN; i++)
    if (look->seen[i].path)
      look->seen[i].gone =
          is_other (look->seen[i].path, look->seen[i].dev, look->seen[i].ino);
  look_at_socket (look);
  look_at_own (&look->control);
  look_at_own (&look->nbd);
  look_at_addresses (node);
}

/* ---- What comes of them ---- */

static void
take_seen (struct tl_node *node)
{
  const struct tl_seen *seen = node->look.seen;
  const struct tl_seen *store =
      &seen[seen[TL_SEEN_STORE].gone ? TL_SEEN_STORE : TL_SEEN_HEADER];

  if (store->gone)
    tl_trouble (node, TL_AT_STORE,
                "store=: %s was removed or replaced, so this copy is lost when "
                "the process exits: make sure that the peer is UpToDate first",
                store->path);
  else
    tl_trouble_over (node, TL_AT_STORE, "the file of store= is back");
  if (node->look.linked) {
    tl_lock (node);
    tl_log_add (
        node, TL_WARNING,
        "%s was removed, and has been restored: find out what removed it",
        seen[TL_SEEN_SOCKET].path);
    tl_unlock (node);
  } else if (seen[TL_SEEN_SOCKET].gone)
    tl_trouble (
        node, TL_AT_SOCKET,
        "%s was removed or replaced: no client can connect until nbdkit "
        "is started again",
        seen[TL_SEEN_SOCKET].path);
  else
    tl_trouble_over (node, TL_AT_SOCKET, "the socket of nbdkit is back");
}

static void
take_own (struct tl_node *node, struct tl_looked *own, struct tl_bound *bound,
          enum tl_matter matter, const char *name)
{
  if (!own->gone)
    return;
  if (own->bound.fd == -1) {
    tl_trouble (node, matter, "the %s socket is gone: %s", name, own->reason);
    return;
  }
  tl_loop_listen (node, bound, &own->bound);
  tl_lock (node);
  node->trouble[matter][0] = 0;
  tl_log_add (node, TL_WARNING,
              "%s=%s: the socket was removed, and has been recreated: find out "
              "what removed it",
              bound->key, bound->path);
  tl_unlock (node);
}

/* The stop has removed the socket, and the look may have made it again. */
static void
drop_own (struct tl_looked *own)
{
  tl_socket_unlink (&own->bound);
  tl_socket_close (&own->bound);
}

static void
after (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;
  struct tl_look *look = &node->look;

  look->busy = false;
  if (node->ending) {
    drop_own (&look->control);
    drop_own (&look->nbd);
  } else {
    /* What was saved meanwhile is seen by the next look. */
    if (look->state_gone && !node->persist.busy)
      node->persist.lost = true;
    take_seen (node);
    take_own (node, &look->control, &node->control_file, TL_AT_CONTROL,
              "control");
    take_own (node, &look->nbd, &node->nbd_file, TL_AT_NBD, "built-in NBD");
  }
  tl_turn (node);
}

void
tl_look_begin (struct tl_node *node)
{
  struct tl_look *look = &node->look;

  if (look->busy || node->ending)
    return;
  look->listen = node->listen;
  look->own_key = node->gate.own;
  look->state_expected = node->persist.any_saved;
  tl_lock (node);
  look->control.bound = node->control_file;
  look->nbd.bound = node->nbd_file;
  tl_unlock (node);
  look->work.data = node;
  look->busy = uv_queue_work (&node->loop, &look->work, run, after) == 0;
}

/* ---- What cannot be made again ---- */

/* PATH is taken over. */
static void
note (struct tl_seen *seen, char *path)
{
  struct stat file;

  if (path && stat (path, &file) == 0) {
    seen->path = path;
    seen->dev = file.st_dev;
    seen->ino = file.st_ino;
  } else
    free (path);
}

int
tl_look_init (struct tl_node *node)
{
  const char *store = node->config.store;
  char *path, *header;

  if (!store)
    return 0;
  path = strdup (store);
  if (!path || asprintf (&header, "%s.header", path) == -1) {
    free (path);
    return -1;
  }
  note (&node->look.seen[TL_SEEN_STORE], path);
  note (&node->look.seen[TL_SEEN_HEADER], header);
  return 0;
}

/* The path that FD listens at, to be freed, or NULL. */
static char *
path_of (int fd)
{
  struct sockaddr_un address = {.sun_family = AF_UNSPEC};
  socklen_t length = sizeof address;
  int listens = 0;
  socklen_t size = sizeof listens;

  if (getsockopt (fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) == -1 ||
      !listens ||
      getsockname (fd, (struct sockaddr *)&address, &length) == -1 ||
      address.sun_family != AF_UNIX || address.sun_path[0] != '/')
    return NULL;
  return strndup (address.sun_path, sizeof address.sun_path);
}

void
tl_look_start (struct tl_node *node)
{
  struct tl_seen *seen = &node->look.seen[TL_SEEN_SOCKET];
  DIR *all = node->config.in_nbdkit ? opendir ("/proc/self/fd") : NULL;
  struct dirent *entry;
  char why[TL_WHY];

  /* nbdkit does not say where it listens. */
  while (all && !seen->path && (entry = readdir (all)) != NULL) {
    int fd = atoi (entry->d_name);

    if (entry->d_name[0] != '.' && fd != node->control_file.fd &&
        fd != node->nbd_file.fd)
      note (seen, path_of (fd));
  }
  if (all)
    closedir (all);
  if (seen->path)
    node->look.socket = tl_file_open (seen->path, O_PATH, TL_FILE_ANY, why);
  node->look.listen = node->listen;
  look_at_addresses (node);
}

void
tl_look_free (struct tl_node *node)
{
  const struct tl_seen *socket = &node->look.seen[TL_SEEN_SOCKET];
  char target[TL_LINK], is[TL_LINK] = "";

  link_to (&node->look, target);
  if (socket->path && readlink (socket->path, is, sizeof is - 1) > 0 &&
      strcmp (is, target) == 0)
    tl_file_remove (socket->path, 0);
  if (node->look.socket > 0)
    close (node->look.socket);
  for (unsigned i = 0; i < TL_SEEN; i++)
    free (node->look.seen[i].path);
}
