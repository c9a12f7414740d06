/* The sockets of a node in the file system: that of control=, and that of nbd=.
 */
#ifndef TWINLOG_RESOURCES_SOCKET_H
#define TWINLOG_RESOURCES_SOCKET_H

#include <stddef.h>
#include <sys/types.h>

/* A socket that was bound, and which file it is. */
struct tl_bound {
  const char *key;    /* the parameter that names it */
  const char *path;   /* NULL: the node has no such socket */
  const gid_t *group; /* that may connect, too; or NULL */
  int fd;             /* -1: none */
  dev_t dev;
  ino_t ino;
  bool made; /* its directory, too */
};

/* Bind it to its path, whose directory is made where there is none, and listen.
 * 0, or -1 with one line in ERROR.  Any thread.
 */
int tl_socket_bind (struct tl_bound *bound, char *error, size_t error_size);

/* Remove the socket at PATH, if it is one and nobody listens there. */
void tl_socket_clear (const char *path);

/* Listen no more, if it does. */
void tl_socket_close (struct tl_bound *bound);

/* Remove its file, if it is still that one. */
void tl_socket_unlink (const struct tl_bound *bound);

/* Leave nothing of tl_socket_bind, whether it failed or not. */
void tl_socket_undo (struct tl_bound *bound);

#endif
