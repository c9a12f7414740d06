/* twinlog-move: both halves, and the way back if the second half fails. */
#include "agent/agent.h"
#include "lib/clock.h"
#include "lib/say.h"
#include "lib/facts.h"

#include "control/status_json.h"

#include <ctype.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Milliseconds. */
#define SERVICE_WAIT 900000
#define RETURN_WAIT 120000 /* after the other machine's first failure */

enum outcome { SERVED_THERE, UNSERVED_THERE, SERVED_HERE, UNSERVED_HERE };

/* The command line for the other machine, to be freed.  Without AS_VERB it
 * names the script, which every release has.
 */
static char *
line_for_peer (const struct options *o, const char *flags, bool as_verb)
{
  const char *command = getenv ("TWINLOG_COMMAND");
  const char *script = getenv ("TWINLOG_SCRIPT");
  char *text = NULL;
  size_t size;
  FILE *line = allocated (open_memstream (&text, &size));

  if (command && command[0]) {
    say_quoted (line, "TWINLOG_COMMAND=", command);
    fputc (' ', line);
  }
  if (as_verb)
    fputs ("twinlog move", line);
  else
    say_quoted (line, "", script ? script : "twinlog-move");
  fputs (flags, line);
  for (char **word = o->words; *word; word++)
    if (strcmp (*word, "--other") == 0)
      word++;
    else if (strcmp (*word, "--dry-run") != 0 &&
             strcmp (*word, "--force") != 0 && strcmp (*word, "--") != 0 &&
             strncmp (*word, "--other=", 8) != 0)
      say_quoted (line, " ", *word);
  fclose (line);
  return text;
}

/* The command of --other, with that command line as one more word.  It keeps
 * the terminal, since ssh may ask for a password.  Its exit status.
 */
static int
run_there (const struct options *o, const char *flags, const char *redirect)
{
  char *there = line_for_peer (o, flags, false), script[64];
  int status = TL_FAILED << 8;
  pid_t child = fork ();

  snprintf (script, sizeof script, "$1 \"$2\" %s", redirect);
  if (child == 0) {
    execl ("/bin/sh", "sh", "-c", script, "sh", o->other, there, (char *)NULL);
    _exit (RUN_MISSING);
  }
  if (child != -1)
    waitpid (child, &status, 0);
  free (there);
  return WIFEXITED (status) ? WEXITSTATUS (status) : TL_FAILED;
}

/* Has the agent of REPORT ended an attempt in the present view? */
static bool
has_tried (const struct machine *m, const json_t *report)
{
  return status_is_true (report, "tried") &&
         json_integer_value (json_object_get (report, "view")) ==
             (json_int_t)m->facts.node.view;
}

/* T12: will the other machine's agent return the role if it keeps failing? */
static bool
may_return (const struct machine *m)
{
  const json_t *own = report_of_own_agent (m);

  return own && !status_is_true (own, "failed") && m->facts.peer.current &&
         !m->facts.peer.earlier;
}

static enum outcome
await_agents (struct machine *m)
{
  int64_t until = clock_milliseconds () + SERVICE_WAIT, failed_at = 0;

  inform ("waiting until the other machine serves");
  for (; clock_milliseconds () < until; poll (NULL, 0, 100)) {
    const json_t *report;
    bool here;

    node_look (m);
    here = m->facts.node.role == TL_PRIMARY;
    report =
        here ? json_object_get (m->status, "machine") : node_peer_report (m);
    if (tl_json_age (report) > PATIENCE * UINT64_C (1000))
      break;
    if (!has_tried (m, report))
      continue;
    if (status_is_true (report, "served"))
      return here ? SERVED_HERE : SERVED_THERE;
    if (here || !m->facts.peer.report.failed || !may_return (m))
      break;
    if (!failed_at) {
      failed_at = clock_milliseconds ();
      inform (
          "the other machine has failed; it tries again, or returns the pools");
    } else if (clock_milliseconds () > failed_at + RETURN_WAIT)
      break;
  }
  return m->facts.node.role == TL_PRIMARY ? UNSERVED_HERE : UNSERVED_THERE;
}

bool
move_await_service (struct machine *m)
{
  enum outcome outcome = await_agents (m);

  return outcome == SERVED_THERE || outcome == SERVED_HERE;
}

/* The agent there may hold the lock for longer than --take waits for it. */
static int
take_there (struct machine *m)
{
  int status = run_there (&m->options, " --take", ">/dev/null");

  node_look (m);
  if (status == TL_FAILED && tl_takeover_peer_has_agent (&m->facts) &&
      await_agents (m) == SERVED_THERE)
    status = run_there (&m->options, " --take", ">/dev/null");
  return status;
}

/* The same move in the other direction.  If an agent there was faster, its
 * first half has nothing to do.
 */
static enum outcome
fetch_back (struct machine *m)
{
  inform ("the other machine has failed: moving the pools back");
  run_there (&m->options, m->facts.peer.earlier ? "" : " --force",
             ">/dev/null");
  m->lock = host_lock (m->options.volume, "lock", PATIENCE);
  node_look (m);
  if (m->facts.node.role != TL_PRIMARY)
    return UNSERVED_THERE;
  if (m->lock == -1)
    return UNSERVED_HERE;
  goal_take_back (m);
  return m->missing[0] ? UNSERVED_HERE : SERVED_HERE;
}

static int
explain_failure (const struct machine *m, enum outcome outcome)
{
  const char *log =
      m->options.other ? "above" : "the log of twinlog-pools there";

  if (outcome == UNSERVED_THERE)
    return stop (
        TL_FAILED,
        "the peer has the role, but its machine does not serve everything yet; "
        "see %s. Correct that, or run twinlog move there to move back",
        log);
  if (outcome == SERVED_HERE)
    return stop (TL_FAILED,
                 "the other machine does not serve the pools, so this machine "
                 "serves them again; see %s",
                 log);
  return stop (
      TL_FAILED,
      "the other machine does not serve the pools, and the role is back "
      "here, but not everything is served: %s",
      m->missing[0] ? m->missing : "see the log of twinlog-pools");
}

int
goal_move (struct machine *m)
{
  const struct options *o = &m->options;
  int64_t began = clock_milliseconds ();
  enum outcome outcome = SERVED_THERE;
  int status, took;

  if (!o->take && !o->force)
    role_inspect_both (m);
  status = goal_begin (m);
  if (status != TL_DONE || o->take)
    return status == TL_DONE ? goal_take (m, TL_GOAL_TAKE) : status;
  if (o->other && !o->dry_run && run_there (o, " --take --dry-run", ">&2") != 0)
    return stop (TL_FAILED,
                 "the other machine could not take over, or \"%s\" cannot run "
                 "a command there: see above. Nothing was changed",
                 o->other);
  if (m->facts.node.peer_role == TL_PRIMARY)
    inform ("the peer is Primary already");
  status = goal_give (m, TL_GOAL_MOVE);
  if (status != TL_DONE)
    return status;
  close (m->lock); /* for F5 */
  if (o->other) {
    if (announce (m, "on the other machine: --take"))
      status = take_there (m);
    /* Only a move that this run has made is undone, and ssh fails with 255. */
    if (status != TL_DONE && status != PARTLY)
      outcome = status == TL_FAILED && m->facts.progress.given ? fetch_back (m)
                                                               : UNSERVED_THERE;
  } else if (m->facts.fence == TL_FENCE_OFF ||
             !tl_takeover_peer_has_agent (&m->facts)) {
    bool has_verb =
        isdigit ((unsigned char)*version_of_status (m->status, true));
    char *there = line_for_peer (o, " --take", has_verb && !o->by_script);

    inform ("now, on the other machine: %s", there);
    free (there);
    return TL_DONE;
  } else if (!o->dry_run)
    outcome = await_agents (m);
  took = (int)(clock_milliseconds () - began);
  if (outcome != SERVED_THERE)
    return explain_failure (m, outcome);
  if (o->dry_run)
    return stop (status, "this was a dry run: nothing was changed");
  if (status == PARTLY)
    return stop (status, "moved in %d ms, except for what is named above",
                 took);
  return stop (status, "done, in %d ms", took);
}
