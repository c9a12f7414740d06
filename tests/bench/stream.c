/* Writes like a busy log: consecutive blocks, not aligned to their size.
 *
 *   bench-stream SOCKET|relay|bare HOW BYTES DEPTH SECONDS PEER-CPU
 *
 * The target is an NBD server, or a bare mirror: this process copies each write
 * into its memory and sends it over TCP to a child on PEER-CPU, which
 * acknowledges it and copies it into its own.  The relay is the fastest such
 * mirror in another process: it takes NBD requests, reads them into its memory
 * and sends them from there, with no rule and no checksum.  HOW the data enters
 * the socket:
 *
 *   whole   copied at once
 *   pieces  copied page by page, as by the kernel's NBD driver
 *   pages   by reference, so that only the receiver copies
 *
 * Prints the writes, their seconds, and the CPU seconds of this process, of the
 * secondary and of a relay.  These mirrors never sleep, and their polling is
 * not counted.  Their TCP has the congestion control that a node would have.
 */
#include "stream.h"

#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <libnbd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SOURCE (4u << 20) /* bytes of data that the writes repeat */
#define NBD_REQUEST_MAGIC 0x25609513
#define NBD_CMD_WRITE 1

static unsigned char *source;
static struct nbd_handle *nbd;

/* In one system call, since the driver needs none. */
static void
send_pieces (void *data, size_t length)
{
  static struct mmsghdr messages[BYTES_MOST / PAGE];
  static struct iovec pieces[BYTES_MOST / PAGE];
  unsigned n = (unsigned)(length / PAGE);

  for (size_t i = 0; i < n; i++) {
    pieces[i] = (struct iovec){(char *)data + i * PAGE, PAGE};
    messages[i].msg_hdr =
        (struct msghdr){.msg_iov = &pieces[i], .msg_iovlen = 1};
  }
  if (sendmmsg (target, messages, n, MSG_NOSIGNAL) != (int)n)
    err (1, "sendmmsg");
}

static void
open_nbd (const char *path)
{
  nbd = nbd_create ();
  if (!nbd || nbd_set_request_structured_replies (nbd, false) == -1 ||
      nbd_connect_unix (nbd, path) == -1)
    errx (1, "%s", nbd_get_error ());
  size = (size_t)nbd_get_size (nbd);
  if (size < 2 * bytes)
    errx (1, "%s: the export is too small", path);
  target = nbd_aio_get_fd (nbd);
  fcntl (target, F_SETFL, 0);
  enlarge_buffer ();
}

/* ---- The load ---- */

typedef void sender (void *data, size_t length);

static void
begin_write (sender *send_data, size_t number)
{
  size_t offset = place (number);
  unsigned char *data = source + offset % (SOURCE - BYTES_MOST);
  struct request request = {htonl (NBD_REQUEST_MAGIC), htonl (NBD_CMD_WRITE),
                            number, htobe64 (offset), htonl ((uint32_t)bytes)};

  if (!store)
    send_whole (&request, sizeof request);
  send_data (data, bytes);
  if (store)
    memcpy (store + offset, data, bytes);
}

static size_t
await_writes (void)
{
  struct reply replies[DEPTH_MOST];
  size_t n = receive (replies, sizeof *replies, DEPTH_MOST);

  if (n == 0)
    errx (1, "the target closed the connection");
  for (size_t i = 0; i < n; i++)
    if (replies[i].error)
      errx (1, "a write failed with NBD error %u", ntohl (replies[i].error));
  return n;
}

static void
measure (sender *send_data, size_t depth, double duration)
{
  double begin = seconds (CLOCK_MONOTONIC), spent = -worked (), took = 0;
  size_t begun = 0, ended = 0;

  do {
    while (begun - ended < depth && took <= duration)
      begin_write (send_data, begun++);
    ended += await_writes ();
    took = seconds (CLOCK_MONOTONIC) - begin;
  } while (ended < begun || took <= duration);
  spent += worked ();
  printf ("%zu %f %f", ended, took, spent);
  if (nbd)
    puts (" 0");
  else if (store)
    printf (" %f\n", close_bare ());
  else
    close_relay ();
}

int
main (int argc, char **argv)
{
  sender *send_data = send_whole;
  double duration;
  size_t depth;

  if (argc != 7)
    errx (2, "usage: bench-stream TARGET HOW BYTES DEPTH SECONDS PEER-CPU");
  if (strcmp (argv[2], "pieces") == 0)
    send_data = send_pieces;
  else if (strcmp (argv[2], "pages") == 0)
    send_data = send_pages;
  else if (strcmp (argv[2], "whole") != 0)
    errx (2, "HOW is whole, pieces or pages");
  bytes = strtoul (argv[3], NULL, 10);
  depth = strtoul (argv[4], NULL, 10);
  duration = strtod (argv[5], NULL);
  if (!bytes || bytes % PAGE || bytes > BYTES_MOST || !depth ||
      depth > DEPTH_MOST || !(duration > 0))
    errx (2, "a number is out of range");
  open_pipe ();
  source = allocate (SOURCE);
  arc4random_buf (source, SOURCE);
  if (strcmp (argv[1], "bare") == 0)
    open_bare ((unsigned)strtoul (argv[6], NULL, 10));
  else if (strcmp (argv[1], "relay") == 0)
    open_relay ((unsigned)strtoul (argv[6], NULL, 10));
  else
    open_nbd (argv[1]);
  measure (send_data, depth, duration);
  return 0;
}
