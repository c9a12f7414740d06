#include "metrics/metrics.h"
#include "metrics/table.h"
#include "query/facts.h"
#include "query/status.h"

#include "rules/findings.h"
#include "lib/say.h"

#include <math.h>
#include <stdcountof.h>
#include <string.h>

struct writer {
  FILE *stream;
  const struct family *family; /* whose samples are being written */
};

/* Quotes, backslashes and newlines are escaped. */
static void
label (const struct writer *w, const char *before, const char *name,
       const char *value)
{
  char clean[1024];

  fprintf (w->stream, "%s%s=\"", before, name);
  /* The format has no \u, which standard output would write. */
  for (const char *at = control_clean (value, clean, sizeof clean); *at; at++)
    fprintf (w->stream, *at == '"' || *at == '\\' ? "\\%c" : "%c", *at);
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

  for (size_t i = 0; i < countof (row->keys) && row->keys[i].key; i++) {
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

  for (size_t i = 0; is && i < countof (row->words) && row->words[i]; i++) {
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

/* MACHINE is NULL for a finding of the pair. */
static void
write_finding (struct writer *w, const json_t *node, const char *reason,
               const char *machine, const char *weight)
{
  static const struct family family = {
      "takeover_finding", "gauge",
      "A problem or warning that twinlog check reports."};

  begin (w, &family, "", node);
  label (w, ",", "reason", reason);
  label (w, ",", "machine", machine ?: "");
  label (w, ",", "weight", weight);
  fputs ("} 1\n", w->stream);
}

static void
write_findings (struct writer *w, const json_t *node)
{
  const json_t *entry;
  size_t i;

  json_array_foreach (json_object_get (node, "takeover-problems"), i, entry)
    write_finding (w, node, command_word (entry, "reason"),
                   string_in (entry, "node"), "problem");
  json_array_foreach (json_object_get (node, "takeover-warnings"), i, entry)
    write_finding (w, node, command_word (entry, "reason"),
                   string_in (entry, "node"), "warning");
  if (json_string_length (find (node, "write-through", "warning")) > 0)
    write_finding (w, node, tl_finding_word (TL_FINDING_NO_WRITE_THROUGH), NULL,
                   "warning");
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
  fprintf (w->stream, "} %.6f\n", real_in (latency, "sum") / 1e6);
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
  for (size_t row = 0; row < countof (states); row++)
    for (size_t i = 0; i < n; i++)
      write_states (&w, &states[row], json_array_get (nodes, i));
  for (size_t i = 0; i < n; i++)
    write_pools (&w, json_array_get (nodes, i));
  for (size_t i = 0; i < n; i++)
    write_findings (&w, json_array_get (nodes, i));
  for (size_t i = 0; i < n; i++)
    write_versions (&w, json_array_get (nodes, i));
  for (size_t row = 0; row < countof (values); row++)
    for (size_t i = 0; i < n; i++)
      write_values (&w, &values[row], json_array_get (nodes, i));
  for (size_t i = 0; i < n; i++) {
    write_histogram (&w, json_array_get (nodes, i), "read");
    write_histogram (&w, json_array_get (nodes, i), "write");
  }
}
