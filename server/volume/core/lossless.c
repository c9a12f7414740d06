/* The mark of a checkpoint that lacks no acknowledged write, although it is not
 * clean: rule S13 of twinlog-views(7).
 *
 * A checkpoint has every write from before it.  The mark promises that each
 * later write waits for a later checkpoint.
 */
#include "internal.h"

/* Does a checkpoint get the mark now?  The last one of a clean shutdown needs
 * none.
 */
bool
lossless_wanted (const struct tl_core *c)
{
  return c->config.spool_lag == 0 && c->config.spool_required && !c->stopped;
}

/* May the spool have a mark that differs from the settings in force? */
bool
lossless_outdated (const struct tl_core *c)
{
  return c->spool.last.lossless != lossless_wanted (c) ||
         (c->spool.next.id != 0 &&
          c->spool.next.lossless != lossless_wanted (c));
}

/* The lag in force.  The mark binds until it is durably withdrawn. */
uint64_t
allowed_lag (const struct tl_core *c)
{
  return c->spool.maybe_lossless ? 0 : c->config.spool_lag;
}
