/* Watches over a floating address.  A machine that has stood still may have
 * been replaced, and its node needs seconds to find out.  NFS clients that
 * reach it meanwhile lose their locks.  So it drops the address when it wakes,
 * and adds it again only if no other machine answers for it.  An address that
 * a network manager has removed returns in the same way.  A short standstill
 * seldom causes a takeover, so the address stays unless a probe is answered.
 */
#include "serve/keeper.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#define DOUBT 300000 /* ms; the peer may need this long to add the address */
#define REPEATS 4    /* of an announcement, one each turn */
#define PROBES 3     /* without an answer, one each turn */

static void
drop (struct keeper *keeper, const char *why)
{
  keeper->probes = 0;
  if (keeper->dropped)
    return;
  serve_address_remove (&keeper->address);
  keeper->dropped = true;
  tl_log (TL_INFO, "%s: dropped %s until no other machine has it", why,
          keeper->address.text);
}

bool
keeper_is_wanted (int note)
{
  struct stat is;

  return fstat (note, &is) == 0 && is.st_nlink > 0;
}

/* A socket is deaf once its interface was deleted, even if a new interface has
 * the same index.  So each series of probes gets a new socket.
 */
static void
follow_interface (struct keeper *keeper)
{
  unsigned index = if_nametoindex (keeper->address.interface);

  keeper->flags = serve_link_flags (&keeper->address);
  keeper->carrier = keeper->flags != -1 && keeper->flags & IFF_RUNNING &&
                    serve_carrier (keeper->address.interface) != TL_NO;
  if (!keeper->carrier || index != keeper->index) {
    keeper->probes = 0;
    keeper->repeats = REPEATS;
  }
  if (keeper->listener != -1) {
    if (index == keeper->index &&
        !(keeper->dropped && keeper->probes == 0 && keeper->carrier))
      return;
    close (keeper->listener);
  }
  keeper->index = index;
  keeper->listener = serve_listen (&keeper->address);
  keeper->mute = keeper->listener == -1 && errno == EOPNOTSUPP;
}

static void
restore (struct keeper *keeper, int note, int64_t now)
{
  const struct serve_address *address = &keeper->address;

  if (keeper->probes < PROBES && !keeper->mute) {
    keeper->probes += keeper->listener != -1 && serve_probe (address);
    return;
  }
  keeper->probes = 0;
  keeper->taken = false;
  if (serve_address_add (address) < 0)
    return;
  if (!keeper_is_wanted (note)) {
    serve_address_remove (address);
    return;
  }
  keeper->dropped = false;
  keeper->doubt_until = now + DOUBT;
  keeper->repeats = 1 + REPEATS;
  tl_log (TL_INFO, "no other machine has %s: added it%s", address->text,
          keeper->held ? " again" : "");
  keeper->held = true;
}

enum tl_service_state
keeper_state (const struct keeper *keeper, const char **fault)
{
  if (keeper->foreign)
    *fault = "cannot get this machine's own address";
  else if (keeper->flags == -1)
    *fault = "does not exist";
  else if (!(keeper->flags & IFF_UP))
    *fault = "is down";
  else if (!keeper->carrier || keeper->taken) {
    *fault = keeper->carrier ? "sees another machine with the address"
                             : "has no carrier";
    return TL_SERVICE_UNREACHABLE;
  } else if (keeper->dropped)
    *fault = keeper->held ? "has lost the address" : "lacks the address";
  else
    *fault = NULL;
  return *fault ? TL_SERVICE_DOWN : TL_SERVICE_UP;
}

void
keeper_turn (struct keeper *keeper, int note, int64_t now)
{
  const struct serve_address *address = &keeper->address;

  if (keeper->foreign)
    return;
  if (!keeper->dropped && !serve_address_is_here (address)) {
    keeper->dropped = true;
    health_count (&keeper->losses);
    serve_complain (
        TL_DONE, "%s has lost %s; restoring it unless another machine has it",
        address->interface, address->text);
  }
  follow_interface (keeper);
  if (keeper->dropped && keeper->carrier)
    restore (keeper, note, now);
  if (!keeper->dropped && keeper->repeats > 0) {
    keeper->repeats--;
    serve_announce (address);
  }
  if (keeper->newcomer > 0)
    keeper->newcomer =
        keeper->dropped && !keeper->taken ? keeper->newcomer - 1 : 0;
}

/* A machine that probes may have answered for the address as it woke, so the
 * neighbours need a correction.
 */
void
keeper_hear (struct keeper *keeper, int64_t now)
{
  enum serve_heard heard = serve_hear (&keeper->address, keeper->listener);

  if (heard == SERVE_HEARD_CLAIM &&
      (keeper->dropped || now < keeper->doubt_until)) {
    drop (keeper, "another machine has the address");
    keeper->taken = true;
  }
  if (heard == SERVE_HEARD_PROBE && !keeper->dropped) {
    if (keeper->repeats == 0)
      serve_announce (&keeper->address);
    keeper->repeats = REPEATS;
  }
}

void
keeper_stood_still (struct keeper *keeper)
{
  if (!keeper->mute)
    drop (keeper, "this machine was frozen");
}

void
keeper_stalled (struct keeper *keeper, int64_t now)
{
  if (keeper->dropped)
    return;
  keeper->doubt_until = now + DOUBT;
  serve_probe (&keeper->address);
}

void
keeper_begin (struct keeper *keeper, const struct serve_address *address,
              bool foreign)
{
  bool held = !foreign && serve_address_is_here (address);

  *keeper = (struct keeper){.address = *address,
                            .listener = -1,
                            .foreign = foreign,
                            .held = held,
                            .dropped = !held};
  if (!foreign)
    follow_interface (keeper);
}

bool
keeper_end (struct keeper *keeper)
{
  if (!keeper->foreign && serve_address_remove (&keeper->address) < 0 &&
      serve_address_is_here (&keeper->address))
    return false;
  if (keeper->listener != -1)
    close (keeper->listener);
  return true;
}
