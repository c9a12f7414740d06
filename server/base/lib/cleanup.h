/* Variables that release what they hold when their scope ends:
 *
 *   AUTO_FREE char *text = file_read (...);
 *   AUTO_CLOSE int fd = open (...);
 *
 * Each needs a value where it is declared; NULL or -1 holds nothing.  errno
 * survives, so a function may return an error.  Jansson has json_auto_t.
 */
#ifndef TWINLOG_LIB_CLEANUP_H
#define TWINLOG_LIB_CLEANUP_H

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define AUTO(release) [[gnu::cleanup (release)]]
#define AUTO_FREE AUTO (cleanup_free)
#define AUTO_CLOSE AUTO (cleanup_close)
#define AUTO_FCLOSE AUTO (cleanup_fclose) /* for reading: errors are lost */
#define AUTO_CLOSEDIR AUTO (cleanup_closedir)

static inline void
cleanup_free (const void *variable)
{
  free (*(void *const *)variable);
}

static inline void
cleanup_close (const int *fd)
{
  int error = errno;

  if (*fd >= 0)
    close (*fd);
  errno = error;
}

static inline void
cleanup_fclose (FILE *const *stream)
{
  int error = errno;

  if (*stream)
    fclose (*stream);
  errno = error;
}

static inline void
cleanup_closedir (DIR *const *directory)
{
  int error = errno;

  if (*directory)
    closedir (*directory);
  errno = error;
}

#endif
