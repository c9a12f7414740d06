#include "mounts.h"

/* A wrong note must not cost clients a dataset.  So a mount counts at once, and
 * a missing mount only if nothing but the administrator's will explains it.
 */
enum tl_mount_note
tl_mount_note (const struct tl_mount *d, const struct tl_mounting *pool)
{
  bool intended = pool->complete && pool->settled && pool->any && !d->owed;

  if (pool->peer_ignores)
    return TL_MOUNT_UNNOTED;
  if (d->automatic && !d->mounted && !d->covers)
    return intended ? TL_MOUNT_NO : d->note;
  if (!d->manual || d->covers || pool->site_mounts)
    return TL_MOUNT_UNNOTED;
  if (d->in_place)
    return d->readonly ? TL_MOUNT_READONLY : TL_MOUNT_YES;
  return intended ? TL_MOUNT_UNNOTED : d->note;
}
