/* Watches over the floating address.  A machine that has stood still may have
 * been replaced, and its node needs seconds to find out.  NFS clients that
 * reach it meanwhile lose their locks.  So it drops the address when it wakes,
 * and adds it again only if no other machine answers for it.
 */
#include "serve/serve.h"
#include "lib/clock.h"

#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <unistd.h>

/* Milliseconds. */
#define TURN 1000
#define STANDSTILL 4000 /* between two turns */
#define DOUBT 300000    /* the peer may need this long to add the address */

#define REPEATS 4 /* of an announcement, one each turn */
#define PROBES 3  /* without an answer, one each turn */

struct keeper {
  const struct serve_address *address;
  int64_t doubt_until;
  bool dropped;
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

static void
turn (struct keeper *keeper)
{
  const struct serve_address *address = keeper->address;

  if (keeper->dropped && keeper->probes < PROBES)
    keeper->probes += serve_probe (address);
  else if (keeper->dropped && serve_address_add (address) >= 0) {
    keeper->dropped = false;
    keeper->repeats = 1 + REPEATS;
    serve_complain (TL_DONE, "no other machine has %s: added it again",
                    address->text);
  }
  if (!keeper->dropped && keeper->repeats > 0) {
    keeper->repeats--;
    serve_announce (address);
  }
}

/* A machine that probes may have answered for the address as it woke, so the
 * neighbours need a correction.
 */
static void
hear (struct keeper *keeper, int listener, int64_t now)
{
  enum serve_heard heard = serve_hear (keeper->address, listener);

  if (heard == SERVE_HEARD_CLAIM &&
      (keeper->dropped || now < keeper->doubt_until))
    drop (keeper, "another machine has the address");
  if (heard == SERVE_HEARD_PROBE && !keeper->dropped) {
    if (keeper->repeats == 0)
      serve_announce (keeper->address);
    keeper->repeats = REPEATS;
  }
}

void
serve_keep (const struct serve_address *address, const char *note)
{
  const struct sched_param first = {.sched_priority = 1};
  struct pollfd listener = {.fd = serve_listen (address), .events = POLLIN};
  struct keeper keeper = {.address = address, .repeats = REPEATS};
  int64_t last = clock_since_boot (), now = last;

  /* It must run before the NFS server does, and load is no standstill. */
  sched_setscheduler (0, SCHED_FIFO, &first);
  mlockall (MCL_CURRENT | MCL_ONFAULT);
  while (listener.fd != -1) {
    bool readable = poll (&listener, 1, (int)(last + TURN - now)) == 1;

    now = clock_since_boot ();
    if (access (note, F_OK) == -1)
      break;
    if (now - last > STANDSTILL) {
      keeper.doubt_until = now + DOUBT;
      drop (&keeper, "this machine has stood still");
    }
    if (readable)
      hear (&keeper, listener.fd, now);
    if (now - last >= TURN) {
      last = now;
      turn (&keeper);
    }
  }
  _exit (0);
}
