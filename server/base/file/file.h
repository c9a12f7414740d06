/* Every file that an operator names is opened here, by the node and by the
 * commands: at its place (place.h), and after a look at its owner and mode.
 * This room calls no other.  Any thread.
 */
#ifndef TWINLOG_FILE_FILE_H
#define TWINLOG_FILE_FILE_H

#include "file/place.h"

#include <stdio.h>

/* Whom the unit of systemd runs a node as. */
#define TL_USER "twinlog"

/* What is asked of a file.  None may be a hard link that another user could
 * have made.
 */
enum tl_file_kind {
  TL_FILE_ANY,
  TL_FILE_DATA,     /* no stranger has put it into the likes of /tmp */
  TL_FILE_SETTINGS, /* ... and not everybody may write it */
  TL_FILE_SECRET,   /* ours; its group may read it, and nobody else */
  TL_FILE_KEY,      /* ... but it may belong to its directory's owner */
  TL_FILE_OWN,      /* ours, and not the node's */
  TL_FILE_COMMANDS, /* nobody else can change it, or the way to it */
};

/* As open(2), always with O_CLOEXEC and O_NOCTTY; a new file has mode 0600, or
 * that of the umask with TL_FILE_ANY.  O_TRUNC would come before the checks: do
 * not give it.  The descriptor, or -1 with errno and WHY; ELOOP: refused.
 */
int tl_file_open (const char *path, int flags, enum tl_file_kind kind,
                  char why[TL_WHY]);

/* The same as a stream to read, or NULL. */
FILE *tl_file_stream (const char *path, enum tl_file_kind kind,
                      char why[TL_WHY]);

/* Open the regular file PATH, which the parameter KEY names, for reading: as a
 * SECRET, else as settings.  The descriptor, or -1 with errno and one line in
 * ERROR, which begins with KEY=PATH.
 */
int tl_file_read (const char *key, const char *path, bool secret, char *error,
                  size_t error_size);

/* All that FD has, 1 MiB at most, and a NUL, for the caller to free; or NULL
 * with errno.  It closes FD, and leaves no other copy in memory.
 */
char *tl_file_load (int fd, size_t *length);

/* Open the directory that has the name PATH in it, so that it can be flushed.
 * As tl_file_open.
 */
int tl_file_directory (const char *path, char why[TL_WHY]);

/* A socket that is held, so that it stays the one that was looked at. */
struct tl_held {
  int fd; /* the caller closes it, once it has connected */
  uid_t owner;
  const char *path; /* to connect to */
  char space[TL_FD_PATH];
};

/* Hold the socket at PATH.  0, or -1 with errno and WHY. */
int tl_file_socket (struct tl_held *held, const char *path, char why[TL_WHY]);

/* As unlinkat(2), with its FLAGS. */
int tl_file_remove (const char *path, int flags);

/* PATH as an absolute path, to be freed: nbdkit changes its directory when it
 * goes into the background.  NULL where memory is short or the directory is
 * not known.
 */
char *tl_path_absolute (const char *path);

/* Do both paths lead to one file? */
bool tl_file_same (const char *one, const char *other);

#endif
