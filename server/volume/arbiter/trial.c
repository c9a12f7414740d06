/* twinlog-arbiter-test: does a command keep the contract of
 * twinlog-internals(7)?  The records have only the characters of real records,
 * so that they pass through ssh.
 */
#include "trial.h"
#include "lib/options.h"
#include "lib/printable.h"

#include "config/typed.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SCRATCH ARBITER_SCRATCH /* the volume's name begins with it */
#define PREFIX "twinlog-test:"  /* ... and each record with this */
#define RACERS 4
#define HELP "; see twinlog-arbiter-test --help"

static const char usage[] =
    "usage: twinlog-arbiter-test [OPTION]... COMMAND [OTHER-COMMAND]\n"
    "\n"
    "Test an arbiter with races, stale records and kills, on the scratch\n"
    "volume " SCRATCH ".  Each command is one argument, as in arbiter=.\n"
    "OTHER-COMMAND reaches the same arbiter as the peer would.\n"
    "\n"
    "  --rounds N         of races and of kills; 50\n"
    "  --timeout SECONDS  for each call; 10\n"
    "  --volume NAME      another name that begins with " SCRATCH "\n"
    "  --help, --version\n"
    "\n"
    "See twinlog-arbiter(7).\n";

static char current[CALL_TEXT]; /* the record; empty: none */
static int64_t slowest[2];      /* of the first swaps, in milliseconds */

static const char *
shown (const char *record)
{
  return record[0] ? record : "none";
}

static void
make_record (char record[CALL_TEXT])
{
  snprintf (record, CALL_TEXT, PREFIX "%016llx:a.B_c-d+e",
            (unsigned long long)arbiter_random ());
}

static void
expect_record (const char *when)
{
  for (unsigned side = 0; side < 2; side++) {
    struct call call = {.side = side};

    call_until_answered (&call);
    if (strcmp (call.record, current) != 0)
      trial_fail ("%s, read prints %.80s instead of %.80s", when,
                  shown (call.record), shown (current));
  }
}

/* A repeated cas may report its success in either way. */
static bool
has_won (const struct call *call)
{
  return call->status == ARBITER_DONE ||
         (call->status == ARBITER_LOST &&
          strcmp (call->record, call->wanted) == 0);
}

static void
expect_win (unsigned side, const char *old, const char *wanted,
            const char *what)
{
  struct call call = {.side = side, .old = old, .wanted = wanted};
  int64_t began = clock_since_boot ();

  call_until_answered (&call);
  if (clock_since_boot () - began > slowest[side])
    slowest[side] = clock_since_boot () - began;
  if (!has_won (&call))
    trial_fail ("%s loses, and prints %.80s", what, shown (call.record));
  memmove (current, wanted, strlen (wanted) + 1);
  expect_record ("after a swap");
}

static void
expect_loss (const char *old, const char *what)
{
  char wanted[CALL_TEXT];

  for (unsigned side = 0; side < 2; side++) {
    struct call call = {.side = side, .old = old, .wanted = wanted};

    make_record (wanted);
    call_until_answered (&call);
    if (call.status != ARBITER_LOST)
      trial_fail ("a cas succeeds although %s", what);
    if (strcmp (call.record, current) != 0)
      trial_fail ("a cas that loses prints %.80s instead of %.80s",
                  shown (call.record), shown (current));
  }
  expect_record ("after a cas that lost");
}

/* An arbiter that ignores VOLUME may hold a real record under any name. */
static void
find_scratch (void)
{
  for (unsigned side = 0; side < 2; side++) {
    struct call call = {.side = side};

    call_until_answered (&call);
    if (call.record[0] && strncmp (call.record, PREFIX, strlen (PREFIX)) != 0)
      arbiter_fail ("the record of %s is not from this test, so nothing was "
                    "written: %.120s; use --volume, or a scratch arbiter",
                    trial.volume, call.record);
    memcpy (current, call.record, sizeof current);
  }
  expect_record ("at the start");
}

static void
test_swaps (void)
{
  char old[CALL_TEXT], wanted[CALL_TEXT];

  make_record (old);
  expect_loss (old, "its OLD never was the record");
  for (unsigned side = 0; side < 2; side++) {
    snprintf (old, sizeof old, "%s", shown (current));
    make_record (wanted);
    expect_win (side, old, wanted, "a cas of the record");
    expect_win (side, old, wanted, "a repeated cas");
    expect_win (side, wanted, wanted, "a cas whose NEW equals OLD");
  }
  puts ("ok: swaps, repeated swaps and probes");
  expect_loss (old, "its OLD is an earlier record");
  expect_loss ("none", "its OLD is none, and a record exists");
  memcpy (old, current, sizeof old);
  old[strlen (old) - 1] = 'E';
  expect_loss (old, "its OLD differs in the case of its last letter");
  old[strlen (old) - 1] = '\0';
  expect_loss (old, "its OLD is only the beginning of the record");
  puts ("ok: stale and wrong OLD");
  make_record (wanted);
  memset (wanted + strlen (wanted), 'x', TL_BALLOT_RECORD - strlen (wanted));
  wanted[TL_BALLOT_RECORD - 1] = '\0';
  memcpy (old, current, sizeof old);
  expect_win (0, old, wanted, "a cas to the longest record");
  puts ("ok: the longest record");
}

/* A random part of the time that a swap takes. */
static void
pause_within (int64_t milliseconds)
{
  usleep (
      (useconds_t)(arbiter_random () % (uint64_t)((milliseconds + 1) * 1000)));
}

/* All CALLS have finished, and had one OLD.  Those without an answer are
 * repeated, as a node repeats them.  Exactly one must win.
 */
static void
judge (struct call *calls, unsigned n)
{
  const struct call *winner = NULL;

  for (unsigned i = 0; i < n; i++) {
    if (calls[i].status == ARBITER_UNKNOWN)
      call_until_answered (&calls[i]);
    if (has_won (&calls[i]) && winner)
      trial_fail ("two calls of cas with one OLD both succeed");
    if (has_won (&calls[i]))
      winner = &calls[i];
  }
  if (!winner)
    trial_fail ("every cas of the record loses; one prints %.80s",
                shown (calls[0].record));
  for (unsigned i = 0; i < n; i++)
    if (&calls[i] != winner && strcmp (calls[i].record, winner->wanted) != 0)
      trial_fail ("a cas that loses a race prints %.80s instead of %.80s",
                  shown (calls[i].record), winner->wanted);
  snprintf (current, sizeof current, "%s", winner->wanted);
}

/* A slower command gets a head start in some rounds. */
static void
race (unsigned round)
{
  unsigned first = slowest[1] > slowest[0];
  char wanted[RACERS][CALL_TEXT];
  struct call calls[RACERS];

  for (unsigned i = 0; i < RACERS; i++) {
    make_record (wanted[i]);
    calls[i] = (struct call){.side = i < RACERS / 2 ? first : 1 - first,
                             .old = current,
                             .wanted = wanted[i]};
    if (i == RACERS / 2 && round % 2)
      pause_within (slowest[first]);
    call_start (&calls[i]);
  }
  for (unsigned i = 0; i < RACERS; i++)
    call_finish (&calls[i]);
  judge (calls, RACERS);
  expect_record ("after a race");
}

/* The killed swap may take effect late, but only while the record is its OLD.
 * True: it was killed before it had an answer.
 */
static bool
kill_one (unsigned side)
{
  char wanted[2][CALL_TEXT];
  struct call calls[2] = {
      {.side = 1 - side, .old = current, .wanted = wanted[0]},
      {.side = side, .old = current, .wanted = wanted[1]}};
  struct call reading = {.side = 1 - side};
  bool killed;

  make_record (wanted[0]);
  make_record (wanted[1]);
  call_start (&calls[1]);
  pause_within (slowest[side]);
  run_kill (calls[1].child);
  call_finish (&calls[1]);
  killed = calls[1].status == ARBITER_UNKNOWN;
  /* Aim the next kills at the time that a swap really takes. */
  slowest[side] =
      killed ? slowest[side] + slowest[side] / 16 + 1 : slowest[side] * 2 / 3;
  call_until_answered (&reading);
  if (strcmp (reading.record, current) != 0 &&
      strcmp (reading.record, wanted[1]) != 0)
    trial_fail ("after a kill, read prints %.80s, which is neither OLD nor NEW",
                shown (reading.record));
  call_until_answered (&calls[0]);
  if (has_won (&calls[0]) && strcmp (reading.record, wanted[1]) == 0)
    trial_fail (
        "after a kill, read prints NEW, and then a cas of OLD succeeds");
  judge (calls, 2);
  expect_record ("after a kill");
  return killed;
}

static unsigned
take_options (char **argv)
{
  const char *count = "50", *seconds = "10", *commands[2];
  const struct option_spec options[] = {
      {"rounds", "N", .value = &count},
      {"timeout", "SECONDS", .value = &seconds},
      {"volume", "NAME", .value = &trial.volume},
      {0}};
  struct option_reader reader = {.program = "twinlog-arbiter-test",
                                 .usage = usage,
                                 .options = options,
                                 .rest = argv + 1};
  unsigned long rounds;
  uint64_t timeout;
  unsigned n;
  char *end;

  trial.volume = SCRATCH;
  n = option_read_all (&reader, commands, 2);
  rounds = strtoul (count, &end, 10);
  if (*end || rounds < 1 || rounds > 1000000)
    arbiter_fail ("--rounds %.80s is wrong; give 1 to 1000000", count);
  if (!tl_typed_option_seconds (&timeout, seconds, 1000,
                                3600 * TL_TYPED_SECOND))
    arbiter_fail ("--timeout %.80s is wrong; give 0.001 to 3600 seconds",
                  seconds);
  if (n < 1 || n > 2 || !*commands[0] || !*commands[n - 1])
    arbiter_fail ("give one or two commands, each in quotes" HELP);
  if (!tl_name_valid (trial.volume) ||
      strncmp (trial.volume, SCRATCH, strlen (SCRATCH)) != 0)
    arbiter_fail ("--volume %.80s is no scratch volume; give a name that "
                  "begins with " SCRATCH,
                  trial.volume);
  trial.commands[0] = commands[0];
  trial.commands[1] = commands[n - 1];
  trial.timeout = (int64_t)(timeout / 1000);
  return (unsigned)rounds;
}

int
main (int argc, char **argv)
{
  unsigned rounds = take_options (argv), killed = 0;

  printable_begin ();
  signal (SIGCHLD, SIG_DFL); /* else the arbiter's exit status is lost */
  setvbuf (stdout, NULL, _IOLBF, 0);
  find_scratch ();
  test_swaps ();
  for (unsigned i = 0; i < rounds; i++)
    race (i);
  printf ("ok: %u races of %d calls\n", rounds, RACERS);
  for (unsigned i = 0; killed < rounds; i++)
    killed += kill_one (i % 2);
  printf ("ok: %u kills\n", killed);
  puts ("The arbiter has passed.  Durability in a power cut was not tested.");
  return 0;
}
