#include "history/archive.h"
#include "file/file.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/log.h"
#include "lib/run.h"
#include "query/volume.h"

#include <glob.h>
#include <stdcountof.h>
#include <unistd.h>

#define SOCKET "/run/systemd/journal/socket"
#define LIMIT 60000 /* milliseconds for journalctl */

/* systemd.journal-fields(7).  No value has a newline. */
#define FIELDS                                                                 \
  "MESSAGE_ID=" ARCHIVE_ID "\nSYSLOG_IDENTIFIER=twinlog-history\n"             \
  "PRIORITY=%d\nTWINLOG_VOLUME=%s\n"

bool
archive_exists (void)
{
  return access (host_path (SOCKET), F_OK) == 0;
}

/* journald leaves /run once it writes to the disk. */
bool
archive_is_persistent (void)
{
  AUTO (globfree) glob_t files = {0};

  return glob (host_path ("/run/log/journal/*[0-9a-f]/system.journal"), 0, NULL,
               &files) != 0;
}

/* sd_journal_sendv has no time limit, and a hung journald must not delay a
 * reset.
 */
static bool
send_fields (const char *fields, int flags)
{
  const struct timeval limit = {.tv_sec = 1};
  AUTO_CLOSE int fd = socket (AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | flags, 0);
  char why[TL_WHY];

  if (fd == -1)
    return false;
  setsockopt (fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  return volume_connect (fd, host_path (SOCKET), why) == 0 &&
         write (fd, fields, strlen (fields)) > 0;
}

/* By default an alert is a warning.  The peer's events are its own warnings. */
static enum tl_level
level_of (const json_t *entry)
{
  static const struct {
    const char *event;
    enum tl_level level;
  } levels[] = {
      {"crash", TL_ERROR},      {"died", TL_ERROR},
      {"loss", TL_ERROR},       {"node-down", TL_ERROR},
      {"not-served", TL_ERROR}, {"reset", TL_ERROR},
      {"stalled", TL_ERROR},    {"alert-failed", TL_WARNING},
      {"flapping", TL_WARNING}, {"node-up", TL_NOTICE},
      {"protected", TL_NOTICE}, {"ready", TL_NOTICE},
      {"served", TL_NOTICE},
  };
  bool alert = status_is_true (entry, "alert");

  if (status_is_true (entry, "peer"))
    return alert ? TL_NOTICE : TL_INFO;
  for (size_t i = 0; i < countof (levels); i++)
    if (event_is (entry, levels[i].event))
      return levels[i].level;
  return alert ? TL_WARNING : TL_INFO;
}

void
archive_write (const json_t *entry)
{
  AUTO_FREE char *data = allocated (json_dumps (entry, JSON_COMPACT));
  char *fields;

  if (asprintf (&fields, FIELDS "MESSAGE=%s: %s\nTWINLOG_DATA=%s\n",
                level_of (entry), text_in (entry, "volume"),
                text_in (entry, "node"), text_in (entry, "text"), data) != -1) {
    send_fields (fields, 0);
    free (fields);
  }
}

/* journald syncs after a critical message that has no facility. */
bool
archive_note_reset (const char *volume, const char *reason)
{
  char fields[1024];

  snprintf (fields, sizeof fields, FIELDS "MESSAGE=%s\nTWINLOG_RESET=%s\n",
            TL_CRITICAL, volume,
            reason ? "writing the journal to its disk"
                   : "the reset did not take place",
            reason ?: "");
  return send_fields (fields, SOCK_NONBLOCK);
}

void
archive_sync (void)
{
  run_succeeds (LIMIT, WORDS ("journalctl", "--sync"));
}

static json_t *
parse (const char *line)
{
  json_auto_t *fields = json_loads (line, 0, NULL);
  json_int_t time =
      strtoll (text_in (fields, "__REALTIME_TIMESTAMP"), NULL, 10) / 1000;

  if (json_object_get (fields, "TWINLOG_DATA"))
    return json_loads (text_in (fields, "TWINLOG_DATA"), 0, NULL);
  return fields ? json_pack ("{s:s, s:I}", "resetting",
                             text_in (fields, "TWINLOG_RESET"), "time-ms", time)
                : NULL;
}

/* Any user can log such fields, but only journald sets _UID. */
json_t *
archive_read (const char *volume, unsigned most, char error[EVENT_TEXT])
{
  static const char id[] = "MESSAGE_ID=" ARCHIVE_ID;
  char lines[32], match[TL_NAME_SIZE + 32], *rest, *line;
  AUTO (run_clear)
  struct run run = {.argv = WORDS ("journalctl", "--system", "--quiet", "--all",
                                   "--output=json",
                                   "--output-fields=TWINLOG_DATA,TWINLOG_RESET",
                                   lines, id, "_UID=0", volume ? match : NULL),
                    .limit = LIMIT,
                    .stderr_apart = true};
  json_t *entries = NULL;

  snprintf (lines, sizeof lines, "--lines=%u", most);
  snprintf (match, sizeof match, "TWINLOG_VOLUME=%s", volume ?: "");
  if (run_one (&run) == 0) {
    entries = json_array ();
    for (rest = run.output; (line = strsep (&rest, "\n"));)
      json_array_append_new (entries, parse (line));
  } else if (run.errors[0])
    snprintf (error, EVENT_TEXT, "%.*s", (int)strcspn (run.errors, "\n"),
              run.errors);
  else
    snprintf (error, EVENT_TEXT, "journalctl has status %d", run.status);
  return entries;
}
