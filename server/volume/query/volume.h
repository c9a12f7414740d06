/* The volumes of this machine: their list, their files and their sockets.
 *
 * A file may have changed since its node read it, so the list also takes the
 * sockets, registrations and records in /run.  Any thread.
 */
#ifndef TWINLOG_QUERY_VOLUME_H
#define TWINLOG_QUERY_VOLUME_H

#include "config/parameters.h"
#include "config/registration.h"

#include <sys/socket.h>

#define VOLUME_DOUBT 256 /* bytes */

/* ---- volume.c: the list ---- */

/* A place where a node of the volume NAME may be.  A name can have several. */
struct volume {
  char name[TL_NAME_SIZE];
  char control[PATH_MAX];
  char file[PATH_MAX];      /* a configuration that leads here, or empty */
  bool chosen;              /* NAME means this place on a command line */
  bool has_socket;          /* even if nobody listens */
  bool runs;                /* a process holds its registration */
  bool kept;                /* its store= may exist */
  bool created;             /* its state file may exist */
  char doubt[VOLUME_DOUBT]; /* a file of it that is unusable, or empty */
  unsigned sources;         /* private */
};

struct volume_list {
  struct volume *all; /* in the order of the names */
  size_t n;
  char doubt[VOLUME_DOUBT]; /* why the list may be incomplete, or empty */
};

/* List the places of the volume NAME, or of all volumes if it is NULL. */
void volume_list (struct volume_list *list, const char *name);

/* Only the places that /run names, and none is CHOSEN. */
void volume_list_running (struct volume_list *list, const char *name);
void volume_list_clear (struct volume_list *list);

/* ---- volume_socket.c ---- */

/* The control socket: CONTROL if it is given, else that of the volume NAME,
 * else the only one.  An exit status; if it is not 0, one line is in ERROR.
 */
int volume_socket (const char *control, const char *name, char path[PATH_MAX],
                   char *error, size_t error_size);

/* The socket of the node that CONFIG was read for, even after an edit. */
void volume_socket_of (const struct tl_node_config *config,
                       char path[PATH_MAX]);

/* How many volumes have a socket? */
size_t volume_sockets (const struct volume_list *list);

/* Say in ERROR why LIST has no node.  Returns TL_UNREACHABLE. */
int volume_none (const struct volume_list *list, char *error,
                 size_t error_size);

/* Connect FD to PATH.  0, or -1 with errno and WHY, of TL_WHY bytes. */
int volume_connect (int fd, const char *path, char *why);

enum volume_listener { LISTENER_NO, LISTENER_UNKNOWN, LISTENER_YES };

/* Does a process listen at PATH?  If so, the kernel says WHO, unless that is
 * NULL.  Does not wait.
 */
enum volume_listener volume_listener (const char *path, struct ucred *who);

/* ---- volume_file.c ---- */

/* FILE, or the usual file of the volume NAME if FILE is NULL; as host_path. */
const char *volume_file (const char *file, const char *name);

/* The volume that FILE is named after. */
void volume_of_file (const char *file, char volume[NAME_MAX + 1]);

/* Initialize PARAMETERS from FILE, without asking a name server.  It must
 * configure the volume NAME, unless that is NULL.  If root is to run its
 * COMMANDS, no other user may be able to change it.  False with ERROR.  The
 * caller clears PARAMETERS in either case.
 */
bool volume_read (struct tl_parameters *parameters, const char *file,
                  const char *name, bool commands, char *error, size_t size);

/* Call FOUND for each file PREFIX STEM SUFFIX of DIRECTORY, in order.  False,
 * with errno, if the directory exists but cannot be read.
 */
typedef void volume_found (void *opaque, const char *path, const char *stem);
bool volume_each_file (const char *directory, const char *prefix,
                       const char *suffix, volume_found *found, void *opaque);

#endif
