/* Each command of disks.h on one path, for SCSI and NVMe alike. */
#include "machine/disks/exchange.h"

#include "machine/disks/aborts.h"
#include "lib/clock.h"

#include <errno.h>
#include <poll.h>

/* Milliseconds. */
#define PAUSE 20
#define LINGER_PAUSE 500

const struct protocol *
exchange_protocol (const struct exchange *exchange)
{
  return exchange->kind == BLOCK_NVME ? &nvme_protocol : &scsi_protocol;
}

static enum outcome
refuse (struct exchange *exchange)
{
  snprintf (exchange->why, DISK_WHY, CONFLICT);
  return OUTCOME_CONFLICT;
}

static enum outcome
read_keys (struct exchange *exchange)
{
  return exchange_protocol (exchange)->read (exchange);
}

/* ---- This machine's key ---- */

static enum outcome
add_key (struct exchange *exchange)
{
  enum outcome outcome = exchange_protocol (exchange)->add_key (exchange);

  return outcome == OUTCOME_GOOD && write_cache_denied (exchange->path)
             ? scsi_ask_cache (exchange)
             : outcome;
}

static enum outcome
tend (struct exchange *exchange)
{
  enum outcome outcome = scsi_ask_aptpl (exchange);

  return outcome == OUTCOME_GOOD && write_cache_in_doubt (exchange->disk)
             ? scsi_ask_cache (exchange)
             : outcome;
}

/* ---- The reservation ---- */

/* Only the path that holds a reservation can repeat it, so a conflict may be
 * with another path of this machine.
 */
static enum outcome
reserve (struct exchange *exchange)
{
  enum outcome outcome = exchange_protocol (exchange)->reserve (exchange);

  if (outcome == OUTCOME_CONFLICT && (read_keys (exchange) != OUTCOME_GOOD ||
                                      exchange->facts.holder != TL_HOLDER_SELF))
    return refuse (exchange);
  return outcome == OUTCOME_CONFLICT ? OUTCOME_GOOD : outcome;
}

static enum outcome
clear (struct exchange *exchange)
{
  const struct tl_keys_facts *keys = &exchange->facts;
  enum outcome outcome = exchange_protocol (exchange)->clear (exchange);

  if (outcome != OUTCOME_CONFLICT || !exchange->tries.lost)
    return outcome;
  return read_keys (exchange) == OUTCOME_GOOD && !keys->own && !keys->peer &&
                 !keys->stranger
             ? OUTCOME_GOOD
             : refuse (exchange);
}

/* ---- The peer's key ---- */

static enum outcome
preempt_once (struct exchange *exchange, bool aborts)
{
  const struct protocol *disk = exchange_protocol (exchange);
  enum outcome outcome;

  exchange->tries.aborts = aborts;
  outcome = disk->preempt (exchange, aborts);
  exchange->tries.aborts = false;
  exchange->no_abort = aborts && outcome == OUTCOME_ILLEGAL;
  return exchange->no_abort ? disk->preempt (exchange, false) : outcome;
}

/* Linux's NVMe target accepts a preemption by the holder, and removes no key
 * (nvmet_pr_preempt).  So the holder releases the disk for one command.  The
 * peer gains nothing by that, since its key lets it write anyway.
 */
static enum outcome
preempt_as_holder (struct exchange *exchange, bool aborts)
{
  const struct protocol *disk = exchange_protocol (exchange);
  enum outcome outcome = preempt_once (exchange, aborts), again;

  if (outcome != OUTCOME_GOOD || !disk->release ||
      (outcome = read_keys (exchange)) != OUTCOME_GOOD || !exchange->facts.peer)
    return outcome;
  if (exchange->facts.holder != TL_HOLDER_SELF)
    return refuse (exchange);
  if ((outcome = disk->release (exchange)) == OUTCOME_GOOD)
    outcome = preempt_once (exchange, aborts);
  again = disk->reserve (exchange);
  if (again != OUTCOME_GOOD)
    return again;
  if (outcome == OUTCOME_GOOD)
    outcome = read_keys (exchange);
  return outcome == OUTCOME_GOOD && exchange->facts.peer
             ? exchange_fail (exchange, "it keeps the peer's key")
             : outcome;
}

static enum outcome
evict (struct exchange *exchange)
{
  const struct tl_keys_facts *keys = &exchange->facts;
  enum outcome outcome = read_keys (exchange);

  if (outcome != OUTCOME_GOOD || !keys->peer)
    return outcome;
  if (keys->holder == TL_HOLDER_PEER)
    return refuse (exchange);
  outcome = keys->holder == TL_HOLDER_SELF ? preempt_as_holder (exchange, false)
                                           : preempt_once (exchange, false);
  if (outcome == OUTCOME_CONFLICT &&
      (outcome = read_keys (exchange)) == OUTCOME_GOOD && keys->peer)
    return refuse (exchange);
  return outcome;
}

/* The repeat of a command whose answer was lost meets a conflict, because the
 * key is gone.  A disk ends the first command before it answers the repeat on
 * the same path.  LIO answers on another path at once.
 */
static enum outcome
review_repeat (struct exchange *exchange, bool same_path)
{
  enum outcome outcome = read_keys (exchange);

  if (outcome != OUTCOME_GOOD)
    return outcome;
  if (exchange->facts.peer || !exchange->facts.own)
    return refuse (exchange);
  return same_path ? OUTCOME_GOOD
                   : exchange_fail (exchange, "a path has failed while the "
                                              "peer's writes were aborted");
}

/* NOTE is that of the previous sender, and then for the next one. */
static enum outcome
abort_peer (struct exchange *exchange, struct abort_note *note)
{
  enum outcome outcome;
  bool holds = false;

  if (note->done || exchange_protocol (exchange)->release) {
    if ((outcome = read_keys (exchange)) != OUTCOME_GOOD)
      return outcome;
    exchange->no_abort = note->no_abort;
    if (note->done && exchange->facts.own && !exchange->facts.peer)
      return OUTCOME_GOOD;
    holds = exchange->facts.holder == TL_HOLDER_SELF;
  }
  exchange->tries.lost = false;
  outcome = holds ? preempt_as_holder (exchange, true)
                  : preempt_once (exchange, true);
  if (exchange->tries.lost)
    abort_doubt (note, exchange->path);
  if (outcome == OUTCOME_CONFLICT && abort_is_doubted (note))
    outcome = review_repeat (exchange, block_same (note->path, exchange->path));
  if (outcome == OUTCOME_GOOD ||
      (outcome == OUTCOME_CONFLICT && block_same (note->path, exchange->path)))
    note->lost_at = 0;
  return outcome;
}

static enum outcome
preempt (struct exchange *exchange)
{
  struct abort_note note;
  int lock = abort_begin (exchange->disk, exchange->tries.until, &note);
  enum outcome outcome = OUTCOME_FAILED;

  if (lock < 0 && errno == ETIMEDOUT)
    return exchange_fail (exchange, ABORT_RUNS);
  if (lock < 0) {
    snprintf (exchange->why, DISK_WHY, "no lock can be created in /run: %m");
    return OUTCOME_FAILED;
  }
  if (abort_prepare (lock, &note, exchange->keys.own, exchange->path))
    outcome = abort_peer (exchange, &note);
  else
    snprintf (exchange->why, DISK_WHY, "no note can be written in /run: %m");
  note.done = outcome == OUTCOME_GOOD;
  note.no_abort = exchange->no_abort;
  abort_end (exchange->disk, lock, &note);
  return outcome;
}

/* The caller may have released its lock, so the repeat is a command that
 * changes nothing, but that a disk orders after the abort.  LIO accepts a new
 * session only when the commands of the old one have ended.
 */
void
exchange_linger (struct exchange exchange)
{
  while (abort_is_doubted_on (exchange.disk, exchange.path)) {
    int64_t asked_at = clock_milliseconds ();

    exchange.tries = (struct tries){.brief = true, .aborts = true};
    if (exchange_protocol (&exchange)->renew_key (&exchange) != OUTCOME_FAILED)
      abort_tidy (exchange.disk, asked_at);
    poll (NULL, 0, LINGER_PAUSE);
  }
}

/* ---- Any command ---- */

enum spread
exchange_spread (const struct exchange *exchange)
{
  enum reservation_command command = exchange->command;

  if (command == RESERVATION_READ || command == COMMAND_PROBE ||
      command == COMMAND_TEND || command == COMMAND_ASK_CACHE)
    return SPREAD_ASK;
  return command == RESERVATION_REGISTER || command == COMMAND_WRITE_BACK ||
                 command == COMMAND_RESCAN
             ? SPREAD_EVERY
             : SPREAD_ONE;
}

/* Linux's NVMe target holds each change behind an abort.  The change's timeout
 * would reset the controller, and the answer to the abort would be lost.
 */
static enum outcome
after_abort (struct exchange *exchange,
             enum outcome (*change) (struct exchange *))
{
  for (; abort_runs (exchange->disk); poll (NULL, 0, PAUSE))
    if (clock_milliseconds () >= exchange->tries.until)
      return exchange_fail (exchange, ABORT_RUNS);
  return change (exchange);
}

enum outcome
exchange_on_path (struct exchange *exchange)
{
  switch ((int)exchange->command) {
  case RESERVATION_READ:
    return read_keys (exchange);
  case RESERVATION_REGISTER:
    return after_abort (exchange, add_key);
  case RESERVATION_PREEMPT:
    return preempt (exchange);
  case RESERVATION_RESERVE:
    return after_abort (exchange, reserve);
  case RESERVATION_CLEAR:
    return after_abort (exchange, clear);
  case RESERVATION_EVICT:
    return after_abort (exchange, evict);
  case COMMAND_TEND:
    return tend (exchange);
  case COMMAND_ASK_CACHE:
    return scsi_ask_cache (exchange);
  case COMMAND_RESCAN:
    return block_put (exchange->path, "device/rescan", "1")
               ? OUTCOME_GOOD
               : exchange_fail (exchange, "the kernel cannot rescan it");
  default:
    return exchange_protocol (exchange)->probe (exchange);
  }
}
