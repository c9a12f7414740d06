#include "status/saturated.h"
#include "query/control.h"
#include "lib/host.h"

#include <stdlib.h>

#define LINE 1024
#define SLOG_BULK (64ull << 20) /* the default since OpenZFS 2.2.1 */

static bool
describe (const json_t *node, char line[LINE])
{
  const json_t *link = json_object_get (node, "link");
  double rate = real_in (link, "bytes-per-second");
  double age = real_in (link, "seconds-since-saturated");
  char advice[512];

  if (!status_is_true (link, "saturated"))
    return false;
  snprintf (
      line, LINE, "saturated %.0f %s ago, at %.0f MB/s; %s",
      age < 120 ? age : age / 60, age < 120 ? "s" : "min", rate / 1e6,
      control_clean (command_word (link, "advice"), advice, sizeof advice));
  return true;
}

void
saturated_show (const json_t *node, FILE *stream)
{
  char line[LINE];

  if (describe (node, line))
    fprintf (stream, "    link: %s\n", line);
}

static void
warn_of_slog_bulk (json_t *warnings)
{
  unsigned long long bytes;
  char value[32], *end;

  if (!host_line (host_path ("/sys/module/zfs/parameters/zil_slog_bulk"), value,
                  sizeof value))
    return;
  bytes = strtoull (value, &end, 10);
  if (end != value && bytes < SLOG_BULK)
    json_array_append_new (
        warnings,
        json_sprintf ("zil_slog_bulk is only %llu, so ZFS writes larger "
                      "commits to the log at low priority; add 'options zfs "
                      "zil_slog_bulk=%llu' to /etc/modprobe.d/zfs.conf on both "
                      "machines, for their next boot",
                      bytes, SLOG_BULK));
}

void
saturated_warn (const json_t *node, json_t *warnings)
{
  char line[LINE];

  if (!describe (node, line))
    return;
  json_array_append_new (warnings,
                         json_sprintf ("the replication link was %s", line));
  warn_of_slog_bulk (warnings);
}
