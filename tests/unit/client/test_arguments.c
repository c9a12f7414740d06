/* The arguments of the `twinlog` command. */
#include "main/command_table.h"
#include "commands.h"

#include "unit.h"

static struct arguments arguments;
static char error[1024];

/* LINE is split at blanks; its words live until the next call. */
static int
parse (const char *line)
{
  static char words[512];
  char *argv[32] = {"twinlog"}, *save = NULL;
  int argc = 1;

  snprintf (words, sizeof words, "%s", line);
  for (char *word = strtok_r (words, " ", &save); word;
       word = strtok_r (NULL, " ", &save))
    argv[argc++] = word;
  argv[argc] = NULL;
  error[0] = '\0';
  return arguments_parse (&arguments, argc, argv, error, sizeof error);
}

#define TIMEOUT_ALLOWED                                                        \
  "expected seconds from 0 to 1000000, such as 30, 0.5 or 500ms"

static const struct {
  const char *line, *error;
} wrong[] = {
    {"", "a command is missing; see twinlog --help"},
    {"--control /x", "a command is missing; see twinlog --help"},
    {"explode", "unknown command \"explode\"; see twinlog --help"},
    {"Status", "unknown command \"Status\"; did you mean status?"},
    {"stauts", "unknown command \"stauts\"; did you mean status?"},
    {"chek", "unknown command \"chek\"; did you mean check?"},
    {"mover", "unknown command \"mover\"; did you mean move?"},
    {"reloed", "unknown command \"reloed\"; did you mean reload?"},
    {"de", "unknown command \"de\"; see twinlog --help"},
    {"status --jsonx", "unknown option --jsonx; see twinlog --help"},
    {"status --js", "unknown option --js; see twinlog --help"},
    {"status -j", "unknown option -j; see twinlog --help"},
    {"status -", "unknown option -; see twinlog --help"},
    {"status --=x", "unknown option --=x; see twinlog --help"},
    {"status --json=1", "--json takes no value"},
    {"check x --control y",
     "check takes no --control; see twinlog check --help"},
    {"help explode", "unknown command \"explode\"; see twinlog --help"},
    {"--fenced failover --notify", "put --fenced after \"failover\""},
    {"failover a --force", "--force needs --accept-loss"},
    {"move a --timeout 0",
     "--timeout 0: expected seconds from 1 to 999999, such as 30 or 2m"},
    {"move a --pool ,", "--pool takes the name of a pool, not \",\""},
    {"move a --pool b,/", "--pool takes the name of a pool, not \"b,/\""},
    {"pools", "expected follow, leave, prepare or drain, then a volume; see "
              "twinlog pools --help"},
    {"check x --force", "check takes no --force; see twinlog check --help"},
    {"status a --all", "--all lists every volume: name none, and leave out "
                       "--control and --watch"},
    {"status --all --watch", "--all lists every volume: name none, and leave "
                             "out --control and --watch"},
    {"status --history", "--history needs --json"},
    {"status --history --json --watch",
     "--history and --watch exclude each other"},
    {"status --force", "status takes no --force; see twinlog status --help"},
    {"create --fenced", "create takes no --fenced; see twinlog create --help"},
    {"demote --alone", "demote takes no --alone; see twinlog demote --help"},
    {"promote --timeout 3",
     "promote takes no --timeout; see twinlog promote --help"},
    {"status a b", "one volume, not two: \"a\" and \"b\""},
    {"status ../a", "\"../a\" is not the name of a volume"},
    {"status -- --json", "\"--json\" is not the name of a volume"},
    {"status --control", "--control needs a value: --control PATH"},
    {"status --control=", "--control needs a value: --control PATH"},
    {"status --control --json", "--control needs a value: --control PATH"},
    {"status --control a --control b", "--control is given twice: a and b"},
    {"promote --force", "--force demands that the volume is named: twinlog "
                        "promote VOLUME --force"},
    {"promote --force --control /x", "--force demands that the volume is "
                                     "named: twinlog promote VOLUME --force"},
    {"degrade", "degrade needs --fenced: twinlog degrade [VOLUME] --fenced"},
    {"attach --alone", "attach takes no --alone; see twinlog attach --help"},
    {"attach --driver loop", "--driver loop: expected auto, nbd or ublk"},
    {"attach --driver nbd --device /dev/ublkb1",
     "--device /dev/ublkb1 is not a device of --driver nbd"},
    {"attach --device sda", "--device sda: expected /dev/nbdN or /dev/ublkbN"},
    {"attach --device /dev/nbd",
     "--device /dev/nbd: expected /dev/nbdN or /dev/ublkbN"},
    {"attach --device /dev/nbd1p1",
     "--device /dev/nbd1p1: expected /dev/nbdN or /dev/ublkbN"},
    {"detach --device /dev/nbd9999999",
     "--device /dev/nbd9999999: expected /dev/nbdN or /dev/ublkbN"},
    {"attach --reconnect 0",
     "--reconnect 0: expected whole seconds from 1 to 86400"},
    {"attach --reconnect 1.5",
     "--reconnect 1.5: expected whole seconds from 1 to 86400"},
    {"attach --reconnect 86401",
     "--reconnect 86401: expected whole seconds from 1 to 86400"},
    {"attach --reconnect 500ms",
     "--reconnect 500ms: expected whole seconds from 1 to 86400"},
    {"detach --reconnect 5",
     "detach takes no --reconnect; see twinlog detach --help"},
    {"wait --timeout 1",
     "wait needs --for: twinlog wait [VOLUME] --for STATE --timeout S"},
    {"wait --for Primary",
     "wait needs --timeout: twinlog wait [VOLUME] --for STATE --timeout S"},
    {"wait --for Primary --timeout -1", "--timeout -1: " TIMEOUT_ALLOWED},
    {"wait --for Primary --timeout 278h", "--timeout 278h: " TIMEOUT_ALLOWED},
    {"wait --for Primary --timeout .", "--timeout .: " TIMEOUT_ALLOWED},
    {"wait --for Primary --timeout 1.2.3", "--timeout 1.2.3: " TIMEOUT_ALLOWED},
    {"wait --for Primary --timeout 1000001",
     "--timeout 1000001: " TIMEOUT_ALLOWED},
    {"wait --for Primary --timeout nan", "--timeout nan: " TIMEOUT_ALLOWED},
    {"wait --for prime --timeout 1",
     "--for prime: expected Primary Secondary UpToDate Spooled Consistent "
     "Outdated "
     "Inconsistent Empty Restored StandAlone Connecting Connected SyncSource "
     "SyncTarget Served TakeoverReady WriteThrough WriteBack, or peer: with a "
     "role or "
     "disk-state"},
    {"wait --for peer:Connected --timeout 1",
     "--for peer:Connected: expected Primary Secondary UpToDate Spooled "
     "Consistent "
     "Outdated Inconsistent Empty Restored StandAlone Connecting Connected "
     "SyncSource SyncTarget Served TakeoverReady WriteThrough WriteBack, or "
     "peer: "
     "with a role or "
     "disk-state"},
};

START_TEST (test_wrong_arguments)
{
  ck_assert_int_eq (parse (wrong[_i].line), -1);
  ck_assert_str_eq (error, wrong[_i].error);
}
END_TEST

START_TEST (test_options_anywhere)
{
  static const char *const lines[] = {
      "--control /x promote slog0 --fenced --force",
      "--fenced --force promote --control=/x slog0",
      "promote --force slog0 --control /x --fenced --fenced",
      "--force --control /x --control /x --fenced promote -- slog0",
  };

  for (int i = 0; i < UNIT_COUNT (lines); i++) {
    ck_assert_int_eq (parse (lines[i]), 0);
    ck_assert_str_eq (arguments.command->name, "promote");
    ck_assert_str_eq (arguments.volume, "slog0");
    ck_assert_str_eq (arguments.value[OPTION_CONTROL], "/x");
    ck_assert (arguments.given[OPTION_FENCED]);
    ck_assert (arguments.given[OPTION_FORCE]);
    ck_assert (!arguments.given[OPTION_JSON]);
  }
}
END_TEST

/* A unit's drop-in or a wrapper may override an option. */
START_TEST (test_repeated_options)
{
  ck_assert_int_eq (parse ("--pool a --timeout 5 move v --pool b --timeout 7"),
                    0);
  ck_assert_uint_eq (arguments.timeout, 7000);
  ck_assert_uint_eq (arguments.n_pools, 2);
  ck_assert_str_eq (arguments.pools[0], "a");
  ck_assert_str_eq (arguments.pools[1], "b");
}
END_TEST

START_TEST (test_every_command)
{
  static const struct {
    const char *line, *name;
  } lines[] = {{"status", "status"},
               {"status --json", "status"},
               {"create", "create"},
               {"create --alone v", "create"},
               {"promote", "promote"},
               {"demote --disconnect", "demote"},
               {"degrade --fenced", "degrade"},
               {"attach --reconnect 86400", "attach"},
               {"attach --reconnect 30s", "attach"},
               {"wait --for Primary --timeout 0", "wait"}};

  for (int i = 0; i < UNIT_COUNT (lines); i++) {
    ck_assert_int_eq (parse (lines[i].line), 0);
    ck_assert_str_eq (arguments.command->name, lines[i].name);
  }
}
END_TEST

START_TEST (test_timeout)
{
  static const struct {
    const char *line;
    unsigned timeout;
  } lines[] = {{"wait --for Primary --timeout 0", 0},
               {"wait --for Primary --timeout 0.25", 250},
               {"wait --for Primary --timeout=30", 30000},
               {"wait --for Primary --timeout .5", 500},
               {"wait --for Primary --timeout 5.", 5000},
               {"wait --for Primary --timeout 0.3333333333", 333},
               {"wait --for Primary --timeout 1s", 1000},
               {"switchover --timeout 500ms", 500},
               {"wait --for primary --timeout 1m", 60000},
               {"wait --for ready --timeout 1.5min", 90000},
               {"wait --for Peer:uptodate --timeout 2h", 7200000},
               {"wait --for Primary --timeout 1000000", 1000000000}};

  for (int i = 0; i < UNIT_COUNT (lines); i++) {
    ck_assert_int_eq (parse (lines[i].line), 0);
    ck_assert_uint_eq (arguments.timeout, lines[i].timeout);
  }
}
END_TEST

START_TEST (test_help_wins)
{
  ck_assert_int_eq (parse ("--help"), 0);
  ck_assert_ptr_null (arguments.command);
  ck_assert (arguments.given[OPTION_HELP]);
  ck_assert_int_eq (parse ("wait -h"), 0);
  ck_assert_str_eq (arguments.command->name, "wait");
  ck_assert (arguments.given[OPTION_HELP]);
  ck_assert_int_eq (parse ("--version"), 0);
  ck_assert (arguments.given[OPTION_VERSION]);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("arguments");
  TCase *tcase = tcase_create ("arguments");

  tcase_add_loop_test (tcase, test_wrong_arguments, 0, UNIT_COUNT (wrong));
  tcase_add_test (tcase, test_options_anywhere);
  tcase_add_test (tcase, test_repeated_options);
  tcase_add_test (tcase, test_every_command);
  tcase_add_test (tcase, test_timeout);
  tcase_add_test (tcase, test_help_wins);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
