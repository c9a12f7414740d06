/* Writes a fixed number of times, and prints what the whole machine spent on
 * each write.  Under qemu -icount shift=0 a nanosecond is an instruction.
 *
 *   bench-writer direct DEVICE BYTES DEPTH COUNT
 *   bench-writer sync FILE BYTES 1 COUNT
 *
 * The first round warms up.  Each further one prints the nanoseconds of a
 * write, and how many of them the CPU was busy.
 */
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/aio_abi.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define ROUNDS 3
#define DEPTH_MOST 16

struct load {
  int fd;
  unsigned bytes, depth, count;
  unsigned first, area; /* bytes: where the writes spread */
  unsigned char *data;
  aio_context_t context;
};

static uint64_t
now (void)
{
  struct timespec time;

  clock_gettime (CLOCK_MONOTONIC, &time);
  return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

/* Nanoseconds since the boot. */
static uint64_t
idle (void)
{
  FILE *file = fopen ("/proc/timer_list", "re");
  uint64_t sum = 0;
  char line[256];

  if (!file)
    err (1, "/proc/timer_list");
  while (fgets (line, sizeof line, file))
    if (strstr (line, "_sleeptime"))
      sum += strtoull (strchr (line, ':') + 1, NULL, 10);
  fclose (file);
  return sum;
}

/* No two writes in a row are neighbours, which the kernel would merge.  On a
 * device, large writes have an area of their own: DRBD orders writes that meet.
 */
static off_t
place (const struct load *load, unsigned i)
{
  return load->first +
         (off_t)(i * 37 % (load->area / load->bytes)) * load->bytes;
}

static void
one_by_one (const struct load *load)
{
  for (unsigned i = 0; i < load->count; i++)
    if (pwrite (load->fd, load->data, load->bytes, place (load, i)) !=
        (ssize_t)load->bytes)
      err (1, "write");
}

static void
several (const struct load *load)
{
  struct io_event events[DEPTH_MOST];
  unsigned begun = 0, ended = 0;

  while (ended < load->count) {
    long n;

    for (; begun < load->count && begun - ended < load->depth; begun++) {
      struct iocb request = {.aio_lio_opcode = IOCB_CMD_PWRITE,
                             .aio_fildes = (uint32_t)load->fd,
                             .aio_buf = (uintptr_t)load->data,
                             .aio_nbytes = load->bytes,
                             .aio_offset = place (load, begun)};
      struct iocb *list = &request;

      if (syscall (SYS_io_submit, load->context, 1, &list) != 1)
        err (1, "io_submit");
    }
    n = syscall (SYS_io_getevents, load->context, 1, DEPTH_MOST, events, NULL);
    for (long i = 0; i < n; i++, ended++)
      if (events[i].res != load->bytes)
        errx (1, "a write ended with %lld", (long long)events[i].res);
  }
}

int
main (int argc, char **argv)
{
  aio_context_t context = 0;
  struct load load;
  bool direct;

  if (argc != 6)
    errx (2, "usage: bench-writer direct|sync PATH BYTES DEPTH COUNT");
  direct = strcmp (argv[1], "direct") == 0;
  load.area = direct ? 8u << 20 : 1u << 20;
  load.bytes = (unsigned)strtoul (argv[3], NULL, 10);
  load.first = direct && load.bytes > 4096 ? load.area : 0;
  load.depth = (unsigned)strtoul (argv[4], NULL, 10);
  load.count = (unsigned)strtoul (argv[5], NULL, 10);
  if (!load.bytes || load.bytes > load.area || load.depth > DEPTH_MOST ||
      !load.count)
    errx (2, "a number is out of range");
  load.fd = open (argv[2], O_WRONLY | (direct ? O_DIRECT : O_SYNC));
  load.data = aligned_alloc (4096, load.bytes);
  if (load.fd == -1 || !load.data ||
      syscall (SYS_io_setup, DEPTH_MOST, &context) == -1)
    err (1, "%s", argv[2]);
  load.context = context;
  for (unsigned i = 0; i < load.bytes; i++)
    load.data[i] = (unsigned char)random ();
  for (unsigned round = 0; round <= ROUNDS; round++) {
    uint64_t slept = idle (), took = now ();

    (load.depth > 1 ? several : one_by_one) (&load);
    took = now () - took;
    slept = idle () - slept;
    if (round)
      printf ("%" PRIu64 " %" PRIu64 "\n", took / load.count,
              (took - slept) / load.count);
  }
  free (load.data);
  return 0;
}
