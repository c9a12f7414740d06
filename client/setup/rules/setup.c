#include "setup.h"

/* Only the machine that has the pool can know that no log holds data. */
static bool
needs_log (const struct tl_setup_facts *f)
{
  return f->imported == TL_YES && f->logged == TL_NO;
}

/* Each refusal is TL_SETUP_DONE if there is none. */
static enum tl_setup_step
refusal_with_pool (const struct tl_setup_facts *f)
{
  if (f->logged == TL_YES && f->created == TL_NO)
    return TL_SETUP_LOG_LOST;
  if (f->created == TL_YES && !f->file)
    return TL_SETUP_FILE_LOST;
  if (f->logged == TL_YES)
    return TL_SETUP_DONE;
  if (f->logged == TL_UNKNOWN || f->other_log == TL_UNKNOWN ||
      f->taken == TL_UNKNOWN)
    return TL_SETUP_UNKNOWN;
  if (f->other_log == TL_YES)
    return TL_SETUP_OTHER_LOG;
  if (f->taken == TL_YES || f->labelled == TL_YES)
    return TL_SETUP_TAKEN;
  if (f->created == TL_YES)
    return f->peer_primary ? TL_SETUP_NOT_PRIMARY : TL_SETUP_DONE;
  if (f->arbiter == TL_SETUP_ARBITER_UNKNOWN)
    return TL_SETUP_BAD_ARBITER;
  /* The record may be this node's own proposal, which create resumes (V3). */
  if (f->arbiter == TL_SETUP_ARBITER_RECORD && !f->proposed)
    return TL_SETUP_OLD_ARBITER;
  return TL_SETUP_DONE;
}

static enum tl_setup_step
refusal (const struct tl_setup_facts *f)
{
  if (f->imported == TL_UNKNOWN || f->created == TL_UNKNOWN)
    return TL_SETUP_UNKNOWN;
  if (f->imported == TL_YES)
    return refusal_with_pool (f);
  if (f->file && (f->created == TL_YES || f->units))
    return TL_SETUP_DONE;
  if (f->arbiter == TL_SETUP_ARBITER_BLANK)
    return TL_SETUP_NOT_FIRST;
  if (f->arbiter == TL_SETUP_ARBITER_UNKNOWN)
    return TL_SETUP_BAD_ARBITER;
  /* A machine that has the file may have left those labels itself. */
  return f->same_host_id && !f->file ? TL_SETUP_SAME_HOST_ID : TL_SETUP_DONE;
}

bool
tl_setup_may_correct (const struct tl_setup_facts *f)
{
  return f->pending && f->created == TL_NO && !f->proposed &&
         f->logged == TL_NO;
}

unsigned
tl_setup_changes (const struct tl_setup_facts *f)
{
  bool creates = needs_log (f) && f->created == TL_NO;
  const bool due[] = {
      [TL_SETUP_NAME] = !f->named,
      [TL_SETUP_FILE] = !f->file,
      [TL_SETUP_OPTIONS] = f->options,
      [TL_SETUP_INIT] = creates && f->arbiter == TL_SETUP_ARBITER_BLANK,
      [TL_SETUP_UNITS] = !f->units,
      [TL_SETUP_CREATE] = creates,
      [TL_SETUP_RENEW] =
          needs_log (f) && f->created == TL_YES && f->pending && f->empty,
      [TL_SETUP_ADD] = needs_log (f),
      [TL_SETUP_SETTINGS] = f->settings,
      [TL_SETUP_HANDOVER] = f->pending || !f->file,
  };
  unsigned changes = 0;

  for (unsigned step = 0; step <= TL_SETUP_HANDOVER; step++)
    changes |= (unsigned)due[step] << step;
  return changes;
}

enum tl_setup_step
tl_setup_next (const struct tl_setup_facts *f)
{
  enum tl_setup_step step = refusal (f);
  unsigned changes = tl_setup_changes (f);

  if (step != TL_SETUP_DONE || changes == 0)
    return step;
  step = (enum tl_setup_step)__builtin_ctz (changes);
  if (step >= TL_SETUP_CREATE && !f->connected &&
      changes != 1U << TL_SETUP_SETTINGS)
    return TL_SETUP_AWAIT_PEER;
  if (step == TL_SETUP_ADD &&
      (!f->primary || !f->two_copies || f->labelled != TL_NO))
    return TL_SETUP_AWAIT_DEVICE;
  return step;
}
