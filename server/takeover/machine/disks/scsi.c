/* Persistent reservations of SCSI disks: SPC-4, 5.13. */
#include "machine/disks/exchange.h"

#include "machine/disks/answers.h"

#include <endian.h>
#include <string.h>

#define READS 8 /* of keys that change meanwhile */
#define APTPL 1
#define NOT_STORED 0x020800 /* sense: see add_key */

/* Bytes of an answer. */
#define USUAL 1024
#define MOST 65528

enum {
  MODE_SENSE_6 = 0x1a,
  MODE_SENSE_10 = 0x5a,
  RESERVE_IN = 0x5e,
  RESERVE_OUT
};
enum { READ_KEYS, READ_RESERVATION, REPORT_CAPABILITIES };
enum { REGISTER, RESERVE, CLEAR = 3, PREEMPT, PREEMPT_ABORT, REGISTER_IGNORE };

struct answer {
  unsigned char bytes[MOST];
  size_t length;
};

static enum outcome
submit (struct exchange *exchange, struct scsi_command *command)
{
  return passthrough_scsi (exchange->fd, command, &exchange->tries,
                           exchange->why);
}

/* ---- Questions ---- */

/* Not every adapter reports a residual count, and zeroes would mean "no keys".
 */
static enum outcome
ask (struct exchange *exchange, unsigned action, unsigned length,
     struct answer *answer)
{
  struct scsi_command command = {
      .cdb = {RESERVE_IN, action, [7] = length >> 8, length & 255},
      .cdb_length = 10,
      .data = memset (answer->bytes, 0xff, length),
      .length = length};
  enum outcome outcome = submit (exchange, &command);

  answer->length = command.received;
  return outcome == OUTCOME_ILLEGAL ? exchange_unfit (exchange, UNSUPPORTED)
                                    : outcome;
}

static enum outcome
read_list (struct exchange *exchange, unsigned action, uint32_t *generation)
{
  answer_parser *parse =
      action == READ_KEYS ? answer_scsi_keys : answer_scsi_holder;
  struct answer answer;

  for (unsigned length = USUAL;; length = MOST) {
    enum outcome outcome = ask (exchange, action, length, &answer);

    if (outcome != OUTCOME_GOOD ||
        parse (answer.bytes, answer.length, exchange->keys, &exchange->facts,
               generation))
      return outcome;
    if (length == MOST || answer.length < length)
      return exchange_fail (exchange, MALFORMED);
  }
}

static enum outcome
read_state (struct exchange *exchange)
{
  struct tl_keys_facts *facts = &exchange->facts;

  for (int i = 0; i < READS; i++) {
    uint32_t before = 0, after = 0;
    enum outcome outcome = read_list (exchange, READ_KEYS, &before);

    facts->holder = TL_HOLDER_NONE;
    if (outcome != OUTCOME_GOOD ||
        !(facts->own || facts->peer || facts->stranger))
      return outcome; /* a holder has a key */
    outcome = read_list (exchange, READ_RESERVATION, &after);
    if (outcome != OUTCOME_GOOD || before == after)
      return outcome;
  }
  return exchange_fail (exchange, "its keys keep changing");
}

static enum outcome
probe (struct exchange *exchange)
{
  struct answer answer;
  enum outcome outcome = ask (exchange, REPORT_CAPABILITIES, USUAL, &answer);
  bool capable;

  if (outcome != OUTCOME_GOOD)
    return outcome;
  if (!answer_scsi_capable (answer.bytes, answer.length, &capable))
    return exchange_unfit (exchange, MALFORMED);
  return capable ? OUTCOME_GOOD : exchange_unfit (exchange, WRONG_TYPE);
}

enum outcome
scsi_ask_aptpl (struct exchange *exchange)
{
  struct answer answer;
  enum outcome outcome = ask (exchange, REPORT_CAPABILITIES, USUAL, &answer);

  exchange->no_aptpl = !(answer.bytes[2] & 1); /* PTPL_C */
  return outcome;
}

enum outcome
scsi_test_ready (struct exchange *exchange)
{
  return submit (exchange, &(struct scsi_command){.cdb_length = 6});
}

/* For Linux too, a disk without the caching page has no write cache. */
enum outcome
scsi_ask_cache (struct exchange *exchange)
{
  unsigned char data[192] = {0};
  struct scsi_command command = {
      .cdb = {MODE_SENSE_6, 0, CACHING_PAGE, 0, sizeof data},
      .cdb_length = 6,
      .data = data,
      .length = sizeof data};
  enum outcome outcome = submit (exchange, &command);

  if (outcome == OUTCOME_ILLEGAL) {
    command = (struct scsi_command){
        .cdb = {MODE_SENSE_10, 0, CACHING_PAGE, [8] = sizeof data},
        .cdb_length = 10,
        .data = data,
        .length = sizeof data};
    outcome = submit (exchange, &command);
  }
  /* A needless flush does no harm. */
  if (outcome == OUTCOME_GOOD &&
      !answer_scsi_cache (data, command.received, command.cdb_length == 10,
                          &exchange->cached))
    exchange->cached = true;
  return outcome == OUTCOME_ILLEGAL ? OUTCOME_GOOD : outcome;
}

/* ---- Changes ---- */

static enum outcome
change (struct exchange *exchange, unsigned action, uint64_t action_key,
        unsigned flags)
{
  bool registers = action == REGISTER || action == REGISTER_IGNORE;
  uint64_t list[] = {action == REGISTER_IGNORE ? 0
                                               : htobe64 (exchange->keys.own),
                     htobe64 (action_key), htobe64 ((uint64_t)flags << 24)};
  struct scsi_command command = {
      .cdb = {RESERVE_OUT, action, registers || action == CLEAR ? 0 : SCSI_TYPE,
              [8] = sizeof list},
      .cdb_length = 10,
      .writes = true,
      .data = list,
      .length = sizeof list};

  return submit (exchange, &command);
}

/* If LIO cannot write its file of reservations, it registers the key and then
 * reports NOT_STORED, also without APTPL (core_scsi3_update_and_write_aptpl).
 */
static enum outcome
add_key (struct exchange *exchange)
{
  uint64_t key = exchange->keys.own;
  enum outcome outcome = change (exchange, REGISTER_IGNORE, key, APTPL);

  exchange->no_aptpl = outcome != OUTCOME_GOOD;
  if (outcome == OUTCOME_ILLEGAL)
    outcome = change (exchange, REGISTER_IGNORE, key, 0);
  if (outcome != OUTCOME_FAILED || exchange->tries.sense != NOT_STORED ||
      (outcome = read_state (exchange)) != OUTCOME_GOOD)
    return outcome;
  return exchange->facts.own
             ? OUTCOME_GOOD
             : exchange_fail (exchange, "it is not ready (sense 02/08/00)");
}

static enum outcome
renew_key (struct exchange *exchange)
{
  enum outcome outcome = change (exchange, REGISTER, exchange->keys.own, APTPL);

  if (outcome == OUTCOME_ILLEGAL)
    outcome = change (exchange, REGISTER, exchange->keys.own, 0);
  return exchange->tries.sense == NOT_STORED ? OUTCOME_GOOD : outcome;
}

static enum outcome
reserve (struct exchange *exchange)
{
  return change (exchange, RESERVE, 0, 0);
}

static enum outcome
preempt (struct exchange *exchange, bool aborts)
{
  return change (exchange, aborts ? PREEMPT_ABORT : PREEMPT,
                 exchange->keys.peer, 0);
}

static enum outcome
clear (struct exchange *exchange)
{
  return change (exchange, CLEAR, 0, 0);
}

const struct protocol scsi_protocol = {.read = read_state,
                                       .probe = probe,
                                       .add_key = add_key,
                                       .renew_key = renew_key,
                                       .reserve = reserve,
                                       .preempt = preempt,
                                       .clear = clear};
