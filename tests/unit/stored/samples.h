/* Files that earlier commits wrote; samples/README.md lists them.  If a test of
 * one fails, users' data no longer opens: correct the reader, never the sample.
 */
#ifndef TWINLOG_TESTS_SAMPLES_H
#define TWINLOG_TESTS_SAMPLES_H

#include "unit.h"

#include <fcntl.h>
#include <sys/wait.h>

#define TANK UINT64_C (17293822569102704641) /* the GUIDs of two pools */
#define SECOND_POOL 4711

/* Copy SAMPLE to NAME in the scratch directory, decompressed, since a reader
 * may write to its file.  The result is that of unit_path.
 */
static inline const char *
unpack (const char *sample, const char *name)
{
  const char *path = unit_path (name);
  int status, fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  pid_t child;

  ck_assert_int_ne (fd, -1);
  child = unit_fork ();
  if (child == 0) {
    if (dup2 (fd, STDOUT_FILENO) != -1 && chdir (SAMPLES) == 0)
      execlp ("gzip", "gzip", "--decompress", "--stdout", "--force", sample,
              NULL);
    _exit (127);
  }
  close (fd);
  ck_assert_int_eq (waitpid (child, &status, 0), child);
  ck_assert_msg (status == 0, "cannot unpack %s", sample);
  return path;
}

#endif
