/* When a core does something by itself.  Of these times only the order counts
 * (canon.c), and a clock moves from one to the next (time_pass), over all the
 * pings between them.
 */
#include "explore.h"

enum { DIAL_BY, ACCEPT_BY, UNACKED, FAULTS };
#define SPOOL_TIMERS 15u

/* These three end a connection over which frames are late: a fault. */
bool
timer_faults (unsigned timer)
{
  return timer < FAULTS;
}

static uint64_t
when (bool set, uint64_t at)
{
  return set ? at : NEVER;
}

/* When the spool is due, or holds up what waits for it. */
static void
spool_timers (const struct node *n, uint64_t *at)
{
  const struct tl_core *c = n->core;
  uint64_t lag = c->config.spool_lag, most = c->config.deadline / 3;
  bool behind = c->spool.changes != c->spool.last.changes;
  bool follows = c->spool.busy && !(c->spool.left_out && c->spool.stuck);

  at[0] =
      when (c->spool.reading || c->spool.unsettled || c->spool.found.id != 0,
            c->spool.resume_at);
  at[1] = when (c->spool.failed, c->spool.retry_at);
  at[2] = when (follows, c->spool.asked + most);
  at[3] = when (lag != 0 && behind, c->spool.since + lag / 4);
  at[4] = when (lag != 0 && behind, c->spool.since + lag);
  at[5] = when (lag != 0 && follows, c->spool.since + lag + most);
  /* What is being written counts from when it was taken. */
  at[6] = when (lag != 0 && c->spool.next.id != 0, c->spool.cut + lag / 4);
  at[7] = when (lag != 0 && c->spool.next.id != 0, c->spool.cut + lag);
}

/* Does the spool come to take too long until AT?  That is a fault of it. */
static bool
spool_faults (const struct tl_core *c, uint64_t at)
{
  uint64_t late = c->spool.asked + c->config.deadline / 3;

  return c->spool.busy && c->now < late && at >= late;
}

void
timers (const struct world *w, unsigned node, uint64_t at[TIMERS])
{
  const struct tl_core *c = w->nodes[node].core;
  uint64_t limit = request_limit (c), oldest = c->progress;

  if (c->in_flight.first != NULL && c->in_flight.first->sent < oldest)
    oldest = c->in_flight.first->sent;
  at[DIAL_BY] = when (c->dial != 0, c->dial_by);
  at[ACCEPT_BY] = when (c->accept != 0, c->accept_by);
  at[UNACKED] = when (c->phase != PHASE_NONE && c->tx_acked != c->tx_sequence,
                      oldest + DEADLINE);
  /* It counts again once nothing is agreed or shaken hands on any more. */
  at[3] = when (c->phase == PHASE_NONE && !c->dialling, c->dial_at);
  at[4] = when (c->agree.stage != STAGE_IDLE, c->agree.retry_at);
  at[5] = when (c->command.wait != WAIT_NONE, c->command.by);
  at[6] = when (c->propose_at > c->now, c->propose_at);
  at[7] = when (c->phase != PHASE_NONE && c->yielded > c->now, c->yielded);
  at[8] = when (c->lost_at != 0 && limit != NEVER, c->lost_at + limit);
  at[9] = when (c->agree.stage == STAGE_IDLE, c->promote_at);
  at[10] = when (c->resync.active, c->resync.next);
  at[11] = source_wake (c);
  /* A partner that connects anew is not waited for any longer. */
  at[12] = when (c->lost_at != 0, c->lost_at + DEADLINE);
  at[13] = when ((c->arbiter_away || renews (c)) && !c->probing, c->probe_at);
  /* From then on a call of the partner counts for more; not where the arbiter
   * is there, since it is as quick as it has to be (time_pass).
   */
  at[14] = when (w->away && c->agree.stage == STAGE_ASK &&
                     c->agree.retry_at == NEVER,
                 c->agree.since + DEADLINE / 8);
  if (c->config.spool)
    spool_timers (&w->nodes[node], &at[SPOOL_TIMERS]);
  else
    for (unsigned i = SPOOL_TIMERS; i < TIMERS - REQUESTS; i++)
      at[i] = NEVER;
  for (unsigned i = 0; i < REQUESTS; i++) {
    const struct client *r = &w->clients[i];

    at[TIMERS - REQUESTS + i] = when (
        i < w->n_clients && r->pending && r->node == node && limit != NEVER &&
            (r->core.state == REQ_HELD || r->core.entered < r->core.sent),
        r->core.entered + limit);
  }
}

/* Where it is, it is heard of just before: that it is not, and the session
 * ends, is a cut.
 */
static void
pong (unsigned node)
{
  struct tl_core *c = world.nodes[node].core;
  struct tl_frame frame = {.type = TL_PONG, .session = c->session_id};
  struct tl_event event = {.type = TL_EV_FRAME};

  if (c->phase == PHASE_NONE || !wire_has_peer (node, c->session))
    return;
  event.frame.id = c->session;
  event.frame.frame = &frame;
  world_step (node, &event);
}

bool
time_pass (unsigned node)
{
  struct node *n = &world.nodes[node];
  struct tl_event event = {.type = TL_EV_TIME};
  uint64_t at[TIMERS], next = NEVER;
  bool fault = false, slow;

  timers (&world, node, at);
  for (unsigned i = 0; i < TIMERS; i++)
    if (at[i] > n->now && at[i] < next)
      next = at[i];
  if (n->wake <= n->now)
    next = n->now;
  if (next == NEVER)
    return false;
  for (unsigned i = 0; i < TIMERS; i++)
    fault = fault || (timer_faults (i) && at[i] <= next);
  slow = spool_faults (n->core, next);
  if ((fault && world.budget[CUTS] == 0) ||
      (slow && world.budget[SPOOL_FAILURES] == 0))
    return false;
  world.budget[CUTS] -= fault;
  world.budget[SPOOL_FAILURES] -= slow;
  if (next > n->now) {
    if (!world.away)
      n->core->agree.since = next;
    n->now = next - 1;
    pong (node);
    n->now = next;
    if (scenario->late)
      return true;
  }
  world_step (node, &event);
  return true;
}
