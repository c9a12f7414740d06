/* The picture, drawn by gnuplot. */
#include "bench/report.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"

#include "lib/exit.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int
plot_check (const char *path, char *error, size_t error_size)
{
  char why[TL_WHY];
  bool is_new;
  int fd;

  if (!host_has_program ("gnuplot")) {
    snprintf (error, error_size,
              "--plot needs gnuplot, which is not installed (gnuplot-nox)");
    return TL_FAILED;
  }
  fd = tl_file_open (path, O_WRONLY | O_CREAT | O_EXCL, TL_FILE_ANY, why);
  is_new = fd != -1;
  if (!is_new && errno == EEXIST)
    fd = tl_file_open (path, O_WRONLY, TL_FILE_ANY, why);
  if (fd == -1) {
    snprintf (error, error_size, "cannot write %s: %s", path, why);
    return TL_FAILED;
  }
  close (fd);
  if (is_new)
    tl_file_remove (path, 0); /* there may be nothing to draw */
  return TL_DONE;
}

/* ---- The script ---- */

/* The points of one line: a size on so many connections. */
static void
put_points (const struct bench_result *result, uint32_t size,
            unsigned connections, FILE *script)
{
  fprintf (script, "$d%u_%u << END\n", size, connections);
  for (unsigned i = 0; i < result->n_rows; i++) {
    const struct bench_row *row = &result->rows[i];

    if (row->pattern == BENCH_WRITES && row->size == size &&
        row->connections == connections)
      fprintf (script, "%u %.1f %.3f %.3f\n", row->depth, row->per_second,
               row->bytes_per_second / 1e6, (double)row->p50 / 1e3);
  }
  fprintf (script, "END\n");
}

/* One panel: a line for each size and number of connections. */
static void
put_panel (const struct bench_options *options, const char *title,
           unsigned column, FILE *script)
{
  static const char *const colours[] = {"#7b3294", "#008837", "#2c7bb6",
                                        "#e66101", "#a50026", "#333333"};
  char size[32];

  fprintf (script, "set title '%s'\nplot ", title);
  for (unsigned i = 0; i < options->sizes.n; i++)
    for (unsigned j = 0; j < options->connections.n; j++) {
      struct bench_row row = {.size = options->sizes.value[i]};
      unsigned connections = options->connections.value[j];

      fprintf (script,
               "%s$d%u_%u using 1:%u with linespoints lc rgb '%s' dt %u pt %u "
               "title '%s, %u conn'",
               i + j ? ", " : "", row.size, connections, column, colours[i % 6],
               j + 1, j + 4, report_size (&row, size), connections);
    }
  fputc ('\n', script);
}

static void
put_script (const struct bench_result *result, FILE *script)
{
  const struct bench_options *options = result->options;

  for (unsigned i = 0; i < options->sizes.n; i++)
    for (unsigned j = 0; j < options->connections.n; j++)
      put_points (result, options->sizes.value[i],
                  options->connections.value[j], script);
  fprintf (script,
           "set terminal svg size 1600,560 font 'sans,12' background 'white'\n"
           "set multiplot layout 1,3\nset grid\nset logscale xy\n"
           "set key off\n"
           "set xlabel 'writes in flight on each connection'\n");
  put_panel (options, "writes a second", 2, script);
  put_panel (options, "MB a second", 3, script);
  fprintf (script, "set key outside right font ',9' samplen 2\n");
  put_panel (options, "microseconds a write (p50)", 4, script);
  fprintf (script, "unset multiplot\n");
}

static bool
draw (int script, const char *path)
{
  char name[32], why[TL_WHY];
  AUTO (run_clear)
  struct run run = {.argv = (const char *[]){"gnuplot", name, NULL},
                    .stderr_apart = true,
                    .keep_fd = script};
  AUTO_CLOSE int picture = -1;

  snprintf (name, sizeof name, "/proc/self/fd/%d", script);
  if (run_one (&run) == 0)
    picture = tl_file_open (path, O_WRONLY | O_CREAT, TL_FILE_ANY, why);
  fputs (run.errors, stderr);
  return picture != -1 &&
         (ftruncate (picture, 0) == 0 || errno == EINVAL) && /* a pipe */
         dprintf (picture, "%s", run.output) >= 0;
}

int
plot_draw (const struct bench_result *result, const char *path, char *error,
           size_t error_size)
{
  FILE *script = tmpfile ();
  bool drawn = false;

  if (script) {
    put_script (result, script);
    drawn = fflush (script) == 0 && !ferror (script) &&
            draw (fileno (script), path);
    fclose (script);
  }
  if (drawn)
    return TL_DONE;
  snprintf (error, error_size, "gnuplot could not draw %s", path);
  return TL_FAILED;
}
