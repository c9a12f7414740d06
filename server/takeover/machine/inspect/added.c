/* The site's own services on the serving machine: units and serve-check=. */
#include "machine/inspect/inspect.h"
#include "lib/child.h"
#include "lib/journal.h"
#include "serve/units.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <unistd.h>

#define CHECK_LIMIT 10000 /* milliseconds */

static void
name_units (const struct units *units, enum unit_state state, const char *is,
            const char *remedy, struct inspection *into)
{
  for (unsigned i = 0; i < units->n; i++) {
    const struct unit *unit = &units->at[i];
    const char *quote = strchr (unit->name, '\\') ? "'" : "";

    if (unit->kind & (UNIT_ADDRESS | UNIT_NFS) || unit->state != state)
      continue;
    inspect_found (into, TL_FINDING_UNIT_DOWN, "%s %s; %s %s%s%s", unit->name,
                   is, remedy, quote, unit->name, quote);
    if (state != UNIT_CHANGING)
      into->is.unit_failed = TL_YES;
  }
}

/* Is no iSCSI target starting or stopping? */
static bool
inspect_units (const struct subject *m, struct inspection *into)
{
  AUTO (units_clear) struct units units = {0};
  bool settled = true;

  if (require_has_units (m) && host_has_systemd () &&
      !units_list (m->volume, &units))
    inspect_found (into, TL_FINDING_UNIT_DOWN,
                   "its state is unknown; see systemctl list-dependencies "
                   "twinlog-serving@%s.target",
                   m->volume);
  name_units (&units, UNIT_FAILED, "has failed", "see journalctl -u", into);
  name_units (&units, UNIT_STOPPED, "is stopped", "run systemctl start", into);
  name_units (&units, UNIT_CHANGING, "is still starting or stopping",
              "if this lasts, see systemctl status", into);
  for (unsigned i = 0; i < units.n; i++)
    if (units.at[i].state == UNIT_CHANGING &&
        (strcmp (units.at[i].name, "rtslib-fb-targetctl.service") == 0 ||
         strcmp (units.at[i].name, "tgt.service") == 0))
      settled = false;
  return settled;
}

static void
kill_group (int number)
{
  kill (0, SIGKILL);
}

/* ARGV is a lock file and the command.  A move kills the inspection, and no
 * child of the shell may then keep the pool busy.  All inherit the lock, so
 * checks that cannot be killed do not pile up.
 */
static int
supervise (const char *const *argv)
{
  int lock = open (argv[0], O_RDWR | O_CREAT | O_NOFOLLOW, 0600), status;

  signal (SIGTERM, kill_group);
  prctl (PR_SET_PDEATHSIG, SIGTERM);
  flock (lock, LOCK_EX);
  status = child_wait (child_spawn ("/bin/sh", WORDS ("sh", "-c", argv[1])));
  flock (lock, LOCK_UN);
  return child_shell_code (status);
}

/* The output may have a password, so only the journal gets it. */
static void
run_check (const struct subject *m, struct inspection *into)
{
  char lock[PATH_MAX], volume[TL_NAME_SIZE + 16];
  struct run run = {.argv = WORDS (lock, m->config->serve_check),
                    .function = supervise,
                    .limit = CHECK_LIMIT,
                    .env = volume};

  snprintf (lock, sizeof lock, "%s",
            host_path ("/run/twinlog-%s.check.lock", m->volume));
  snprintf (volume, sizeof volume, "TWINLOG_VOLUME=%s", m->volume);
  if (run_one (&run) == RUN_HUNG && run.took >= CHECK_LIMIT)
    inspect_found (into, TL_FINDING_CHECK_FAILED, "no result in %d seconds",
                   CHECK_LIMIT / 1000);
  else if (run.status != 0)
    inspect_found (into, TL_FINDING_CHECK_FAILED, "exit status %d", run.status);
  if (run.status != 0) {
    tl_log (TL_WARNING, "serve-check= has failed: %.400s",
            run.output[0] ? run.output : "no output");
    into->is.unit_failed = TL_YES;
  }
  run_clear (&run);
}

void
inspect_added (const struct subject *m, struct inspection *into)
{
  if (inspect_units (m, into))
    inspect_luns (into);
  if (m->config && m->config->serve_check)
    run_check (m, into);
}
