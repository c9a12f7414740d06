#include "bench/pool.h"
#include "arguments.h"
#include "bench/limit.h"
#include "bench/pair.h"
#include "lib/clock.h"
#include "lib/say.h"

#include "lib/exit.h"

#include <math.h>
#include <signal.h>
#include <stdcountof.h>
#include <unistd.h>

#define BRIEF 500000000 /* nanoseconds at most, for the link and the pair */
#define PAIR_ROUNDS 3   /* the best counts */
#define ERROR 1024

static atomic_int caught; /* a signal */

static int
plan (const struct arguments *arguments, const struct bench_options *o,
      struct pool_result *r)
{
  for (unsigned s = 0; s < o->sizes.n; s++)
    for (unsigned d = 0; d < o->depths.n; d++)
      r->loads[r->n++] = (struct gain_load){.size = o->sizes.value[s],
                                            .writers = o->depths.value[d]};
  if (!arguments->given[OPTION_SIZE] && !arguments->given[OPTION_DEPTH])
    r->loads[r->n++] = (struct gain_load){.size = 1 << 20, .writers = 4};
  for (unsigned i = 0; i < r->n; i++)
    if ((uint64_t)r->loads[i].size * r->loads[i].writers > r->scratch.budget)
      return command_complain (TL_REFUSED,
                               "the benchmark writes at most %u MiB at a time "
                               "to %s; lower --size or --depth",
                               (unsigned)(r->scratch.budget >> 20),
                               r->scratch.parent);
  return TL_DONE;
}

/* ADDRESS is that of --ping, or NULL with --link. */
static int
measure_link (const char *address, const struct bench_options *o,
              struct pool_result *r, char error[ERROR])
{
  struct bench_link real = {0}, loopback = {0};
  struct bench_list blocks = {.n = r->n};
  int64_t time = earlier (o->duration / 4, BRIEF);
  int status = TL_DONE;

  for (unsigned i = 0; i < r->n; i++)
    blocks.value[i] = gain_row (&r->loads[i]).size;
  if (address)
    status = link_measure (address, &blocks, time, &real, error, ERROR);
  if (status == TL_DONE)
    status = link_measure (NULL, &blocks, time, &loopback, error, ERROR);
  for (unsigned i = 0; i < r->n; i++) {
    struct gain_load *load = &r->loads[i];

    load->loopback = (double)loopback.ping[i].p50 / 1e9;
    load->link = address ? real.bytes_per_second : limit_payload_rate (o);
    load->ping = address ? (double)real.ping[i].p50 / 1e9
                         : o->round_trip / 1e6 + blocks.value[i] / load->link;
  }
  return status;
}

static int
measure_pair (int64_t duration, struct pool_result *r, char error[ERROR])
{
  struct bench_pair pair;
  struct bench_target target = {.socket = pair.socket};
  int status = pair_start (&pair, error, ERROR);

  if (status != TL_DONE)
    return status;
  status = target_look (&target, error, ERROR);
  if (status == TL_DONE)
    status = target_fill (&target, error, ERROR);
  for (unsigned i = 0; i < PAIR_ROUNDS * r->n && status == TL_DONE; i++) {
    struct gain_load *load = &r->loads[i % r->n];
    struct bench_row row = gain_row (load);

    status = load_run (&target, earlier (duration, BRIEF), &row, error, ERROR);
    load->pair = fmax (load->pair, row.bytes_per_second);
  }
  pair_end (&pair);
  return status;
}

static int
measure_loads (bool disabled, int64_t duration, struct pool_result *r)
{
  const char *sync = disabled ? "sync=disabled" : "sync=standard";
  int status = scratch_set (&r->scratch, sync);

  if (isatty (STDERR_FILENO))
    fprintf (stderr, "Writing to %s with %s\n", r->scratch.name, sync);
  for (unsigned i = 0; i < r->n && status == TL_DONE; i++) {
    struct gain_load *load = &r->loads[i];
    struct writers w = {.scratch = &r->scratch,
                        .load = load,
                        .duration = duration,
                        .stop = &caught};

    status = writers_run (&w);
    if (disabled) {
      load->disabled = w.per_second;
      load->drained = w.drained;
    } else {
      load->standard = w.per_second;
      load->cpu = w.cpu;
    }
  }
  return status;
}

static void
note_signal (int number)
{
  static const char text[] = "twinlog: removing the temporary dataset\n";

  caught = number;
  if (number == SIGINT)
    (void)!write (STDERR_FILENO, text, sizeof text - 1);
}

/* The first signal waits until the dataset is gone.  A second one leaves that
 * to the keeper.
 */
static void
defer_signals (void)
{
  static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
  struct sigaction old, new = {.sa_handler = note_signal,
                               .sa_flags = (int)(SA_RESTART | SA_RESETHAND)};

  for (unsigned i = 0; i < countof (numbers); i++)
    if (sigaction (numbers[i], NULL, &old) == 0 && old.sa_handler != SIG_IGN)
      sigaction (numbers[i], &new, NULL);
}

int
pool_bench (const struct arguments *arguments,
            const struct bench_options *options, unsigned cpus)
{
  struct pool_result r = {.scratch.parent = arguments->value[OPTION_POOL],
                          .cpus = cpus};
  int status = scratch_prepare (&r.scratch) ?: plan (arguments, options, &r);
  char error[ERROR];
  int removal;

  if (status != TL_DONE)
    return status;
  status = load_content (NULL, error, sizeof error);
  status =
      status
          ?: measure_link (arguments->value[OPTION_PING], options, &r, error);
  status = status ?: measure_pair (options->duration, &r, error);
  if (status != TL_DONE)
    return command_complain (status, "%s", error);

  defer_signals ();
  status = scratch_begin (&r.scratch);
  status = status ?: measure_loads (false, options->duration, &r);
  status = status ?: measure_loads (true, options->duration, &r);
  removal = scratch_end (&r.scratch);
  if (caught)
    raise (caught);
  status = status ?: pool_report (&r, arguments->given[OPTION_JSON]);
  return status ?: removal;
}
