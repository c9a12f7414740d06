#include "options.h"

#include "filters.h"

#include "config/table.h"

#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <sys/socket.h>

#define FIRST_ACTIVATED 3 /* SD_LISTEN_FDS_START */

enum { HARMLESS = CHAR_MAX + 1, FILTER, VSOCK };

/* The options of nbdkit 1.42, except for those that only print and exit.
 * Harmless ones concern the process, or the handshake on nbdkit's socket.  That
 * includes TLS: the built-in server admits only root and the node's user.
 */
static const char short_options[] = "46D:e:fg:i:nop:P:rst:u:U:v";
static const struct option long_options[] = {
    {"filter", required_argument, NULL, FILTER},
    {"ip-addr", required_argument, NULL, 'i'},
    {"ipaddr", required_argument, NULL, 'i'},
    {"port", required_argument, NULL, 'p'},
    {"read-only", no_argument, NULL, 'r'},
    {"readonly", no_argument, NULL, 'r'},
    {"single", no_argument, NULL, 's'},
    {"stdin", no_argument, NULL, 's'},
    {"unix", required_argument, NULL, 'U'},
    {"vsock", no_argument, NULL, VSOCK},

    {"debug", required_argument, NULL, HARMLESS},
    {"exit-with-parent", no_argument, NULL, HARMLESS},
    {"export-name", required_argument, NULL, HARMLESS},
    {"exportname", required_argument, NULL, HARMLESS},
    {"foreground", no_argument, NULL, HARMLESS},
    {"group", required_argument, NULL, HARMLESS},
    {"ipv4-only", no_argument, NULL, HARMLESS},
    {"ipv6-only", no_argument, NULL, HARMLESS},
    {"keep-alive", no_argument, NULL, HARMLESS},
    {"keepalive", no_argument, NULL, HARMLESS},
    {"log", required_argument, NULL, HARMLESS},
    {"mask-handshake", required_argument, NULL, HARMLESS},
    {"new-style", no_argument, NULL, HARMLESS},
    {"newstyle", no_argument, NULL, HARMLESS},
    {"no-fork", no_argument, NULL, HARMLESS},
    {"no-mc", no_argument, NULL, HARMLESS},
    {"no-meta-contexts", no_argument, NULL, HARMLESS},
    {"no-sr", no_argument, NULL, HARMLESS},
    {"no-structured-replies", no_argument, NULL, HARMLESS},
    {"old-style", no_argument, NULL, HARMLESS},
    {"oldstyle", no_argument, NULL, HARMLESS},
    {"pid-file", required_argument, NULL, HARMLESS},
    {"pidfile", required_argument, NULL, HARMLESS},
    {"print-uri", no_argument, NULL, HARMLESS},
    {"print-url", no_argument, NULL, HARMLESS},
    {"run", required_argument, NULL, HARMLESS},
    {"selinux-label", required_argument, NULL, HARMLESS},
    {"show-uri", no_argument, NULL, HARMLESS},
    {"show-url", no_argument, NULL, HARMLESS},
    {"swap", no_argument, NULL, HARMLESS},
    {"threads", required_argument, NULL, HARMLESS},
    {"time-out", required_argument, NULL, HARMLESS},
    {"timeout", required_argument, NULL, HARMLESS},
    {"tls", required_argument, NULL, HARMLESS},
    {"tls-certificates", required_argument, NULL, HARMLESS},
    {"tls-psk", required_argument, NULL, HARMLESS},
    {"tls-verify-peer", no_argument, NULL, HARMLESS},
    {"user", required_argument, NULL, HARMLESS},
    {"verbose", no_argument, NULL, HARMLESS},
    {0},
};

struct tl_nbdkit_options tl_nbdkit;

static int count;
static char **words;

/* nbdkit has removed LISTEN_FDS from the environment.  But it has set
 * FD_CLOEXEC on the unit's sockets, which no other inherited descriptor has.
 */
static bool
is_activated (void)
{
  int listens = 0;
  socklen_t size = sizeof listens;

  getsockopt (FIRST_ACTIVATED, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
  return listens && fcntl (FIRST_ACTIVATED, F_GETFD) == FD_CLOEXEC;
}

/* nbdkit tells a plugin none of its options, but glibc passes the arguments of
 * main to a constructor.  No filter has opened a socket yet.
 */
__attribute__ ((constructor)) static void
at_load (int argc, char **argv)
{
  count = argc;
  words = argv;
  tl_nbdkit.default_port = !is_activated ();
}

static int
take (int option, bool built_in, char *error, size_t error_size)
{
  switch (option) {
  case FILTER:
    return tl_filter_check (optarg, built_in, error, error_size);
  case 'r':
    return built_in ? tl_refuse (error, error_size,
                                 "--readonly (-r) would leave the built-in NBD "
                                 "server writable; remove it, or give nbd=off")
                    : 0;
  case '?':
    return tl_refuse (error, error_size,
                      "%s: twinlog does not know whether this option of nbdkit "
                      "is safe; remove it, or upgrade twinlog",
                      words[optind - 1]);
  case 'U':
    tl_nbdkit.unix_path = optarg;
    break;
  case 's':
    tl_nbdkit.single = true;
    break;
  case 'i':
  case 'p':
  case VSOCK:
    break;
  default:
    return 0;
  }
  tl_nbdkit.default_port = false;
  return 0;
}

int
tl_options_check (bool built_in, char *error, size_t error_size)
{
  int option;

  /* nbdkit has consumed all its arguments, so getopt's state is free. */
  optind = 0;
  opterr = 0;
  while ((option = getopt_long (count, words, short_options, long_options,
                                NULL)) != -1)
    if (take (option, built_in, error, error_size) == -1)
      return -1;
  return 0;
}
