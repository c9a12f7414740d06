#include "bench/bench.h"
#include "bench/channel.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/say.h"

#include "lib/exit.h"
#include "config/address.h"
#include "resources/tcp.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ANSWER 16                  /* bytes */
#define MANY 16                    /* under way when the rate is measured */
#define RATE_SIZE_LEAST (1u << 20) /* bytes of one, for the rate */
#define RATE_TIME 200000000        /* nanoseconds at least, for the rate */

/* What the other end gets first. */
struct greeting {
  uint32_t magic; /* both in network order */
  uint32_t size;  /* bytes, after each of which an answer is wanted */
};
#define MAGIC 0x544c4245u
#define MAGIC_RDMA 0x544c4252u

static void
set_up (int fd)
{
  struct timeval limit = {CHANNEL_STALL, 0};
  int on = 1;

  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt (fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  setsockopt (fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

/* ---- The end that answers ---- */

static void
answer (struct channel *c)
{
  static const char bytes[ANSWER];
  struct greeting greeting;
  uint32_t size;
  char *buffer = NULL;

  set_up (c->fd);
  if (!channel_receive (c, (char *)&greeting, sizeof greeting))
    return;
  size = ntohl (greeting.size);
  if (size == 0 || size > BENCH_SIZE_MAX)
    return;
  if (ntohl (greeting.magic) == MAGIC ||
      (ntohl (greeting.magic) == MAGIC_RDMA && channel_offer (c)))
    buffer = malloc (size);
  while (buffer && channel_receive (c, buffer, size) &&
         channel_send (c, bytes, sizeof bytes))
    ;
  channel_send_reason (c);
  free (buffer);
}

/* One connection after the other, until there are no more. */
static void *
serve (void *opaque)
{
  int listener = *(int *)opaque, fd;

  while ((fd = accept4 (listener, NULL, NULL, SOCK_CLOEXEC)) != -1) {
    struct channel c = {.fd = fd};

    answer (&c);
    channel_close (&c);
  }
  return NULL;
}

static int
listen_at (const struct sockaddr *address, socklen_t length)
{
  int fd = socket (address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;

  if (fd == -1)
    return -1;
  tl_tcp_avoid_pacing (fd);
  if (setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == -1 ||
      bind (fd, address, length) == -1 || listen (fd, 4) == -1) {
    close (fd);
    fd = -1;
  }
  return fd;
}

int
link_answer (const char *address, char *error, size_t error_size)
{
  struct tl_address here;
  int listener;

  if (tl_address_parse_loosely (address, &here, error, error_size) == -1)
    return TL_FAILED;
  listener = listen_at ((struct sockaddr *)&here.storage, here.length);
  if (listener == -1)
    return command_explain (TL_FAILED, error, error_size,
                            "cannot listen at %s: %m", address);
  printf ("answering at %s until interrupted\n", address);
  fflush (stdout);
  serve (&listener);
  command_explain (TL_FAILED, error, error_size, "cannot accept at %s: %m",
                   address);
  close (listener);
  return TL_FAILED;
}

/* ---- The end that asks ---- */

static bool
ask (const struct sockaddr *address, socklen_t length, uint32_t size, bool rdma,
     struct channel *c)
{
  struct greeting greeting = {htonl (rdma ? MAGIC_RDMA : MAGIC), htonl (size)};

  c->fd = socket (address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (c->fd == -1)
    return false;
  tl_tcp_avoid_pacing (c->fd);
  set_up (c->fd);
  return connect (c->fd, address, length) == 0 &&
         channel_send (c, (char *)&greeting, sizeof greeting) &&
         (!rdma || channel_join (c));
}

/* One after the other. */
static bool
ping (struct channel *c, const char *payload, int64_t duration,
      struct bench_ping *result)
{
  _Atomic uint64_t histogram[BENCH_BUCKETS] = {0};
  int64_t began = clock_nanoseconds (), end = began + duration, now;
  char bytes[ANSWER];

  do {
    int64_t sent = clock_nanoseconds ();

    if (!channel_send (c, payload, result->size) ||
        !channel_receive (c, bytes, sizeof bytes))
      return false;
    now = clock_nanoseconds ();
    if (sent - began >= duration / 10 || now >= end)
      tl_histogram_add (BENCH_SCALE, histogram, (uint64_t)(now - sent));
  } while (now < end);
  result->p50 = tl_histogram_percentile (BENCH_SCALE, histogram, 500);
  result->p99 = tl_histogram_percentile (BENCH_SCALE, histogram, 990);
  return true;
}

/* Many at once; bytes in a second. */
static bool
stream (struct channel *c, const char *payload, uint32_t size, int64_t duration,
        double *rate)
{
  int64_t began = clock_nanoseconds (), now;
  char bytes[ANSWER];
  uint64_t done = 0;

  for (unsigned i = 0; i < MANY; i++)
    if (!channel_send (c, payload, size))
      return false;
  do {
    if (!channel_receive (c, bytes, sizeof bytes) ||
        !channel_send (c, payload, size))
      return false;
    done++;
    now = clock_nanoseconds ();
  } while (now - began < duration);
  /* What was under way until then took a part of the time. */
  for (unsigned i = 0; i < MANY; i++, done++)
    if (!channel_receive (c, bytes, sizeof bytes))
      return false;
  now = clock_nanoseconds ();
  *rate = (double)done * size / ((double)(now - began) / 1e9);
  return true;
}

static bool
measure (const struct sockaddr *address, socklen_t length,
         const struct bench_list *sizes, int64_t duration, const char *payload,
         struct bench_link *link)
{
  int64_t rate_time = duration > RATE_TIME ? duration : RATE_TIME;
  uint32_t large = RATE_SIZE_LEAST;
  bool good = true;

  for (unsigned i = 0; i < sizes->n; i++) {
    link->ping[i].size = sizes->value[i];
    if (sizes->value[i] > large)
      large = sizes->value[i];
  }
  for (unsigned i = 0; i <= sizes->n && good; i++) {
    struct channel c = {0};

    if (i < sizes->n)
      good = ask (address, length, sizes->value[i], link->rdma, &c) &&
             ping (&c, payload, duration, &link->ping[i]);
    else
      good = ask (address, length, large, link->rdma, &c) &&
             stream (&c, payload, large, rate_time, &link->bytes_per_second);
    if (!good && link->rdma)
      channel_explain (&c, link->reason, sizeof link->reason);
    channel_close (&c);
  }
  if (good)
    link->n = sizes->n;
  return good;
}

/* Against a thread of this process. */
static int
measure_loopback (const struct bench_list *sizes, int64_t duration,
                  const char *payload, struct bench_link *link, char *error,
                  size_t error_size)
{
  struct sockaddr_in here = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
  socklen_t length = sizeof here;
  int listener = listen_at ((struct sockaddr *)&here, sizeof here);
  pthread_t thread;
  bool good;

  if (listener == -1 ||
      getsockname (listener, (struct sockaddr *)&here, &length) == -1 ||
      pthread_create (&thread, NULL, serve, &listener) != 0) {
    command_explain (TL_FAILED, error, error_size,
                     "cannot measure the loopback: %m");
    if (listener != -1)
      close (listener);
    return TL_FAILED;
  }
  good = measure ((struct sockaddr *)&here, length, sizes, duration, payload,
                  link);
  if (!good)
    command_explain (TL_FAILED, error, error_size,
                     "cannot measure the loopback: %m");
  shutdown (listener, SHUT_RDWR); /* accept fails */
  pthread_join (thread, NULL);
  close (listener);
  return good ? TL_DONE : TL_FAILED;
}

int
link_measure (const char *address, const struct bench_list *sizes,
              int64_t duration, struct bench_link *link, char *error,
              size_t error_size)
{
  AUTO_FREE char *payload = calloc (1, BENCH_SIZE_MAX);
  struct tl_address peer;
  int status = TL_DONE;

  if (!payload)
    return command_explain (TL_FAILED, error, error_size, "not enough memory");
  if (!address)
    status =
        measure_loopback (sizes, duration, payload, link, error, error_size);
  else if (tl_address_parse_loosely (address, &peer, error, error_size) == -1)
    status = TL_FAILED;
  else if (!measure ((struct sockaddr *)&peer.storage, peer.length, sizes,
                     duration, payload, link) &&
           !link->rdma)
    status = command_explain (
        TL_UNREACHABLE, error, error_size,
        "cannot measure the link to %s: %m; does twinlog bench --answer "
        "run there?",
        address);
  return status;
}

void
link_measure_awake (const char *address, const struct bench_list *sizes,
                    int64_t duration, struct bench_link *link)
{
  AUTO_CLOSE int device = open ("/dev/cpu_dma_latency", O_WRONLY | O_CLOEXEC);
  int32_t latency = 0; /* microseconds, as long as it is open */
  struct bench_link awake = {.rdma = link->rdma};
  char error[256];

  if (device == -1)
    return;
  if (write (device, &latency, sizeof latency) == sizeof latency &&
      link_measure (address, sizes, duration, &awake, error, sizeof error) ==
          TL_DONE)
    for (unsigned i = 0; i < awake.n; i++)
      link->ping[i].awake = awake.ping[i].p50;
}
