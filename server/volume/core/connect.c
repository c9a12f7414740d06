/* Connections: when one is made, and why there is none.  How a session begins
 * on one is in handshake.c.
 */
#include "internal.h"

#include <stdio.h>

/* Close a connection of any kind and forget it.  Unlike conn_down and
 * session_end this draws no conclusion.
 */
void
close_conn (struct tl_core *c, uint32_t id, const char *reason)
{
  struct tl_action *action = act (c, TL_DO_CLOSE);

  action->conn = id;
  action->text = reason;
}

static void
back_off (struct tl_core *c)
{
  c->dial_at = c->now + c->backoff;
  c->backoff = c->backoff * 2 < BACKOFF_MAX ? c->backoff * 2 : BACKOFF_MAX;
}

/* When to connect again after a session that ended since WHY, which may be said
 * better now.  One that came to nothing is not begun again at once; and where
 * it stood for long, since the nodes connect but no data gets through, ever
 * later.
 */
const char *
reconnect (struct tl_core *c, const char *why)
{
  if (c->carried_data) {
    c->backoff = BACKOFF_MIN;
    c->pause = 0;
    c->dial_at = c->now;
    memset (c->reasons_logged, 0, sizeof c->reasons_logged);
    return why;
  }
  if (c->now < c->begun + c->config.deadline / 2) {
    back_off (c);
    return why;
  }
  c->pause =
      earlier (c->pause == 0 ? c->config.deadline : 2 * c->pause, PAUSE_MAX);
  c->dial_at = c->now + c->pause;
  /* A peer that is silent altogether is frozen or gone, whatever the MTU. */
  if (c->tx_acked == c->tx_sequence ||
      c->heard < c->progress + c->config.deadline / 2)
    return why;
  return text (c,
               "%s: the nodes connect, but no data got through; does the link "
               "lose large packets (MTU)?",
               why);
}

/* Remember why there is no connection.  Status keeps why the last one ended,
 * or was refused, rather than that another could not be made since, or was
 * cut off by a process that is about to end; the operator is told of each
 * reason once between two sessions, not at every try.
 */
void
disconnected (struct tl_core *c, enum tl_level level, const char *reason,
              bool dial)
{
  uint64_t hash = tl_payload_checksum (reason, strlen (reason) + 1) + level;

  if ((!dial && !c->peer_ended) || c->dial_reason ||
      c->disconnect_reason[0] == '\0') {
    snprintf (c->disconnect_reason, sizeof c->disconnect_reason, "%s", reason);
    c->dial_reason = dial;
    c->past_reason = false;
  }
  for (unsigned i = 0; i < REASONS; i++)
    if (c->reasons_logged[i] == hash)
      return;
  memmove (&c->reasons_logged[1], &c->reasons_logged[0],
           sizeof c->reasons_logged - sizeof c->reasons_logged[0]);
  c->reasons_logged[0] = hash;
  say_as (c, level, "no connection to the peer: %s", reason);
}

void
drop_dial (struct tl_core *c, const char *reason)
{
  if (c->dial == 0)
    return;
  close_conn (c, c->dial, reason);
  c->dial = 0;
}

void
drop_accept (struct tl_core *c, const char *reason)
{
  if (c->accept == 0)
    return;
  close_conn (c, c->accept, reason);
  c->accept = 0;
  c->candidate = false;
}

/* What the hellos said is no longer so. */
void
handshake_abort (struct tl_core *c)
{
  drop_dial (c, "the state changed");
  drop_accept (c, "the state changed");
}

void
conn_up (struct tl_core *c, uint32_t id, bool dialled,
         const struct tl_proof *proof)
{
  bool busy =
      c->stopped || c->agree.stage != STAGE_IDLE || unrecorded_is_away (c);

  /* K1: the pin has changed since the shell asked for it. */
  if (!tl_pin_admits (&c->record.pin, proof)) {
    close_conn (c, id, NOT_PINNED);
    if (dialled)
      conn_ended (c, TL_WARNING, 0, NOT_PINNED);
    return;
  }
  if (dialled) {
    c->dialling = false;
    if (busy || c->phase != PHASE_NONE || c->candidate) {
      close_conn (c, id, "not needed any more");
      return;
    }
    c->dial = id;
    c->dial_by = c->now + HANDSHAKE;
    greet (c, id);
    return;
  }
  if (busy) {
    close_conn (c, id, "busy");
    waive_early (c);
    return;
  }
  drop_accept (c, "the peer reconnected");
  c->accept = id;
  c->accept_by = c->now + HANDSHAKE;
}

void
conn_ended (struct tl_core *c, enum tl_level level, uint32_t id,
            const char *reason)
{
  if (id == 0) {
    c->dialling = false;
    back_off (c);
    if (c->phase == PHASE_NONE)
      disconnected (c, level, reason, true);
  } else if (c->phase != PHASE_NONE && id == c->session) {
    session_close (c, level, false, reason);
  } else if (id == c->dial) {
    c->dial = 0;
    back_off (c);
    if (c->phase == PHASE_NONE)
      disconnected (c, level, reason, false);
  } else if (id == c->accept) {
    c->accept = 0;
    c->candidate = false;
    if (c->phase == PHASE_NONE)
      disconnected (c, level, reason, false);
  }
}

/* Attempts to connect also fail while the peer starts or stops. */
void
conn_down (struct tl_core *c, uint32_t id, const char *reason)
{
  bool lost = c->phase != PHASE_NONE && id == c->session;

  conn_ended (c, lost ? TL_WARNING : TL_INFO, id, reason);
}

void
consider_dial (struct tl_core *c)
{
  if (c->started && !c->stopped && c->phase == PHASE_NONE && !c->dialling &&
      c->dial == 0 && !c->candidate && c->agree.stage == STAGE_IDLE &&
      c->now >= c->dial_at) {
    c->dialling = true;
    act (c, TL_DO_DIAL);
  }
}
