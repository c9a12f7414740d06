#include "lib/log.h"
#include "lib/clock.h"
#include "lib/line.h"

#include <errno.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <syslog.h>
#include <unistd.h>

/* Milliseconds. */
#define RETRY_GAP 90000 /* after a longer silence, a message is a new fault */
#define REMIND_EVERY 3600000

#define RECENT 256

static struct tl_log_setup setup = {.stderr_name = "twinlog"};

/* Shared with the forks, since each attempt of the agent is one.  There is no
 * lock that a killed fork could keep; a race costs one surplus warning.
 */
static struct recent {
  _Atomic uint64_t hash;
  _Atomic int64_t seen_at, raised_at;
} *recent;

void
tl_log_open (const struct tl_log_setup *wanted)
{
  setup = *wanted;
  if (setup.retries && !recent) {
    void *shared = mmap (NULL, RECENT * sizeof *recent, PROT_READ | PROT_WRITE,
                         MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    recent = shared == MAP_FAILED ? NULL : shared;
  }
}

/* Not cached: a fork may have redirected its standard error. */
bool
tl_log_in_journal (void)
{
  const char *stream = getenv ("JOURNAL_STREAM");
  char own[64];
  struct stat st;

  if (!stream || fstat (STDERR_FILENO, &st) == -1)
    return false;
  snprintf (own, sizeof own, "%ju:%ju", (uintmax_t)st.st_dev,
            (uintmax_t)st.st_ino);
  return strcmp (stream, own) == 0;
}

static bool
is_repetition (enum tl_level level, const char *text)
{
  int64_t now = clock_milliseconds ();
  struct recent *entry = recent;
  uint64_t hash = level;
  bool repeats;

  for (; *text; text++) /* FNV-1a */
    hash = (hash ^ (unsigned char)*text) * UINT64_C (0x100000001b3);
  for (unsigned i = 1; i < RECENT && entry->hash != hash; i++)
    if (recent[i].hash == hash || recent[i].seen_at < entry->seen_at)
      entry = &recent[i];
  repeats = entry->hash == hash && now < entry->seen_at + RETRY_GAP &&
            now < entry->raised_at + REMIND_EVERY;
  if (!repeats)
    entry->raised_at = now;
  entry->seen_at = now;
  entry->hash = hash;
  return repeats;
}

/* A pipe that polls as writable takes PIPE_BUF bytes without waiting. */
static bool
has_room (void)
{
  struct pollfd output = {STDERR_FILENO, POLLOUT, 0};

  return poll (&output, 1, 0) == 1 && (output.revents & POLLOUT);
}

static struct iovec
piece (const char *text)
{
  return (struct iovec){(void *)(uintptr_t)text, strlen (text)};
}

/* One system call, so that the lines of threads and forks do not mix. */
static bool
to_stderr (const char *priority, const char *name, const char *line)
{
  struct iovec pieces[] = {piece (priority), piece (name ?: ""),
                           piece (name ? ": " : ""), piece (line),
                           piece ("\n")};

  if (setup.route == TL_TO_EITHER && !has_room ())
    return false;
  return TEMP_FAILURE_RETRY (writev (STDERR_FILENO, pieces, countof (pieces))) >
         0;
}

/* journald reads only the first prefix, so no text can choose its own level. */
static void
put_line (enum tl_level level, const char *line, bool first)
{
  const char priority[] = {'<', (char)('0' + level), '>', '\0'};
  const char *name = setup.syslog_name;
  bool journal = tl_log_in_journal ();
  bool written = setup.route != TL_TO_SYSLOG &&
                 to_stderr (journal ? priority : "",
                            first ? setup.stderr_name : NULL, line);

  if (setup.route == TL_TO_BOTH ? !journal
                                : setup.route != TL_TO_STDERR && !written)
    syslog (setup.facility | (int)level, "%s%s%s", name ?: "", name ? ": " : "",
            line);
}

void
tl_vlog (enum tl_level level, const char *format, va_list arguments)
{
  char text[TL_LOG_TEXT], *rest = text;
  int error = errno;

  vsnprintf (text, sizeof text, format, arguments);
  if (setup.one_line)
    tl_copy_printable (text, text, sizeof text, false);
  if (setup.dry_run && level < TL_NOTICE)
    level = TL_NOTICE;
  if (setup.retries && recent && (level == TL_ERROR || level == TL_WARNING) &&
      is_repetition (level, text))
    level = TL_INFO;
  for (char *line; (line = strsep (&rest, "\n"));) {
    tl_one_line (line);
    put_line (level, line, line == text);
  }
  errno = error;
}

void
tl_log (enum tl_level level, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  tl_vlog (level, format, arguments);
  va_end (arguments);
}
