/* What could not be agreed or stored: given up, or tried again (rule V3 of
 * twinlog-views(7)).
 */
#include "internal.h"

#include <stdarg.h>
#include <stdio.h>

void
agree_trouble (struct tl_core *c, const char *what)
{
  c->trouble_at_arbiter = false;
  if (strncmp (c->trouble, what, sizeof c->trouble - 1) == 0)
    return;
  snprintf (c->trouble, sizeof c->trouble, "%s", what);
  if (what[0] != '\0')
    say_as (c, TL_ERROR, "%s", what);
  changed (c);
}

/* When to try again after the state file or the arbiter failed: a few times
 * within the deadline, and once a second afterwards.
 */
uint64_t
agree_retry (const struct tl_core *c)
{
  uint64_t wait = c->config.deadline / 8;

  return c->now + (wait < SECOND ? wait : SECOND);
}

/* Give up what has not been stored or asked anywhere yet. */
void
agree_abort (struct tl_core *c, int status, const char *format, ...)
{
  char why[200];
  va_list args;

  va_start (args, format);
  vsnprintf (why, sizeof why, format, args);
  va_end (args);
  reply (c, WAIT_AGREED, status, "%s", why);
  if (c->agree.kind == KIND_HANDOVER)
    switchover_over (c, status, why);
  agree_idle (c);
}

/* It came to nothing, and is tried again after a while, if it is still wanted
 * then.
 */
void
agree_put_off (struct tl_core *c, const char *why)
{
  bool promotion = c->agree.kind == KIND_PROMOTE;

  agree_abort (c, TL_FAILED, "%s", why);
  c->propose_at = agree_retry (c);
  if (promotion && (c->config.auto_promote || c->promotion_wanted))
    c->promote_at = c->propose_at;
}

/* What was put off waits from now on: the pair may connect meanwhile. */
void
agree_put_off_again (struct tl_core *c)
{
  bool promotion = c->promote_at == c->propose_at;

  c->propose_at = agree_retry (c);
  if (promotion)
    c->promote_at = c->propose_at;
}

/* The state file failed, or the arbiter where it had to show that it answers.
 * What could not be stored may be durable all the same: the record as it is
 * goes over it before anything else is agreed, or a connection made.
 */
void
agree_not_stored (struct tl_core *c)
{
  enum kind kind = c->agree.kind;
  /* Nobody was asked yet, and nobody told. */
  bool nowhere =
      c->agree.stage == STAGE_STORE_PROPOSAL || kind == KIND_FORGET ||
      kind == KIND_DISCARD || kind == KIND_PIN ||
      (!c->config.arbiter && (kind == KIND_PROMOTE || kind == KIND_CREATE ||
                              kind == KIND_HANDOVER || kind == KIND_JOIN));
  bool view = c->agree.stage == STAGE_STORE_VIEW;

  if (kind == KIND_MARK && !view && is_marking (c))
    c->record.proposal = c->agree.view; /* W3 */
  if (kind == KIND_RESPOOL)
    respool_not_stored (c);
  if (kind == KIND_DROP || kind == KIND_SPOOL || kind == KIND_RESPOOL ||
      (kind == KIND_WAIVE && !is_member (c) && !restored_counts (c))) {
    agree_put_off_again (c);
    agree_idle (c);
    next_told (c);
  } else if (kind == KIND_PIN && c->pin.n_held > 0) {
    pin_not_stored (c);
  } else if (kind == KIND_PROVE) {
    bool asked = c->agree.peer_takes;

    agree_idle (c);
    reply (c, WAIT_HANDOVER, TL_FAILED, "%s", c->trouble);
    if (c->role == TL_PRIMARY)
      switchover_over (c, TL_FAILED, c->trouble);
    if (asked)
      session_end (c, true, "%s", c->trouble);
    next_told (c);
  } else if (!nowhere) {
    c->agree.retry_at = agree_retry (c);
  } else {
    agree_put_off (c, c->trouble);
    if (view) {
      agree_keep (c, KIND_UNDO);
      c->agree.retry_at = agree_retry (c);
    }
  }
}

/* What needs the peer's word comes to nothing, also where it was not asked yet.
 */
void
agree_session_lost (struct tl_core *c, const char *why)
{
  if (c->agree.stage == STAGE_ASK_PEER ||
      (c->agree.stage == STAGE_SPOOL && !c->config.arbiter &&
       c->agree.kind == KIND_PROMOTE))
    agree_abort (c, TL_FAILED, "the peer has not agreed: %s", why);
}
