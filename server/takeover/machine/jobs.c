/* A job is a fork of the watcher. */
#include "machine/here.h"
#include "lib/child.h"
#include "lib/task.h"
#include "query/wake.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/uio.h>

#define JOBS_MAX 16

static struct wake wake;

/* Of the jobs that have woken nobody yet. */
static struct pollfd exits[JOBS_MAX];
static unsigned n_exits;

static void
watch_exit (pid_t child)
{
  int fd = n_exits < JOBS_MAX ? pidfd_open (child, 0) : -1;

  if (fd != -1)
    exits[n_exits++] = (struct pollfd){fd, POLLIN, 0};
}

/* The size comes first, so that a result that was cut short shows. */
static bool
write_result (int channel, struct bytes result)
{
  struct iovec parts[] = {{&result.size, sizeof result.size},
                          {result.data, result.size}};

  return result.data && writev (channel, parts, 2) ==
                            (ssize_t)(sizeof result.size + result.size);
}

static void *
read_result (int channel)
{
  size_t size;
  void *data;

  if (pread (channel, &size, sizeof size, 0) != sizeof size ||
      lseek (channel, 0, SEEK_END) != (off_t)(sizeof size + size))
    return NULL;
  data = malloc (size ?: 1);
  if (data && pread (channel, data, size, sizeof size) == (ssize_t)size)
    return data;
  free (data);
  return NULL;
}

bool
machine_start_job (struct job *job, job_function *function, void *state,
                   bool outwaits)
{
  pid_t child = task_fork (&job->channel);

  if (child == 0) {
    int channel = job->channel;

    listener_close ();
    jobs_close ();
    if (outwaits)
      here.options.timeout = 0;
    _exit (write_result (channel, function (state)) ? TL_DONE : TL_FAILED);
  }
  job->id = child == -1 ? 0 : child;
  watch_exit (child);
  return child != -1;
}

bool
machine_job_has_ended (struct job *job, void **result)
{
  if (child_poll (job->id) == CHILD_RUNS)
    return false;
  job->id = 0;
  *result = read_result (job->channel);
  close (job->channel);
  return true;
}

void
machine_cancel_job (const struct job *job)
{
  if (job->id)
    kill (job->id, SIGKILL);
}

void *
machine_shared_memory (size_t size)
{
  void *shared = mmap (NULL, size, PROT_READ | PROT_WRITE,
                       MAP_SHARED | MAP_ANONYMOUS, -1, 0);

  return allocated (shared == MAP_FAILED ? NULL : shared);
}

bool
machine_await (int limit)
{
  struct pollfd fds[1 + JOBS_MAX + REQUESTS_MAX];
  unsigned n = 1 + n_exits;
  bool woken;

  reset_retract (); /* the watcher calls this at each turn */
  scan_time_restore (-1);
  memcpy (fds + 1, exits, n_exits * sizeof *fds);
  n += listener_sockets (fds + n);
  woken = wake_await (&wake, here.settings.config.control, fds, n, limit);
  for (unsigned i = n_exits; i-- > 0;)
    if (fds[1 + i].revents) {
      close (exits[i].fd);
      exits[i] = exits[--n_exits];
    }
  return woken;
}

void
machine_await_node (void)
{
  wake_await (&wake, here.settings.config.control, &(struct pollfd){0}, 1,
              WAKE_PATIENCE / 2);
}

void
machine_set_deadline (int64_t at)
{
  run_set_deadline (at);
}

void
jobs_close (void)
{
  wake_close (&wake);
  node_close ();
  while (n_exits > 0)
    close (exits[--n_exits].fd);
}
