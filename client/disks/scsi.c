/* Persistent reservations of SCSI disks.  sg_persist and mpathpersist take the
 * same options, but differ in output and exit statuses.
 */
#include "disks/exchange.h"

#include "disks/answers.h"

#define MOST_REPEATS 8

/* Exit statuses: sg3_utils(8), and mpath_persist.h. */
#define ILLEGAL_REQUEST 5
#define UNIT_ATTENTION 6
#define SG_INVALID_OPCODE 9
#define SG_ILLEGAL_REQUEST_WITH_INFO 17
#define SG_CONFLICT 24
#define MPATH_OTHER_KEY 1
#define MPATH_CONFLICT 11

#define KEY_FILE                                                               \
  "needs a running multipathd, with \"reservation_key file\" in "              \
  "/etc/multipath.conf"

enum step {
  READ_KEYS,
  READ_HOLDER,
  REGISTER_LASTING,
  REGISTER,
  RESCAN,
  PREEMPT_ABORT,
  PREEMPT,
  RESERVE,
  CLEAR,
  CAPABILITIES,
  MULTIPATHD,
};

/* Returns true.  sg_persist opens the disk read-only, because udev reads the
 * partition table again when a writer closes a disk.
 */
static bool
go (struct run *run, enum step step)
{
  struct exchange *exchange = run->context;
  const char *own = exchange->own, *peer = exchange->peer;
  const char *const options[][9] = {
      [READ_KEYS] = {"-i", "-k"},
      [READ_HOLDER] = {"-i", "-r"},
      [REGISTER_LASTING] = {"-o", "-I", "-S", own, "-Z"},
      [REGISTER] = {"-o", "-I", "-S", own},
      [PREEMPT_ABORT] = {"-o", "-A", "-T", "5", "-K", own, "-S", peer},
      [PREEMPT] = {"-o", "-P", "-T", "5", "-K", own, "-S", peer},
      [RESERVE] = {"-o", "-R", "-T", "5", "-K", own},
      [CLEAR] = {"-o", "-C", "-K", own},
      [CAPABILITIES] = {"-i", "-c", "-H"},
      [MULTIPATHD] = {NULL},
  };
  const char *words[EXCHANGE_WORDS] = {"sg_persist", "-n", "-y"};
  unsigned n = 3;

  /* mpathpersist prints the wrong byte of a disk's list of types. */
  if (exchange->kind == BLOCK_MULTIPATH && step != CAPABILITIES) {
    words[0] = "mpathpersist";
    n = 1;
  } else if (step == READ_KEYS || step == READ_HOLDER)
    words[n++] = "-HHH";
  for (const char *const *option = options[step]; *option; option++)
    words[n++] = *option;
  words[n] = NULL;

  exchange->step = step;
  exchange_next (run,
                 step == RESCAN ? (const char *[]){"rescan", NULL} : words);
  if (step == RESCAN)
    run->function = write_cache_refresh;
  if (step == MULTIPATHD) {
    static const char *const show[] = {"multipathd", "show", "config", NULL};

    run->argv = show;
  }
  return true;
}

void
scsi_begin (struct run *run)
{
  static const enum step first[] = {
      [RESERVATION_READ] = READ_KEYS,
      [RESERVATION_REGISTER] = REGISTER_LASTING,
      [RESERVATION_PREEMPT] = PREEMPT_ABORT,
      [RESERVATION_RESERVE] = RESERVE,
      [RESERVATION_CLEAR] = CLEAR,
      [RESERVATION_PROBE] = CAPABILITIES,
  };

  go (run, first[((struct exchange *)run->context)->command]);
}

static bool
after_keys (struct run *run)
{
  struct exchange *exchange = run->context;
  struct tl_keys_facts *facts = &exchange->facts;
  answer_parser *parse =
      exchange->kind == BLOCK_MULTIPATH ? answer_mpath_keys : answer_sg_keys;

  *facts = (struct tl_keys_facts){.holder = TL_HOLDER_NONE};
  if (!parse (run->output, exchange->keys, facts, &exchange->generation))
    return exchange_unknown (run);
  if (facts->own || facts->peer || facts->stranger)
    return go (run, READ_HOLDER);
  return exchange_end (exchange, TL_RESULT_DONE, NULL); /* a holder has a key */
}

static bool
after_holder (struct run *run)
{
  struct exchange *exchange = run->context;
  answer_parser *parse = exchange->kind == BLOCK_MULTIPATH ? answer_mpath_holder
                                                           : answer_sg_holder;
  uint32_t generation;

  if (!parse (run->output, exchange->keys, &exchange->facts, &generation))
    return exchange_unknown (run);
  if (exchange->command == RESERVATION_RESERVE)
    return exchange->facts.holder == TL_HOLDER_SELF
               ? exchange_end (exchange, TL_RESULT_DONE, NULL)
               : exchange_end (exchange, TL_RESULT_REFUSED, CONFLICT);
  if (generation == exchange->generation)
    return exchange_end (exchange, TL_RESULT_DONE, NULL);
  if (exchange->repeats++ < MOST_REPEATS)
    return go (run, READ_KEYS);
  return exchange_end (exchange, TL_RESULT_FAILED, "its keys keep changing");
}

static bool
after_success (struct run *run)
{
  struct exchange *exchange = run->context;
  bool capable;

  switch ((enum step)exchange->step) {
  case READ_KEYS:
    return after_keys (run);
  case READ_HOLDER:
    return after_holder (run);
  case REGISTER_LASTING:
  case REGISTER:
    return go (run, RESCAN);
  case CAPABILITIES:
    if (!answer_sg_capable (run->output, &capable))
      return exchange_unknown (run);
    if (!capable)
      return exchange_end (exchange, TL_RESULT_FAILED, WRONG_TYPE);
    if (exchange->kind == BLOCK_MULTIPATH)
      return go (run, MULTIPATHD);
    break;
  case MULTIPATHD:
    if (!answer_mpath_key_file (run->output))
      return exchange_end (exchange, TL_RESULT_FAILED, "it " KEY_FILE);
    break;
  default:
    break;
  }
  return exchange_end (exchange, TL_RESULT_DONE, NULL);
}

bool
scsi_then (struct run *run)
{
  struct exchange *exchange = run->context;
  enum step step = (enum step)exchange->step;
  bool mpath = exchange->kind == BLOCK_MULTIPATH && step != CAPABILITIES;
  int status = run->status;
  bool illegal = status == ILLEGAL_REQUEST ||
                 (!mpath && (status == SG_INVALID_OPCODE ||
                             status == SG_ILLEGAL_REQUEST_WITH_INFO));

  if (status == 0)
    return after_success (run);
  if (step == RESCAN || status == RUN_MISSING)
    return false;
  if (step == MULTIPATHD)
    return exchange_end (exchange, TL_RESULT_FAILED, "it " KEY_FILE);
  if (status == UNIT_ATTENTION && exchange->repeats++ < MOST_REPEATS)
    return go (run, step);
  if (illegal && step == REGISTER_LASTING)
    return go (run, REGISTER);
  if (illegal && step == PREEMPT_ABORT)
    return go (run, PREEMPT);
  if (illegal && (step == READ_KEYS || step == CAPABILITIES))
    return exchange_end (exchange, TL_RESULT_FAILED, UNSUPPORTED);
  if (mpath && status == MPATH_OTHER_KEY && step >= REGISTER_LASTING)
    return exchange_end (exchange, TL_RESULT_FAILED, "mpathpersist " KEY_FILE);
  if (status != (mpath ? MPATH_CONFLICT : SG_CONFLICT))
    return false;
  /* Only the path that holds a reservation can repeat it. */
  if (step == RESERVE)
    return go (run, READ_HOLDER);
  return exchange_end (exchange, TL_RESULT_REFUSED, CONFLICT);
}
