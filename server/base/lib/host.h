/* The files, programs and users of this machine. */
#ifndef TWINLOG_LIB_HOST_H
#define TWINLOG_LIB_HOST_H

#include "lib/fact.h"

#include <limits.h>
#include <sys/types.h>

/* Empty, or in a test the directory that stands for the root. */
const char *host_root (void);

/* A path below host_root.  Valid for the next few calls of this thread. */
const char *host_path (const char *format, ...)
    __attribute__ ((format (printf, 1, 2)));

/* Is PATH inside DIRECTORY, by their names alone? */
bool host_is_below (const char *path, const char *directory);

/* Is PATH, below host_root, a directory that is not empty? */
enum tl_fact host_has_entries (const char *path);

/* The beginning of a small file, such as one of the kernel.  The result is its
 * length, or -1 with errno and an empty TEXT.
 */
ssize_t host_text (const char *path, char *text, size_t size);

/* Its first line, without the newline.  False with errno. */
bool host_line (const char *path, char *line, size_t size);

/* Of the loaded OpenZFS module: 203 for 2.3.  0: none is loaded. */
unsigned host_zfs_release (void);

/* Search PATH, and then the directories in MORE, which has the same form. */
bool host_find_program (const char *name, const char *more,
                        char file[PATH_MAX]);
bool host_has_program (const char *name);
bool host_has_systemd (void);

/* Continue as USER with its groups, or with GROUP if it has no name.  User 0
 * changes nothing.  False with errno.
 */
bool host_become (uid_t user, gid_t group);

/* Is a thread of SESSION computing, or waiting for a disk? */
bool host_at_work (pid_t session);

#endif
