/* A node that stops while work of its own waits in libuv's thread pool. */
#include "node/shared.h"

#include "unit.h"

#include <dirent.h>
#include <semaphore.h>

static sem_t taken, released;

static void
occupy (uv_work_t *work)
{
  sem_post (&taken);
  sem_wait (&released);
}

static unsigned
open_descriptors (void)
{
  DIR *directory = opendir ("/proc/self/fd");
  unsigned n = 0;

  ck_assert_ptr_nonnull (directory);
  while (readdir (directory))
    n++;
  closedir (directory);
  return n;
}

static void
ignore (void *opaque, enum tl_level level, const char *line)
{
}

/* On a loopback address that only this process uses. */
static struct tl_node *
start_node (void)
{
  unsigned pid = (unsigned)getpid ();
  char host[16], listen[32], peer[32], error[512];
  struct tl_node_config config = {.volume = "slog0",
                                  .node = "a",
                                  .size = MIB,
                                  .listen = listen,
                                  .peer = peer,
                                  .control = "a.ctl",
                                  .nbd = "a.nbd",
                                  .state = "a.state",
                                  .policy = TL_POLICY_ERROR,
                                  .deadline = 1000000,
                                  .log = ignore};
  struct tl_node *node;

  snprintf (host, sizeof host, "127.%u.%u.%u", 128 + (pid >> 16 & 63),
            pid >> 8 & 255, pid & 255);
  snprintf (listen, sizeof listen, "%s:10810", host);
  snprintf (peer, sizeof peer, "%s:10811", host);
  ck_assert_int_eq (chdir (unit_scratch), 0);
  ck_assert_msg (tl_node_open (&node, &config, error, sizeof error) == 0 &&
                     tl_node_start (node, error, sizeof error) == 0,
                 "%s", error);
  return node;
}

/* The check for removed files runs after the stop has removed the sockets, and
 * makes them again.  A client of such a socket would wait for ever.
 */
START_TEST (sockets_that_are_made_again_are_closed)
{
  uv_work_t work;
  uv_loop_t loop;
  struct tl_node *node;
  unsigned before;

  setenv ("UV_THREADPOOL_SIZE", "1", 1);
  sem_init (&taken, 0, 0);
  sem_init (&released, 0, 0);
  uv_loop_init (&loop);
  uv_queue_work (&loop, &work, occupy, NULL);
  sem_wait (&taken);
  before = open_descriptors ();

  node = start_node ();
  sleep (2); /* the check is queued after a second */
  tl_node_stop (node);
  sem_post (&released);
  tl_node_close (node);
  ck_assert_uint_eq (open_descriptors (), before);
  ck_assert_int_eq (access ("a.nbd", F_OK), -1);
  uv_run (&loop, UV_RUN_DEFAULT);
  uv_loop_close (&loop);
}
END_TEST

UNIT_MAIN ("stop", sockets_that_are_made_again_are_closed)
