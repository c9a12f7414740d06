/* A batch sends the commands for a multipath device to its paths.  multipathd
 * must know the key: it registers a path that returns or is new before it lets
 * the device use the path, if the disk still has the key (check_path and
 * ev_add_path in its main.c).
 */
#include "machine/disks/exchange.h"

#include "machine/disks/answers.h"
#include "lib/cleanup.h"
#include "lib/run.h"

#include <fcntl.h>
#include <inttypes.h>
#include <linux/dm-ioctl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define SOCKET "\0/org/kernel/linux/storage/multipathd"
#define TEXT 128 /* bytes of a request or reply */

#define KEY_FILE                                                               \
  "it needs a running multipathd, \"reservation_key file\" in the defaults "   \
  "of /etc/multipath.conf, and no key of its own there"

/* ---- multipathd's socket ---- */

static int
dial (void)
{
  /* Seconds for a reply; a dead path may hold multipathd. */
  constexpr int patience = 1;
  struct sockaddr_un address = {AF_UNIX, SOCKET};
  socklen_t size = offsetof (struct sockaddr_un, sun_path) + sizeof SOCKET - 1;
  struct timeval limit = {patience, 0};
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

  if (fd >= 0 &&
      (setsockopt (fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0 ||
       setsockopt (fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
       connect (fd, (struct sockaddr *)&address, size) != 0)) {
    close (fd);
    return -1;
  }
  return fd;
}

/* As in libmpathcmd, a text follows its length, which includes the null byte.
 * False if the connection is of no more use.
 */
static bool
request (int fd, const char *verb, struct block map, const char *rest)
{
  struct {
    size_t length;
    char text[TEXT];
  } packet;
  size_t size;

  snprintf (packet.text, TEXT, "%s map %s%s", verb, map.name, rest);
  packet.length = strlen (packet.text) + 1;
  size = sizeof packet.length + packet.length;
  if (send (fd, &packet, size, MSG_NOSIGNAL) != (ssize_t)size ||
      recv (fd, &size, sizeof size, MSG_WAITALL) != sizeof size)
    return false;
  return size <= TEXT &&
         recv (fd, packet.text, size, MSG_WAITALL) == (ssize_t)size;
}

/* Without setprstatus, multipathd passes over a path that returns. */
static bool
tell (int fd, const struct exchange *exchange)
{
  struct block map;
  char key[32];

  if (!block_find (exchange->disk, &map))
    return true;
  snprintf (key, sizeof key, " key 0x%" PRIx64 "%s", exchange->keys.own,
            exchange->no_aptpl ? "" : ":aptpl");
  return request (fd, "setprkey", map, key) &&
         request (fd, "setprstatus", map, "");
}

/* The fence holds without multipathd, so a failure changes no result.  The
 * probe reports it, and reservation_tend tries again.
 */
void
multipath_tell (struct exchange *const *exchanges, unsigned n)
{
  AUTO_CLOSE int fd = n > 0 ? dial () : -1;

  if (fd < 0)
    return;
  for (unsigned i = 0; i < n; i++)
    if (exchanges[i]->outcome == OUTCOME_GOOD && !tell (fd, exchanges[i]))
      break;
}

/* ---- The kernel ---- */

/* dm-multipath tries no other path after a reservation conflict.  "multipathd
 * fail path" would turn the path's checker off.
 */
void
multipath_fail_paths (const struct exchange *exchange)
{
  struct stat map;
  AUTO_CLOSE int fd = -1;

  if (exchange->left_out.n == 0 || stat (exchange->disk, &map) != 0 ||
      (fd = open ("/dev/mapper/control", O_RDWR | O_CLOEXEC)) < 0)
    return;
  for (unsigned i = 0; i < exchange->left_out.n; i++) {
    struct {
      struct dm_ioctl head;
      uint64_t sector; /* this and TEXT are a struct dm_target_msg */
      char text[TEXT];
    } call = {.head = {.version = {DM_VERSION_MAJOR},
                       .data_size = sizeof call,
                       .data_start = sizeof call.head,
                       .dev = map.st_rdev}};
    char number[32];

    block_text (exchange->left_out.at[i], "dev", number, sizeof number);
    snprintf (call.text, TEXT, "fail_path %s", number);
    ioctl (fd, DM_TARGET_MSG, &call);
  }
}

/* ---- The probe ---- */

/* Also for a map whose paths do not answer. */
void
multipath_check_key_file (struct exchange *const *exchanges, unsigned n)
{
  struct run run = {.argv = WORDS ("multipathd", "show", "config"),
                    .stderr_apart = true};

  if (n == 0)
    return;
  run.limit = exchanges[0]->limit;
  run_one (&run);
  for (unsigned i = 0; i < n; i++) {
    struct exchange *exchange = exchanges[i];
    char uuid[160] = "";
    struct block block;

    if (exchange->outcome == OUTCOME_ILLEGAL)
      continue;
    if (block_find (exchange->disk, &block))
      block_text (block, "dm/uuid", uuid, sizeof uuid);
    if (run.status != 0 ||
        !answer_mpath_key_file (run.output, uuid + strlen ("mpath-")))
      exchange_unfit (exchange, KEY_FILE);
  }
  run_clear (&run);
}
