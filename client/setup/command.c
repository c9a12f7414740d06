/* The command line, the question, and the loop over the steps. */
#include "setup/command.h"
#include "setup/setup.h"
#include "arguments.h"
#include "lib/clock.h"
#include "lib/options.h"
#include "query/wake.h"

#include "config/table.h"
#include "config/typed.h"

#include <ctype.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>

#define MOST_WORDS 128
#define CONNECT 15000 /* milliseconds, for a peer whose node runs */
#define ADOPTS (1U << TL_SETUP_ADD | 1U << TL_SETUP_UNITS)

static const char usage[] =
    "usage: twinlog setup POOL [options] [PARAMETER=VALUE ...]\n"
    "\n"
    "Give a pool a replicated log and automatic takeover.  Run it first where\n"
    "the pool is imported.  It asks before any change, and prints the command\n"
    "for the other machine.  After an interruption, run it again.\n"
    "\n"
    "Options:\n"
    "  --peer [NAME=]ADDRESS     the other machine, on the replication link\n"
    "  --node NAME               this machine (default: its host name)\n"
    "  --address ADDRESS/PREFIX  the floating address, or several with commas\n"
    "  --nfs                     move the NFS server with the pool\n"
    "  --undo                    remove twinlog from the pool; standby first\n"
    "  --fenced                  with --undo: the peer is off, or has left\n"
    "  --yes                     do not ask\n"
    "  --dry-run                 only show the file and the changes\n"
    "  --no-wait                 exit when it is the other machine's turn\n"
    "  --timeout S               seconds for each wait (default: 600)\n"
    "  --guid GUID               refuse any other pool of that name\n"
    "  --hosts LIST              how the first machine resolves NFS clients\n"
    "  --search PATHS            the pool's disks (default: /dev/disk/by-id)\n"
    "\n"
    "PARAMETER=VALUE is a line for the file, such as size=4G.\n"
    "\n"
    "Example:\n"
    "  twinlog setup tank --peer beta=10.0.0.2 --address 192.0.2.10/24 --nfs\n";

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
read_words (struct setup_job *job, char **rest)
{
  const char *words[MOST_WORDS], *timeout = "600", *guid = NULL;
  const struct option_spec options[] = {
      {"peer", "[NAME=]ADDRESS", &job->peer, .once = true},
      {"node", "NAME", &job->node, .once = true},
      {"address", "ADDRESS/PREFIX", &job->address, .once = true},
      {"nfs", .given = &job->nfs},
      {"undo", .given = &job->undo},
      {"fenced", .given = &job->fenced},
      {"yes", .given = &job->yes},
      {"dry-run", .given = &job->dry_run},
      {"no-wait", .given = &job->no_wait},
      {"timeout", "S", .value = &timeout},
      {"guid", "GUID", &guid, .once = true},
      {"hosts", "LIST", &job->hosts, .once = true},
      {"search", "PATHS", &job->search, .once = true},
      {0}};
  struct option_reader reader = {
      .program = "twinlog", .usage = usage, .options = options, .rest = rest};
  uint64_t time;
  unsigned n;

  for (char **word = rest; *word; word++)
    if (strpbrk (*word, "\r\n"))
      GIVE_UP (TL_USAGE, "an argument has a line break; remove it");
  n = option_read_all (&reader, words, MOST_WORDS);
  if (n == 0 || n > MOST_WORDS || !isalpha ((unsigned char)words[0][0]) ||
      strpbrk (words[0], "=/"))
    GIVE_UP (TL_USAGE,
             "setup takes the name of a pool; see twinlog help setup");
  if (job->fenced && !job->undo)
    GIVE_UP (TL_USAGE, "--fenced needs --undo; see twinlog help setup");
  job->pool = words[0];
  for (unsigned i = 1; i < n; i++)
    take_line (job, words[i]);
  if (job->peer && setup_parse_peer (job->peer).address.length &&
      lines_find (&job->wanted, TL_KEY_LISTEN))
    GIVE_UP (TL_USAGE, "give either --peer, or listen@NODE= for both nodes");
  if (job->node && !tl_name_valid (job->node))
    GIVE_UP (TL_USAGE,
             "--node %s: a name has 1 to 63 letters, digits, '.', '_' or '-'",
             job->node);
  if (!tl_typed_option_seconds (&time, timeout, 0, 86400 * TL_TYPED_SECOND))
    GIVE_UP (TL_USAGE, "--timeout %s: expected seconds from 0 to 86400",
             timeout);
  job->timeout = (int64_t)(time / 1000);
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
    if (changes & 1U << step) {
      if (step == TL_SETUP_ADD)
        setup_create_nfs_dataset (job, true);
      setup_show_step (job, "  ", step);
    }
  if (changes & ADOPTS)
    printf ("twinlog then imports and exports %s; do not do so by hand.\n",
            job->pool);
  if (!(changes & (1U << TL_SETUP_ADD | 1U << TL_SETUP_HANDOVER)))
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
      setup_take_step (job, step);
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
  read_words (&job, arguments->rest);
  if (arguments->given[OPTION_CONTROL])
    return command_complain (TL_USAGE,
                             "setup takes no --control; give control=PATH");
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
  changes = tl_setup_changes (&job.facts);
  setup_name_hazards (&job, changes);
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
