#include "arbiter.h"
#include "arbiter/arbiter.h"
#include "arguments.h"
#include "query/facts.h"
#include "query/in_force.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"
#include "lib/say.h"
#include "query/status.h"

#include "config/typed.h"
#include "lib/exit.h"

#include <libgen.h>
#include <pwd.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#define HELP "; see twinlog help arbiter"

static const struct arguments *typed; /* the command line */

struct job {
  const char *verb, *volume, *disk;
  const struct tl_node_config *config;
  bool on_disks;
  struct ucred who; /* runs the arbiter; user 0: the caller */
};

/* A shell command, to be freed: COMMAND as in arbiter=, the given options that
 * are in the set PASSED, and WORDS.
 */
static char *
shell_line (const char *prefix, const char *command, option_set passed,
            const char *const *words)
{
  char *text = NULL;
  size_t size;
  FILE *line = allocated (open_memstream (&text, &size));

  fprintf (line, "%s%s", prefix, command);
  arguments_quote (typed, passed, line);
  for (; *words; words++)
    say_quoted (line, " ", *words);
  fclose (line);
  return allocated (text);
}

/* Replace this process with such a command.  Returns only after a failure. */
static int
become (const char *command, option_set passed, const char *const *words)
{
  AUTO_FREE char *line = shell_line ("exec ", command, passed, words);

  execl ("/bin/sh", "twinlog", "-c", line, (char *)NULL);
  return command_complain (ARBITER_UNKNOWN, "cannot run /bin/sh: %m");
}

static volatile sig_atomic_t child;

static void
forward (int number)
{
  if (child > 0)
    kill (child, number);
}

/* The same in a child.  Signals end only the child, so the caller cleans up. */
static int
call (const char *command, option_set passed, const char *const *words)
{
  int status;

  for (const int *s = (const int[]){SIGINT, SIGHUP, SIGTERM, 0}; *s; s++)
    if (signal (*s, forward) == SIG_IGN)
      signal (*s, SIG_IGN);
  child = child_fork (CHILD_OUTLIVES);
  if (child == 0)
    _exit (become (command, passed, words));
  if ((status = child_wait (child)) == CHILD_LOST)
    return command_complain (ARBITER_UNKNOWN, "cannot run the arbiter: %m");
  child = 0;
  return child_exit_code (status, ARBITER_UNKNOWN);
}

/* Is the first word of COMMAND the program NAME, in any directory? */
static bool
begins_with (const char *command, const char *name)
{
  const char *word = command + strspn (command, "\"'");
  size_t end = strcspn (word, word == command ? " \t" : "\"'");
  size_t length = strlen (name);

  return end >= length && strncmp (word + end - length, name, length) == 0 &&
         (end == length || word[end - length - 1] == '/');
}

static int
pass_on (const struct job *job)
{
  return become (job->config->arbiter, ~HAS (CONFIG),
                 WORDS (job->verb, job->volume, job->disk));
}

/* The helper counts the listed disks, but the node may have fewer of them. */
static int
erase (const struct job *job)
{
  json_t *node = typed->given[OPTION_FORCE]
                     ? NULL
                     : status_of (job->config->control, job->volume, NULL);
  bool differs =
      node && tl_text_differs (volume_status_of (node).parameters.arbiter_disks,
                               job->config->arbiter_disks);

  json_decref (node);
  if (differs)
    return command_complain (ARBITER_UNKNOWN,
                             "the node does not use the arbiter-disks= of %s "
                             "yet; reload the primary, and then the secondary",
                             job->config->file);
  return pass_on (job);
}

/* Any arbiter has `read`. */
static int
show_record (const struct job *job)
{
  uint64_t limit = 10 * TL_TYPED_SECOND;
  struct run run = {.stderr_apart = true};
  char *line, *said, clean[1024];

  if (typed->given[OPTION_TIMEOUT] &&
      !tl_typed_option_seconds (&limit, typed->value[OPTION_TIMEOUT], 1000,
                                3600 * TL_TYPED_SECOND))
    return command_complain (TL_USAGE,
                             "--timeout: expected 0.001 to 3600 seconds");
  line = shell_line ("exec ", job->config->arbiter, 0,
                     WORDS ("read", job->volume));
  run.argv = WORDS ("/bin/sh", "-c", line);
  run.limit = (int64_t)(limit / 1000);
  said = run_one (&run) == 0 ? run.output : run.errors;
  said[strcspn (said, "\r\n")] = '\0';
  control_clean (said, clean, sizeof clean);
  free (line);
  run_clear (&run);
  if (run.status != 0)
    return command_complain (
        ARBITER_UNKNOWN, "the arbiter of %s %s: %s", job->volume,
        run.status == RUN_HUNG ? "timed out" : "failed",
        clean[0] ? clean : "check the command of arbiter=");
  printf ("record: %s\n", clean[0] ? clean : "none");
  return command_written () == TL_DONE ? ARBITER_DONE : ARBITER_UNKNOWN;
}

static int
show (const struct job *job)
{
  if (!host_become (job->who.uid, job->who.gid))
    return command_complain (
        ARBITER_UNKNOWN, "cannot run as the node's user %u: %m", job->who.uid);
  if (begins_with (job->config->arbiter, "twinlog-arbiter-disk") ||
      begins_with (job->config->arbiter, "twinlog-arbiter-etcd"))
    return pass_on (job);
  return show_record (job);
}

/* Only the arbiter runs as the node's user: --other needs the caller's keys. */
static int
run_test (const struct job *job)
{
  const struct passwd *user = getpwuid (job->who.uid);
  AUTO_FREE char *here = NULL, *peer = NULL, *there = NULL;
  char as_user[512] = "";

  if (job->who.uid != 0 && geteuid () == 0) {
    if (user && tl_name_valid (user->pw_name))
      snprintf (as_user, sizeof as_user,
                "setpriv --reuid=%s --regid=$(id -g %s) --init-groups ",
                user->pw_name, user->pw_name);
    else
      snprintf (as_user, sizeof as_user,
                "setpriv --reuid=%u --regid=%u --clear-groups ", job->who.uid,
                job->who.gid);
  }
  here = shell_line (as_user, job->config->arbiter, HAS (DISKS), WORDS (NULL));
  peer = shell_line ("TWINLOG_NODE=test-b ", here, 0, WORDS (NULL));
  if (typed->given[OPTION_OTHER])
    there = shell_line ("", typed->value[OPTION_OTHER], 0, WORDS (peer));
  return call ("twinlog-arbiter-test", HAS (ROUNDS) | HAS (TIMEOUT),
               WORDS (here, there));
}

/* Disks hold one volume, so the test borrows blank disks. */
static int
test (const struct job *job)
{
  const char *disks = typed->value[OPTION_DISKS] ?: job->config->arbiter_disks;
  const char *command = job->config->arbiter;
  char *copy, *rest;
  int status;

  if (!job->on_disks)
    return run_test (job);
  setenv ("TWINLOG_NODE", "test-a", 1);
  if (call (command, HAS (DISKS), WORDS ("init", ARBITER_SCRATCH)) != 0)
    return ARBITER_UNKNOWN;
  status = run_test (job);
  rest = copy = allocated (strdup (disks));
  for (const char *disk; (disk = strsep (&rest, " \t"));)
    if (disk[0] &&
        call (command, HAS (DISKS),
              WORDS ("erase", "--force", ARBITER_SCRATCH, disk)) != 0)
      status = status ?: ARBITER_UNKNOWN;
  free (copy);
  return status;
}

static const struct action {
  const char *name;
  int (*run) (const struct job *job); /* NULL: seed, which reads the file */
} actions[] = {{"status", show},  {"seed", NULL},   {"test", test},
               {"init", pass_on}, {"add", pass_on}, {"erase", erase}};

/* The helpers are beside this program, which need not be in PATH.  FIRST hides
 * those of another release, but must not change what arbiter= means.
 */
static void
extend_path (bool first)
{
  const char *old = getenv ("PATH") ?: "/usr/bin:/bin";
  char self[PATH_MAX], *path;
  const char *own = realpath ("/proc/self/exe", self) ? dirname (self) : NULL;

  if (own &&
      asprintf (&path, "%s:%s", first ? own : old, first ? old : own) != -1) {
    setenv ("PATH", path, 1);
    free (path);
  }
}

static int
run_configured (const struct action *action, struct job job)
{
  static struct tl_parameters parameters;
  struct tl_node_config config;
  char error[1024], control[PATH_MAX];

  if (!volume_read (&parameters,
                    volume_file (typed->value[OPTION_CONFIG], job.volume),
                    job.volume, geteuid () == 0, error, sizeof error))
    return command_complain (ARBITER_UNKNOWN, "%s", error);
  config = parameters.config;
  if (!config.arbiter)
    return command_complain (
        ARBITER_UNKNOWN,
        "%s has no arbiter; add arbiter-disks= or arbiter=", config.file);
  job.config = &config;
  job.on_disks = config.arbiter_disks != NULL;
  if (!job.on_disks &&
      (action->run == pass_on || job.disk || typed->given[OPTION_DISKS] ||
       typed->given[OPTION_JSON]))
    return command_complain (
        TL_USAGE, "%s is only for arbiter-disks=, and %s has arbiter=" HELP,
        typed->given[OPTION_DISKS]  ? "--disks"
        : typed->given[OPTION_JSON] ? "--json"
                                    : job.verb,
        config.file);
  volume_socket_of (&parameters.config, control);
  config.control = control;
  /* The node's user gets a new disk only at the next reload. */
  if (!job.on_disks && !in_force_user (&config, &job.who, error))
    return command_complain (ARBITER_UNKNOWN, "%s", error);
  if (job.on_disks)
    extend_path (true);
  setenv ("TWINLOG_NODE", config.node, 1);
  return action->run (&job);
}

int
command_arbiter (const struct arguments *arguments)
{
  const struct action *action = actions;
  struct job job = {.verb = arguments->subcommand,
                    .volume = arguments->volume,
                    .disk = arguments->setting};
  char error[1024];

  typed = arguments;
  while (strcmp (action->name, job.verb) != 0)
    action++;
  if (!job.volume)
    job.volume = arguments_only_volume (arguments, action->run == show, error,
                                        sizeof error);
  if (!job.volume)
    return command_complain (TL_USAGE, "%s", error);
  signal (SIGCHLD, SIG_DFL); /* else a helper's exit status is lost */
  extend_path (false);
  if (!action->run)
    return become ("twinlog-arbiter-seed", HAS (CONFIG) | HAS (FORCE),
                   WORDS (job.volume));
  return run_configured (action, job);
}
