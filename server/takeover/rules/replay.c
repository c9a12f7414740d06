#include "replay.h"

/* The reset needs a logged write, and a first mount.  The write would keep a
 * receive from being resumed.
 */
bool
tl_replay_can_reset (const struct tl_dataset *d)
{
  return !d->zvol && !d->mounted && !d->locked && !d->readonly &&
         !d->unlogged && !d->receiving;
}

bool
tl_replay_may_be_stale (const struct tl_dataset *d)
{
  return (d->locked || d->hidden) && !d->readonly;
}

/* ZFS replays a zvol when it creates the device.  An export keeps a log only if
 * the machine before has not replayed it, as for lack of a key.
 */
enum tl_replay
tl_replay_next (const struct tl_dataset *d)
{
  if (d->stale)
    return tl_replay_can_reset (d) ? TL_REPLAY_RESET : TL_REPLAY_STALE;
  if (d->replayed || d->mounted || d->receiving)
    return TL_REPLAY_DONE;
  if (d->locked || d->hidden)
    return TL_REPLAY_BLOCKED;
  return d->zvol || (d->exported && !d->encrypted) ? TL_REPLAY_DONE
                                                   : TL_REPLAY_MOUNT;
}
