#include "machine/disks/silence.h"

#include "lib/block.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/host.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIRECTORY "/run/twinlog.silent" /* exists only while it has a mark */
#define VALID 900000 /* milliseconds; longer than between two full scans */

struct mark {
  int64_t since, confirmed;
  int64_t presumed; /* 1: only the other kind has timed out */
};

static bool
has_marks (void)
{
  return access (host_path (DIRECTORY), F_OK) == 0;
}

static const char *
mark_file (const char *path, enum silence_kind kind)
{
  return host_path (DIRECTORY "/%s.%s", block_identity (path).name,
                    kind == SILENCE_READ ? "read" : "command");
}

static bool
load (const char *file, struct mark *mark)
{
  AUTO_CLOSE int fd = open (file, O_RDONLY | O_CLOEXEC);
  bool whole = fd >= 0 && read (fd, mark, sizeof *mark) == sizeof *mark;

  return whole && mark->since >= 0 && mark->since <= clock_milliseconds () &&
         mark->confirmed > clock_milliseconds () - VALID;
}

/* True if the mark is new. */
static bool
confirm (const char *file, int64_t asked_at, bool presumed)
{
  struct mark mark;
  bool known = load (file, &mark);
  int fd = open (file, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

  mark = (struct mark){known ? mark.since : asked_at, clock_milliseconds (),
                       presumed && (!known || mark.presumed)};
  if (fd >= 0) {
    if (write (fd, &mark, sizeof mark) != sizeof mark)
      unlink (file);
    close (fd);
  }
  return !known;
}

static int64_t
shorten (const char *path, enum silence_kind kind, int64_t limit)
{
  struct mark mark;

  if (limit <= SILENCE_GRACE || !has_marks () ||
      !load (mark_file (path, kind), &mark))
    return limit;
  limit -= clock_milliseconds () - mark.since;
  return limit > SILENCE_GRACE ? limit : SILENCE_GRACE;
}

int64_t
silence_limit (const char *path, int64_t limit)
{
  return shorten (path, SILENCE_COMMAND, limit);
}

int64_t
silence_read_limit (const char *path, int64_t limit)
{
  return shorten (path, SILENCE_READ, limit);
}

static enum silence_kind
other (enum silence_kind kind)
{
  return kind == SILENCE_READ ? SILENCE_COMMAND : SILENCE_READ;
}

void
silence_begin (const char *path, enum silence_kind kind, int64_t asked_at)
{
  mkdir (host_path (DIRECTORY), 0700);
  if (confirm (mark_file (path, kind), asked_at, false))
    confirm (mark_file (path, other (kind)), asked_at, true);
}

void
silence_end (const char *path, enum silence_kind kind)
{
  struct mark mark;

  if (!has_marks ())
    return;
  if (load (mark_file (path, kind), &mark) && !mark.presumed)
    unlink (mark_file (path, other (kind)));
  if (unlink (mark_file (path, kind)) == 0)
    rmdir (host_path (DIRECTORY));
}
