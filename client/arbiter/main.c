/* twinlog-arbiter-disk(1): its command line, `read` and `cas`. */
#include "arbiter.h"
#include "settings.h"

#include "config/typed.h"
#include "state/state.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT 30 /* seconds */
#define STATUS_TIMEOUT 5
#define HELP "; see twinlog-arbiter-disk --help"

static const char usage[] =
    "usage: twinlog-arbiter-disk [OPTION]... COMMAND\n"
    "\n"
    "  init VOLUME             prepare the disks; once, on one machine\n"
    "  status VOLUME [--json]  show which disks answer\n"
    "  add VOLUME DEV          replace a failed disk with DEV\n"
    "  read VOLUME             print the record\n"
    "  cas VOLUME OLD NEW      replace the record if it is OLD\n"
    "\n"
    "  --config FILE           instead of /etc/twinlog/VOLUME.conf\n"
    "  --disks \"DEV DEV DEV\"   instead of arbiter-disks=\n"
    "  --locks DIR             where the lock file is; /run/twinlog\n"
    "  --timeout SECONDS       30, and 5 for status\n"
    "  --help, --version\n"
    "\n"
    "TWINLOG_NODE overrides node=.  See twinlog-arbiter-disk(1).\n";

struct words {
  const char *config, *disks, *locks, *timeout;
  bool json;
  const char *word[4];
  unsigned n;
};

static int
finish (int status)
{
  if (fflush (stdout) != 0 || ferror (stdout))
    arbiter_fail ("cannot print the answer: %m");
  return status;
}

static void
take_option (struct words *words, char ***at)
{
  const char *const names[] = {"--config", "--disks", "--locks", "--timeout"};
  const char **const values[] = {&words->config, &words->disks, &words->locks,
                                 &words->timeout};
  const char *word = **at;
  size_t length = strcspn (word, "=");

  if (strcmp (word, "--help") == 0 || strcmp (word, "--version") == 0) {
    fputs (word[2] == 'h' ? usage
                          : "twinlog-arbiter-disk " TWINLOG_VERSION "\n",
           stdout);
    exit (finish (ARBITER_DONE));
  }
  if (strcmp (word, "--json") == 0) {
    words->json = true;
    return;
  }
  for (unsigned i = 0; i < sizeof names / sizeof *names; i++)
    if (strlen (names[i]) == length && strncmp (word, names[i], length) == 0) {
      *values[i] = word[length] ? word + length + 1 : *++*at;
      if (!*values[i] || !**values[i])
        arbiter_fail ("%s needs a value" HELP, names[i]);
      return;
    }
  arbiter_fail ("unknown option %.80s" HELP, word);
}

/* The records of a cas may begin with a dash. */
static void
take_words (struct words *words, char **argv)
{
  for (char **at = argv + 1; *at; at++) {
    bool record =
        (words->n == 2 || words->n == 3) && strcmp (words->word[0], "cas") == 0;

    if (**at == '-' && !record)
      take_option (words, &at);
    else if (words->n < 4)
      words->word[words->n++] = *at;
    else
      arbiter_fail ("too many arguments" HELP);
  }
}

static bool
is (const struct words *words, const char *command)
{
  return strcmp (words->word[0], command) == 0;
}

static void
check_command (const struct words *words)
{
  unsigned wanted;

  if (words->n == 0)
    arbiter_fail ("a command is missing" HELP);
  wanted = is (words, "cas") ? 4 : is (words, "add") ? 3 : 2;
  if (wanted == 2 && !is (words, "read") && !is (words, "init") &&
      !is (words, "status"))
    arbiter_fail ("unknown command '%.80s'" HELP, words->word[0]);
  if (words->n != wanted)
    arbiter_fail ("%s takes VOLUME%s" HELP, words->word[0],
                  wanted == 4   ? " OLD NEW"
                  : wanted == 3 ? " DEV"
                                : " only");
  if (words->json && !is (words, "status"))
    arbiter_fail ("only status has --json" HELP);
  for (unsigned i = 2; i < 4 && is (words, "cas"); i++)
    if (!tl_ballot_record_valid (words->word[i]))
      arbiter_fail ("%s is not a record; use 1 to 511 visible ASCII characters",
                    i == 2 ? "OLD" : "NEW");
  if (is (words, "cas") && strcmp (words->word[3], "none") == 0)
    arbiter_fail ("NEW cannot be none; a record is never removed");
}

static void
take_disks (struct setup *setup, const char *list)
{
  static char copy[TL_BALLOT_DISKS * PATH_MAX];
  char *rest = NULL;
  unsigned n = 0;

  if (snprintf (copy, sizeof copy, "%s", list) >= (int)sizeof copy)
    arbiter_fail ("the list of disks is too long; name one or three paths");
  for (char *disk = strtok_r (copy, " \t", &rest); disk;
       disk = strtok_r (NULL, " \t", &rest), n++)
    if (n < TL_BALLOT_DISKS)
      setup->disks[n] = disk;
  if (n != 1 && n != TL_BALLOT_DISKS)
    arbiter_fail ("%u disks are named; name one or three, with spaces between "
                  "them",
                  n);
  for (unsigned i = 0; i < n; i++)
    for (unsigned j = 0; j < i; j++)
      if (strcmp (setup->disks[i], setup->disks[j]) == 0)
        arbiter_fail ("%s is named twice; name three different disks",
                      setup->disks[i]);
  setup->count = n;
}

static void
make_setup (struct setup *setup, const struct words *words)
{
  uint64_t timeout =
      (is (words, "status") ? STATUS_TIMEOUT : TIMEOUT) * TL_TYPED_SECOND;
  const char *disks = words->disks;

  setup->volume = words->word[1];
  setup->node = getenv ("TWINLOG_NODE");
  setup->locks = words->locks;
  settings_check_name (setup->volume, "volume");
  if (words->timeout && !tl_typed_seconds (&timeout, words->timeout, 1000,
                                           3600 * TL_TYPED_SECOND))
    arbiter_fail ("--timeout %.80s is not a time; give 0.001 to 3600 seconds",
                  words->timeout);
  if (!disks || !setup->node) {
    const struct tl_node_config *config =
        settings_read (words->config, setup->volume,
                       "give --config FILE, or both --disks and TWINLOG_NODE");

    disks = disks ? disks : config->arbiter_disks;
    setup->node = setup->node ? setup->node : config->node;
    if (!disks)
      arbiter_fail ("%s has no arbiter-disks=; add it on both machines",
                    config->file);
  }
  settings_check_name (setup->node, "node");
  take_disks (setup, disks);
  setup->until = clock_since_boot () + (int64_t)(timeout / 1000);
}

static int
ask (const struct setup *setup, const struct words *words)
{
  struct tl_ballot_task task = {.verb = TL_BALLOT_READ};
  char line[ARBITER_LINE];
  enum tl_ballot_next end;
  struct tl_uuid uuid;
  struct tl_view view;
  struct run run;

  if (is (words, "cas")) {
    task.verb = TL_BALLOT_CAS;
    task.old = strcmp (words->word[2], "none") == 0 ? "" : words->word[2];
    task.wanted = words->word[3];
    task.view = tl_view_parse (task.wanted, &uuid, &view) == 0 ? &view : NULL;
  }
  end = run_task (&run, setup, task, NULL);
  if (end != TL_BALLOT_DONE && end != TL_BALLOT_LOST) {
    report_failure (&run, end, line);
    arbiter_fail ("%s", line);
  }
  if ((task.verb == TL_BALLOT_READ || end == TL_BALLOT_LOST) &&
      run.ballot.value.record[0] != '\0')
    puts (run.ballot.value.record);
  return end == TL_BALLOT_LOST ? ARBITER_LOST : ARBITER_DONE;
}

int
main (int argc, char **argv)
{
  struct words words = {.word = {"", "", "", ""}};
  struct setup setup = {0};

  /* If standard output is closed, no disk must get its descriptor. */
  for (int fd = 0; fd <= 2; fd++)
    if (fcntl (fd, F_GETFD) == -1 && open ("/dev/null", O_RDONLY) != fd)
      return ARBITER_UNKNOWN;
  signal (SIGPIPE, SIG_IGN);
  take_words (&words, argv);
  check_command (&words);
  make_setup (&setup, &words);
  if (is (&words, "status"))
    return finish (report_status (&setup, words.json));
  if (is (&words, "init"))
    prepare_init (&setup);
  else if (is (&words, "add"))
    prepare_add (&setup, words.word[2]);
  else
    return finish (ask (&setup, &words));
  return finish (ARBITER_DONE);
}
