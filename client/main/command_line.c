/* Parses the command line of `twinlog` by the table. */
#include "main/command_table.h"
#include "main/help.h"
#include "main/lookup.h"
#include "lib/options.h"
#include "lib/say.h"
#include "names.h"

#include "config/typed.h"
#include "core/view.h"
#include "query/volume.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_MAX 1000000 /* seconds */

static int
check_timeout (struct arguments *arguments, char *error, size_t error_size)
{
  const char *text = arguments->value[OPTION_TIMEOUT];
  uint64_t time = 0;

  if (text &&
      !tl_typed_option_seconds (&time, text, 0, TIMEOUT_MAX * TL_TYPED_SECOND))
    return command_explain (-1, error, error_size,
                            "--timeout %s: expected seconds from 0 to %d, such "
                            "as 30, 0.5 or 500ms",
                            text, TIMEOUT_MAX);
  arguments->timeout = (unsigned)(time / 1000);
  return 0;
}

static int
parse_command (struct arguments *arguments, const char *word, char *error,
               size_t error_size)
{
  const struct command *c = lookup_command (word);

  if (!c && lookup_similar (word))
    return command_explain (-1, error, error_size,
                            "unknown command \"%s\"; did you mean %s?", word,
                            lookup_similar (word)->name);
  if (!c)
    return command_explain (-1, error, error_size,
                            "unknown command \"%s\"; see twinlog --help", word);
  if (c->takes == TAKES_COMMAND && !arguments->given[OPTION_HELP])
    arguments->given[OPTION_HELP] = true;
  else {
    arguments->command = c;
    arguments->name = c->name;
  }
  return 0;
}

static int
parse_word (struct arguments *arguments, const char *word, char *error,
            size_t error_size)
{
  enum command_operands takes;

  if (!arguments->command)
    return parse_command (arguments, word, error, error_size);
  takes = arguments->command->takes;
  /* The last word is the setting. */
  if (takes == TAKES_SETTING || takes == TAKES_DURATION) {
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
  if (takes == TAKES_WORDS || takes == TAKES_VOLUMES) {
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

/* Of a volume, or of one of this machine's pools. */
static bool
is_name (const char *word)
{
  char error[256];

  return tl_name_valid (word) ||
         names_resolve (word, error, sizeof error) != word;
}

/* A volume's name may begin with a digit too. */
static bool
means_duration (const struct arguments *arguments, const char *word)
{
  if (arguments->volume || !is_name (word))
    return true;
  return isdigit ((unsigned char)word[0]) &&
         access (volume_file (NULL, word), F_OK) != 0;
}

/* A single word other than on and off is the volume.  False: it is wrong. */
static bool
settle_setting (struct arguments *arguments)
{
  const char *word = arguments->setting;

  if (!word || strcmp (word, "on") == 0 || strcmp (word, "off") == 0 ||
      (arguments->command->takes == TAKES_DURATION &&
       means_duration (arguments, word)))
    return true;
  if (arguments->volume)
    return false;
  arguments->volume = word;
  arguments->setting = NULL;
  return is_name (word);
}

/* Replace a pool's name in *WORD by that of its volume.  The volume of
 * --control may be in no list, so its name is taken as it is.
 */
static int
settle_volume (const struct arguments *arguments, const char **word,
               char *error, size_t error_size)
{
  const char *typed = *word;

  if (!arguments->given[OPTION_CONTROL])
    *word = names_resolve (typed, error, error_size);
  if (!*word)
    return -1;
  if (*word != typed && arguments->command->overwrites)
    return command_explain (
        -1, error, error_size,
        "%s is a pool, and this would overwrite its log; see twinlog %s --help",
        typed, arguments->name);
  if (!tl_name_valid (*word))
    return command_explain (-1, error, error_size,
                            "\"%s\" is not the name of a volume", typed);
  return 0;
}

static int
settle_volumes (struct arguments *arguments, char *error, size_t error_size)
{
  if (arguments->volume)
    return settle_volume (arguments, &arguments->volume, error, error_size);
  for (unsigned i = 0; i < arguments->n_words; i++)
    if (arguments->command->takes == TAKES_VOLUMES &&
        settle_volume (arguments, &arguments->words[i], error, error_size) ==
            -1)
      return -1;
  return 0;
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
  if ((command->takes == TAKES_WORDS || command->no_control) &&
      arguments->given[OPTION_CONTROL])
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
  if (!settle_setting (arguments))
    return command_explain (-1, error, error_size, "expected: twinlog %s %s",
                            command->name, help_synopsis (command, synopsis));
  if (arguments->given[OPTION_FORCE] && !arguments->volume)
    return command_explain (
        -1, error, error_size,
        "--force demands that the volume is named: twinlog %s VOLUME "
        "--force",
        command->name);
  if (arguments->given[OPTION_HISTORY] &&
      (!arguments->given[OPTION_JSON] || arguments->given[OPTION_WATCH]))
    return command_explain (-1, error, error_size,
                            "--history needs --json, without --watch");
  if (check_timeout (arguments, error, error_size) == -1 ||
      settle_volumes (arguments, error, error_size) == -1)
    return -1;
  return command->check ? command->check (arguments, error, error_size) : 0;
}

/* Leave the words after its name to the command. */
static int
leave_rest (struct arguments *arguments, char **rest, char *error,
            size_t error_size)
{
  static char help[] = "--help", *only_help[] = {help, NULL};

  for (unsigned i = 0; i < OPTIONS; i++)
    if (arguments->given[i] && !option_table[i].general)
      return command_explain (
          -1, error, error_size, "put --%s after \"%s\"; see twinlog %s --help",
          option_name (i), arguments->name, arguments->name);
  arguments->rest = arguments->given[OPTION_HELP] ? only_help : rest;
  arguments->given[OPTION_HELP] = false;
  return 0;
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
  lookup_reorder (reader.rest);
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
    if (arguments->command && arguments->command->takes == TAKES_REST)
      return leave_rest (arguments, reader.rest, error, error_size);
    arguments->given[OPTION_HELP] |= token == TOKEN_HELP;
    arguments->given[OPTION_VERSION] |= token == TOKEN_VERSION;
  }
  return check (arguments, error, error_size);
}
