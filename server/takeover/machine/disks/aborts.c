#include "machine/disks/aborts.h"

#include "machine/disks/passthrough.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/host.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define FILES "/run/twinlog.abort."
#define ATTRIBUTE "trusted.twinlog"
#define DOUBT 300000 /* milliseconds */
#define PAUSE 20     /* milliseconds */

/* It exists only while it is locked or has a doubt, or after a SIGKILL. */
static const char *
lock_file (const char *disk)
{
  return host_path (FILES "%s", block_identity (disk).name);
}

static void
read_note (int fd, struct abort_note *note)
{
  if (pread (fd, note, sizeof *note, 0) != sizeof *note &&
      fgetxattr (fd, ATTRIBUTE, note, sizeof *note) != sizeof *note)
    *note = (struct abort_note){0};
}

/* An extended attribute needs no free block in a tmpfs. */
static bool
write_note (int fd, const struct abort_note *note)
{
  return pwrite (fd, note, sizeof *note, 0) == sizeof *note ||
         fsetxattr (fd, ATTRIBUTE, note, sizeof *note, 0) == 0;
}

static void
restore_timeout (struct abort_note *note)
{
  if (note->timeout[0])
    block_put (note->slowed, "device/timeout", note->timeout);
  note->timeout[0] = '\0';
}

static bool
await_lock (int fd, int64_t until)
{
  while (fcntl (fd, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0) {
    if (errno != EAGAIN)
      return false;
    poll (NULL, 0, PAUSE);
    errno = ETIMEDOUT;
    if (clock_milliseconds () >= until)
      return false;
  }
  return true;
}

int
abort_begin (const char *disk, int64_t until, struct abort_note *note)
{
  struct abort_note last = {0};

  for (;;) {
    int fd = open (lock_file (disk), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC,
                   0600);
    struct stat st;

    if (fd < 0)
      return -1;
    if (!await_lock (fd, until) || fstat (fd, &st) != 0) {
      int error = errno;

      close (fd);
      errno = error;
      return -1;
    }
    if (st.st_nlink > 0) {
      read_note (fd, note);
      restore_timeout (note);
      note->done = last.done;
      note->no_abort = last.no_abort;
      return fd;
    }
    read_note (fd, &last);
    close (fd);
  }
}

void
abort_end (const char *disk, int lock, struct abort_note *note)
{
  restore_timeout (note);
  if (!write_note (lock, note) || !abort_is_doubted (note))
    unlink (lock_file (disk));
  close (lock);
}

bool
abort_prepare (int lock, struct abort_note *note, uint64_t key,
               struct block path)
{
  char seconds[16];

  snprintf (seconds, sizeof seconds, "%d", ABORT_TIMEOUT / 1000);
  note->slowed = path;
  note->key = key;
  block_text (path, "device/timeout", note->timeout, sizeof note->timeout);
  if (!write_note (lock, note))
    return false;
  if (note->timeout[0])
    block_put (path, "device/timeout", seconds);
  return true;
}

void
abort_doubt (struct abort_note *note, struct block path)
{
  note->lost_at = clock_milliseconds ();
  note->path = path;
}

bool
abort_is_doubted (const struct abort_note *note)
{
  int64_t now = clock_milliseconds ();

  return note->lost_at > 0 && note->lost_at <= now &&
         now - note->lost_at < DOUBT;
}

/* A file that cannot be opened counts as locked, and leaves NOTE as it is. */
static bool
look (const char *file, struct abort_note *note)
{
  AUTO_CLOSE int fd = open (file, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
  struct flock lock = {.l_type = F_RDLCK};
  bool locked;

  if (fd < 0)
    return errno != ENOENT;
  locked = fcntl (fd, F_OFD_GETLK, &lock) != 0 || lock.l_type != F_UNLCK;
  read_note (fd, note);
  return locked;
}

bool
abort_is_doubted_on (const char *disk, struct block path)
{
  struct abort_note note = {0};

  look (lock_file (disk), &note);
  return abort_is_doubted (&note) && block_same (note.path, path);
}

void
abort_tidy (const char *disk, int64_t ended)
{
  struct abort_note note = {0};
  int lock;

  if (look (lock_file (disk), &note) || !(note.lost_at || note.timeout[0]) ||
      (lock = abort_begin (disk, 0, &note)) < 0)
    return;
  if (note.lost_at <= ended)
    note.lost_at = 0;
  abort_end (disk, lock, &note);
}

bool
abort_runs (const char *disk)
{
  return look (lock_file (disk), &(struct abort_note){0});
}

bool
reservation_is_aborting (struct reservation_keys keys)
{
  AUTO (globfree) glob_t files = {0};
  bool aborting = glob (host_path (FILES "*"), 0, NULL, &files) == GLOB_NOSPACE;

  for (size_t i = 0; i < files.gl_pathc && !aborting; i++) {
    struct abort_note note = {.key = keys.own};

    aborting = (look (files.gl_pathv[i], &note) || abort_is_doubted (&note)) &&
               note.key == keys.own;
  }
  return aborting;
}
