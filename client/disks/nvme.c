/* Reservations of NVMe namespaces.  nvme(1) exits with 1 after every failure,
 * so a reservation report decides whether the cause was a conflict.
 */
#include "disks/exchange.h"

#include "disks/answers.h"

enum step {
  REPORT_EXTENDED, /* for host identifiers of 128 bits, which fabrics have */
  REPORT,
  REGISTER_LASTING,
  REGISTER,
  REPLACE_LASTING, /* this host has registered another key */
  REPLACE,
  PREEMPT_ABORT,
  PREEMPT,
  RESERVE,
  CLEAR,
  IDENTIFY,
};

/* Returns true.  NVMe's type 3 is SCSI's type 5. */
static bool
go (struct run *run, enum step step)
{
  struct exchange *exchange = run->context;
  const char *own = exchange->own, *peer = exchange->peer;
  const char *const words[][9] = {
      [REPORT_EXTENDED] = {"nvme", "resv-report", "--raw-binary", "--eds"},
      [REPORT] = {"nvme", "resv-report", "--raw-binary"},
      [REGISTER_LASTING] = {"nvme", "resv-register", "--nrkey", own,
                            "--rrega=0", "--cptpl=3"},
      [REGISTER] = {"nvme", "resv-register", "--nrkey", own, "--rrega=0"},
      [REPLACE_LASTING] = {"nvme", "resv-register", "--nrkey", own, "--rrega=2",
                           "--iekey", "--cptpl=3"},
      [REPLACE] = {"nvme", "resv-register", "--nrkey", own, "--rrega=2",
                   "--iekey"},
      [PREEMPT_ABORT] = {"nvme", "resv-acquire", "--crkey", own, "--prkey",
                         peer, "--rtype=3", "--racqa=2"},
      [PREEMPT] = {"nvme", "resv-acquire", "--crkey", own, "--prkey", peer,
                   "--rtype=3", "--racqa=1"},
      [RESERVE] = {"nvme", "resv-acquire", "--crkey", own, "--rtype=3",
                   "--racqa=0"},
      [CLEAR] = {"nvme", "resv-release", "--crkey", own, "--rrela=1"},
      [IDENTIFY] = {"nvme", "id-ns", "--raw-binary"},
  };

  exchange->step = step;
  exchange_next (run, words[step]);
  return true;
}

void
nvme_begin (struct run *run)
{
  static const enum step first[] = {
      [RESERVATION_READ] = REPORT_EXTENDED,
      [RESERVATION_REGISTER] = REGISTER_LASTING,
      [RESERVATION_PREEMPT] = PREEMPT_ABORT,
      [RESERVATION_RESERVE] = RESERVE,
      [RESERVATION_CLEAR] = CLEAR,
      [RESERVATION_PROBE] = IDENTIFY,
  };

  go (run, first[((struct exchange *)run->context)->command]);
}

static bool
after_report (struct run *run)
{
  struct exchange *exchange = run->context;
  struct tl_keys_facts *facts = &exchange->facts;
  enum reservation_command command = exchange->command;

  if (!answer_nvme_report (run->output, run->length,
                           exchange->step == REPORT_EXTENDED, exchange->keys,
                           facts))
    return exchange_unknown (run);
  if (command == RESERVATION_READ ||
      (command == RESERVATION_RESERVE && facts->holder == TL_HOLDER_SELF))
    return exchange_end (exchange, TL_RESULT_DONE, NULL);
  if (!facts->own || (command == RESERVATION_PREEMPT && !facts->peer) ||
      (command == RESERVATION_RESERVE && facts->holder != TL_HOLDER_NONE))
    return exchange_end (exchange, TL_RESULT_REFUSED, CONFLICT);
  return false;
}

static bool
after_failure (struct run *run)
{
  struct exchange *exchange = run->context;

  switch ((enum step)exchange->step) {
  case REPORT_EXTENDED:
  case REGISTER_LASTING:
  case REGISTER:
  case REPLACE_LASTING:
  case PREEMPT_ABORT:
    return go (run, (enum step) (exchange->step + 1));
  case PREEMPT:
  case RESERVE:
  case CLEAR:
    exchange_explain (exchange, run);
    return go (run, REPORT_EXTENDED);
  default:
    return false;
  }
}

bool
nvme_then (struct run *run)
{
  struct exchange *exchange = run->context;
  bool capable = true;

  if (run->status != 0)
    return run->status != RUN_MISSING && after_failure (run);
  if (exchange->step == REPORT_EXTENDED || exchange->step == REPORT)
    return after_report (run);
  if (exchange->step == IDENTIFY &&
      !answer_nvme_capable (run->output, run->length, &capable))
    return exchange_unknown (run);
  return capable ? exchange_end (exchange, TL_RESULT_DONE, NULL)
                 : exchange_end (exchange, TL_RESULT_FAILED, WRONG_TYPE);
}
