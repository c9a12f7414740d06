/* The state file on the disk.
 *
 * Saving: PATH.new is written, fsynced and renamed to PATH, then the directory
 * is fsynced.  A failure or a crash before the rename leaves the old file as
 * it was; the next save replaces a PATH.new that was left.  Where the last
 * fsync fails the new content is in place but perhaps not durable, and the
 * save counts as failed.  Everything goes through one descriptor of the
 * directory, so that one that is renamed meanwhile gets all steps or none.
 */
#include "state.h"

#include "record.h"
#include "file/file.h"
#include "file/replace.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* A full history is about 10 KiB. */
#define FILE_MAX (256u << 10)

/* A node that has just ended may still be writing the file: 2 seconds. */
#define LOCK_TRIES 100
#define LOCK_PAUSE 20000 /* microseconds */

static const char *
what_helps (void)
{
  switch (errno) {
  case ENOENT:
    return "; create its directory, or give another state=";
  case EACCES:
  case EPERM:
  case EROFS:
    return "; the node's user must be able to write there, or give another "
           "state=";
  case ENOSPC:
  case EDQUOT:
    return "; free space there, the file needs 64 KiB at most";
  default:
    return "";
  }
}

/* Report errno, and WHY; DOING says what failed.  Returns -1. */
static int
fail_for (const char *path, const char *doing, const char *why, char *error,
          size_t error_size)
{
  snprintf (error, error_size, "%s: cannot %s: %s%s", path, doing, why,
            what_helps ());
  return -1;
}

static int
fail (const char *path, const char *doing, char *error, size_t error_size)
{
  char why[TL_WHY];

  tl_why_errno (why);
  return fail_for (path, doing, why, error, error_size);
}

/* ---- Load ---- */

/* Read all of FD into TEXT.  The length, or -1. */
static ssize_t
read_all (int fd, char *text, size_t space)
{
  size_t length = 0;
  ssize_t r;

  while (length < space) {
    r = read (fd, text + length, space - length);
    if (r == -1 && errno == EINTR)
      continue;
    if (r == -1)
      return -1;
    if (r == 0)
      break;
    length += (size_t)r;
  }
  return (ssize_t)length;
}

static int
load_from (int fd, const char *path, char *text, struct tl_record *record,
           char *error, size_t error_size)
{
  const char *why;
  struct stat st;
  ssize_t length;

  if (fstat (fd, &st) == -1)
    return fail (path, "read the state file", error, error_size);
  if (!S_ISREG (st.st_mode)) {
    snprintf (error, error_size,
              "%s: cannot read the state file: not a regular file; give "
              "another state=",
              path);
    return -1;
  }
  length = read_all (fd, text, FILE_MAX + 1);
  if (length == -1)
    return fail (path, "read the state file", error, error_size);
  if ((size_t)length > FILE_MAX)
    why = "it is too long";
  else if (tl_record_parse (text, (size_t)length, record, &why) == 0)
    return 0;
  snprintf (error, error_size,
            "%s: the state file cannot be used: %s; if the peer has the data, "
            "move the file away: this node then starts empty and resyncs",
            path, why);
  return -1;
}

int
tl_state_load (const char *path, struct tl_record *record, char *error,
               size_t error_size)
{
  char why[TL_WHY];
  AUTO_CLOSE int fd =
      tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_DATA, why);
  AUTO_FREE char *text = NULL;

  if (fd == -1 && errno == ENOENT)
    return 1;
  if (fd == -1)
    return fail_for (path, "read the state file", why, error, error_size);
  text = malloc (FILE_MAX + 1);
  if (text == NULL)
    return fail (path, "read the state file", error, error_size);
  return load_from (fd, path, text, record, error, error_size);
}

/* ---- Save ---- */

/* The lock says that nobody else is writing PATH.new. */
static int
save_in (int dir, const char *path, const char *base, const char *text,
         char *error, size_t error_size)
{
  struct tl_replacement with = {.text = text,
                                .newline = true,
                                .mode = 0600,
                                .durability = TL_DURABLE_FULLY};
  enum tl_replace_result result = tl_file_replace (dir, base, &with);

  if (result == TL_REPLACE_NOT_SYNCED)
    return fail (path, "make the state file durable", error, error_size);
  if (result != TL_REPLACE_DONE)
    return fail (path, "write the state file", error, error_size);
  return 0;
}

char *
tl_state_print (const char *path, const struct tl_record *record, char *error,
                size_t error_size)
{
  const char *why;
  char *text = tl_record_print (record, &why);

  if (text == NULL)
    snprintf (error, error_size, "%s: cannot write the state file: %s", path,
              why);
  return text;
}

int
tl_state_write (const char *path, const char *text, char *error,
                size_t error_size)
{
  char for_base[PATH_MAX], why[TL_WHY];
  AUTO_CLOSE int dir = -1;

  if (strlen (path) >= PATH_MAX) {
    errno = ENAMETOOLONG;
    return fail (path, "write the state file", error, error_size);
  }
  strcpy (for_base, path);
  dir = tl_file_directory (path, why);
  if (dir == -1)
    return fail_for (path, "write the state file", why, error, error_size);
  return save_in (dir, path, basename (for_base), text, error, error_size);
}

int
tl_state_save (const char *path, const struct tl_record *record, char *error,
               size_t error_size)
{
  AUTO_FREE char *text = tl_state_print (path, record, error, error_size);

  return text ? tl_state_write (path, text, error, error_size) : -1;
}

int
tl_state_sync (const char *path, char *error, size_t error_size)
{
  static const char doing[] = "make the state file durable";
  char why[TL_WHY];
  AUTO_CLOSE int dir = tl_file_directory (path, why);

  if (dir == -1)
    return fail_for (path, doing, why, error, error_size);
  return fsync (dir) == -1 ? fail (path, doing, error, error_size) : 0;
}

/* ---- Lock ---- */

static int
lock_name (const char *path, char name[PATH_MAX])
{
  if ((size_t)snprintf (name, PATH_MAX, "%s.lock", path) < PATH_MAX)
    return 0;
  errno = ENAMETOOLONG;
  return -1;
}

/* Is FD the file NAME, and not one that was removed or replaced? */
static bool
is_file (int fd, const char *name)
{
  struct stat open, there;

  return fstat (fd, &open) == 0 && stat (name, &there) == 0 &&
         open.st_dev == there.st_dev && open.st_ino == there.st_ino;
}

/* A descriptor, or -1 with errno and WHY: EWOULDBLOCK where another process has
 * it.
 */
static int
take_lock (const char *path, char why[TL_WHY])
{
  char name[PATH_MAX];
  int fd, number;

  if (lock_name (path, name) == -1)
    return tl_why_errno (why);
  for (;;) {
    fd = tl_file_open (name, O_RDWR | O_CREAT | O_NONBLOCK, TL_FILE_DATA, why);
    if (fd == -1)
      return -1;
    if (flock (fd, LOCK_EX | LOCK_NB) == -1) {
      number = errno;
      close (fd);
      errno = number;
      return tl_why_errno (why);
    }
    if (is_file (fd, name))
      return fd;
    close (fd); /* removed between the open and the lock */
  }
}

static int
fail_lock (const char *path, const char *why, char *error, size_t error_size)
{
  if (errno != EWOULDBLOCK)
    return fail_for (path, "lock the state file", why, error, error_size);
  snprintf (
      error, error_size,
      "%s: the state file is in use by another node, or a write of an exited "
      "node still hangs; stop that node, or give each node a state= of its own",
      path);
  return -1;
}

int
tl_state_lock (const char *path, char *error, size_t error_size)
{
  char why[TL_WHY];
  int fd = -1;

  for (int i = 0; i < LOCK_TRIES; i++) {
    fd = take_lock (path, why);
    if (fd != -1 || errno != EWOULDBLOCK)
      break;
    usleep (LOCK_PAUSE);
  }
  return fd != -1 ? fd : fail_lock (path, why, error, error_size);
}

bool
tl_state_locked (const char *path, int lock)
{
  char name[PATH_MAX];

  return lock_name (path, name) == 0 && is_file (lock, name);
}

int
tl_state_lock_again (const char *path, int lock, char *error, size_t error_size)
{
  char why[TL_WHY];
  AUTO_CLOSE int fd = -1;

  if (tl_state_locked (path, lock))
    return 0;
  fd = take_lock (path, why);
  if (fd == -1)
    return fail_lock (path, why, error, error_size);
  if (dup3 (fd, lock, O_CLOEXEC) == -1)
    return fail (path, "lock the state file", error, error_size);
  return 0;
}
