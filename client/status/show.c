#include "status/show.h"
#include "query/control.h"
#include "query/facts.h"
#include "status/saturated.h"

#include <string.h>

const char *
text_at (const json_t *node, const char *key, char *buffer, size_t size)
{
  const char *text = string_in (node, key);

  return text && text[0] ? control_clean (text, buffer, size) : NULL;
}

static const char *
duration (double seconds, char *buffer, size_t size)
{
  if (seconds < 10)
    snprintf (buffer, size, "%.1f s", seconds);
  else if (seconds < 120)
    snprintf (buffer, size, "%.0f s", seconds);
  else if (seconds < 7200)
    snprintf (buffer, size, "%.0f min", seconds / 60);
  else if (seconds < 172800)
    snprintf (buffer, size, "%.0f h", seconds / 3600);
  else
    snprintf (buffer, size, "%.0f days", seconds / 86400);
  return buffer;
}

const char *
show_bytes (double n, char *buffer, size_t size)
{
  static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  unsigned unit = 0;

  for (; n >= 1024 && unit < 5; unit++)
    n /= 1024;
  snprintf (buffer, size, n < 10 && unit ? "%.1f%s" : "%.0f%s", n, units[unit]);
  return buffer;
}

static void
show_view (const json_t *node, FILE *stream)
{
  const json_t *view = json_object_get (node, "view");
  const json_t *members = json_object_get (view, "members");
  char buffer[64];
  const char *primary = text_at (view, "primary", buffer, sizeof buffer);

  if (real_in (view, "number") == 0) {
    fprintf (stream, " view:none (not created yet)");
    return;
  }
  fprintf (stream, " view:%.0f (primary %s, %s", real_in (view, "number"),
           primary ? primary : "?",
           json_array_size (members) == 1 ? "member" : "members");
  for (size_t i = 0; i < json_array_size (members); i++) {
    const char *member = json_string_value (json_array_get (members, i));

    fprintf (stream, " %s",
             member ? control_clean (member, buffer, sizeof buffer) : "?");
  }
  fputc (')', stream);
}

/* G2: where one copy is all there is, that must not be overlooked. */
static void
show_copies (const json_t *node, FILE *stream)
{
  double copies = real_in (node, "copies");
  const char *disk = command_word (node, "disk-state");

  if (real_in (json_object_get (node, "view"), "number") == 0 || copies >= 2 ||
      status_says (node, "survival-reason", "write-through"))
    return;
  if (copies == 0 &&
      (strcmp (disk, "Restored") == 0 ||
       strcmp (command_word (node, "peer-disk-state"), "Restored") == 0))
    fprintf (stream, "  NO REACHABLE COPY: a restored spool counts as a copy "
                     "only after a promotion\n");
  else if (copies == 0)
    fprintf (stream, "  NO REACHABLE COPY: neither this node nor a connected "
                     "peer holds every acknowledged write\n");
  else if (strcmp (disk, "UpToDate") == 0)
    fprintf (stream, "  ONE COPY ONLY: acknowledged writes are lost if this "
                     "node fails now\n");
  else if (strcmp (disk, "Consistent") == 0)
    fprintf (
        stream,
        "  ONE REACHABLE COPY, this node's: the peer may have newer data\n");
  else
    fprintf (stream, "  ONE COPY ONLY: acknowledged writes are lost if the "
                     "peer fails now\n");
}

static void
show_peer (const json_t *node, FILE *stream)
{
  char name[64], one[32], two[32], three[32];
  const char *peer = text_at (node, "peer-node", name, sizeof name);
  const char *connection = command_word (node, "connection-state");
  const char *spool = command_word (node, "peer-spool-state");
  double paths = real_in (node, "paths");

  fprintf (stream, "  %s connection:%s", peer ? peer : "peer",
           control_clean (connection, one, sizeof one));
  if (strcmp (command_word (node, "peer-role"), "Unknown") != 0)
    fprintf (stream, " role:%s disk:%s",
             control_clean (command_word (node, "peer-role"), two, sizeof two),
             control_clean (command_word (node, "peer-disk-state"), three,
                            sizeof three));
  if (strcmp (spool, "filling") == 0 || strcmp (spool, "failed") == 0)
    fprintf (stream, " peer-spool:%s", spool);
  if (status_is_true (node, "mptcp") && paths > 0)
    fprintf (stream, " paths:%.0f", paths);
  fputc ('\n', stream);
  if (strncmp (connection, "Sync", 4) == 0 &&
      real_in (node, "out-of-sync") > 0) {
    fprintf (stream, "    resync done:%.2f%% left:%s",
             real_in (node, "percent-in-sync"),
             show_bytes (real_in (node, "out-of-sync"), one, sizeof one));
    if (json_is_number (json_object_get (node, "estimated-seconds-to-finish")))
      fprintf (stream, " eta:%s",
               duration (real_in (node, "estimated-seconds-to-finish"), two,
                         sizeof two));
    fputc ('\n', stream);
  }
}

static void
show_latency (const json_t *node, const char *what, FILE *stream)
{
  const json_t *latency =
      json_object_get (json_object_get (node, "latency-us"), what);

  if (real_in (latency, "p50") > 0)
    fprintf (stream, " %s-p50:%.0fus %s-p99:%.0fus", what,
             real_in (latency, "p50"), what, real_in (latency, "p99"));
}

static void
show_clients (const json_t *node, FILE *stream)
{
  const json_t *counters = json_object_get (node, "counters");

  fprintf (stream, "  clients:%.0f in-flight:%.0f", real_in (node, "clients"),
           real_in (node, "ap-in-flight"));
  if (real_in (counters, "failed") > 0)
    fprintf (stream, " failed:%.0f", real_in (counters, "failed"));
  show_latency (node, "write", stream);
  show_latency (node, "read", stream);
  fputc ('\n', stream);
}

static const char *
missing (const json_t *restored)
{
  if (!status_is_true (restored, "counts"))
    return "this node missed later writes";
  if (!status_is_true (restored, "confirmed"))
    return status_is_true (restored, "clean") ||
                   status_is_true (restored, "complete")
               ? "the peer may have served since"
               : "the last writes before the crash may be missing, and the "
                 "peer may have served since";
  return status_is_true (restored, "complete") ||
                 status_is_true (restored, "lossless")
             ? "nothing is missing"
             : "the last writes before the crash may be missing";
}

/* What a crash of both machines has left. */
static void
show_restored (const json_t *restored, FILE *stream)
{
  char buffer[32];
  const char *when = text_at (restored, "time", buffer, sizeof buffer);

  if (!when)
    return;
  fprintf (stream, "  restored: the volume as it was at %s; %s\n", when,
           missing (restored));
}

static void
show_spool (const json_t *node, FILE *stream)
{
  const json_t *spool = json_object_get (node, "spool");
  double done = real_in (spool, "read-bytes");
  double left = real_in (spool, "unread-bytes");
  char one[512], two[32];
  const char *text = text_at (spool, "state", one, sizeof one);

  if (!text)
    return;
  fprintf (stream, "  spool:%s", text);
  if (done + left > 0)
    fprintf (stream, " done:%.0f%%", 100 * done / (done + left));
  if (json_is_number (json_object_get (spool, "seconds-behind")))
    fprintf (stream, " behind:%s",
             duration (real_in (spool, "seconds-behind"), two, sizeof two));
  if (real_in (spool, "bytes-behind") > 0)
    fprintf (stream, " left:%s",
             show_bytes (real_in (spool, "bytes-behind"), two, sizeof two));
  text = text_at (spool, "trouble", one, sizeof one);
  if (text)
    fprintf (stream, " (%s)", text);
  fputc ('\n', stream);
  show_restored (json_object_get (spool, "restored"), stream);
}

/* Waiting or not, promotable or not, and why. */
static void
show_reasons (const json_t *node, bool primary, FILE *stream)
{
  char buffer[512];
  const char *reason;

  if (status_is_true (node, "suspended")) {
    reason = text_at (node, "suspended-reason", buffer, sizeof buffer);
    fprintf (stream, "  suspended: %s\n", reason ? reason : "yes");
  }
  if (!primary) {
    bool may = status_is_true (node, "may-promote");
    bool unknown = status_is_true (node, "may-promote-unknown");

    reason = text_at (node, "may-promote-reason", buffer, sizeof buffer);
    fprintf (stream, "  may-promote:%s",
             may       ? "yes"
             : unknown ? "unknown"
                       : "no");
    if (reason)
      fprintf (stream, " (%s)", reason);
    fputc ('\n', stream);
  }
}

static void
show_trouble (const json_t *node, FILE *stream)
{
  char buffer[512];
  const char *reason = text_at (node, "arbiter-reason", buffer, sizeof buffer);

  if (reason && !strstr (command_word (node, "trouble"), reason))
    fprintf (stream, "  arbiter: %s\n", reason);
  reason = text_at (node, "trouble", buffer, sizeof buffer);
  if (reason)
    fprintf (stream, "  trouble: %s\n", reason);
}

static void
show_next (const json_t *node, FILE *stream)
{
  char buffer[512];

  if (!text_at (node, "next", buffer, sizeof buffer))
    return;
  fprintf (stream, "  next: %s", buffer);
  if (text_at (node, "next-text", buffer, sizeof buffer))
    fprintf (stream, " (%s)", buffer);
  fputc ('\n', stream);
}

/* Nothing without takeover=. */
static void
show_takeover (const json_t *node, FILE *stream)
{
  char buffer[1024];

  if (!json_is_boolean (json_object_get (node, "takeover-ready")) ||
      !text_at (node, "takeover-verdict", buffer, sizeof buffer))
    return;
  fprintf (stream, "  takeover: %s", buffer);
  if (text_at (node, "takeover-text", buffer, sizeof buffer))
    fprintf (stream, " (%s)", buffer);
  fputc ('\n', stream);
}

static void
show_warnings (const json_t *node, FILE *stream)
{
  const json_t *warning;
  char buffer[1024];
  size_t i;

  json_array_foreach (json_object_get (node, "takeover-warnings"), i, warning)
    if (text_at (warning, "text", buffer, sizeof buffer))
      fprintf (stream, "  takeover-warning: %s\n", buffer);
}

static void
show_node (const json_t *node, FILE *stream)
{
  char one[64], two[64];

  fprintf (stream, "%s", control_clean (command_word (node, "name"), one, 64));
  fprintf (stream, " node:%s",
           control_clean (command_word (node, "node"), one, 64));
  fprintf (stream, " role:%s size:%s\n",
           control_clean (command_word (node, "role"), one, 64),
           show_bytes (real_in (node, "size"), two, sizeof two));
  fprintf (stream, "  disk:%s copies:%.0f",
           control_clean (command_word (node, "disk-state"), one, 64),
           real_in (node, "copies"));
  show_view (node, stream);
  fputc ('\n', stream);
}

/* Unless ALL is set, omit the lines that add nothing to the headline. */
static void
show_details (const json_t *node, bool all, FILE *stream)
{
  bool primary = status_says (node, "role", "Primary");
  char one[512];
  const char *reason;

  show_copies (node, stream);
  show_write_through (node, "  ", stream);
  show_peer (node, stream);
  show_addresses (node, stream);
  show_rdma (json_object_get (node, "rdma"), stream);
  show_transport (node, stream);
  saturated_show (node, stream);
  if (primary)
    show_clients (node, stream);
  show_spool (node, stream);
  show_working_arbiter (node, stream);
  show_reasons (node, primary, stream);
  show_trouble (node, stream);
  show_services (node, "  ", stream);
  if (all || !status_says (node, "next", "nothing"))
    show_next (node, stream);
  if (all || !(status_says (node, "takeover-verdict", "unknown") ||
               status_says (node, "takeover-reason", "disconnected")))
    show_takeover (node, stream);
  show_warnings (node, stream);
  show_versions (node, stream);
  fprintf (stream, "  last change %s ago",
           duration (real_in (node, "seconds-since-change"), one, 64));
  if (json_is_number (json_object_get (node, "seconds-since-peer")))
    fprintf (stream, ", last message from the peer %s ago",
             duration (real_in (node, "seconds-since-peer"), one, 64));
  fputc ('\n', stream);
  reason = text_at (node, "disconnect-reason", one, sizeof one);
  if (reason && real_in (node, "copies") < 2) /* it may matter still */
    fprintf (stream, "  last disconnect: %s\n", reason);
}

void
show_status (const json_t *node, FILE *stream)
{
  show_headline (node, "", stream);
  show_node (node, stream);
  show_details (node, true, stream);
}

void
show_brief (const json_t *node, FILE *stream)
{
  const json_t *headline = json_object_get (node, "headline");
  const json_t *spool = json_object_get (node, "spool");
  const json_t *rdma = json_object_get (node, "rdma");

  show_headline (node, "", stream);
  show_node (node, stream);
  if (!(status_is_true (headline, "served") ||
        status_says (headline, "level", "ok")) ||
      real_in (node, "copies") < 2 ||
      json_is_false (json_object_get (node, "takeover-ready"))) {
    show_details (node, false, stream);
    return;
  }
  show_write_through (node, "  ", stream);
  show_peer (node, stream);
  if (text_in (rdma, "reason")[0])
    show_rdma (rdma, stream);
  saturated_show (node, stream);
  if (!status_says (spool, "state", "follows"))
    show_spool (node, stream);
  show_trouble (node, stream);
  show_warnings (node, stream);
  if (strcmp (version_of_status (node, false),
              version_of_status (node, true)) != 0)
    show_versions (node, stream);
}
