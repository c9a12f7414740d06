#include "undo.h"

/* A record is void while the pair could have carried on.  The server's units
 * stop only after the removal of the log.
 */
static bool
resumes_as_server (const struct tl_undo_facts *f)
{
  if (f->recorded != TL_UNDO_SERVER || f->logged == TL_YES)
    return false;
  if (f->imported == TL_YES)
    return f->logged == TL_NO;
  return f->elsewhere == TL_NO && (f->logged == TL_NO || f->stopped);
}

static bool
is_in_pair (const struct tl_undo_facts *f)
{
  return f->created == TL_YES &&
         !(f->recorded == TL_UNDO_STANDBY && f->stopped);
}

static bool
may_hold_log (const struct tl_undo_facts *f)
{
  return is_in_pair (f) && f->logged != TL_NO && !f->empty;
}

enum tl_undo_part
tl_undo_part (const struct tl_undo_facts *f)
{
  if (resumes_as_server (f))
    return TL_UNDO_SERVER;
  if (f->imported != TL_YES)
    return TL_UNDO_STANDBY;
  return f->logged == TL_NO && f->reserved == TL_NO &&
                 (f->pending || f->created == TL_NO)
             ? TL_UNDO_UNSERVED
             : TL_UNDO_SERVER;
}

/* Each refusal is TL_UNDO_DONE if there is none. */
static enum tl_undo_step
refusal_of_standby (const struct tl_undo_facts *f)
{
  if (may_hold_log (f) && !(f->connected && f->peer_primary))
    return TL_UNDO_MAY_HOLD_LOG;
  if (is_in_pair (f) && f->elsewhere != TL_YES && !f->peer_primary)
    return TL_UNDO_NO_SERVER;
  return f->created == TL_YES && f->importer ? TL_UNDO_IMPORTER : TL_UNDO_DONE;
}

static enum tl_undo_step
refusal_of_server (const struct tl_undo_facts *f)
{
  if ((f->logged == TL_UNKNOWN && !resumes_as_server (f)) ||
      f->reserved == TL_UNKNOWN)
    return TL_UNDO_UNKNOWN;
  if (f->no_arbiter) /* which may be why the node does not serve */
    return TL_UNDO_NO_ARBITER;
  if (f->logged == TL_YES && !f->primary)
    return TL_UNDO_NOT_PRIMARY;
  if (f->connected)
    return TL_UNDO_STANDBY_FIRST;
  if (f->foreign)
    return TL_UNDO_FOREIGN;
  return f->peer_left || f->fenced || resumes_as_server (f)
             ? TL_UNDO_DONE
             : TL_UNDO_PEER_UNKNOWN;
}

static enum tl_undo_step
refusal (const struct tl_undo_facts *f)
{
  if (f->imported == TL_UNKNOWN || f->created == TL_UNKNOWN)
    return TL_UNDO_UNKNOWN;
  if (!f->file)
    return f->logged == TL_YES || !f->stopped ? TL_UNDO_NO_FILE : TL_UNDO_DONE;
  if (f->shared)
    return TL_UNDO_SHARED;
  if (tl_undo_part (f) == TL_UNDO_STANDBY)
    return refusal_of_standby (f);
  return tl_undo_part (f) == TL_UNDO_SERVER ? refusal_of_server (f)
                                            : TL_UNDO_DONE;
}

unsigned
tl_undo_changes (const struct tl_undo_facts *f)
{
  enum tl_undo_part part = tl_undo_part (f);
  bool server = part == TL_UNDO_SERVER, standby = part == TL_UNDO_STANDBY;
  const bool due[] = {
      [TL_UNDO_DRAIN] = standby && may_hold_log (f) && !f->drained,
      [TL_UNDO_RECORD] = f->recorded != part,
      [TL_UNDO_REMOVE] = server && f->logged == TL_YES,
      [TL_UNDO_STOP] = !f->stopped,
      [TL_UNDO_RETIRE] = !standby,
      [TL_UNDO_RELEASE] = server && f->reserved != TL_NO,
      [TL_UNDO_IMPORT] = server && f->imported != TL_YES,
      [TL_UNDO_CACHE] = server,
      [TL_UNDO_SERVE] = true,
      [TL_UNDO_TIDY] = server,
      [TL_UNDO_FORGET] = true,
  };
  unsigned changes = 0;

  if (!f->file)
    return f->pending || f->recorded ? 1U << TL_UNDO_FORGET : 0;
  for (unsigned step = 0; step < TL_UNDO_DONE; step++)
    changes |= (unsigned)due[step] << step;
  return changes;
}

enum tl_undo_step
tl_undo_next (const struct tl_undo_facts *f, unsigned made)
{
  unsigned changes = tl_undo_changes (f) & ~(made & TL_UNDO_UNSEEN);
  enum tl_undo_step step = refusal (f);

  if (step != TL_UNDO_DONE || changes == 0)
    return step;
  return (enum tl_undo_step)__builtin_ctz (changes);
}
