/* Is the peer there, or only the session?  A machine that was powered off
 * leaves one behind that ends only after the deadline, and whoever takes over
 * should not have to wait for that.  So a command that such a session stands in
 * the way of has the peer asked first.  One that lives answers within a round
 * trip, and then the command stands or falls by what the peer is; without an
 * answer the session is over, as after any other loss of the connection.
 */
#include "internal.h"
#include "rounds.h"

/* Asked twice: a node that was itself held up, and has yet to read what came
 * meanwhile, is not to take that for the peer's silence.
 */
#define QUESTIONS 2u

/* For each of them a tenth of the deadline, within these limits: TCP sends a
 * lost segment again after 0.2 s, and nobody is to wait for longer than 2 s in
 * all.
 */
#define ANSWER_MIN (SECOND / 4)
#define ANSWER_MAX SECOND

static void
ask (struct tl_core *c)
{
  uint64_t wait = c->config.deadline / 10;

  if (wait < ANSWER_MIN)
    wait = ANSWER_MIN;
  c->presence.times++;
  c->presence.at = c->now;
  c->command.by = c->now + earlier (wait, ANSWER_MAX);
  send_frame (c, TL_PING, 0);
}

/* Does the command have to wait until that is known?  It is then run again. */
bool
presence_unknown (struct tl_core *c)
{
  if (c->phase == PHASE_NONE || c->presence.times != 0)
    return false;
  c->presence.limit = command_limit (c);
  c->presence.open = true;
  c->command.wait = WAIT_TURN;
  ask (c);
  return true;
}

/* Does it go on waiting? */
bool
presence_awaited (struct tl_core *c)
{
  if (c->presence.times == 0)
    return false;
  if (c->presence.open && c->phase != PHASE_NONE &&
      c->now < c->presence.limit) {
    if (c->now < c->command.by)
      return true;
    /* A busy peer answers behind all that it had sent before. */
    if (c->heard > c->presence.at)
      c->presence.times = 0;
    if (c->presence.times < QUESTIONS) {
      ask (c);
      return true;
    }
    session_end (c, true, "the peer did not answer when an operator asked");
  }
  c->presence.open = false;
  c->command.by = c->presence.limit; /* a view may just be agreed */
  return false;
}

/* The agent's verdict on the other machine: rule D5 of twinlog-agent(7).  It
 * may have waited while this node stood still, and a frame refutes it.
 */
void
presence_probed (struct tl_core *c, const struct tl_silence *silence)
{
  uint64_t round = tl_probe_interval (c->config.deadline);
  unsigned rounds = c->role == TL_PRIMARY ? TL_ROUNDS_SILENT : TL_ROUNDS_DEAD;

  if (!c->config.arbiter || (c->role != TL_PRIMARY && !silence->dead))
    return;
  if (silence->time > c->now ||
      c->now > silence->time + TL_ROUNDS_SILENT * round)
    return;
  if (c->now <
      c->heard + (rounds - 1) * c->config.deadline / TL_ROUNDS_PER_DEADLINE)
    return;
  session_end (c, true, "the other machine is silent on both networks");
  if (c->promote_at != NEVER && c->now >= c->propose_at && !c->stopped)
    promote_unasked (c, "the other machine seems dead");
}
