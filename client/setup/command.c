/* The command line, the question, and the loop over the steps. */
#include "setup/command.h"
#include "setup/setup.h"
#include "arguments.h"
#include "lib/clock.h"
#include "query/wake.h"

#include "config/table.h"
#include "config/typed.h"

#include <ctype.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>

#define TIMEOUT 600000 /* milliseconds */
#define CONNECT 15000  /* milliseconds, for a peer whose node runs */
#define CLOSES (1U << TL_SETUP_OPTIONS | 1U << TL_SETUP_SETTINGS)
#define ADOPTS (1U << TL_SETUP_ADD | 1U << TL_SETUP_UNITS)

/* ---- The command line ---- */

/* The units would not find such a path, because they run in another directory.
 */
static bool
is_relative (enum tl_key key, const char *value)
{
  bool on;

  value += strspn (value, " \t\"'");
  if (key == TL_KEYS || strchr ("/~", value[0]) ||
      (key == TL_KEY_NBD && !tl_on_or_off (&on, value)))
    return false;
  return tl_parameter_table[key].type == TL_TYPE_FILE ||
         tl_parameter_table[key].type == TL_TYPE_DIRECTORY ||
         tl_parameter_table[key].type == TL_TYPE_SOCKET;
}

static void
take_line (struct setup_job *job, const char *word)
{
  const char *value = strchr (word, '=');
  char key[256], name[256], why[256];

  if (!value++)
    GIVE_UP (TL_USAGE,
             "%s: expected PARAMETER=VALUE; the peer's address follows --peer",
             word);
  snprintf (key, sizeof key, "%.*s", (int)(value - 1 - word), word);
  if (strchr ("#;", value[strspn (value, " \t")]))
    GIVE_UP (TL_USAGE, "%s=: the value is empty", key);
  if (is_relative (tl_parameters_key (key), value))
    GIVE_UP (TL_USAGE, "%s: expected an absolute path", word);
  lines_add (&job->wanted, key, NULL, value);
  if (tl_parameters_key (key) != TL_KEY_NAME)
    return;
  snprintf (name, sizeof name, "%s", value);
  if (tl_typed_clean (name, false, true, why, sizeof why) ||
      !tl_name_valid (name))
    GIVE_UP (TL_USAGE,
             "%s: a name has 1 to 63 letters, digits, '.', '_' or '-'", word);
  snprintf (job->volume, sizeof job->volume, "%.63s", name);
}

static void
take_arguments (struct setup_job *job, const struct arguments *arguments)
{
  const char *guid = arguments->value[OPTION_GUID];
  const bool *given = arguments->given;

  job->pool = arguments->words[0];
  job->peer = arguments->value[OPTION_PEER];
  job->node = arguments->value[OPTION_NODE];
  job->address = arguments->value[OPTION_ADDRESS];
  job->hosts = arguments->value[OPTION_HOSTS];
  job->fingerprint = arguments->value[OPTION_FINGERPRINT];
  job->search = arguments->value[OPTION_SEARCH];
  job->nfs = given[OPTION_NFS];
  job->undo = given[OPTION_UNDO];
  job->fenced = given[OPTION_FENCED];
  job->yes = given[OPTION_YES];
  job->dry_run = given[OPTION_DRY_RUN];
  job->no_wait = given[OPTION_NO_WAIT];
  job->timeout = given[OPTION_TIMEOUT] ? arguments->timeout : TIMEOUT;
  for (char **word = arguments->line; *word; word++)
    if (strpbrk (*word, "\r\n"))
      GIVE_UP (TL_USAGE, "an argument has a line break; remove it");
  if (!job->pool || !isalpha ((unsigned char)job->pool[0]) ||
      strpbrk (job->pool, "=/"))
    GIVE_UP (TL_USAGE,
             "setup takes the name of a pool; see twinlog help setup");
  for (unsigned i = 1; i < arguments->n_words; i++)
    take_line (job, arguments->words[i]);
  if (job->peer && setup_parse_peer (job->peer).address.length &&
      lines_find (&job->wanted, TL_KEY_LISTEN))
    GIVE_UP (TL_USAGE, "give either --peer, or listen@NODE= for both nodes");
  if (job->node && !tl_name_valid (job->node))
    GIVE_UP (TL_USAGE,
             "--node %s: a name has 1 to 63 letters, digits, '.', '_' or '-'",
             job->node);
  if (job->fingerprint && !tl_fingerprint_valid (job->fingerprint))
    GIVE_UP (TL_USAGE, "--fingerprint: expected the 44 characters that twinlog "
                       "status shows on the other machine");
  job->guid = guid ? strtoull (guid, NULL, 10) : 0;
  if (guid && (!job->guid || guid[strspn (guid, "0123456789")]))
    GIVE_UP (TL_USAGE,
             "--guid %s: expected the number that zpool get guid prints", guid);
}

/* ---- The changes ---- */

static void
take_lock (struct setup_job *job)
{
  const char *path = host_path ("/run/twinlog.setup");

  job->lock = open (path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (job->lock == -1)
    GIVE_UP (TL_FAILED, "cannot open %s: %m", path);
  if (flock (job->lock, LOCK_EX | LOCK_NB) == 0)
    return;
  puts ("Waiting for another twinlog setup, or for its last step.");
  for (int64_t end = clock_milliseconds () + job->timeout;
       flock (job->lock, LOCK_EX | LOCK_NB) == -1;
       poll (NULL, 0, SETUP_INTERVAL))
    if (clock_milliseconds () >= end)
      GIVE_UP (TL_TIMED_OUT,
               "another process still holds %s; stop it, and run this again",
               path);
}

static void
show_changes (const struct setup_job *job, unsigned changes)
{
  printf ("Changes on %s:%s\n", job->parameters.config.node,
          changes ? "" : " none.");
  for (enum tl_setup_step step = 0; step <= TL_SETUP_HANDOVER; step++)
    if (changes & CLOSES & 1U << step)
      setup_show_closings (job, step);
    else if (changes & 1U << step) {
      if (step == TL_SETUP_ADD)
        setup_create_nfs_dataset (job, true);
      setup_show_step (job, "  ", step);
    }
  if (changes & ADOPTS)
    printf ("twinlog then imports and exports %s; do not do so by hand.\n",
            job->pool);
  if (!(changes & (1U << TL_SETUP_ADD | 1U << TL_SETUP_HANDOVER)) &&
      !setup_restarts_nfs (job))
    return;
  if (job->facts.imported != TL_YES) {
    if (job->parameters.config.serve_nfs)
      puts ("This machine's nfs-server stops when the peer has answered.");
  } else if (job->parameters.config.serve_nfs)
    puts ("The last step restarts NFS: " SETUP_PAUSE);
  else
    puts ("Clients pause only while zpool adds the log, usually for under a "
          "second.");
}

static void
await_node (struct setup_job *job, enum tl_setup_step step)
{
  const char *what = step == TL_SETUP_AWAIT_PEER
                         ? "the peer to connect"
                         : "the device, with two copies";
  bool brief = job->no_wait && step == TL_SETUP_AWAIT_PEER;
  int64_t end = clock_milliseconds () + (brief ? CONNECT : job->timeout);

  if (step == TL_SETUP_AWAIT_PEER && job->facts.imported == TL_YES) {
    lines_print_command (job);
    if (job->no_wait) {
      puts ("Then run this command again here.");
      exit (command_written ());
    }
  }
  printf ("Waiting for %s.  If this lasts, see twinlog status %s.\n", what,
          job->volume);
  for (; tl_setup_next (&job->facts) == step; setup_look_at_node (job)) {
    bool late = clock_milliseconds () >= end;

    setup_require_pin (job);
    if (late && brief) {
      puts ("Run twinlog setup on the other machine, and then this again.");
      exit (command_written ());
    }
    if (late)
      GIVE_UP (
          TL_TIMED_OUT,
          "gave up waiting for %s; see twinlog status %s, and run this again, "
          "corrected if need be",
          what, job->volume);
    wake_for_node (job->parameters.config.control, job->volume, WAKE_PATIENCE);
  }
  setup_look (job);
}

/* Each of the AGREED changes is made at most once, and no other. */
static void
change (struct setup_job *job, unsigned agreed)
{
  /* Only the nodes, once they are connected, show that this is needed. */
  if (agreed & 1U << TL_SETUP_ADD)
    agreed |= 1U << TL_SETUP_RENEW;
  for (enum tl_setup_step step; (step = setup_next (job)) != TL_SETUP_DONE;)
    if (step > TL_SETUP_HANDOVER)
      await_node (job, step);
    else if (agreed & 1U << step) {
      agreed &= ~(1U << step);
      (CLOSES & 1U << step ? setup_close_losses : setup_take_step) (job, step);
    } else
      GIVE_UP (TL_FAILED,
               "a step has been undone meanwhile; see twinlog check %s, and "
               "run this again",
               job->volume);
}

int
command_setup (const struct arguments *arguments)
{
  static struct setup_job job;
  unsigned changes;

  setlinebuf (stdout);
  take_arguments (&job, arguments);
  if (geteuid () != 0)
    return command_complain (TL_FAILED,
                             "setup reads the disks; run it as root");
  signal (SIGCHLD, SIG_DFL); /* else an exit status may be lost */
  umask (022);
  if (!job.dry_run)
    take_lock (&job);
  setup_find_pool (&job);
  if (job.undo)
    return setup_undo (&job);
  setup_configure (&job);
  if (job.parameters.config.fence == TL_FENCE_OFF)
    return command_complain (
        TL_FAILED,
        "setup needs takeover=; without it, see nbdkit-twinlog-plugin(1)");
  setup_look (&job);
  if (!job.facts.units && setup_exists (host_path (SETUP_UNDO, job.volume)))
    return command_complain (
        TL_REFUSED,
        "twinlog is half removed here; first finish twinlog setup %s --undo",
        SHELL_WORD (job.pool));
  setup_next (&job);
  setup_require_start (&job);
  setup_find_losses (&job);
  changes = tl_setup_changes (&job.facts);
  setup_name_hazards (&job, changes & ~CLOSES);
  show_changes (&job, changes);
  if (changes & ADOPTS)
    setup_name_risks (&job);
  if (job.dry_run)
    return command_written ();
  if (changes && !job.yes) {
    setup_ask ();
    setup_look (&job); /* the answer may have taken long */
  }
  setup_delete (host_path (SETUP_UNDO, job.volume), "");
  change (&job, changes);
  close (job.lock);
  return setup_conclude (&job) ?: command_written ();
}
