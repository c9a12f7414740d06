/* Persistent reservations of SCSI disks: SPC-4, 5.13. */
#include "disks/exchange.h"

#include "disks/answers.h"

#include <endian.h>
#include <string.h>

#define READS 8 /* of keys that change meanwhile */
#define APTPL 1

/* Bytes of an answer. */
#define USUAL 1024
#define MOST 65528

enum { RESERVE_IN = 0x5e, RESERVE_OUT };
enum { READ_KEYS, READ_RESERVATION, REPORT_CAPABILITIES };
enum { RESERVE = 1, CLEAR = 3, PREEMPT, PREEMPT_ABORT, REGISTER_IGNORE };

struct answer {
  unsigned char bytes[MOST];
  size_t length;
};

/* Not every adapter reports a residual count, and zeroes would mean "no keys".
 */
static enum outcome
ask (int fd, struct exchange *exchange, unsigned action, unsigned length,
     struct answer *answer)
{
  struct scsi_command command = {
      .cdb = {RESERVE_IN, action, [7] = length >> 8, length & 255},
      .cdb_length = 10,
      .data = memset (answer->bytes, 0xff, length),
      .length = length};
  enum outcome outcome = passthrough_scsi (fd, &command, exchange->why);

  answer->length = command.received;
  return outcome == OUTCOME_ILLEGAL ? exchange_unfit (exchange, UNSUPPORTED)
                                    : outcome;
}

static enum outcome
read_list (int fd, struct exchange *exchange, unsigned action,
           uint32_t *generation)
{
  answer_parser *parse =
      action == READ_KEYS ? answer_scsi_keys : answer_scsi_holder;
  struct answer answer;

  for (unsigned length = USUAL;; length = MOST) {
    enum outcome outcome = ask (fd, exchange, action, length, &answer);

    if (outcome != OUTCOME_GOOD ||
        parse (answer.bytes, answer.length, exchange->keys, &exchange->facts,
               generation))
      return outcome;
    if (length == MOST || answer.length < length)
      return exchange_fail (exchange, MALFORMED);
  }
}

static enum outcome
read_state (int fd, struct exchange *exchange)
{
  struct tl_keys_facts *facts = &exchange->facts;

  for (int i = 0; i < READS; i++) {
    uint32_t before = 0, after = 0;
    enum outcome outcome = read_list (fd, exchange, READ_KEYS, &before);

    facts->holder = TL_HOLDER_NONE;
    if (outcome != OUTCOME_GOOD ||
        !(facts->own || facts->peer || facts->stranger))
      return outcome; /* a holder has a key */
    outcome = read_list (fd, exchange, READ_RESERVATION, &after);
    if (outcome != OUTCOME_GOOD || before == after)
      return outcome;
  }
  return exchange_fail (exchange, "its keys keep changing");
}

static enum outcome
probe (int fd, struct exchange *exchange)
{
  struct answer answer;
  enum outcome outcome =
      ask (fd, exchange, REPORT_CAPABILITIES, USUAL, &answer);
  bool capable;

  if (outcome != OUTCOME_GOOD)
    return outcome;
  if (!answer_scsi_capable (answer.bytes, answer.length, &capable))
    return exchange_unfit (exchange, MALFORMED);
  return capable ? OUTCOME_GOOD : exchange_unfit (exchange, WRONG_TYPE);
}

static enum outcome
change (int fd, struct exchange *exchange, unsigned action, uint64_t action_key,
        unsigned flags)
{
  bool registers = action == REGISTER_IGNORE;
  uint64_t list[] = {registers ? 0 : htobe64 (exchange->keys.own),
                     htobe64 (action_key), htobe64 ((uint64_t)flags << 24)};
  struct scsi_command command = {
      .cdb = {RESERVE_OUT, action,
              registers || action == CLEAR ? 0 : SCSI_TYPE, [8] = sizeof list},
      .cdb_length = 10,
      .writes = true,
      .data = list,
      .length = sizeof list};

  return passthrough_scsi (fd, &command, exchange->why);
}

enum outcome
scsi_exchange (int fd, struct exchange *exchange)
{
  struct reservation_keys keys = exchange->keys;
  enum outcome outcome;

  switch (exchange->command) {
  case RESERVATION_READ:
    return read_state (fd, exchange);
  case RESERVATION_REGISTER:
    outcome = change (fd, exchange, REGISTER_IGNORE, keys.own, APTPL);
    if (outcome == OUTCOME_ILLEGAL)
      outcome = change (fd, exchange, REGISTER_IGNORE, keys.own, 0);
    if (outcome == OUTCOME_GOOD &&
        write_cache_refresh ((const char *[]){"rescan", exchange->disk}) != 0)
      return exchange_fail (exchange, "the kernel cannot rescan it");
    return outcome;
  case RESERVATION_PREEMPT:
    outcome = change (fd, exchange, PREEMPT_ABORT, keys.peer, 0);
    return outcome == OUTCOME_ILLEGAL
               ? change (fd, exchange, PREEMPT, keys.peer, 0)
               : outcome;
  case RESERVATION_RESERVE:
    return change (fd, exchange, RESERVE, 0, 0);
  case RESERVATION_CLEAR:
    return change (fd, exchange, CLEAR, 0, 0);
  default:
    return probe (fd, exchange);
  }
}
