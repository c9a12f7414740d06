/* The life of a core, and its one entry: who takes each event, and when the
 * core is to be woken.
 */
#include "internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

void (*core_checker) (const struct tl_core *c);

/* Find or make what is kept with the RAM.  What was under way when an earlier
 * process ended may be missing at the peer.
 */
static int
keep (struct tl_core *c)
{
  uint64_t blocks = c->config.size / TL_BLOCK;

  c->kept = c->config.kept;
  if (c->kept == NULL) {
    c->kept = &c->own;
    c->kept->incarnation = c->config.incarnation;
    c->kept->data = TL_EMPTY;
    return tl_map_init (&c->dirty, blocks);
  }
  tl_map_over (&c->dirty, c->config.kept_map, blocks);
  c->slots = malloc (TL_KEPT_WRITES * sizeof c->slots[0]);
  if (c->slots == NULL)
    return -1;
  for (uint32_t i = 0; i < TL_KEPT_WRITES; i++) {
    tl_map_set (&c->dirty, c->kept->writes[i].first, c->kept->writes[i].count);
    c->kept->writes[i].count = 0;
    c->slots[c->n_slots++] = i;
  }
  return 0;
}

struct tl_core *
tl_core_new (const struct tl_core_config *config,
             const struct tl_record *loaded)
{
  struct tl_core *c = calloc (1, sizeof *c);

  if (c == NULL)
    return NULL;
  c->config = *config;
  snprintf (c->volume, sizeof c->volume, "%s", config->volume);
  snprintf (c->node, sizeof c->node, "%s", config->node);
  c->config.volume = c->volume;
  c->config.node = c->node;
  if (keep (c) == -1) {
    tl_core_free (c);
    return NULL;
  }
  if (loaded != NULL)
    c->record = *loaded;
  memcpy (c->record.volume, c->volume, sizeof c->volume);
  memcpy (c->record.node, c->node, sizeof c->node);
  c->record.size = config->size;
  saved_begin (c);
  c->agree.retry_at = NEVER;
  c->backoff = BACKOFF_MIN;
  c->promote_at = NEVER;
  /* Until it is seen.  It may have been removed since the views were waived. */
  c->arbiter_away = c->config.arbiter && c->record.n_waived > 0;
  return c;
}

void
tl_core_free (struct tl_core *c)
{
  if (c == NULL)
    return;
  tl_map_free (&c->dirty);
  free (c->slots);
  free (c);
}

const struct tl_record *
tl_core_pending (const struct tl_core *c)
{
  return &c->pending;
}

uint64_t
tl_core_epoch (const struct tl_core *c)
{
  return c->epoch;
}

uint64_t
tl_core_bytes_in_flight (const struct tl_core *c)
{
  return c->bytes_in_flight;
}

bool
tl_core_mirrors (const struct tl_core *c)
{
  return mirroring (c);
}

bool
tl_core_resyncs (const struct tl_core *c)
{
  return c->resync.active;
}

bool
tl_core_peer_is_member (const struct tl_core *c)
{
  return c->peer_member;
}

uint64_t
tl_core_changed (const struct tl_core *c)
{
  return c->changed;
}

static uint64_t
wake (const struct tl_core *c)
{
  uint64_t at;

  if (c->stopped)
    return NEVER;
  if (c->recheck || c->resync.more || c->verify.more)
    return c->now; /* the update was full */
  at = earlier (session_wake (c), c->agree.retry_at);
  at = earlier (at, requests_wake (c));
  at = earlier (at, hold_wake (c));
  at = earlier (at, source_wake (c));
  at = earlier (at, spool_wake (c));
  at = earlier (at, unrecorded_wake (c));
  at = earlier (at, migrate_wake (c));
  if (c->agree.stage == STAGE_IDLE)
    at = earlier (at, c->promote_at);
  if (c->resync.paced)
    at = earlier (at, c->resync.next);
  if (c->command.wait != WAIT_NONE)
    at = earlier (at, c->command.by);
  if (c->propose_at > c->now)
    at = earlier (at, c->propose_at);
  if (watch_read_at (c) > c->now)
    at = earlier (at, watch_read_at (c));
  return earlier (at, probe_wake (c));
}

static void
stop (struct tl_core *c)
{
  /* A primary that has proposed a handover cannot use its own copy. */
  c->left_a_primary = c->phase == PHASE_TARGET && c->peer.role == TL_PRIMARY &&
                      c->offered_view != c->record.view.id;
  session_close (c, TL_NOTICE, true, PROCESS_ENDS);
  handshake_abort (c);
  c->stopped = true;
  requests_fail (c, ESHUTDOWN);
  switchover_over (c, TL_FAILED, PROCESS_ENDS);
  reply (c, c->command.wait, TL_FAILED, PROCESS_ENDS);
}

void
tl_core_step (struct tl_core *c, const struct tl_event *event,
              struct tl_update *update)
{
  c->now = event->now;
  c->random = event->random;
  c->out = update;
  update->n = 0;
  update->done = NULL;
  update->small_used = 0;
  update->text_used = 0;

  switch (event->type) {
  case TL_EV_START:
    c->started = true;
    c->changed = c->dial_at = c->now;
    c->spool.reading = c->spool.holds_any = c->config.spool;
    c->spool.progress = c->now;
    c->spool.resume_at = c->now + (c->config.arbiter ? 0 : c->config.deadline);
    if (c->config.auto_promote)
      c->promote_at = c->now + c->config.deadline;
    /* What was given up, and the process ended before it was cleared. */
    if (c->kept->data == TL_EMPTY && c->config.allocated->count > 0)
      act (c, TL_DO_CLEAR);
    resume (c);
    break;
  case TL_EV_REQUEST:
    request (c, event->request);
    break;
  case TL_EV_CONNECTED:
    conn_up (c, event->connected.id, event->connected.dialled,
             &event->connected.proof);
    break;
  case TL_EV_REFUSED:
    pin_refused (c, event->refused.key, event->refused.by_peer);
    break;
  case TL_EV_CLOSED:
    conn_down (c, event->closed.id, event->closed.reason);
    break;
  case TL_EV_FRAME:
    frame_received (c, event);
    break;
  case TL_EV_BATCH_END:
    target_ack (c);
    break;
  case TL_EV_STORED:
    agree_stored (c, event->stored.ok, event->stored.reason);
    break;
  case TL_EV_RESTORED:
    restored (c, &event->moment);
    break;
  case TL_EV_SPOOLED:
    spooled (c, event);
    break;
  case TL_EV_ANSWER:
    arbiter_answered (c, event);
    break;
  case TL_EV_READ:
    sharing_read (c, event);
    watch_read (c, event);
    break;
  case TL_EV_COMMAND:
    command (c, event);
    break;
  case TL_EV_SILENCE:
    presence_probed (c, &event->silence);
    break;
  case TL_EV_TIME:
    session_timers (c);
    source_timers (c);
    command_timers (c);
    agree_timers (c);
    auto_promote (c);
    c->recheck = true;
    break;
  case TL_EV_STOP:
    stop (c);
    break;
  }

  saved_pump (c);
  restored_settle (c);
  if (c->draining)
    switchover_drained (c);
  command_waiting (c);

  migrate_pump (c);
  sharing_pump (c);
  consider_members (c);
  mark_pump (c);
  restored_resume (c);
  watch_pump (c);
  spool_pump (c);
  agree_spooled (c);
  spool_report (c);
  unrecorded_pump (c);
  hold_pump (c);
  if (c->recheck)
    requests_recheck (c);
  if (event->type == TL_EV_SPOOLED || event->type == TL_EV_STORED)
    target_ack (c); /* it may have waited for the spool */
  /* The write of a request is still to be carried out: until then the map of
   * what exists is not to be believed.
   */
  if (event->type != TL_EV_REQUEST) {
    source_pump (c);
    verify_pump (c);
  }
  reload_answer (c);
  probe (c);
  consider_dial (c);
  update->wake = wake (c);
  if (core_checker != NULL)
    core_checker (c);
}
