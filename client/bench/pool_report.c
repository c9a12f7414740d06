#include "bench/pool.h"
#include "bench/report.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/say.h"

#include <jansson.h>

static const char *
size_of (const struct gain_load *load, char text[32])
{
  return report_size (&(struct bench_row){.size = load->size}, text);
}

/* Digits behind the point. */
static int
digits (double factor)
{
  return factor >= 9.95 ? 0 : factor >= 0.1 ? 1 : 3;
}

static bool
is_worthwhile (const struct pool_result *r)
{
  for (unsigned i = 0; i < r->n; i++)
    if (gain_of (&r->loads[i], r->cpus).factor >= GAIN_WORTHWHILE)
      return true;
  return false;
}

static void
write_sentence (const struct pool_result *r, FILE *stream)
{
  char size[32];

  fprintf (stream, "%s synchronous writes to %s would be about",
           is_worthwhile (r) ? "With twinlog,"
                             : "For speed, twinlog is not worth it:",
           r->scratch.parent);
  for (unsigned i = 0; i < r->n; i++) {
    const struct gain_load *load = &r->loads[i];
    double factor = gain_of (load, r->cpus).factor;
    double ratio = factor > 1 ? factor : 1 / factor;

    fputs (i == 0 ? " " : i + 1 < r->n ? ", " : ", and ", stream);
    if (ratio < 1.05)
      fputs ("as fast as now", stream);
    else
      fprintf (stream, "%.*f times %s", digits (ratio), ratio,
               factor > 1 ? "faster" : "slower");
    fprintf (stream, " for %u writer%s of %s", load->writers,
             load->writers == 1 ? "" : "s", size_of (load, size));
  }
  fputc ('.', stream);
  if (r->scratch.has_log)
    fputs (" twinlog would replace the present log device.", stream);
  if (r->scratch.sync_disabled)
    fprintf (
        stream,
        " That compares with sync=standard: %s has sync=disabled, which is "
        "faster than any log, but loses acknowledged writes in a crash.",
        r->scratch.parent);
  if (r->scratch.bypasses_log)
    fprintf (stream,
             " That needs logbias=latency: %s has logbias=throughput, which "
             "bypasses a log device.",
             r->scratch.parent);
}

static void
print_table (const struct pool_result *r)
{
  char size[32];

  printf ("Synchronous writes a second; twinlog is estimated for an encrypted "
          "link of %.0f MB/s.\n\n"
          "%9s %8s %9s %14s %9s %6s  %s\n",
          r->loads[0].link / 1e6, "size", "writers", "now", "sync=disabled",
          "twinlog", "gain", "limit");
  for (unsigned i = 0; i < r->n; i++) {
    const struct gain_load *load = &r->loads[i];
    struct gain gain = gain_of (load, r->cpus);

    printf ("%9s %8u %9.0f %14.0f %9.0f %6.*f  %s\n", size_of (load, size),
            load->writers, gain.now, gain.ceiling, gain.estimate,
            digits (gain.factor), gain.factor, gain.limit);
  }
  putchar ('\n');
  write_sentence (r, stdout);
}

static json_t *
load_object (const struct gain_load *load, unsigned cpus)
{
  struct gain gain = gain_of (load, cpus);

  return allocated (json_pack (
      "{s:i, s:i, s:f, s:f, s:f, s:f, s:s, s:{s:f, s:f, s:f, s:f, s:f, s:f, "
      "s:f}}",
      "size", (int)load->size, "writers", (int)load->writers, "now", gain.now,
      "sync-disabled", gain.ceiling, "estimate", gain.estimate, "gain",
      gain.factor, "limit", gain.limit, "inputs", "standard", load->standard,
      "disabled", load->disabled, "cpu-us", load->cpu * 1e6, "pair", load->pair,
      "loopback-us", load->loopback * 1e6, "ping-us", load->ping * 1e6, "link",
      load->link));
}

static void
print_json (const struct pool_result *r)
{
  json_t *loads = json_array ();
  json_auto_t *all = NULL;
  AUTO_FREE char *sentence = NULL;
  size_t length;
  FILE *stream = allocated (open_memstream (&sentence, &length));

  write_sentence (r, stream);
  fclose (stream);
  for (unsigned i = 0; i < r->n; i++)
    json_array_append_new (loads, load_object (&r->loads[i], r->cpus));
  all = allocated (json_pack ("{s:s, s:i, s:o, s:b, s:s}", "pool",
                              r->scratch.parent, "cpus", (int)r->cpus, "loads",
                              loads, "worthwhile", is_worthwhile (r),
                              "sentence", sentence));
  json_dumpf (all, stdout, JSON_INDENT (2) | JSON_REAL_PRECISION (6));
}

int
pool_report (const struct pool_result *result, bool json)
{
  if (json)
    print_json (result);
  else
    print_table (result);
  putchar ('\n');
  return command_written ();
}
