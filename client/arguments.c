#include "arguments.h"
#include "attach/attach.h"
#include "bench/bench.h"
#include "commands.h"
#include "help.h"
#include "lib/options.h"
#include "metrics.h"
#include "wait.h"

#include "config/typed.h"
#include "core/view.h"

#include <string.h>

#define TIMEOUT_MAX 1000000 /* seconds */

bool
command_takes_words (const struct command *command)
{
  return command->run == command_check || command->run == command_size;
}

static bool
takes_volumes (const struct command *command)
{
  return command->run == command_metrics;
}

const char *
option_name (enum option option)
{
  return option_table[option].name;
}

bool
option_is_flag (enum option option)
{
  return option_table[option].flag;
}

static int
check_timeout (struct arguments *arguments, char *error, size_t error_size)
{
  const char *text = arguments->value[OPTION_TIMEOUT];
  uint64_t time = 0;

  if (text && !tl_typed_seconds (&time, text, 0, TIMEOUT_MAX * TL_TYPED_SECOND))
    return command_explain (-1, error, error_size,
                            "--timeout %s: expected seconds from 0 to %d, such "
                            "as 30, 0.5 or 500ms",
                            text, TIMEOUT_MAX);
  arguments->timeout = (unsigned)(time / 1000);
  return 0;
}

static int
parse_word (struct arguments *arguments, const char *word, char *error,
            size_t error_size)
{
  if (!arguments->command) {
    for (const struct command *c = command_table; c->name; c++)
      if (strcmp (c->name, word) == 0) {
        arguments->command = c;
        return 0;
      }
    return command_explain (-1, error, error_size,
                            "unknown command \"%s\"; see twinlog --help", word);
  }
  /* The last word is the setting. */
  if (arguments->command->run == command_write_through) {
    const char *before = arguments->setting;

    arguments->setting = word;
    if (!before)
      return 0;
    word = before;
  }
  if (arguments->volume)
    return command_explain (-1, error, error_size,
                            "one volume, not two: \"%s\" and \"%s\"",
                            arguments->volume, word);
  if (!command_takes_words (arguments->command) && !tl_name_valid (word))
    return command_explain (-1, error, error_size,
                            "\"%s\" is not the name of a volume", word);
  if (command_takes_words (arguments->command) ||
      takes_volumes (arguments->command)) {
    if (arguments->n_words == WORDS_MAX)
      return command_explain (-1, error, error_size, "too many parameters");
    arguments->words[arguments->n_words++] = word;
    return 0;
  }
  arguments->volume = word;
  return 0;
}

/* NULL: it is not one of COMMAND's own options. */
static const struct command_option *
find_option (const struct command *command, enum option option)
{
  for (const struct command_option *o = command->options; o->help; o++)
    if (o->option == option)
      return o;
  return NULL;
}

/* Do command and options go together? */
static int
check (struct arguments *arguments, char *error, size_t error_size)
{
  const struct command *command = arguments->command;
  char synopsis[HELP_SYNOPSIS];

  if (arguments->given[OPTION_HELP] || arguments->given[OPTION_VERSION])
    return 0;
  if (!command)
    return command_explain (-1, error, error_size,
                            "a command is missing; see twinlog --help");
  if (command_takes_words (command) &&
      ((!arguments->n_words && command->run == command_check) ||
       arguments->given[OPTION_CONTROL]))
    return command_explain (-1, error, error_size,
                            "expected: twinlog %s %s, without --control",
                            command->name, help_synopsis (command, synopsis));
  for (unsigned i = 0; i < OPTIONS; i++) {
    const struct command_option *own = find_option (command, i);

    if (arguments->given[i] && !option_table[i].general && !own)
      return command_explain (
          -1, error, error_size, "%s takes no --%s; see twinlog %s --help",
          command->name, option_table[i].name, command->name);
    if (!arguments->given[i] && own && own->required)
      return command_explain (-1, error, error_size,
                              "%s needs --%s: twinlog %s %s", command->name,
                              option_table[i].name, command->name,
                              help_synopsis (command, synopsis));
  }
  if (command->run == command_write_through &&
      strcmp (arguments->setting ?: "", "on") != 0 &&
      strcmp (arguments->setting ?: "", "off") != 0)
    return command_explain (-1, error, error_size, "expected: twinlog %s %s",
                            command->name, help_synopsis (command, synopsis));
  if (arguments->given[OPTION_FORCE] && !arguments->volume)
    return command_explain (
        -1, error, error_size,
        "--force demands that the volume is named: twinlog %s VOLUME "
        "--force",
        command->name);
  if (arguments->given[OPTION_ALL] &&
      (arguments->volume || arguments->given[OPTION_CONTROL] ||
       arguments->given[OPTION_WATCH]))
    return command_explain (-1, error, error_size,
                            "--all lists every volume: name none, and leave "
                            "out --control and --watch");
  if (arguments->given[OPTION_HISTORY] &&
      (!arguments->given[OPTION_JSON] || arguments->given[OPTION_WATCH]))
    return command_explain (-1, error, error_size,
                            "--history needs --json, without --watch");
  if (check_timeout (arguments, error, error_size) == -1)
    return -1;
  if (arguments->given[OPTION_FOR] &&
      wait_check_state (arguments->value[OPTION_FOR], error, error_size) == -1)
    return -1;
  if (attach_check_options (arguments, error, error_size) == -1)
    return -1;
  return bench_check_options (arguments, error, error_size);
}

int
arguments_parse (struct arguments *arguments, int argc, char **argv,
                 char *error, size_t error_size)
{
  struct option_spec specs[OPTIONS + 1] = {0};
  struct option_reader reader = {
      .program = "twinlog", .options = specs, .rest = argv + (argc > 0)};
  enum option_token token;

  *arguments = (struct arguments){0};
  for (unsigned i = 0; i < OPTIONS; i++)
    specs[i] = (struct option_spec){.name = option_table[i].name,
                                    .argument = option_table[i].argument,
                                    .value = &arguments->value[i],
                                    .given = &arguments->given[i],
                                    .once = true};
  while ((token = option_next (&reader)) != TOKEN_END) {
    if (token == TOKEN_ERROR)
      return command_explain (-1, error, error_size, "%s", reader.error);
    if (token == TOKEN_OPERAND &&
        parse_word (arguments, reader.text, error, error_size) == -1)
      return -1;
    arguments->given[OPTION_HELP] |= token == TOKEN_HELP;
    arguments->given[OPTION_VERSION] |= token == TOKEN_VERSION;
  }
  return check (arguments, error, error_size);
}
