/* What `twinlog failover`, `move` and `pools` do around their attempt. */
#include "takeover/command.h"
#include "agent/loss.h"
#include "arguments.h"
#include "lib/pacemaker.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OWN_PREFIX "TWINLOG_"

static bool
variable_is (const char *name, const char *value)
{
  const char *text = getenv (name);

  return text && strcmp (text, value) == 0;
}

static bool
is_own_variable (const char *assignment)
{
  return strncmp (assignment, OWN_PREFIX, strlen (OWN_PREFIX)) == 0;
}

/* The node's unit has no root, but a FIFO at which root listens and runs
 * notify= again: twinlog-guide(7).
 */
static int
ask_root (const struct machine *m, const char *fifo)
{
  int fd = open (fifo, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  char told[PIPE_BUF] = "";
  struct stat st;

  for (char **variable = environ; *variable; variable++)
    if (is_own_variable (*variable))
      snprintf (told + strlen (told), sizeof told - strlen (told), "%s\n",
                *variable);
  if (fd != -1 && fstat (fd, &st) == 0 && S_ISFIFO (st.st_mode) &&
      write (fd, told, strlen (told)) > 0)
    return stop (TL_DONE,
                 "the primary is lost: the failover continues as root in "
                 "twinlog-failover@%s",
                 m->options.volume);
  return stop (TL_FAILED,
               "cannot write to %s: run this as root, and see systemctl status "
               "twinlog-failover@%s.socket",
               fifo, m->options.volume);
}

/* Continue in a unit of our own.  The agent of the device would otherwise end
 * with the unit that called, and a node's unit may neither attach nor mount.
 * Returns if there is no systemd.
 */
static void
leave_unit (const struct machine *m)
{
  const char *argv[512] = {"systemd-run", "--quiet", "--collect",
                           "--property=ExitType=cgroup", "true"};
  struct run run = {.argv = argv, .limit = PATIENCE};
  unsigned n = 4;

  if (getenv ("TWINLOG_UNIT") || !host_has_systemd ())
    return;
  run_one (&run);
  run_clear (&run);
  if (run.status != 0 || setenv ("TWINLOG_UNIT", "own", 1) == -1)
    return;
  for (char **variable = environ; *variable && n < 250; variable++)
    if (is_own_variable (*variable) || strncmp (*variable, "PATH=", 5) == 0) {
      argv[n++] = "--setenv";
      argv[n++] = *variable;
    }
  argv[n++] = realpath ("/proc/self/exe", NULL) ?: "twinlog";
  argv[n++] = "takeover";
  argv[n++] = "failover";
  for (char **word = m->options.words; *word && n < 511; word++)
    argv[n++] = *word;
  execvp (argv[0], (char *const *)(void *)argv);
}

static int
failover (struct machine *m)
{
  const struct options *o = &m->options;
  const char *fifo = getenv ("TWINLOG_FAILOVER");
  int status;

  if (o->forget_pool)
    return goal_forget_pool (m);
  if (o->acknowledge_loss)
    return goal_acknowledge_loss (m);
  if (!o->fenced && !o->fence && !o->accept_loss) {
    node_configure (m);
    if (m->facts.fence == TL_FENCE_OFF)
      return options_refuse (o, "--fence COMMAND or --fenced is required "
                                "without takeover=: two machines that import "
                                "a pool destroy it");
  }
  if (o->notify) {
    if (!variable_is ("TWINLOG_OLD_ROLE", "Secondary") ||
        !variable_is ("TWINLOG_OLD_PEER_ROLE", "Primary") ||
        !variable_is ("TWINLOG_PEER_ROLE", "Unknown"))
      return TL_DONE;
    if (fifo && fifo[0] && getuid () != 0)
      return ask_root (m, fifo);
    leave_unit (m);
  }
  status = goal_begin (m);
  if (status != TL_DONE)
    return status;
  if (o->accept_loss && m->facts.fence == TL_FENCE_OFF)
    return stop (TL_USAGE, "--accept-loss needs takeover=: see \"BOTH MACHINES "
                           "FAIL\" in twinlog-recovery(7)");
  m->facts.grace = o->grace > 0;
  m->facts.power = o->fenced  ? TL_POWER_OFF
                   : o->fence ? TL_POWER_COMMAND
                              : TL_POWER_UNTOLD;
  if (m->facts.node.role == TL_PRIMARY)
    inform ("this node is Primary already");
  if (o->fenced)
    inform ("the other machine is off, as --fenced says");
  /* F5 needs the pools before the promotion. */
  if (m->facts.fence == TL_FENCE_RESERVATION && !m->facts.named &&
      m->facts.node.role != TL_PRIMARY)
    claims_recall (m);
  return o->accept_loss ? goal_accept_loss (m)
                        : goal_take (m, TL_GOAL_FAILOVER);
}

static int
pools (struct machine *m)
{
  if (!host_has_program ("zpool"))
    return m->options.drain ? TL_DONE
                            : stop (TL_FAILED, "zpool is not installed here");
  if (m->options.prepare)
    return goal_prepare (m);
  if (m->options.drain)
    return goal_drain (m);
  return m->options.follow ? goal_follow (m) : goal_leave (m);
}

static int
run_verb (const struct arguments *arguments, const char *verb, char **words,
          bool by_script)
{
  static struct machine machine;
  struct machine *m = &machine;
  int status;

  m->options.control = arguments->value[OPTION_CONTROL];
  m->options.by_script = by_script;
  status = options_parse (&m->options, verb, words);
  if (status != -1)
    return status;
  say_begin (&m->options);
  if (pacemaker_has_started (m->options.volume))
    return stop (TL_REFUSED,
                 "Pacemaker manages %s: move the pools with pcs or crm, and "
                 "keep twinlog-pools@%s disabled; see twinlog-pacemaker(7)",
                 m->options.volume, m->options.volume);
  m->facts.dry_run = m->options.dry_run;
  switch (m->options.program) {
  case PROGRAM_FAILOVER:
    return failover (m);
  case PROGRAM_MOVE:
    return goal_move (m);
  default:
    return pools (m);
  }
}

int
command_takeover (const struct arguments *arguments)
{
  return run_verb (arguments, arguments->name, arguments->rest, false);
}

int
command_takeover_script (const struct arguments *arguments)
{
  return run_verb (arguments, arguments->rest[0] ?: "", arguments->rest + 1,
                   true);
}
