#include "metrics.h"
#include "lib/facts.h"
#include "lib/status.h"

#include <math.h>
#include <stdbool.h>
#include <string.h>

/* ---- What there is ---- */

struct family {
  const char *name, *type, *help;
};

/* Numbers and booleans of the status; a text is 1 where it says anything. */
static const struct value {
  struct family family;
  const char *object; /* that has the keys, NULL: the status itself; one whose
                       * name ends in -us is given in seconds */
  const char *label;  /* that tells the keys from each other, or NULL */
  struct {
    const char *key, *is; /* what the label is */
  } keys[4];
} values[] = {
    {{"view_number", "gauge",
      "The view that this node has stored, 0 before create."},
     "view",
     NULL,
     {{"number", NULL}}},
    {{"copies", "gauge",
      "Nodes that hold every acknowledged write, as far as this node knows."},
     NULL,
     NULL,
     {{"copies", NULL}}},
    {{"suspended", "gauge", "Whether requests wait or fail."},
     NULL,
     NULL,
     {{"suspended", NULL}}},
    {{"may_promote", "gauge",
      "Whether twinlog promote would work without an option."},
     NULL,
     NULL,
     {{"may-promote", NULL}}},
    {{"trouble", "gauge", "Whether twinlog status shows a health warning."},
     NULL,
     NULL,
     {{"trouble", NULL}}},
    {{"takeover_ready", "gauge",
      "Whether a crash of the serving machine would be taken over."},
     NULL,
     NULL,
     {{"takeover-ready", NULL}}},
    {{"log_loss", "gauge", "Whether an accepted loss is not acknowledged yet."},
     NULL,
     NULL,
     {{"log-loss", NULL}}},
    {{"arbiter_answers", "gauge",
      "Whether the arbiter answers this node, and has the volume's record."},
     NULL,
     NULL,
     {{"arbiter-answers", NULL}}},
    {{"arbiter_disks", "gauge", "Disks of arbiter-disks=."},
     "arbiter-disks",
     NULL,
     {{"total", NULL}}},
    {{"arbiter_disks_answering", "gauge",
      "Disks of arbiter-disks= that answer this machine."},
     "arbiter-disks",
     NULL,
     {{"answering", NULL}}},
    {{"size_bytes", "gauge", "Size of the volume."},
     NULL,
     NULL,
     {{"size", NULL}}},
    {{"resident_bytes", "gauge", "Memory that the volume takes."},
     NULL,
     NULL,
     {{"resident-bytes", NULL}}},
    {{"out_of_sync_bytes", "gauge",
      "Bytes that may differ between the copies."},
     NULL,
     NULL,
     {{"out-of-sync", NULL}}},
    {{"clients", "gauge", "NBD connections."}, NULL, NULL, {{"clients", NULL}}},
    {{"in_flight_requests", "gauge", "Requests that wait in the node."},
     NULL,
     NULL,
     {{"ap-in-flight", NULL}}},
    {{"requests_total", "counter", "Requests that succeeded."},
     "counters",
     "kind",
     {{"reads", "read"},
      {"writes", "write"},
      {"zeroes", "zero"},
      {"flushes", "flush"}}},
    {{"request_bytes_total", "counter", "Bytes that were read and written."},
     "counters",
     "kind",
     {{"bytes-read", "read"}, {"bytes-written", "write"}}},
    {{"failed_requests_total", "counter", "Requests that failed."},
     "counters",
     NULL,
     {{"failed", NULL}}},
    {{"write_wait_seconds_total", "counter",
      "Total wait time of writes, by cause."},
     "write-waits-us",
     "for",
     {{"node", "node"},
      {"link", "link"},
      {"partner", "partner"},
      {"spool", "spool"}}},
    {{"link_saturated_seconds_total", "counter",
      "Time in which writes saturated the replication link."},
     "link",
     NULL,
     {{"saturated-seconds", NULL}}},
    {{"rdma_active", "gauge", "Whether the replication link uses RDMA."},
     "rdma",
     NULL,
     {{"device", NULL}}},
    {{"rdma_unavailable", "gauge",
      "Whether the link uses TCP despite rdma=auto."},
     "rdma",
     NULL,
     {{"reason", NULL}}},
    {{"rdma_fallbacks_total", "counter",
      "How often the link returned from RDMA to TCP."},
     "rdma",
     NULL,
     {{"fallbacks", NULL}}},
    {{"stalls_total", "counter",
      "How often no request was answered for 0.1 s, though some waited."},
     "counters",
     NULL,
     {{"stalls", NULL}}},
    {{"connections_total", "counter",
      "How often this node has connected to the peer."},
     "counters",
     NULL,
     {{"connections", NULL}}},
    {{"strangers_total", "counter",
      "Replication connections that closed before authentication."},
     "strangers",
     NULL,
     {{"count", NULL}}},
    {{"certificate_expiry_timestamp_seconds", "gauge",
      "When the first certificate of this node's chain expires."},
     "tls",
     NULL,
     {{"expires", NULL}}},
    {{"resyncs_total", "counter", "Resyncs that this node was the source of."},
     "counters",
     NULL,
     {{"resyncs", NULL}}},
    {{"promotions_total", "counter", "How often this node became primary."},
     "counters",
     NULL,
     {{"promotions", NULL}}},
    {{"spool_behind_seconds", "gauge", "Age of the spool's checkpoint."},
     "spool",
     NULL,
     {{"seconds-behind", NULL}}},
    {{"spool_behind_bytes", "gauge", "Backlog of the spool."},
     "spool",
     NULL,
     {{"bytes-behind", NULL}}},
    {{"spool_ram_only", "gauge",
      "Whether the only member has data that its spool lacks."},
     "spool",
     NULL,
     {{"ram-only", NULL}}},
    {{"spool_lag_unsafe", "gauge",
      "Whether the volume holds XFS or ext4 while spool-lag is not 0."},
     "spool",
     NULL,
     {{"lag-warning", NULL}}},
};

#define SERVICE_WORDS                                                          \
  "up", "degraded", "down", "unreachable", "stopped", "off", "unknown"

/* A word of the status: 1 for the one that it is, 0 for the others. */
static const struct state {
  struct family family;
  const char *object, *key;
  const char *words[7];
} states[] = {
    {{"role", "gauge", "Role of this node."},
     NULL,
     "role",
     {"Primary", "Secondary"}},
    {{"disk_state", "gauge", "Data state of this node."},
     NULL,
     "disk-state",
     {"UpToDate", "Consistent", "Outdated", "Inconsistent", "Restored",
      "Empty"}},
    {{"connection_state", "gauge", "Connection state of this node."},
     NULL,
     "connection-state",
     {"Connected", "SyncSource", "SyncTarget", "Connecting", "StandAlone"}},
    {{"transport", "gauge", "Whether the replication link uses TLS."},
     NULL,
     "transport",
     {"plain", "tls"}},
    {{"peer_role", "gauge", "Role of the peer."},
     NULL,
     "peer-role",
     {"Primary", "Secondary", "Unknown"}},
    {{"peer_disk_state", "gauge", "Data state of the peer."},
     NULL,
     "peer-disk-state",
     {"UpToDate", "Consistent", "Outdated", "Inconsistent", "Restored", "Empty",
      "DUnknown"}},
    {{"spool_state", "gauge", "State of the spool."},
     "spool",
     "state",
     {"follows", "filling", "waiting", "reading", "failed"}},
    {{"write_through_state", "gauge", "State of write-through."},
     "write-through",
     "state",
     {"off", "starting", "refused", "on", "stopping", "unknown"}},
    {{"address_state", "gauge",
      "State of the floating address on this machine."},
     "service",
     "address",
     {SERVICE_WORDS}},
    {{"nfs_state", "gauge", "State of NFS on this machine."},
     "service",
     "nfs",
     {SERVICE_WORDS}},
    {{"peer_address_state", "gauge",
      "State of the floating address on the other machine."},
     "peer-service",
     "address",
     {SERVICE_WORDS}},
    {{"peer_nfs_state", "gauge", "State of NFS on the other machine."},
     "peer-service",
     "nfs",
     {SERVICE_WORDS}},
};

#define COUNT(table) (sizeof (table) / sizeof *(table))

/* ---- The format ---- */

struct writer {
  FILE *stream;
  const struct family *family; /* whose samples are being written */
};

/* Quotes, backslashes and newlines are escaped. */
static void
label (const struct writer *w, const char *before, const char *name,
       const char *value)
{
  fprintf (w->stream, "%s%s=\"", before, name);
  for (; *value; value++)
    if (*value == '\n')
      fputs ("\\n", w->stream);
    else
      fprintf (w->stream, *value == '"' || *value == '\\' ? "\\%c" : "%c",
               *value);
  fputc ('"', w->stream);
}

/* A sample up to the labels that it may have beside those of NODE.  What there
 * is to say of its family comes before the first one.
 */
static void
begin (struct writer *w, const struct family *family, const char *suffix,
       const json_t *node)
{
  if (w->family != family)
    fprintf (w->stream, "# HELP twinlog_%s %s\n# TYPE twinlog_%s %s\n",
             family->name, family->help, family->name, family->type);
  w->family = family;
  fprintf (w->stream, "twinlog_%s%s", family->name, suffix);
  label (w, "{", "volume", command_word (node, "name"));
  if (json_object_get (node, "node"))
    label (w, ",", "node", command_word (node, "node"));
}

static const json_t *
find (const json_t *node, const char *object, const char *key)
{
  return json_object_get (object ? json_object_get (node, object) : node, key);
}

static void
write_values (struct writer *w, const struct value *row, const json_t *node)
{
  bool microseconds = row->object && strstr (row->object, "-us");

  for (size_t i = 0; i < COUNT (row->keys) && row->keys[i].key; i++) {
    const json_t *value = find (node, row->object, row->keys[i].key);
    double number = json_is_string (value) ? json_string_length (value) > 0
                    : json_is_true (value) ? 1
                                           : json_number_value (value);

    if (!value || json_is_null (value))
      continue;
    begin (w, &row->family, "", node);
    if (row->label)
      label (w, ",", row->label, row->keys[i].is);
    if (microseconds || json_is_real (value))
      fprintf (w->stream, "} %.6f\n", microseconds ? number / 1e6 : number);
    else
      fprintf (w->stream, "} %.0f\n", number);
  }
}

static void
write_states (struct writer *w, const struct state *row, const json_t *node)
{
  const char *is = json_string_value (find (node, row->object, row->key));

  for (size_t i = 0; is && i < COUNT (row->words) && row->words[i]; i++) {
    begin (w, &row->family, "", node);
    label (w, ",", "state", row->words[i]);
    fprintf (w->stream, "} %d\n", strcmp (is, row->words[i]) == 0);
  }
}

static void
write_pools (struct writer *w, const json_t *node)
{
  static const struct family family = {
      "pool_info", "gauge",
      "Place and health of a pool, as this machine sees it."};
  const json_t *pool;
  size_t i;

  json_array_foreach (find (node, "service", "pools"), i, pool) {
    begin (w, &family, "", node);
    label (w, ",", "pool", command_word (pool, "name"));
    label (w, ",", "place", command_word (pool, "place"));
    label (w, ",", "health", command_word (pool, "health"));
    fputs ("} 1\n", w->stream);
  }
}

static void
write_versions (struct writer *w, const json_t *node)
{
  static const struct family family = {
      "version_info", "gauge", "Versions of the node and its connected peer."};

  if (!json_object_get (node, "role"))
    return;
  begin (w, &family, "", node);
  label (w, ",", "version", version_of_status (node, false));
  label (w, ",", "peer_version", version_of_status (node, true));
  fputs ("} 1\n", w->stream);
}

#define FIRST 4 /* 16 us */
#define LAST 23 /* 8.4 s */

/* Each bucket has all that took less than a power of two of microseconds, right
 * before which one of the node's own ends.
 */
static void
write_histogram (struct writer *w, const json_t *node, const char *kind)
{
  static const struct family family = {"request_duration_seconds", "histogram",
                                       "Latency of successful requests."};
  const json_t *latency = find (node, "latency-us", kind);
  const json_t *pairs = json_object_get (latency, "histogram"), *pair;
  json_int_t seen = 0;
  char le[32];
  size_t at = 0;

  if (!pairs)
    return;
  for (int power = FIRST; power <= LAST + 1; power++) {
    while ((pair = json_array_get (pairs, at)) != NULL &&
           (power > LAST || json_integer_value (json_array_get (pair, 0)) <
                                (json_int_t)1 << power)) {
      seen += json_integer_value (json_array_get (pair, 1));
      at++;
    }
    snprintf (le, sizeof le, "%.6f", ldexp (1e-6, power));
    begin (w, &family, "_bucket", node);
    label (w, ",", "kind", kind);
    label (w, ",", "le", power > LAST ? "+Inf" : le);
    fprintf (w->stream, "} %" JSON_INTEGER_FORMAT "\n", seen);
  }
  begin (w, &family, "_sum", node);
  label (w, ",", "kind", kind);
  fprintf (w->stream, "} %.6f\n",
           json_number_value (json_object_get (latency, "sum")) / 1e6);
  begin (w, &family, "_count", node);
  label (w, ",", "kind", kind);
  fprintf (w->stream, "} %" JSON_INTEGER_FORMAT "\n", seen);
}

void
metrics_write (const json_t *nodes, FILE *stream)
{
  static const struct family up = {"up", "gauge", "Whether the node answers."};
  struct writer w = {.stream = stream};
  size_t n = json_array_size (nodes);

  for (size_t i = 0; i < n; i++) {
    const json_t *node = json_array_get (nodes, i);
    /* Whether it answers or not, its labels are the same. */
    json_t *name = json_pack ("{s:s}", "name", command_word (node, "name"));

    begin (&w, &up, "", name);
    fprintf (stream, "} %d\n", json_object_get (node, "role") != NULL);
    json_decref (name);
  }
  for (size_t row = 0; row < COUNT (states); row++)
    for (size_t i = 0; i < n; i++)
      write_states (&w, &states[row], json_array_get (nodes, i));
  for (size_t i = 0; i < n; i++)
    write_pools (&w, json_array_get (nodes, i));
  for (size_t i = 0; i < n; i++)
    write_versions (&w, json_array_get (nodes, i));
  for (size_t row = 0; row < COUNT (values); row++)
    for (size_t i = 0; i < n; i++)
      write_values (&w, &values[row], json_array_get (nodes, i));
  for (size_t i = 0; i < n; i++) {
    write_histogram (&w, json_array_get (nodes, i), "read");
    write_histogram (&w, json_array_get (nodes, i), "write");
  }
}
