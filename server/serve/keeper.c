/* Watches over the floating address.  A machine that has stood still may have
 * been replaced, and its node needs seconds to find out.  NFS clients that
 * reach it meanwhile lose their locks.  So it drops the address when it wakes,
 * and adds it again only if no other machine answers for it.  An address that
 * a network manager has removed returns in the same way.  A short standstill
 * seldom causes a takeover, so the address stays unless a probe is answered.
 */
#include "serve/health.h"
#include "serve/serve.h"
#include "lib/clock.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* Milliseconds. */
#define TURN 1000
#define TICK 250
#define STANDSTILL 4000 /* between two turns */
#define STALL 1500      /* between two ticks: the fastest detection */
#define DOUBT 300000    /* the peer may need this long to add the address */

#define REPEATS 4 /* of an announcement, one each turn */
#define PROBES 3  /* without an answer, one each turn */

struct keeper {
  const struct serve_address *address;
  const char *volume;
  int note, listener;
  unsigned index; /* of the interface, when LISTENER was opened */
  int flags;      /* of the interface; -1: it does not exist */
  bool mute;      /* it is no Ethernet interface, and cannot probe */
  struct health_series losses;
  int64_t doubt_until;
  bool dropped;
  bool taken;       /* another machine has answered since the drop */
  unsigned repeats; /* still to be sent */
  unsigned probes;  /* sent since the last answer */
};

static void
drop (struct keeper *keeper, const char *why)
{
  keeper->probes = 0;
  if (keeper->dropped)
    return;
  serve_address_remove (keeper->address);
  keeper->dropped = true;
  serve_complain (TL_DONE, "%s: dropped %s until no other machine has it", why,
                  keeper->address->text);
}

static bool
is_wanted (const struct keeper *keeper)
{
  struct stat note;

  return fstat (keeper->note, &note) == 0 && note.st_nlink > 0;
}

static bool
has_carrier (const struct keeper *keeper)
{
  return keeper->flags != -1 && keeper->flags & IFF_RUNNING;
}

/* A socket is deaf once its interface was deleted, even if a new interface has
 * the same index.  So each series of probes gets a new socket.
 */
static void
follow_interface (struct keeper *keeper)
{
  unsigned index = if_nametoindex (keeper->address->interface);

  keeper->flags = serve_link_flags (keeper->address);
  if (!has_carrier (keeper) || index != keeper->index) {
    keeper->probes = 0;
    keeper->repeats = REPEATS;
  }
  if (keeper->listener != -1) {
    if (index == keeper->index && !(keeper->dropped && keeper->probes == 0))
      return;
    close (keeper->listener);
  }
  keeper->index = index;
  keeper->listener = serve_listen (keeper->address);
  keeper->mute = keeper->listener == -1 && errno == EOPNOTSUPP;
}

static void
restore (struct keeper *keeper, int64_t now)
{
  const struct serve_address *address = keeper->address;

  if (keeper->probes < PROBES && !keeper->mute) {
    keeper->probes += keeper->listener != -1 && serve_probe (address);
    return;
  }
  keeper->probes = 0;
  keeper->taken = false;
  if (serve_address_add (address) < 0)
    return;
  if (!is_wanted (keeper)) {
    serve_address_remove (address);
    return;
  }
  keeper->dropped = false;
  keeper->doubt_until = now + DOUBT;
  keeper->repeats = 1 + REPEATS;
  serve_complain (TL_DONE, "no other machine has %s: added it again",
                  address->text);
}

static void
publish (const struct keeper *keeper)
{
  struct tl_service_seen is = {TL_SERVICE_DOWN,
                               health_failures (&keeper->losses)};
  const char *fault = "has lost the address";
  char detail[64] = "";

  if (keeper->flags == -1)
    fault = "does not exist";
  else if (!(keeper->flags & IFF_UP))
    fault = "is down";
  else if (!has_carrier (keeper) || keeper->taken) {
    is.state = TL_SERVICE_UNREACHABLE;
    fault = has_carrier (keeper) ? "sees another machine with the address"
                                 : "has no carrier";
  } else if (!keeper->dropped)
    is.state = TL_SERVICE_UP;
  if (is.state != TL_SERVICE_UP)
    snprintf (detail, sizeof detail, "%s %s", keeper->address->interface,
              fault);
  health_write (keeper->volume, SERVICE_ADDRESS, is, detail);
}

static void
turn (struct keeper *keeper, int64_t now)
{
  const struct serve_address *address = keeper->address;

  if (!keeper->dropped && !serve_address_is_here (address)) {
    keeper->dropped = true;
    health_count (&keeper->losses);
    serve_complain (
        TL_DONE, "%s has lost %s; restoring it unless another machine has it",
        address->interface, address->text);
  }
  follow_interface (keeper);
  if (keeper->dropped && has_carrier (keeper))
    restore (keeper, now);
  if (!keeper->dropped && keeper->repeats > 0) {
    keeper->repeats--;
    serve_announce (address);
  }
  publish (keeper);
}

/* A machine that probes may have answered for the address as it woke, so the
 * neighbours need a correction.
 */
static void
hear (struct keeper *keeper, int64_t now)
{
  enum serve_heard heard = serve_hear (keeper->address, keeper->listener);

  if (heard == SERVE_HEARD_CLAIM &&
      (keeper->dropped || now < keeper->doubt_until)) {
    drop (keeper, "another machine has the address");
    keeper->taken = true;
  }
  if (heard == SERVE_HEARD_PROBE && !keeper->dropped) {
    if (keeper->repeats == 0)
      serve_announce (keeper->address);
    keeper->repeats = REPEATS;
  }
}

void
serve_keep (const struct serve_config *config, int note)
{
  const struct sched_param first = {.sched_priority = 1};
  struct keeper keeper = {.address = &config->address,
                          .volume = config->volume,
                          .note = note,
                          .listener = -1};
  int64_t last = clock_since_boot (), now = last;

  /* It must run before the NFS server does, and load is no standstill. */
  sched_setscheduler (0, SCHED_FIFO, &first);
  mlockall (MCL_CURRENT | MCL_ONFAULT);
  follow_interface (&keeper);
  publish (&keeper);
  for (;;) {
    struct pollfd listener = {.fd = keeper.listener, .events = POLLIN};
    int64_t tick = now;
    bool readable =
        poll (&listener, 1, (int)earlier (last + TURN - now, TICK)) == 1;

    now = clock_since_boot ();
    if (!is_wanted (&keeper))
      break;
    if (now - last > STANDSTILL && !keeper.mute)
      drop (&keeper, "this machine has stood still");
    if (now - tick >= STALL && !keeper.dropped) {
      keeper.doubt_until = now + DOUBT;
      serve_probe (keeper.address);
    }
    if (readable)
      hear (&keeper, now);
    if (now - last >= TURN) {
      last = now;
      turn (&keeper, now);
    }
  }
  _exit (0);
}
