/* `twinlog bench`: how fast, and what would limit it.
 *
 * bench.c plans the rows of the table and has them measured, one by one.
 * target.c chooses what is written to; pair.c makes a pair where none is named,
 * and keeper.c ends that.  load.c fills a row: each connection has a worker,
 * worker.c.  link.c measures the link by itself, over channel.c.  limit.c says
 * what the figures mean, report.c and plot.c show them.  pool.h describes
 * --pool.
 *
 * This room may call the files directly in client, but not attach.  From
 * server/volume/core it takes the exit statuses and the size of a frame, and
 * from the rest of server the parsers, the histogram and verbs.h.  Other rooms
 * call only command_bench and bench_check_options.
 */
#ifndef BENCH_H
#define BENCH_H

#include "bench/options.h"

#include "lib/histogram.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct arguments;
struct nbd_handle;

int command_bench (const struct arguments *arguments);

/* Are the values of its options what they should be?  0, or -1 with one line
 * in ERROR; 0 for any other command.
 */
int bench_check_options (const struct arguments *arguments, char *error,
                         size_t error_size);

/* ---- What the parts hand to each other ---- */

/* Histograms of nanoseconds: within 1/64, up to nearly 10 hours. */
#define BENCH_BUCKETS (64 * 40)
#define BENCH_SCALE ((struct tl_scale){6, BENCH_BUCKETS})

enum bench_side { BENCH_CLIENT, BENCH_PRIMARY, BENCH_SECONDARY, BENCH_SIDES };

/* Chains of 8 KiB to 128 KiB writes, as ZFS commits its log, without and with
 * a flush behind each.
 */
enum bench_pattern { BENCH_WRITES, BENCH_CHAINS, BENCH_FLUSHED_CHAINS };

struct bench_row {
  enum bench_pattern pattern;
  uint32_t size;  /* bytes of a write; 0 for chains */
  unsigned depth; /* writes, or chains, in flight on each connection */
  unsigned connections;

  uint64_t done;     /* writes, or chains */
  double per_second; /* of them */
  double bytes_per_second;
  uint64_t p50, p99, p999; /* nanoseconds */
  double cpu[BENCH_SIDES]; /* microseconds for each; below 0: not known */
};

struct bench_ping {
  uint32_t size;
  uint64_t p50, p99; /* nanoseconds, for an answer of 16 bytes */
  uint64_t awake;    /* p50 where no CPU of this machine sleeps; 0: not known */
};

/* The link by itself. */
struct bench_link {
  bool rdma;        /* the caller sets it; otherwise TCP */
  unsigned n;       /* 0: it was not measured */
  char reason[512]; /* why RDMA was not measured */
  struct bench_ping ping[BENCH_VALUES];
  double bytes_per_second; /* one way, many at once */
};

/* What is measured. */
struct bench_target {
  bool throw_away;    /* all on this machine, over its loopback */
  const char *socket; /* of the node or nbdkit, or NULL: */
  const char *uri;
  pid_t pid[BENCH_SIDES]; /* of the two nodes; 0: not known */
  uint64_t size;          /* bytes */
  uint64_t request_max;   /* bytes of one */
  bool flush;             /* is offered */
  bool rdma;              /* the node says that it replicates over RDMA */
  const char *transport;  /* as in the status; NULL: not known */
};

struct bench_result {
  const struct bench_options *options;
  const struct bench_target *target;
  struct bench_link link, rdma;
  unsigned cpus;
  unsigned n_rows;
  struct bench_row *rows;
};

/* The int of all that follow is an exit status; where not 0, one line is in
 * ERROR.
 */

/* ---- What is measured: target.c ---- */

/* The target that ARGUMENTS name, or `throw_away`.  Refused where its content
 * may not be lost.  TARGET may point into PATH, of CONTROL_PATH_SIZE bytes,
 * from then on.
 */
int target_choose (const struct arguments *arguments,
                   struct bench_target *target, char *path, char *error,
                   size_t error_size);

/* Connect and shake hands within ten seconds; *NBD is the caller's to close. */
int target_connect (const struct bench_target *target, struct nbd_handle **nbd,
                    char *error, size_t error_size);

/* Connect once, for the size of the volume, what it offers and who serves it,
 * into TARGET.
 */
int target_look (struct bench_target *target, char *error, size_t error_size);

/* Write it all once, so that no page is met for the first time later. */
int target_fill (const struct bench_target *target, char *error,
                 size_t error_size);

/* ---- The load, which keeps so many writes in flight: load.c ---- */

/* Once, before load_run: write the bytes of the file at PATH over and over, or,
 * where that is NULL, bytes that do not compress, so that no link looks faster
 * than it is.
 */
int load_content (const char *path, char *error, size_t error_size);

/* BENCH_SIZE_MAX bytes of that content, for any POSITION. */
const char *load_payload (uint64_t position);

/* Carry out ROW for so many nanoseconds, after a tenth of it to warm up, and
 * put into it what was measured; for longer where no write ended in that time.
 */
int load_run (const struct bench_target *target, int64_t duration,
              struct bench_row *row, char *error, size_t error_size);

/* ---- The link by itself, so many bytes and 16 back: link.c ---- */

/* Measure against what answers at ADDRESS (ADDRESS:PORT), or, where that is
 * NULL, over this machine's loopback: each of SIZES for DURATION nanoseconds,
 * and the rate.  A failure of RDMA is no error: LINK then has the reason.
 */
int link_measure (const char *address, const struct bench_list *sizes,
                  int64_t duration, struct bench_link *link, char *error,
                  size_t error_size);

/* The same pings where no CPU of this machine sleeps, if the kernel can be
 * asked for that: what is left is the link.  It may keep the CPUs awake a
 * little longer, so that nothing else is measured after it.  Where it fails
 * they stay unknown: it is not to cost what was measured before.
 */
void link_measure_awake (const char *address, const struct bench_list *sizes,
                         int64_t duration, struct bench_link *link);

/* Answer at ADDRESS until the process is ended. */
int link_answer (const char *address, char *error, size_t error_size);

#endif
