/* twinlog-arbiter-disk: its command line, `read` and `cas`. */
#include "arbiter.h"
#include "settings.h"
#include "words.h"

#include "state/state.h"
#include "lib/printable.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT 30 /* seconds */
#define STATUS_TIMEOUT 5

static const char usage[] =
    "usage: twinlog-arbiter-disk [OPTION]... COMMAND\n"
    "\n"
    "  init VOLUME             prepare the disks; once, on one machine\n"
    "  status VOLUME [--json]  show which disks answer\n"
    "  add VOLUME DEV          replace a failed disk with DEV\n"
    "  erase VOLUME DEV        erase the arbiter's header on DEV\n"
    "  read VOLUME             print the record\n"
    "  cas VOLUME OLD NEW      replace the record if it is OLD\n"
    "\n"
    "  --config FILE           instead of /etc/twinlog/VOLUME.conf\n"
    "  --disks \"DEV DEV DEV\"   instead of arbiter-disks=\n"
    "  --force                 erase even if the arbiter is lost thereby\n"
    "  --dry-run               init: only check the disks\n"
    "  --locks DIR             where the lock file is; /run/twinlog\n"
    "  --timeout SECONDS       30, and 5 for status\n"
    "  --help, --version\n"
    "\n"
    "TWINLOG_NODE overrides node=.  See twinlog-arbiter(7).\n";

static struct {
  const char *config, *disks, *locks, *timeout;
  bool dry_run, json, force;
} given;

static const struct option_spec options[] = {
    {"config", "FILE", .value = &given.config},
    {"disks", "\"DEV DEV DEV\"", .value = &given.disks},
    {"locks", "DIR", .value = &given.locks},
    {"timeout", "SECONDS", .value = &given.timeout},
    {"dry-run", .given = &given.dry_run},
    {"json", .given = &given.json},
    {"force", .given = &given.force},
    {0}};

static const struct words_command commands[] = {{"init", 1, "VOLUME only"},
                                                {"status", 1, "VOLUME only"},
                                                {"add", 2, "VOLUME DEV"},
                                                {"erase", 2, "VOLUME DEV"},
                                                {"read", 1, "VOLUME only"},
                                                {"cas", 3, "VOLUME OLD NEW"},
                                                {0}};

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
  int64_t timeout = words_timeout (
      given.timeout,
      words_command_is (words, "status") ? STATUS_TIMEOUT : TIMEOUT);
  const char *disks = given.disks;

  setup->volume = words->word[1];
  setup->node = getenv ("TWINLOG_NODE");
  setup->locks = given.locks;
  settings_check_name (setup->volume, "volume");
  if (!disks || !setup->node) {
    const struct tl_node_config *config =
        settings_read (given.config, setup->volume,
                       "give --config FILE, or both --disks and TWINLOG_NODE");

    disks = disks ? disks : config->arbiter_disks;
    setup->node = setup->node ? setup->node : config->node;
    if (!disks)
      arbiter_fail ("%s has no arbiter-disks=; add it on both machines",
                    config->file);
  }
  settings_check_name (setup->node, "node");
  take_disks (setup, disks);
  setup->until = clock_since_boot () + timeout;
}

static int
ask (const struct setup *setup, const struct words *words)
{
  struct tl_ballot_task task = {.verb = TL_BALLOT_READ};
  char line[ARBITER_LINE];
  enum tl_ballot_next end;
  struct tl_uuid uuid;
  struct tl_view view;
  struct disk_run run;

  if (words_command_is (words, "cas")) {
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
  struct words words = {.program = "twinlog-arbiter-disk",
                        .usage = usage,
                        .options = options,
                        .commands = commands};
  struct setup setup = {0};

  printable_begin ();
  words_take (&words, argv);
  if (given.json && !words_command_is (&words, "status"))
    arbiter_fail ("only status has --json; see twinlog-arbiter-disk --help");
  if (given.force && !words_command_is (&words, "erase"))
    arbiter_fail ("only erase has --force; see twinlog-arbiter-disk --help");
  if (given.dry_run && !words_command_is (&words, "init"))
    arbiter_fail ("only init has --dry-run; see twinlog-arbiter-disk --help");
  make_setup (&setup, &words);
  if (words_command_is (&words, "status"))
    return words_finish (report_status (&setup, given.json));
  if (words_command_is (&words, "init"))
    prepare_init (&setup, given.dry_run);
  else if (words_command_is (&words, "add"))
    prepare_add (&setup, words.word[2]);
  else if (words_command_is (&words, "erase"))
    prepare_erase (&setup, words.word[2], given.force);
  else
    return words_finish (ask (&setup, &words));
  return words_finish (ARBITER_DONE);
}
