#include "trace.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void
tl_trace_add (struct tl_trace *trace, const char *format, ...)
{
  size_t room = sizeof trace->line - trace->n;
  va_list arguments;
  int n;

  va_start (arguments, format);
  n = vsnprintf (trace->line + trace->n, room, format, arguments);
  va_end (arguments);
  trace->n += n < (int)room ? (size_t)n : room - 1;
}

/* ---- Parts ---- */

static void
add_view (struct tl_trace *trace, const struct tl_view *view)
{
  tl_trace_add (trace, "%" PRIu64 ".%04x %s of {%s%s%s}", view->number,
                (unsigned)view->id & 0xffff, view->primary, view->members[0],
                view->n_members > 1 ? "," : "",
                view->n_members > 1 ? view->members[1] : "");
  if (tl_view_marked (view))
    tl_trace_add (trace, " %s", tl_mark_word (view->mark.kind));
}

void
tl_trace_view (struct tl_trace *trace, const struct tl_view *view)
{
  tl_trace_add (trace, view->number ? "view " : "no view");
  if (view->number)
    add_view (trace, view);
}

static void
add_range (struct tl_trace *trace, uint64_t offset, uint32_t length)
{
  tl_trace_add (trace, " %" PRIu64 "+%" PRIu32, offset, length);
}

void
tl_trace_request (struct tl_trace *trace, const struct tl_request *request)
{
  static const char *const names[] = {"read", "write", "zero", "flush"};

  tl_trace_add (trace, "%s", names[request->op]);
  if (request->op != TL_OP_FLUSH)
    add_range (trace, request->offset, request->length);
}

void
tl_trace_command (struct tl_trace *trace, enum tl_command command,
                  unsigned flags)
{
  static const char *const names[] = {
      "create",      "promote", "demote", "degrade", "switchover", "discard",
      "forget-peer", "verify",  "reload", "seed",    "drain",      "undrain"};

  tl_trace_add (trace, "%s%s%s%s%s%s%s", names[command],
                flags & TL_ALONE ? " --alone" : "",
                flags & TL_RESTORED ? " --restored" : "",
                flags & TL_ACCEPT_LOSS ? " --accept-loss" : "",
                flags & TL_FENCED ? " --fenced" : "",
                flags & TL_FORCE ? " --force" : "",
                flags & TL_DISCONNECT ? " --disconnect" : "");
}

static void
add_flags (struct tl_trace *trace, const struct tl_frame *frame)
{
  static const char *const names[TL_LAST_FRAME + 1][3] = {
      [TL_ZERO] = {" keep"},
      [TL_BITMAP] = {" gone"},
      [TL_SYNC_BEGIN] = {" full"},
      [TL_SYNC_CHUNK] = {" zeroes"},
      [TL_VIEW] = {" propose", " create", " again"},
      [TL_MIGRATE] = {" arbiter", " none"}};

  if (frame->type == TL_SPOOL)
    tl_trace_add (trace, " state %u", frame->flags);
  for (unsigned i = 0; i < 3; i++)
    if (frame->flags & 1u << i && names[frame->type][i])
      tl_trace_add (trace, "%s", names[frame->type][i]);
}

/* The view that PAYLOAD tells, if it does. */
static void
add_payload (struct tl_trace *trace, const struct tl_frame *frame,
             const void *payload)
{
  struct tl_hello hello;
  struct tl_uuid uuid;
  struct tl_view view;

  if ((frame->type == TL_HELLO || frame->type == TL_WELCOME) &&
      tl_hello_decode (&hello, payload, frame->payload) == 0) {
    tl_trace_add (trace, ": node %s, ", hello.node);
    tl_trace_view (trace, &hello.view);
  } else if ((frame->type == TL_VIEW || frame->type == TL_VIEW_ACK ||
              frame->type == TL_HANDOVER || frame->type == TL_MIGRATE) &&
             tl_view_decode (&uuid, &view, payload, frame->payload) == 0) {
    tl_trace_add (trace, ": ");
    tl_trace_view (trace, &view);
  }
}

static void
add_frame (struct tl_trace *trace, const struct tl_frame *frame, uint32_t conn,
           const void *payload)
{
  tl_trace_add (trace, "%s", tl_frame_name (frame->type));
  add_flags (trace, frame);
  if (frame->sequence)
    tl_trace_add (trace, " #%" PRIu64, frame->sequence);
  if (frame->length)
    add_range (trace, frame->offset, frame->length);
  tl_trace_add (trace, " on %" PRIu32, conn);
  if (frame->session)
    tl_trace_add (trace, ", session %04x, view %" PRIu64,
                  (unsigned)frame->session & 0xffff, frame->view);
  if (payload)
    add_payload (trace, frame, payload);
}

/* ---- Events ---- */

static void
add_answer (struct tl_trace *trace, const struct tl_event *event)
{
  static const char *const results[] = {"done", "lost", "unknown"};

  tl_trace_add (trace, "the arbiter answers: %s",
                results[event->answer.result]);
  if (event->answer.result == TL_ANSWER_UNKNOWN)
    tl_trace_add (trace, ", %s", event->answer.reason);
  if (event->answer.result == TL_ANSWER_LOST && event->answer.known) {
    tl_trace_add (trace, " to ");
    tl_trace_view (trace, &event->answer.view);
  }
}

static void
add_moment (struct tl_trace *trace, const char *what,
            const struct tl_moment *moment)
{
  tl_trace_add (trace, "%s", what);
  if (moment->id == 0)
    tl_trace_add (trace, "nothing");
  else
    tl_trace_add (trace,
                  "%04x, view %" PRIu64 ", position %" PRIu64
                  ", change %" PRIu64 "%s",
                  (unsigned)moment->id & 0xffff, moment->view, moment->position,
                  moment->changes, moment->closed ? ", closed" : "");
}

void
tl_trace_event (struct tl_trace *trace, const struct tl_event *event)
{
  switch (event->type) {
  case TL_EV_START:
    tl_trace_add (trace, "start");
    break;
  case TL_EV_REQUEST:
    tl_trace_request (trace, event->request);
    break;
  case TL_EV_CONNECTED:
    tl_trace_add (trace, "connection %" PRIu32 " %s", event->connected.id,
                  event->connected.dialled ? "dialled" : "accepted");
    break;
  case TL_EV_REFUSED:
    tl_trace_add (trace, "a connection with key %.8s is refused %s",
                  event->refused.key,
                  event->refused.by_peer ? "there" : "here");
    break;
  case TL_EV_CLOSED:
    if (event->closed.id)
      tl_trace_add (trace, "connection %" PRIu32 " closed: ", event->closed.id);
    else
      tl_trace_add (trace, "dial failed: ");
    tl_trace_add (trace, "%s", event->closed.reason);
    break;
  case TL_EV_FRAME:
    tl_trace_add (trace, "receive ");
    add_frame (trace, event->frame.frame, event->frame.id,
               event->frame.payload);
    break;
  case TL_EV_BATCH_END:
    tl_trace_add (trace, "nothing more to receive");
    break;
  case TL_EV_STORED:
    tl_trace_add (trace, "record %s%s",
                  event->stored.ok ? "stored" : "not stored: ",
                  event->stored.ok ? "" : event->stored.reason);
    break;
  case TL_EV_RESTORED:
    add_moment (trace, "restored: ", &event->moment);
    break;
  case TL_EV_SPOOLED:
    if (event->spooled.ok)
      add_moment (trace, "spooled: ", &event->spooled.moment);
    else
      tl_trace_add (trace, "not spooled: %s", event->spooled.reason);
    break;
  case TL_EV_READ:
    tl_trace_add (trace, "read, ");
    /* fall through */
  case TL_EV_ANSWER:
    add_answer (trace, event);
    break;
  case TL_EV_COMMAND:
    tl_trace_add (trace, "command ");
    tl_trace_command (trace, event->command.command, event->command.flags);
    break;
  case TL_EV_SILENCE:
    tl_trace_add (trace, "probes: %s", event->silence.dead ? "dead" : "silent");
    break;
  case TL_EV_TIME:
    tl_trace_add (trace, "time");
    break;
  case TL_EV_STOP:
    tl_trace_add (trace, "stop");
    break;
  }
}

/* ---- Actions ---- */

static void
add_record (struct tl_trace *trace, const struct tl_record *record)
{
  tl_trace_add (trace, "record: ");
  tl_trace_view (trace, &record->view);
  if (record->proposal.number) {
    tl_trace_add (trace, ", proposal ");
    add_view (trace, &record->proposal);
  }
  if (record->pin.key[0])
    tl_trace_add (trace, ", pin %.8s", record->pin.key);
}

static void
add_question (struct tl_trace *trace, const struct tl_action *action)
{
  tl_trace_add (trace, "ask the arbiter for ");
  tl_trace_view (trace, &action->after);
  if (!action->create)
    tl_trace_add (trace, " after %" PRIu64 ".%04x", action->before.number,
                  (unsigned)action->before.id & 0xffff);
}

void
tl_trace_action (struct tl_trace *trace, const struct tl_core *core,
                 const struct tl_action *action)
{
  switch (action->type) {
  case TL_DO_WRITE:
  case TL_DO_READ:
    tl_trace_add (trace, "store: ");
    tl_trace_request (trace, action->request);
    break;
  case TL_DO_ZERO:
  case TL_DO_APPLY:
    tl_trace_add (trace, "store: %s",
                  action->type == TL_DO_ZERO ? "zero" : "apply");
    add_range (trace, action->offset, action->length);
    break;
  case TL_DO_CLEAR:
    tl_trace_add (trace, "store: clear");
    break;
  case TL_DO_SEND:
    tl_trace_add (trace, "send ");
    add_frame (trace, &action->frame, action->conn, action->small);
    break;
  case TL_DO_CLOSE:
    tl_trace_add (trace, "close connection %" PRIu32 ": %s", action->conn,
                  action->text);
    break;
  case TL_DO_DIAL:
    tl_trace_add (trace, "dial");
    break;
  case TL_DO_STORE:
    add_record (trace, tl_core_pending (core));
    break;
  case TL_DO_ASK:
    add_question (trace, action);
    break;
  case TL_DO_SPOOL:
    tl_trace_add (trace, "bring the spool up to date");
    break;
  case TL_DO_RELOAD:
    tl_trace_add (trace, "take the new parameters");
    break;
  case TL_DO_ARBITRATE:
    tl_trace_add (trace, "take those of the arbiter");
    break;
  case TL_DO_REPLY:
    tl_trace_add (trace, "reply, status %d: %s", action->status, action->text);
    break;
  case TL_DO_LOG:
    tl_trace_add (trace, "log: %s", action->text);
    break;
  }
}

void
tl_trace_done (struct tl_trace *trace, const struct tl_request *request)
{
  if (request->error)
    tl_trace_add (trace, "failed with %s: ", strerrorname_np (request->error));
  else
    tl_trace_add (trace, "done: ");
  tl_trace_request (trace, request);
}
