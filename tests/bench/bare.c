/* The bare mirror and the relay of bench-stream, and its sockets. */
#include "stream.h"
#include "resources/tcp.h"

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define HUGE_PAGE (2u << 20)
#define LARGE (32u << 10)      /* from here on, the relay sends by reference */
#define GROUP 4                /* writes that it sends at once */
#define BARE_SIZE (128u << 20) /* as in peers.py */

unsigned char *store;
size_t bytes, size = BARE_SIZE;
int target;
static int pipe_ends[2];
static double polled; /* CPU seconds */

double
seconds (clockid_t clock)
{
  struct timespec time;

  clock_gettime (clock, &time);
  return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

double
worked (void)
{
  return seconds (CLOCK_THREAD_CPUTIME_ID) - polled;
}

unsigned char *
allocate (size_t length)
{
  unsigned char *memory = aligned_alloc (HUGE_PAGE, length);

  if (!memory)
    err (1, "aligned_alloc");
  madvise (memory, length, MADV_HUGEPAGE);
  return memset (memory, 1, length);
}

size_t
place (size_t number)
{
  return PAGE + number % (size / bytes - 1) * bytes;
}

/* ---- The socket ---- */

void
send_whole (void *data, size_t length)
{
  if (send (target, data, length, MSG_NOSIGNAL) != (ssize_t)length)
    err (1, "send");
}

void
open_pipe (void)
{
  if (pipe (pipe_ends) ||
      fcntl (pipe_ends[1], F_SETPIPE_SZ, GROUP * BYTES_MOST) == -1)
    err (1, "pipe");
}

void
send_pages (void *data, size_t length)
{
  struct iovec all = {data, length};

  if (vmsplice (pipe_ends[1], &all, 1, 0) != (ssize_t)length ||
      splice (pipe_ends[0], NULL, target, NULL, length, 0) != (ssize_t)length)
    err (1, "splice");
}

/* Until the target has input, or OTHER.  False: OTHER has. */
static bool
busy_poll (int other)
{
  struct pollfd inputs[] = {{target, POLLIN, 0}, {other, POLLIN, 0}};
  double begin;

  if (other != -1 && poll (inputs, 2, 0) > 0)
    return !inputs[1].revents;
  begin = worked ();
  while (poll (inputs, 2, 0) == 0)
    sched_yield ();
  polled += worked () - begin;
  return !inputs[1].revents;
}

size_t
receive (void *items, size_t length, size_t most)
{
  size_t have = 0;

  while (have == 0 || have % length) {
    ssize_t n = recv (target, (char *)items + have, length * most - have,
                      store ? MSG_DONTWAIT : 0);

    if (n == 0)
      return 0;
    if (n > 0)
      have += (size_t)n;
    else if (errno == EAGAIN)
      busy_poll (-1);
    else
      err (1, "recv");
  }
  return have / length;
}

void
enlarge_buffer (void)
{
  int buffer = 1 << 20; /* as twinlog attach sets it */

  if (setsockopt (target, SOL_SOCKET, SO_SNDBUFFORCE, &buffer, sizeof buffer))
    setsockopt (target, SOL_SOCKET, SO_SNDBUF, &buffer, sizeof buffer);
}

/* ---- The mirrors ---- */

/* Its first reply says that it is ready, and its last has its CPU seconds. */
static _Noreturn void
be_secondary (unsigned cpu)
{
  static unsigned char buffer[BYTES_MOST];
  struct reply reply = {0};
  cpu_set_t cpus = {0};
  double spent;

  CPU_SET (cpu, &cpus);
  if (sched_setaffinity (0, sizeof cpus, &cpus) == -1)
    err (1, "CPU %u", cpu);
  store = allocate (size);
  send_whole (&reply, sizeof reply);
  spent = -worked ();
  for (size_t number = 0; receive (buffer, bytes, 1); number++) {
    send_whole (&reply, sizeof reply);
    memcpy (store + place (number), buffer, bytes);
  }
  spent += worked ();
  send_whole (&spent, sizeof spent);
  _exit (0);
}

void
open_bare (unsigned cpu)
{
  struct sockaddr_in address = {.sin_family = AF_INET,
                                .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
  socklen_t length = sizeof address;
  int listener = socket (AF_INET, SOCK_STREAM, 0), on = 1;
  struct reply ready;
  pid_t child;

  target = socket (AF_INET, SOCK_STREAM, 0);
  tl_tcp_avoid_pacing (listener);
  tl_tcp_avoid_pacing (target);
  if (listener == -1 || target == -1 ||
      bind (listener, (struct sockaddr *)&address, length) == -1 ||
      listen (listener, 1) == -1 ||
      getsockname (listener, (struct sockaddr *)&address, &length) == -1 ||
      connect (target, (struct sockaddr *)&address, length) == -1)
    err (1, "cannot connect over loopback");
  child = fork ();
  if (child == 0) {
    close (target);
    target = accept (listener, NULL, NULL);
  }
  if (child == -1 || target == -1 ||
      setsockopt (target, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == -1)
    err (1, "cannot start the secondary");
  close (listener);
  if (child == 0)
    be_secondary (cpu);
  store = allocate (size);
  if (!receive (&ready, sizeof ready, 1))
    errx (1, "the secondary did not start");
}

double
close_bare (void)
{
  double spent;

  shutdown (target, SHUT_WR);
  if (!receive (&spent, sizeof spent, 1) || wait (NULL) == -1)
    errx (1, "the secondary failed");
  return spent;
}

/* Read the writes that wait at CLIENT, as far as they are adjacent in the
 * store, and send them on.  False: the client has ended.
 */
static bool
relay_writes (int client)
{
  static size_t number;
  size_t offset = place (number), length = 0;
  struct request request;
  struct iovec into[] = {{&request, sizeof request}, {NULL, bytes}};

  do {
    into[1].iov_base = store + place (number++);
    if (recvmsg (client, &(struct msghdr){.msg_iov = into, .msg_iovlen = 2},
                 MSG_WAITALL) != (ssize_t)(sizeof request + bytes))
      break;
    length += bytes;
  } while (bytes >= LARGE && length < GROUP * bytes &&
           place (number) == offset + length &&
           recv (client, &request, 1, MSG_PEEK | MSG_DONTWAIT) == 1);
  if (length)
    (bytes >= LARGE ? send_pages : send_whole) (store + offset, length);
  return length;
}

/* It ends its stream with the secondary's CPU seconds, and its own. */
static _Noreturn void
be_relay (int client, unsigned cpu)
{
  struct reply replies[DEPTH_MOST] = {{0}};
  size_t n = 1;
  double spent[2];

  open_pipe ();
  open_bare (cpu);
  spent[1] = -worked ();
  do {
    if (n && write (client, replies, n * sizeof *replies) == -1)
      err (1, "write");
    n = busy_poll (client) ? receive (replies, sizeof *replies, DEPTH_MOST) : 0;
  } while (n || relay_writes (client));
  spent[1] += worked ();
  spent[0] = close_bare ();
  _exit (write (client, spent, sizeof spent) == -1);
}

void
open_relay (unsigned cpu)
{
  struct reply ready;
  int ends[2];
  pid_t child = socketpair (AF_UNIX, SOCK_STREAM, 0, ends) ? -1 : fork ();

  if (child == -1)
    err (1, "cannot start the relay");
  close (ends[child != 0]);
  if (child == 0)
    be_relay (ends[1], cpu);
  target = ends[0];
  enlarge_buffer ();
  if (!receive (&ready, sizeof ready, 1))
    errx (1, "the relay did not start");
}

void
close_relay (void)
{
  double spent[2];

  shutdown (target, SHUT_WR);
  if (!receive (spent, sizeof spent, 1) || wait (NULL) == -1)
    errx (1, "the relay failed");
  printf (" %f %f\n", spent[0], spent[1]);
}
