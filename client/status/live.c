#include "status/live.h"
#include "query/control.h"
#include "status/show.h"
#include "lib/printable.h"

#include <stdlib.h>
#include <string.h>

#define EVERY 1000 /* milliseconds */
#define BAR 30     /* characters */

static double
number (const json_t *node, const char *object, const char *key)
{
  const json_t *in = object ? json_object_get (node, object) : node;

  return real_in (in, key);
}

/* ---- Writes and reads ---- */

/* By how much it has grown; a node that has started anew counts from 0. */
static double
grown (const json_t *before, const json_t *now, const char *object,
       const char *key)
{
  double is = number (now, object, key), was = number (before, object, key);

  return is >= was ? is - was : is;
}

static const json_t *
histogram (const json_t *node, const char *kind)
{
  const json_t *latency = json_object_get (node, "latency-us");

  return json_object_get (json_object_get (latency, kind), "histogram");
}

/* How many more than in BEFORE took what PAIR says, and no less. */
static json_int_t
more (const json_t *before, const json_t *pair)
{
  json_int_t count = json_integer_value (json_array_get (pair, 1)), was = 0;

  for (size_t i = 0; i < json_array_size (before); i++) {
    const json_t *old = json_array_get (before, i);

    if (json_equal (json_array_get (old, 0), json_array_get (pair, 0)))
      was = json_integer_value (json_array_get (old, 1));
  }
  return count >= was ? count - was : count;
}

/* What PERMILLE of the requests since BEFORE took at most, microseconds. */
static double
percentile (const json_t *before, const json_t *now, unsigned permille)
{
  json_int_t total = 0, seen = 0;
  size_t i;

  for (i = 0; i < json_array_size (now); i++)
    total += more (before, json_array_get (now, i));
  for (i = 0; i < json_array_size (now); i++) {
    seen += more (before, json_array_get (now, i));
    if (seen * 1000 >= total * permille)
      break;
  }
  return json_number_value (json_array_get (json_array_get (now, i), 0));
}

static void
show_rate (const json_t *before, const json_t *now, double seconds,
           const char *kind, FILE *stream)
{
  bool writes = strcmp (kind, "write") == 0;
  const json_t *was = histogram (before, kind), *is = histogram (now, kind);
  double n = grown (before, now, "counters", writes ? "writes" : "reads");
  char text[32];

  fprintf (stream, "  %ss:%.0f/s %s/s", kind, n / seconds,
           show_bytes (grown (before, now, "counters",
                              writes ? "bytes-written" : "bytes-read") /
                           seconds,
                       text, sizeof text));
  if (n > 0 && is)
    fprintf (stream, " p50:%.0fus p99:%.0fus", percentile (was, is, 500),
             percentile (was, is, 990));
}

/* In shares of the time that they took. */
static void
show_waits (const json_t *before, const json_t *now, FILE *stream)
{
  static const char *const parts[][2] = {{"node", "this node"},
                                         {"link", "the link"},
                                         {"partner", "the peer"},
                                         {"spool", "the spool"}};
  double all = 0;

  for (unsigned i = 0; i < 4; i++)
    all += grown (before, now, "write-waits-us", parts[i][0]);
  if (all <= 0)
    return;
  fputs ("  writes wait for:", stream);
  for (unsigned i = 0; i < 4; i++)
    fprintf (stream, "%s %s %.0f%%", i ? "," : "", parts[i][1],
             100 * grown (before, now, "write-waits-us", parts[i][0]) / all);
  fputc ('\n', stream);
}

/* ---- The nodes ---- */

static void
show_bar (double percent, FILE *stream)
{
  int full = (int)(percent * BAR / 100);

  fputs (" [", stream);
  for (int i = 0; i < BAR; i++)
    fputc (i < full ? '#' : '.', stream);
  fprintf (stream, "] %d%%", (int)percent); /* 100: nothing is left */
}

static void
show_nodes (const json_t *node, FILE *stream)
{
  const char *link = command_word (node, "connection-state");
  const char *peer = command_word (node, "peer-node");
  double synced = number (node, NULL, "percent-in-sync");
  double done = number (node, "spool", "read-bytes");
  double left = number (node, "spool", "unread-bytes");
  char name[64], one[64], two[64];

  fprintf (stream, "  %s: %s %s",
           control_clean (command_word (node, "node"), name, sizeof name),
           control_clean (command_word (node, "role"), one, sizeof one),
           control_clean (command_word (node, "disk-state"), two, sizeof two));
  if (strcmp (link, "SyncTarget") == 0)
    show_bar (synced, stream);
  if (left > 0) {
    fputs (", reads its spool", stream);
    show_bar (100 * done / (done + left), stream);
  }

  fprintf (stream, "\n  %s: ",
           control_clean (peer[0] ? peer : "peer", name, sizeof name));
  if (strcmp (command_word (node, "peer-role"), "Unknown") == 0)
    fputs (control_clean (link, one, sizeof one), stream);
  else
    fprintf (stream, "%s %s",
             control_clean (command_word (node, "peer-role"), one, sizeof one),
             control_clean (command_word (node, "peer-disk-state"), two,
                            sizeof two));
  if (strcmp (link, "SyncSource") == 0)
    show_bar (synced, stream);
  fputc ('\n', stream);
}

/* ---- The terminal ---- */

/* Write TEXT line by line, none of them longer than the terminal is wide: it
 * would take two.
 */
static void
print (struct live *live, const char *text, unsigned width, FILE *stream)
{
  while (*text) {
    size_t length = strcspn (text, "\n");

    fprintf (stream, "%.*s\n", (int)(length < width ? length : width), text);
    text += length + (text[length] == '\n');
    live->lines++;
  }
}

void
live_show (struct live *live, json_t *node, int64_t now, unsigned width,
           FILE *stream)
{
  double seconds = (double)(now - live->at) / 1000;
  char *text = NULL;
  size_t size;
  FILE *lines;

  if (live->lines && now < live->at + EVERY)
    return;
  lines = open_memstream (&text, &size);
  if (!lines)
    return;
  fputs ("-- now\n", lines);
  show_nodes (node, lines);
  if (live->before && seconds > 0 &&
      strcmp (command_word (node, "role"), "Primary") == 0) {
    show_rate (live->before, node, seconds, "write", lines);
    show_rate (live->before, node, seconds, "read", lines);
    fputc ('\n', lines);
    show_waits (live->before, node, lines);
  }
  if (fclose (lines) == 0) {
    live_hide (live, stream);
    print (live, text, width, stream);
  }
  free (text);
  json_decref (live->before);
  live->before = json_incref (node);
  live->at = now;
}

void
live_hide (struct live *live, FILE *stream)
{
  char up_and_clear[32];

  snprintf (up_and_clear, sizeof up_and_clear, "\033[%uA\033[J", live->lines);
  if (live->lines)
    printable_control (stream, up_and_clear);
  live->lines = 0;
}

void
live_end (struct live *live)
{
  json_decref (live->before);
  live->before = NULL;
}
