/* Starts and stops the units of the serving target. */
#include "serve/units.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/journal.h"
#include "serve/serve.h"

#include <poll.h>
#include <string.h>

/* Milliseconds. */
#define POLL 250
#define ROUND 2000
#define AFTER_KILL 10000

#define ANY (~0U)
#define RUNNING (UNIT_ACTIVE | UNIT_CHANGING)
#define UNNEEDED (UNIT_ADDED | UNIT_MOUNT)

/* This also frees a job that is already queued from its ordering. */
#define AT_ONCE "--job-mode=ignore-dependencies"
/* A start must not cancel a stop. */
#define UNLESS_STOPPING "--job-mode=fail"

static bool
has (const struct units *units, unsigned kinds, unsigned states)
{
  for (unsigned i = 0; i < units->n; i++)
    if ((units->at[i].kind & kinds) && (units->at[i].state & states))
      return true;
  return false;
}

/* systemctl with WORDS, for the units of these KINDS and STATES.  It queues one
 * job after the other, and a job only waits for those that exist already.
 */
static const char **
command (const char *const *words, const struct units *units, unsigned kinds,
         unsigned states)
{
  bool backwards = strcmp (words[0], "stop") == 0;
  const char **argv = NULL;
  unsigned n = 0;

  *APPEND (argv, n) = "systemctl";
  for (; *words; words++)
    *APPEND (argv, n) = *words;
  *APPEND (argv, n) = "--";
  for (unsigned i = 0; i < units->n; i++) {
    const struct unit *unit = &units->at[backwards ? units->n - 1 - i : i];

    if ((unit->kind & kinds) && (unit->state & states))
      *APPEND (argv, n) = unit->name;
  }
  *APPEND (argv, n) = NULL;
  return argv;
}

/* Run that command, if there is such a unit; its status. */
static int
tell (const char *const *words, const struct units *units, unsigned kinds,
      unsigned states, int64_t limit)
{
  AUTO (run_clear) struct run run = {.limit = limit};

  if (!has (units, kinds, states))
    return 0;
  run.argv = command (words, units, kinds, states);
  run_one (&run);
  if (run.status != RUN_HUNG || limit != ROUND) /* another round follows */
    say_output (&run, "systemctl");
  free ((void *)run.argv);
  return run.status;
}

static bool
list (const char *volume, struct units *units)
{
  if (units_list (volume, units))
    return true;
  serve_complain (TL_FAILED,
                  "systemctl does not list the units of twinlog-serving@%s."
                  "target; see systemctl status",
                  volume);
  return false;
}

bool
units_start (const char *volume)
{
  const char *const *start = WORDS ("start", UNLESS_STOPPING);
  AUTO (units_clear) struct units u = {};
  bool started;

  if (!list (volume, &u))
    return false;
  if (!has (&u, UNNEEDED, ANY))
    started = tell (start, &u, ANY, ANY, 0) == 0;
  else
    started = tell (start, &u, UNIT_NFS | UNIT_NEEDED, ANY, 0) == 0 &&
              tell (WORDS ("start", AT_ONCE), &u, UNIT_ADDRESS, ANY, 0) == 0;
  /* After a restart of the target, they have no jobs. */
  for (unsigned i = 0; i < u.n; i++)
    tell (WORDS ("start", UNLESS_STOPPING, "--no-block"),
          &(struct units){&u.at[i], 1}, UNNEEDED, ~RUNNING, 0);
  return started;
}

/* systemd lets ExecStop= run on after a start has replaced its job. */
static bool
stop (const char *volume, const char *option, const struct units *u,
      unsigned kinds, int64_t limit)
{
  return !has (u, kinds, ANY) || units_stop_is_cancelled (volume) ||
         tell (WORDS ("stop", option), u, kinds, ANY, limit) == 0;
}

/* At a shutdown, a mount already has a job.  That job waits for
 * local-fs.target, and so for twinlog-pools@, which waits for this stop.  */
static bool
stop_needed (const char *volume, const struct units *u, int64_t limit)
{
  bool stopped = true;

  for (unsigned i = u->n; i-- > 0;)
    stopped &=
        stop (volume, u->at[i].state == UNIT_CHANGING ? AT_ONCE : NULL,
              &(struct units){&u->at[i], 1}, UNIT_NEEDED | UNIT_MOUNT, limit);
  return stopped;
}

static bool
stop_nfs (const char *volume, const struct units *u, int64_t limit)
{
  char starter[UNIT_NAME_SIZE];

  /* Otherwise a start that still runs could add the address again. */
  snprintf (starter, sizeof starter, "twinlog-serving-start@%s.service",
            volume);
  if (!units_stop_is_cancelled (volume))
    run_succeeds (UNIT_LIMIT, WORDS ("systemctl", "kill", starter));
  return stop (volume, AT_ONCE, u, UNIT_ADDRESS, limit) &&
         stop (volume, AT_ONCE, u, UNIT_NFS, limit);
}

/* A new start of the target may come just before these jobs.  It is repeated
 * only then, because each request counts against a unit's start limit. */
static bool
begin_stop (const char *volume, const struct units *u)
{
  if (!stop (volume, "--no-block", u, UNIT_ADDED, 0))
    return false;
  if (units_stop_is_cancelled (volume))
    tell (WORDS ("start", "--no-block"), u, UNIT_ADDED, ANY, 0);
  return true;
}

/* A stop that follows a cancelled one runs no command, but waits for this. */
static bool
await_added (const char *volume, struct units *u)
{
  for (; !units_stop_is_cancelled (volume); poll (NULL, 0, POLL)) {
    units_clear (u);
    if (!list (volume, u))
      return false;
    if (!has (u, UNIT_ADDED, RUNNING))
      break;
    if (has (u, UNIT_ADDED, UNIT_ACTIVE) && !units_stop_is_cancelled (volume) &&
        !begin_stop (volume, u))
      return false;
  }
  return true;
}

bool
units_stop (const char *volume)
{
  AUTO (units_clear) struct units u = {};

  if (!list (volume, &u))
    return false;
  if (has (&u, UNNEEDED | UNIT_NEEDED, ANY)) {
    begin_stop (volume, &u);
    return stop_nfs (volume, &u, 0) && await_added (volume, &u) &&
           stop_needed (volume, &u, 0);
  }
  return tell (WORDS ("stop"), &u, ANY, ANY, 0) == 0;
}

bool
units_stop_rest (const char *volume)
{
  AUTO (units_clear) struct units u = {};

  return list (volume, &u) && stop_nfs (volume, &u, UNIT_LIMIT) &&
         stop_needed (volume, &u, AFTER_KILL);
}

/* At a shutdown the address has a job too, for which a service that is ordered
 * before it would wait.  The services keep their order among themselves.
 */
static void
overtake_address (const struct units *u)
{
  for (unsigned i = 0; i < u->n; i++)
    if (units_precedes (u, &u->at[i], UNIT_ADDRESS | UNIT_MOUNT,
                        UNIT_CHANGING) &&
        !units_precedes (u, &u->at[i], UNIT_ADDED, RUNNING))
      tell (WORDS ("stop", AT_ONCE, "--no-block"),
            &(struct units){&u->at[i], 1}, UNIT_ADDED, RUNNING, AFTER_KILL);
}

static int
kill_added (const struct units *u, int64_t limit)
{
  for (unsigned i = 0; i < u->n; i++)
    if (u->at[i].kind == UNIT_ADDED && (u->at[i].state & RUNNING))
      serve_complain (TL_FAILED, "killing %s, which has not stopped in %d s",
                      u->at[i].name, (int)(limit / 1000));
  tell (WORDS ("kill", "--signal=KILL"), u, UNIT_ADDED, RUNNING, AFTER_KILL);
  return tell (WORDS ("stop"), u, UNIT_ADDED, RUNNING, AFTER_KILL);
}

enum tl_fact
units_stop_added (const char *volume, int64_t limit)
{
  int64_t end = clock_milliseconds () + limit, left = limit;
  int status = RUN_HUNG;
  struct units u;

  while (status == RUN_HUNG && left > 0) {
    if (!list (volume, &u))
      return TL_UNKNOWN;
    left = end - clock_milliseconds ();
    overtake_address (&u);
    if (left <= 0)
      status = kill_added (&u, limit);
    else
      status = tell (WORDS ("stop"), &u, UNIT_ADDED, RUNNING,
                     has (&u, UNIT_ADDRESS, UNIT_CHANGING) ? ROUND : left);
    units_clear (&u);
  }
  if (status == RUN_HUNG)
    return TL_NO;
  return status == 0 ? TL_YES : TL_UNKNOWN;
}
