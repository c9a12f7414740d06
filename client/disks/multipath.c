/* Changes to the reservations of a multipath device go through mpathpersist,
 * because multipathd needs the key for a path that returns.
 */
#include "disks/exchange.h"

#include "disks/answers.h"
#include "lib/allocate.h"
#include "lib/run.h"

#include <inttypes.h>
#include <string.h>
#include <sys/sysinfo.h>

#define REPEATS 4
#define PER_CPU                                                                \
  2 /* each mpathpersist lists all maps, so many starve each other */

/* Exit statuses: mpath_persist.h. */
#define MPATH_OTHER_KEY 1
#define MPATH_ILLEGAL 5
#define MPATH_CONFLICT 11

#define KEY_FILE                                                               \
  "it needs a running multipathd, \"reservation_key file\" in the defaults "   \
  "of /etc/multipath.conf, and no key of its own there"

struct change {
  struct exchange *exchange;
  char own[24], peer[24];
  const char *argv[12];
  bool plain; /* without APTPL, or without the abort */
  unsigned repeats;
};

static void
set_words (struct change *change)
{
  const char *own = change->own;
  const char *const options[][8] = {
      [RESERVATION_REGISTER] = {"-I", "-S", own, change->plain ? NULL : "-Z"},
      [RESERVATION_PREEMPT] = {change->plain ? "-P" : "-A", "-T", "5", "-K",
                               own, "-S", change->peer},
      [RESERVATION_RESERVE] = {"-R", "-T", "5", "-K", own},
      [RESERVATION_CLEAR] = {"-C", "-K", own},
  };
  const char **word = change->argv;

  *word++ = "mpathpersist";
  *word++ = "-o";
  for (const char *const *at = options[change->exchange->command]; *at; at++)
    *word++ = *at;
  *word++ = change->exchange->disk;
  *word = NULL;
}

/* mpathpersist takes the ASC of descriptor sense for the sense key.  So any
 * status may mean a unit attention, and one that persists an illegal request.
 */
static bool
then (struct run *run)
{
  struct change *change = run->context;
  enum reservation_command command = change->exchange->command;
  int status = run->status;

  if (run->function || status == MPATH_CONFLICT || status == MPATH_OTHER_KEY ||
      status == RUN_MISSING || (status == 0 && command != RESERVATION_REGISTER))
    return false;
  if (status == 0) {
    change->argv[0] = "rescan";
    change->argv[1] = change->exchange->disk;
    run->function = write_cache_refresh;
    return true;
  }
  if (status != MPATH_ILLEGAL && change->repeats++ < REPEATS)
    return true;
  if (change->plain ||
      (command != RESERVATION_REGISTER && command != RESERVATION_PREEMPT))
    return false;
  change->plain = true;
  set_words (change);
  return true;
}

static void
take_result (const struct run *run, struct exchange *exchange)
{
  const char *said = run->output;
  int length = 0;

  while (length < DISK_WHY / 2 && said[length] >= ' ' && said[length] <= '~')
    length++;
  exchange->hung = run->status == RUN_HUNG && !run->function;
  exchange->outcome = run->status == 0                ? OUTCOME_GOOD
                      : run->status == MPATH_CONFLICT ? OUTCOME_CONFLICT
                                                      : OUTCOME_FAILED;
  if (run->status == RUN_HUNG)
    snprintf (exchange->why, DISK_WHY, "no answer to %s", run->argv[0]);
  else if (run->status == MPATH_CONFLICT)
    snprintf (exchange->why, DISK_WHY, CONFLICT);
  else if (run->status == RUN_MISSING)
    exchange_fail (exchange,
                   "mpathpersist cannot be run; install multipath-tools");
  else if (run->status == MPATH_OTHER_KEY && !run->function)
    exchange_fail (exchange, KEY_FILE);
  else
    snprintf (exchange->why, DISK_WHY, "%s failed with status %d%s%.*s",
              run->argv[0], run->status, length ? ": " : "", length, said);
}

static void
change_all (struct exchange *const *exchanges, unsigned n)
{
  struct change *changes = allocate (n, sizeof *changes);
  struct run *runs = allocate (n, sizeof *runs);

  for (unsigned i = 0; i < n; i++) {
    struct change *change = &changes[i];
    struct reservation_keys keys = exchanges[i]->keys;

    change->exchange = exchanges[i];
    snprintf (change->own, sizeof change->own, "0x%" PRIx64, keys.own);
    snprintf (change->peer, sizeof change->peer, "0x%" PRIx64, keys.peer);
    set_words (change);
    runs[i] = (struct run){.argv = change->argv,
                           .limit = exchanges[i]->limit,
                           .subject = exchanges[i]->disk,
                           .then = then,
                           .context = change};
  }
  run_some (runs, n, PER_CPU * (unsigned)get_nprocs ());
  for (unsigned i = 0; i < n; i++) {
    take_result (&runs[i], exchanges[i]);
    run_clear (&runs[i]);
  }
  free (runs);
  free (changes);
}

/* Also for a map whose paths do not answer. */
static void
check_key_file (struct exchange *const *exchanges, unsigned n)
{
  struct run run = {.argv =
                        (const char *[]){"multipathd", "show", "config", NULL},
                    .limit = exchanges[0]->limit,
                    .stderr_apart = true};

  run_one (&run);
  for (unsigned i = 0; i < n; i++) {
    struct exchange *exchange = exchanges[i];
    char uuid[160] = "";
    struct block block;

    if (exchange->outcome == OUTCOME_ILLEGAL)
      continue;
    if (block_find (exchange->disk, &block))
      block_text (block, "dm/uuid", uuid, sizeof uuid);
    if (run.status != 0 ||
        !answer_mpath_key_file (run.output, uuid + strlen ("mpath-")))
      exchange_unfit (exchange, KEY_FILE);
  }
  run_clear (&run);
}

void
multipath_run (struct exchange *const *exchanges, unsigned n)
{
  if (n > 0 && exchange_changes (exchanges[0]))
    change_all (exchanges, n);
  else if (n > 0 && exchanges[0]->command == RESERVATION_PROBE)
    check_key_file (exchanges, n);
}
