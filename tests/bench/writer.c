/* Writes a fixed number of times, and prints the time of a write.  Under qemu
 * -icount shift=0 a nanosecond is an instruction.
 *
 *   bench-writer KIND PATH DATA BYTES DEPTH COUNT SCALE
 *
 *   direct  to a device, from DEPTH threads
 *   sync    to a file, from DEPTH threads
 *   mixed   4 KiB to a device at random times, while DEPTH threads write BYTES
 *   beside  8 KiB to the file PATH.small at random times, beside "sync"
 *   names   creates files in a directory and renames them, COUNT calls in all
 *
 * The file DATA has the bytes to write.  The first round warms up.  Each
 * further one prints the nanoseconds of a write.  With "mixed" and "beside"
 * these are of the large writes, and the mean nanoseconds of a small one
 * follow.  SCALE multiplies the pauses between the small ones.
 */
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define ROUNDS 3
#define DEPTH_MOST 32
#define SMALL 4096
#define DATA (8u << 20)    /* bytes */
#define AREA (1u << 20)    /* bytes: where the writes of one thread spread */
#define PAUSE_MOST_US 3000 /* before a small write */

struct load {
  int fd, small_fd;
  unsigned bytes, small_bytes, depth, count, scale;
  unsigned char *data;
  pthread_t threads[DEPTH_MOST];
  atomic_uint areas, begun, ended, limit; /* of this round */
  uint64_t small;                         /* mean nanoseconds */
};

static uint64_t
now (void)
{
  struct timespec time;

  clock_gettime (CLOCK_MONOTONIC, &time);
  return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

/* No two writes in a row are neighbours, which the kernel would merge. */
static unsigned
place (unsigned i, unsigned bytes, unsigned within)
{
  return i * 37 % (within / bytes) * bytes;
}

static void
put (const struct load *load, int fd, unsigned i, unsigned bytes, off_t offset)
{
  if (pwrite (fd, load->data + place (i, bytes, DATA), bytes, offset) !=
      (ssize_t)bytes)
    err (1, "write");
}

/* Each thread has an area of its own: DRBD and ZFS order writes that meet. */
static void *
one_by_one (void *argument)
{
  struct load *load = argument;
  off_t area = (off_t)load->areas++ * AREA;

  for (unsigned i, n = 0; (i = load->begun++) < load->limit; load->ended++)
    put (load, load->fd, i, load->bytes, area + place (n++, load->bytes, AREA));
  return NULL;
}

static void
start_threads (struct load *load, unsigned n)
{
  for (unsigned i = 0; i < n; i++)
    if (pthread_create (&load->threads[i], NULL, one_by_one, load))
      errx (1, "cannot start a thread");
}

static void
join_threads (const struct load *load, unsigned n)
{
  for (unsigned i = 0; i < n; i++)
    pthread_join (load->threads[i], NULL);
}

static void
in_threads (struct load *load)
{
  start_threads (load, load->depth - 1);
  one_by_one (load);
  join_threads (load, load->depth - 1);
}

/* Without the pauses, small writes would fall into step with the large ones. */
static void
mixed (struct load *load)
{
  uint64_t total = 0;
  unsigned n = 0;

  load->areas = load->fd == load->small_fd;
  start_threads (load, load->depth);
  for (;; n++) {
    uint64_t begin;

    usleep ((useconds_t)(random () % (PAUSE_MOST_US * load->scale)));
    if (n && load->begun > load->limit)
      break;
    begin = now ();
    put (load, load->small_fd, n, load->small_bytes,
         place (n, load->small_bytes, AREA));
    total += now () - begin;
  }
  load->small = total / n;
  join_threads (load, load->depth);
}

static void
names (struct load *load)
{
  for (; load->ended < load->count; load->ended += 2) {
    int fd = openat (load->fd, "new", O_WRONLY | O_CREAT | O_EXCL, 0600);
    char name[32];

    snprintf (name, sizeof name, "%d.%ld", getpid (), random ());
    if (fd == -1 || close (fd) || renameat (load->fd, "new", load->fd, name))
      err (1, "%s", name);
  }
}

/* Linux 6.1 crashes if a local NVMe/TCP target reads across two huge pages. */
static unsigned char *
read_data (const char *path)
{
  unsigned char *data = aligned_alloc (SMALL, DATA);
  int fd = open (path, O_RDONLY);

  madvise (data, DATA, MADV_NOHUGEPAGE);
  if (!data || fd == -1 || read (fd, data, DATA) != DATA)
    errx (1, "cannot read %u bytes from %s", DATA, path);
  close (fd);
  return data;
}

static void
measure (struct load *load, void (*run) (struct load *))
{
  for (unsigned round = 0; round <= ROUNDS; round++) {
    uint64_t took = now ();

    load->areas = load->begun = load->ended = 0;
    load->limit = load->count;
    run (load);
    took = now () - took;
    if (round)
      printf ("%" PRIu64 " %" PRIu64 "\n", took / load->ended, load->small);
  }
}

int
main (int argc, char **argv)
{
  static struct load load;
  void (*run) (struct load *) = in_threads;
  int flags = O_WRONLY | O_DIRECT;

  if (argc != 8)
    errx (2, "usage: bench-writer KIND PATH DATA BYTES DEPTH COUNT SCALE");
  load.bytes = (unsigned)strtoul (argv[4], NULL, 10);
  load.depth = (unsigned)strtoul (argv[5], NULL, 10);
  load.count = (unsigned)strtoul (argv[6], NULL, 10);
  load.scale = (unsigned)strtoul (argv[7], NULL, 10);
  if (!load.scale || !load.bytes || load.bytes > AREA || !load.depth ||
      load.depth > DEPTH_MOST || !load.count)
    errx (2, "a number is out of range");
  if (strcmp (argv[1], "sync") == 0)
    flags = O_WRONLY | O_SYNC;
  else if (strcmp (argv[1], "mixed") == 0)
    run = mixed;
  else if (strcmp (argv[1], "beside") == 0) {
    run = mixed;
    flags = O_WRONLY | O_SYNC;
  } else if (strcmp (argv[1], "names") == 0) {
    run = names;
    flags = O_DIRECTORY;
  } else if (strcmp (argv[1], "direct") != 0)
    errx (2, "KIND is direct, sync, mixed, beside or names");
  load.data = read_data (argv[3]);
  load.fd = load.small_fd = open (argv[2], flags);
  load.small_bytes = SMALL;
  if (run == mixed && (flags & O_SYNC)) {
    char path[PATH_MAX];

    snprintf (path, sizeof path, "%s.small", argv[2]);
    load.small_fd = open (path, flags);
    load.small_bytes = 2 * SMALL;
  }
  if (load.fd == -1 || load.small_fd == -1)
    err (1, "%s", argv[2]);
  measure (&load, run);
  return 0;
}
