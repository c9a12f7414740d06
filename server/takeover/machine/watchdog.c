/* A watchdog device, or Proxmox's multiplexer.  Any byte feeds either, and a
 * "V" before the close disarms it.
 */
#include "machine/here.h"
#include "query/volume.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define MUX "/run/watchdog-mux.sock"
#define NOTE "/run/twinlog.watchdog%d" /* twinlog may have armed the device */
#define TIMEOUT_LEAST 15 /* seconds: a node may take 5 to answer */

/* The multiplexer feeds its device only after a second without any message.  So
 * only one sentinel connects, and it writes seldom.
 */
#define MUX_LOCK "/run/twinlog.watchdog-mux"
#define MUX_EVERY 10000 /* milliseconds */

static struct {
  volatile int fd;
  int mux_lock, device;
  int64_t limit, feed_at;
  char note[PATH_MAX];
} armed = {.fd = -1, .mux_lock = -1};

static bool
exists (const char *path)
{
  return access (host_path ("%s", path), F_OK) == 0;
}

/* These would fail to start if the device were busy.  The answer needs a disk,
 * so it is kept.
 */
static bool
has_rival (void)
{
  static enum tl_fact rival;

  if (rival == TL_UNKNOWN)
    rival =
        tl_fact_of (exists ("/usr/sbin/sbd") || exists ("/usr/sbin/watchdog") ||
                    exists ("/usr/sbin/watchdog-mux"));
  return rival == TL_YES;
}

static bool
shows (int number, const char *file, const char *value)
{
  char line[32];

  host_line (host_path ("/sys/class/watchdog/watchdog%d/%s", number, file),
             line, sizeof line);
  return is (line, value);
}

void
watchdog_close (void)
{
  if (armed.mux_lock != -1)
    close (armed.mux_lock);
  armed.mux_lock = -1;
  armed.feed_at = 0;
  if (armed.fd == -1)
    return;
  if (write (armed.fd, "V", 1) == 1)
    unlink (armed.note);
  close (armed.fd);
  armed.fd = -1;
}

static enum watchdog_state
connect_mux (void)
{
  char why[TL_WHY];

  armed.note[0] = '\0';
  armed.mux_lock = open (host_path (MUX_LOCK),
                         O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (flock (armed.mux_lock, LOCK_EX | LOCK_NB) == -1)
    return WATCHDOG_FOREIGN;
  armed.fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  return armed.fd != -1 && volume_connect (armed.fd, host_path (MUX), why) == 0
             ? WATCHDOG_ARMED
             : WATCHDOG_UNUSABLE;
}

/* A device may refuse the timeout, and then keeps its own. */
static enum watchdog_state
open_device (int number, int64_t limit)
{
  int seconds = (int)(limit / 1000), note;

  armed.fd = open (host_path ("/dev/watchdog%d", number), O_WRONLY | O_CLOEXEC);
  if (armed.fd == -1)
    return errno == EBUSY ? WATCHDOG_FOREIGN : WATCHDOG_UNUSABLE;
  if (limit == 0)
    return WATCHDOG_DISARMED;
  note = open (armed.note, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (note == -1)
    return WATCHDOG_UNUSABLE;
  close (note);
  ioctl (armed.fd, WDIOC_SETTIMEOUT, &seconds);
  ioctl (armed.fd, WDIOC_GETTIMEOUT, &seconds);
  return seconds < TIMEOUT_LEAST ? WATCHDOG_UNUSABLE : WATCHDOG_ARMED;
}

/* systemd closes its active device while it executes itself again.  A device
 * with nowayout could not be disarmed for the only copy.
 */
static enum watchdog_state
take (int device, int64_t limit)
{
  bool rival = has_rival (), chooses = device == WATCHDOG_AUTO;
  int number = chooses ? 0 : device;

  if (device == WATCHDOG_OFF)
    return WATCHDOG_NONE;
  if (chooses && exists (MUX))
    return limit ? connect_mux () : WATCHDOG_DISARMED;
  if (shows (number, "state", ""))
    return chooses ? WATCHDOG_NONE : WATCHDOG_UNUSABLE;
  snprintf (armed.note, sizeof armed.note, "%s", host_path (NOTE, number));
  if (access (armed.note, F_OK) == 0)
    return open_device (number, limit);
  if ((chooses && rival) || !shows (number, "state", "inactive"))
    return WATCHDOG_FOREIGN;
  if (!shows (number, "nowayout", "0"))
    return WATCHDOG_UNUSABLE;
  return limit ? open_device (number, limit) : WATCHDOG_DISARMED;
}

enum watchdog_state
machine_watchdog (int device, int64_t limit)
{
  enum watchdog_state state = WATCHDOG_ARMED;

  if (device != armed.device || limit != armed.limit)
    watchdog_close ();
  armed.device = device;
  armed.limit = limit;
  if (armed.fd == -1)
    state = take (device, limit);
  if (state == WATCHDOG_ARMED && machine_now () >= armed.feed_at) {
    armed.feed_at = armed.mux_lock == -1 ? 0 : machine_now () + MUX_EVERY;
    state = write (armed.fd, "", 1) == 1 ? state : WATCHDOG_UNUSABLE;
  }
  if (state != WATCHDOG_ARMED)
    watchdog_close ();
  return state;
}
