/* Calls the NULL procedure of the kernel's NFS server (RFC 5531), which needs a
 * free thread and no export.  A library would wait for the answer, and could
 * not tell whether the call has arrived.
 */
#include "machine/here.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define NFS_PROGRAM 100003
#define LAST_FRAGMENT 0x80000000u
#define PROG_MISMATCH 2

/* The words of a reply, after its record mark. */
enum { ACCEPT_STATUS = 6, HIGHEST_VERSION = 8, REPLY_WORDS };

static int connection = -1;
static uint32_t version = 4;

static uint64_t
threads_time (void)
{
  return kernel_threads_time (WORDS ("nfsd"));
}

static void
hang_up (void)
{
  if (connection != -1)
    close (connection);
  connection = -1;
}

static void
call (void)
{
  static uint32_t xid;
  const uint32_t words[11] = {
      htonl (LAST_FRAGMENT | 40), htonl (++xid),  0, htonl (2),
      htonl (NFS_PROGRAM),        htonl (version)};

  if (send (connection, words, sizeof words, MSG_NOSIGNAL) != sizeof words)
    hang_up ();
}

/* A request that has waited for rpc.mountd can inherit from its thread's last
 * call whether its port is privileged: svc_deferred_recv of Linux.  So after a
 * call from any other port, an NFS client gets EPERM.  A service can still
 * listen on this port if both set SO_REUSEADDR.
 */
static bool
bind_privileged (void)
{
  struct sockaddr_in local = {.sin_family = AF_INET,
                              .sin_addr = {htonl (INADDR_LOOPBACK)}};

  return setsockopt (connection, SOL_SOCKET, SO_REUSEADDR, &(int){1},
                     sizeof (int)) == 0 &&
         bindresvport (connection, &local) == 0;
}

/* The kernel accepts a connection even if no thread is free. */
static void
dial (unsigned port)
{
  const struct sockaddr_in server = {.sin_family = AF_INET,
                                     .sin_port = htons (port),
                                     .sin_addr = {htonl (INADDR_LOOPBACK)}};

  connection = socket (AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (connection == -1 || !bind_privileged ()) {
    hang_up ();
    return;
  }
  if (connect (connection, (const struct sockaddr *)&server, sizeof server) ==
      -1)
    poll (&(struct pollfd){connection, POLLOUT, 0}, 1, 20);
  call ();
}

/* A call that a firewall drops says nothing about the server. */
static struct tl_nfs_seen
unanswered (void)
{
  uint64_t runs = threads_time ();
  int unacknowledged = 1;

  ioctl (connection, SIOCOUTQ, &unacknowledged);
  return (struct tl_nfs_seen){
      .answers = runs > 0 && unacknowledged == 0 ? TL_NO : TL_UNKNOWN,
      .runs = runs};
}

struct tl_nfs_seen
machine_call_nfs (unsigned port)
{
  uint32_t reply[REPLY_WORDS] = {0};
  ssize_t n =
      port && connection != -1 ? read (connection, reply, sizeof reply) : 0;

  if (n == -1 && errno == EAGAIN)
    return unanswered ();
  if (n <= 0) {
    hang_up ();
    if (port && threads_time () > 0)
      dial (port);
    return (struct tl_nfs_seen){.answers = TL_UNKNOWN};
  }
  /* The kernel logs each call of a version that it does not serve. */
  if (ntohl (reply[ACCEPT_STATUS]) == PROG_MISMATCH)
    version = ntohl (reply[HIGHEST_VERSION]);
  call ();
  return (struct tl_nfs_seen){.answers = TL_YES};
}
