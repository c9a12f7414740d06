#include "bench/pool.h"
#include "lib/clock.h"
#include "lib/say.h"

#include "lib/exit.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <pthread.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

struct team {
  const struct writers *w;
  pthread_rwlock_t gate; /* holds the threads until all exist */
  int64_t end;
  _Atomic uint64_t bytes;
  atomic_int error;
};

/* The file needs a name: ZFS logs no write to an unlinked file. */
struct writer {
  struct team *team;
  pthread_t thread;
  char name[16];
  int fd;
};

static double
cpu_seconds (void)
{
  return (double)clock () / CLOCKS_PER_SEC;
}

static void
append (const struct writer *writer, const char *data, size_t size)
{
  ssize_t written = write (writer->fd, data, size);

  if (written != (ssize_t)size)
    writer->team->error = written == -1 ? errno : ENOSPC;
}

static void *
write_until_end (void *opaque)
{
  const struct writer *writer = opaque;
  struct team *team = writer->team;
  const struct writers *w = team->w;
  uint32_t size = w->load->size;

  pthread_rwlock_rdlock (&team->gate);
  pthread_rwlock_unlock (&team->gate);
  do
    append (writer, load_payload (atomic_fetch_add (&team->bytes, size)), size);
  while (team->bytes < w->scratch->budget && !team->error && !*w->stop &&
         clock_nanoseconds () < team->end);
  return NULL;
}

static bool
start (struct team *team, struct writer *writer, unsigned i)
{
  int error;

  writer->team = team;
  snprintf (writer->name, sizeof writer->name, "%u", i);
  writer->fd = openat (team->w->scratch->root, writer->name,
                       O_WRONLY | O_CREAT | O_EXCL | O_SYNC | O_CLOEXEC, 0600);
  /* A dataset's first commit waits for a transaction group (zil_create). */
  error = writer->fd == -1 || fsync (writer->fd) == -1
              ? errno
              : pthread_create (&writer->thread, NULL, write_until_end, writer);
  if (error && writer->fd != -1)
    close (writer->fd);
  team->error = error;
  return !error;
}

/* Finish earlier work.  IDLE gets the nanoseconds of a sync without our data.
 */
static int
settle (const struct scratch *scratch, int64_t *idle)
{
  int status = scratch_drain (scratch);
  int64_t began = clock_nanoseconds ();

  status = status ?: scratch_drain (scratch);
  *idle = clock_nanoseconds () - began;
  return status;
}

int
writers_run (struct writers *w)
{
  struct team team = {.w = w, .gate = PTHREAD_RWLOCK_INITIALIZER};
  struct writer all[BENCH_DEPTH_MAX];
  double commits, cpu;
  int64_t began, wrote, idle;
  int status = *w->stop ? TL_FAILED : settle (w->scratch, &idle);
  unsigned n = 0;

  if (status != TL_DONE)
    return status;
  pthread_rwlock_wrlock (&team.gate);
  while (n < w->load->writers && start (&team, &all[n], n))
    n++;
  cpu = cpu_seconds ();
  began = clock_nanoseconds ();
  team.end = began + w->duration;
  pthread_rwlock_unlock (&team.gate);
  for (unsigned i = 0; i < n; i++)
    pthread_join (all[i].thread, NULL);
  commits = (double)team.bytes / w->load->size;
  wrote = clock_nanoseconds () - began;
  w->per_second = commits * 1e9 / (double)wrote;
  w->cpu = (cpu_seconds () - cpu) / commits;
  if (!*w->stop)
    status = team.error
                 ? command_complain (TL_FAILED, "cannot write to %s: %s",
                                     w->scratch->name, strerror (team.error))
                 : scratch_drain (w->scratch);
  w->drained =
      commits * 1e9 /
      fmax ((double)wrote, (double)(clock_nanoseconds () - began - idle));
  for (unsigned i = 0; i < n; i++) {
    close (all[i].fd);
    unlinkat (w->scratch->root, all[i].name, 0);
  }
  return status;
}
