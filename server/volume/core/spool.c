/* The spool, this node's copy on stable storage: when it is brought up to date,
 * and who waits for that.  Rules S1 to S6 of twinlog-views(7).  What is made of
 * it after a start is in restore.c.
 */
#include "internal.h"

#include <stdio.h>

/* One that failed is tried again after that. */
#define RETRY (10 * SECOND)
/* A disk that makes no progress for the deadline, and at least this, hangs. */
#define HANG (2 * SECOND)

/* Would this node, if it crashed now, go on with what the spool holds? */
static bool
follows (const struct tl_core *c)
{
  return c->record.spool != 0 && c->spool.last.id == c->record.spool;
}

/* What it would go on with, NULL: nothing.  The first moment that counts does
 * so already while it is written, since nobody knows when it is durable.
 */
static const struct tl_moment *
counted (const struct tl_core *c)
{
  if (follows (c))
    return &c->spool.last;
  return c->record.spool != 0 && c->spool.next.id == c->record.spool
             ? &c->spool.next
             : NULL;
}

static bool
is_behind (const struct tl_core *c)
{
  return c->spool.last.changes != c->spool.changes;
}

/* Is nothing acknowledged or read now but what the spool has? */
static bool
is_quiet (const struct tl_core *c)
{
  if (is_only_member (c))
    return true;
  return c->role == TL_PRIMARY ? !(mirroring (c) && c->peer_member)
                               : c->phase != PHASE_TARGET;
}

/* By when the moment under way has to be durable.  What waits for it may have
 * waited for the one before, too, and ends within the deadline.  Of two members
 * none waits before the lag is over.
 */
static uint64_t
answer_by (const struct tl_core *c)
{
  uint64_t since = c->spool.asked, late = c->spool.since + allowed_lag (c);

  if (!is_quiet (c) && !c->spool.maybe_closed && since < late)
    since = late;
  return since + c->config.deadline / 3;
}

/* A spool may recover and hang again before the record has left it out. */
static uint64_t
late_at (const struct tl_core *c)
{
  bool known = c->spool.left_out && c->spool.stuck;

  return c->spool.busy && counted (c) != NULL && !known ? answer_by (c) : NEVER;
}

/* Reading it back, or writing all of it, may take any time, and no request
 * waits for that.  When does it count as hanging?  NEVER: not now.
 */
static uint64_t
hangs_at (const struct tl_core *c)
{
  bool watched = c->spool.reading
                     ? c->spool.trouble[0] == '\0'
                     : c->spool.busy && !c->spool.stuck && counted (c) == NULL;

  return watched ? c->spool.progress +
                       (c->config.deadline > HANG ? c->config.deadline : HANG)
                 : NEVER;
}

void
tl_core_spool_progress (struct tl_core *c, uint64_t now)
{
  c->spool.progress = now;
}

/* ---- Who waits for it ---- */

/* Has it what the store is since CHANGE?  So that a node without a partner may
 * tell a client of that.
 */
bool
spool_has (const struct tl_core *c, uint64_t change)
{
  const struct tl_moment *moment = counted (c);

  return moment == NULL ||
         ((moment->closed || !is_only_member (c)) && moment->changes >= change);
}

/* May a client, or the primary, be told of what the store is since CHANGE?  Of
 * two members each has taken back first that nothing would come any more, and
 * is not too far behind.
 */
bool
spool_lets (const struct tl_core *c, uint64_t change)
{
  const struct tl_moment *moment = counted (c);
  uint64_t since = follows (c) ? c->spool.since : c->spool.cut;

  if (moment == NULL || is_only_member (c))
    return spool_has (c, change);
  if (c->spool.maybe_closed)
    return false;
  if (allowed_lag (c) == 0 && moment->changes < change)
    return false;
  return c->config.spool_lag == 0 || moment->changes == c->spool.changes ||
         c->now < since + c->config.spool_lag;
}

/* S12: is no write acknowledged, since the spool of a member has failed? */
bool
spool_refuses (const struct tl_core *c)
{
  return c->config.spool_required &&
         (spool_state (c) == TL_SPOOL_FAILED ||
          (c->peer_member && spool_of_peer (c) == TL_SPOOL_FAILED));
}

/* As spool_lets, for the answer to R.  S12: a write may need a spool that is in
 * sync.
 */
bool
spool_answers (const struct tl_core *c, const struct tl_request *r)
{
  return spool_lets (c, r->change) &&
         (!c->config.spool_required || r->op == TL_OP_READ ||
          (follows (c) && !spool_refuses (c)));
}

/* Has it all that this node had when it began to agree to be alone, and will it
 * still say so when what is being written is durable?
 */
bool
spool_ready (const struct tl_core *c)
{
  return counted (c) == NULL || c->spool.left_out ||
         (follows (c) && c->spool.last.closed &&
          (c->spool.next.id == 0 || c->spool.next.closed) &&
          c->spool.last.changes >= c->agree.change);
}

/* S2: may the peer take over what the store held when the handover began?  It
 * answers reads without asking, also of writes that have failed here.
 */
bool
spool_hands_over (const struct tl_core *c)
{
  return c->spool.left_out || spool_lets (c, c->agree.change) ||
         (follows (c) && c->spool.last.changes >= c->agree.change);
}

/* ---- Left out ---- */

/* The spool is of no use for now.  Nobody waits for it once the record says so;
 * from then on only a moment that begins anew counts.
 */
static void
leave_out (struct tl_core *c, const char *why)
{
  if (counted (c) != NULL && !c->spool.left_out) {
    c->spool.left_out = true;
    say_as (c, TL_ERROR, "the spool is bypassed: %s; %s", why,
            c->config.spool_freezes ? "writes wait until it is in sync again"
            : c->config.spool_required
                ? "writes fail until it is in sync again"
                : "a crash of both machines would lose all writes from now on");
  } else if (strncmp (c->spool.trouble, why, sizeof c->spool.trouble - 1) !=
             0) {
    say_as (c, TL_ERROR, "the spool has failed: %s", why);
  }
  snprintf (c->spool.trouble, sizeof c->spool.trouble, "%s", why);
  c->recheck = true;
  changed (c);
}

static void
renew (struct tl_core *c)
{
  if (!c->spool.left_out || c->agree.stage != STAGE_IDLE ||
      c->now < c->propose_at)
    return;
  agree_keep (c, KIND_SPOOL);
  c->pending.spool = random_id (c);
  agree_store (c);
}

/* From now on the node has another spool, or not ANY. */
void
spool_replace (struct tl_core *c, bool any)
{
  uint64_t changes = c->spool.changes;
  enum tl_spool_state reported = c->spool.reported;

  memset (&c->spool, 0, sizeof c->spool);
  c->spool.changes = changes;
  c->spool.since = c->now;
  c->spool.reported = reported;
  c->config.spool = any;
  spool_tell (c);
}

/* What the record is to say with the view that is about to be stored.  MEMBER:
 * of it.  Content that did not come by way of the spool has to be there whole
 * before it counts.
 */
uint64_t
spool_next_id (struct tl_core *c, bool member)
{
  bool same = is_member (c) || restored_member (c);

  if (c->config.saved)
    return saved_next_id (c, member);
  if (!c->config.spool || !member)
    return 0;
  if (same && c->record.spool != 0 && !c->spool.left_out)
    return c->record.spool;
  return random_id (c);
}

/* ---- Moments ---- */

/* All that there is takes long to write, and nobody waits for that.  So a
 * moment counts only once another one is durable that has nearly everything.
 */
bool
tl_core_moment (struct tl_core *c, uint64_t now, struct tl_moment *moment)
{
  uint64_t id = c->record.spool;

  if (!is_member (c))
    return false;
  if (!c->stopped && !follows (c) && c->spool.last.id != ~id)
    id = ~id;
  *moment = (struct tl_moment){.id = id,
                               .view = c->record.view.number,
                               .position = c->kept->position,
                               .changes = c->spool.changes,
                               .closed = id == c->record.spool && is_quiet (c)};
  moment->lossless = lossless_wanted (c);
  c->spool.maybe_lossless = c->spool.maybe_lossless || moment->lossless;
  c->spool.next = *moment;
  c->spool.cut = now;
  c->spool.maybe_closed = c->spool.maybe_closed || moment->closed;
  if (core_checker != NULL)
    core_checker (c);
  return true;
}

void
spooled (struct tl_core *c, const struct tl_event *event)
{
  const struct tl_moment *moment = &event->spooled.moment;
  bool followed = follows (c);

  c->spool.busy = c->spool.stuck = false;
  if (!event->spooled.ok) {
    c->spool.failed = true;
    c->spool.retry_at = c->now + RETRY;
    leave_out (c, event->spooled.reason);
    return;
  }
  c->spool.failed = false;
  if (moment->id == 0)
    return;
  c->spool.last = *moment;
  c->spool.holds_any = true;
  memset (&c->spool.next, 0, sizeof c->spool.next);
  c->spool.maybe_closed = moment->closed;
  c->spool.maybe_lossless = moment->lossless;
  c->spool.since = c->spool.cut;
  c->recheck = true;
  if (!follows (c) || followed)
    return;
  c->spool.trouble[0] = '\0';
  changed (c);
  say (c, "the spool is in sync");
}

/* Of two members.  The disk rests until then, and has what is left of the lag
 * before a write waits for it.
 */
static uint64_t
due_at (const struct tl_core *c)
{
  return c->spool.since + c->config.spool_lag / 4;
}

/* Half of the lag stays for the disk, and most of the time that answer_by would
 * give it if the partner failed now.
 */
bool
tl_core_spool_has_time (const struct tl_core *c, uint64_t now)
{
  return follows (c) && !c->stopped && !is_quiet (c) &&
         !c->spool.maybe_closed && c->agree.stage != STAGE_SPOOL &&
         now < earlier (c->spool.since + allowed_lag (c) / 2,
                        c->spool.asked + c->config.deadline / 12);
}

/* Is it to be brought up to date now? */
static bool
is_due (const struct tl_core *c)
{
  bool alone = is_only_member (c) || c->agree.stage == STAGE_SPOOL ||
               (c->role == TL_PRIMARY && c->phase == PHASE_NONE);

  if (!follows (c) || lossless_outdated (c))
    return true;
  if (alone)
    return is_behind (c) || !c->spool.last.closed;
  if (c->spool.maybe_closed && !is_quiet (c))
    return true;
  return is_behind (c) && c->now >= due_at (c);
}

void
spool_pump (struct tl_core *c)
{
  if (!c->config.spool || c->stopped)
    return;
  if (c->now >= late_at (c)) {
    c->spool.stuck = true;
    leave_out (c, "it takes too long");
  }
  if (c->now >= hangs_at (c)) {
    c->spool.stuck = !c->spool.reading;
    leave_out (c, "its disk does not answer");
  }
  if (!is_member (c))
    return;
  renew (c);
  if (c->spool.busy || (c->spool.failed && c->now < c->spool.retry_at) ||
      !is_due (c))
    return;
  c->spool.busy = true;
  c->spool.asked = c->spool.progress = c->now;
  act (c, TL_DO_SPOOL);
}

uint64_t
spool_wake (const struct tl_core *c)
{
  uint64_t at;

  if (!c->config.spool)
    return NEVER;
  at = hangs_at (c);
  if (c->spool.found.id != 0 && c->now < c->spool.resume_at)
    at = earlier (at, c->spool.resume_at);
  if (!is_member (c))
    return at;
  if (c->spool.busy)
    return earlier (at, late_at (c));
  if (c->spool.failed && c->now < c->spool.retry_at)
    return earlier (at, c->spool.retry_at);
  if (is_behind (c))
    at = earlier (at, due_at (c));
  return at;
}

enum tl_spool_state
spool_state (const struct tl_core *c)
{
  if (!c->config.spool)
    return TL_SPOOL_NONE;
  if (c->spool.reading || c->spool.unsettled)
    return TL_SPOOL_READING;
  if (!is_member (c))
    return TL_SPOOL_WAITS;
  if (c->spool.failed || c->spool.left_out || c->spool.stuck)
    return TL_SPOOL_FAILED;
  if (c->agree.stage != STAGE_IDLE && c->agree.kind == KIND_RESPOOL)
    return TL_SPOOL_FILLING; /* the state file may count on another by now */
  return follows (c) ? TL_SPOOL_FOLLOWS : TL_SPOOL_FILLING;
}
