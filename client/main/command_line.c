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
#include <stdcountof.h>
#include <string.h>
#include <unistd.h>

#define REFUSE(...) command_explain (-1, error, error_size, __VA_ARGS__)
#define SEE_HELP "; see twinlog %s --help"

/* ---- Operands ---- */

static int
take_command (struct arguments *arguments, const char *word, char *error,
              size_t error_size)
{
  const struct command *c = lookup_command (word);

  if (!c && lookup_similar (word))
    return REFUSE ("unknown command \"%s\"; did you mean %s?", word,
                   lookup_similar (word)->name);
  if (!c)
    return REFUSE ("unknown command \"%s\"; see twinlog --help", word);
  if (c->takes == TAKES_COMMAND && !arguments->given[OPTION_HELP])
    arguments->given[OPTION_HELP] = true;
  else {
    arguments->command = c;
    arguments->name = c->name;
    memcpy (arguments->early, arguments->given, sizeof arguments->early);
  }
  return 0;
}

static int
take_operand (struct arguments *arguments, const char *word, char *error,
              size_t error_size)
{
  if (!arguments->command)
    return take_command (arguments, word, error, error_size);
  if (arguments->command->subcommands && !arguments->subcommand)
    arguments->subcommand = word;
  else if (arguments->n_words < WORDS_MAX)
    arguments->words[arguments->n_words++] = word;
  else
    return REFUSE ("too many parameters");
  return 0;
}

/* Of a volume, or of one of this machine's pools. */
static bool
is_name (const char *word)
{
  char error[256];

  return tl_name_valid (word) ||
         names_resolve (word, error, sizeof error) != word;
}

static bool
is_switch (const char *word)
{
  return strcmp (word, "on") == 0 || strcmp (word, "off") == 0;
}

/* Is the only operand the setting?  A volume's name may begin with a digit. */
static bool
means_setting (enum command_operands takes, const char *word)
{
  if (takes != TAKES_SETTING && takes != TAKES_DURATION)
    return false;
  return is_switch (word) || !is_name (word) ||
         (takes == TAKES_DURATION && isdigit ((unsigned char)word[0]) &&
          access (volume_file (NULL, word), F_OK) != 0);
}

/* Replace a pool's name in *WORD by that of its volume.  The volume of
 * --control, --config or --notify may be in no list, so its name is taken as it
 * is.
 */
static int
settle_volume (const struct arguments *arguments, const char **word,
               char *error, size_t error_size)
{
  const bool *given = arguments->given;
  const char *typed = *word;

  if (!given[OPTION_CONTROL] && !given[OPTION_CONFIG] && !given[OPTION_NOTIFY])
    *word = names_resolve (typed, error, error_size);
  if (!*word)
    return -1;
  if (*word != typed && arguments->command->overwrites)
    return REFUSE ("%s is a pool, and this would overwrite its log" SEE_HELP,
                   typed, arguments->name);
  if (!tl_name_valid (*word))
    return REFUSE ("\"%s\" is not the name of a volume", typed);
  return 0;
}

static int
settle_operands (struct arguments *arguments, char *error, size_t error_size)
{
  enum command_operands takes = arguments->command->takes;
  const char **words = arguments->words;
  unsigned n = arguments->n_words;
  char synopsis[HELP_SYNOPSIS];

  for (unsigned i = 0; i < n && takes == TAKES_VOLUMES; i++)
    if (settle_volume (arguments, &words[i], error, error_size) == -1)
      return -1;
  if (n == 0 || takes == TAKES_VOLUMES || takes == TAKES_WORDS)
    return 0;
  if (n == 1 ? means_setting (takes, words[0]) : takes != TAKES_VOLUME)
    arguments->setting = words[--n];
  if (n > 1)
    return REFUSE ("one volume, not two: \"%s\" and \"%s\"", words[0],
                   words[1]);
  if (takes == TAKES_SETTING && arguments->setting &&
      !is_switch (arguments->setting))
    return REFUSE ("expected: twinlog %s %s", arguments->name,
                   help_synopsis (arguments->command, synopsis));
  arguments->volume = n ? words[0] : NULL;
  return n ? settle_volume (arguments, &arguments->volume, error, error_size)
           : 0;
}

static int
check_subcommand (const struct arguments *arguments, char *error,
                  size_t error_size)
{
  const struct subcommand *s = arguments->command->subcommands;
  char names[128] = "";

  for (; s->name && strcmp (s->name, arguments->subcommand ?: "") != 0; s++)
    snprintf (names + strlen (names), sizeof names - strlen (names), "%s%s",
              !names[0]   ? ""
              : s[1].name ? ", "
                          : " or ",
              s->name);
  if (!s->name)
    return REFUSE ("expected %s, then a volume" SEE_HELP, names,
                   arguments->name);
  if (s->second ? arguments->n_words != 2 : arguments->n_words > 1)
    return REFUSE ("expected: twinlog %s %s VOLUME%s%s", arguments->name,
                   s->name, s->second ? " " : "", s->second ?: "");
  for (unsigned i = 0; i < OPTIONS; i++)
    if (arguments->given[i] && s->refuses & OPTION_BIT (i))
      return REFUSE ("%s %s takes no --%s" SEE_HELP, arguments->name, s->name,
                     option_name (i), arguments->name);
  return 0;
}

/* ---- Options ---- */

/* Check an option that is given, and store its time. */
static int
settle_option (struct arguments *arguments, const struct command_option *o,
               char *error, size_t error_size)
{
  const char *name = option_name (o->option);
  const char *value = arguments->value[o->option];

  for (unsigned i = 0; i < OPTIONS; i++) {
    if (o->needs & OPTION_BIT (i) && !arguments->given[i])
      return REFUSE ("--%s needs --%s", name, option_name (i));
    if (o->excludes & OPTION_BIT (i) && arguments->given[i])
      return REFUSE ("--%s and --%s exclude each other", name, option_name (i));
  }
  if (o->most > 0 &&
      !tl_typed_option_seconds (&arguments->time[o->option], value,
                                (uint64_t)(o->least * TL_TYPED_SECOND),
                                (uint64_t)(o->most * TL_TYPED_SECOND)))
    return REFUSE ("--%s %s: expected seconds from %g to %.0f, such as 30%s",
                   name, value, o->least, o->most,
                   o->least < 1 ? ", 0.5 or 500ms" : " or 2m");
  return 0;
}

static int
settle_options (struct arguments *arguments, char *error, size_t error_size)
{
  const struct command *command = arguments->command;
  option_set known = command->no_control ? 0 : HAS (CONTROL);
  const char *name = command->name;
  char synopsis[HELP_SYNOPSIS];

  for (const struct command_option *o = command->options; o->help; o++)
    known |= OPTION_BIT (o->option);
  for (unsigned i = 0; i < OPTIONS; i++)
    if (arguments->given[i] && !(known & OPTION_BIT (i)))
      return REFUSE ("%s takes no --%s" SEE_HELP, name, option_name (i), name);
  for (const struct command_option *o = command->options; o->help; o++) {
    if (!arguments->given[o->option] && o->required)
      return REFUSE ("%s needs --%s: twinlog %s %s", name,
                     option_name (o->option), name,
                     help_synopsis (command, synopsis));
    if (arguments->given[o->option] &&
        settle_option (arguments, o, error, error_size) == -1)
      return -1;
  }
  arguments->timeout = (unsigned)(arguments->time[OPTION_TIMEOUT] / 1000);
  return 0;
}

/* ---- The line ---- */

static int
read_words (struct arguments *arguments, char *error, size_t error_size)
{
  struct option_spec specs[OPTIONS + 1] = {0};
  struct option_reader reader = {
      .program = "twinlog", .options = specs, .rest = arguments->line};
  enum option_token token;
  char twice[512] = "";

  for (unsigned i = 0; i < OPTIONS; i++)
    specs[i] =
        (struct option_spec){.name = option_table[i].name,
                             .argument = option_table[i].argument,
                             .given = &arguments->given[i],
                             .may_be_empty = option_table[i].may_be_empty};
  while ((token = option_next (&reader)) != TOKEN_END) {
    if (token == TOKEN_ERROR)
      return REFUSE ("%s", reader.error);
    if (token == TOKEN_OPERAND &&
        take_operand (arguments, reader.text, error, error_size) == -1)
      return -1;
    if (token == TOKEN_OPTION && reader.text) {
      const char *before = arguments->value[reader.index];

      if (before && strcmp (before, reader.text) != 0 && !twice[0])
        snprintf (twice, sizeof twice, "--%s is given twice: %s and %s",
                  option_name (reader.index), before, reader.text);
      arguments->value[reader.index] = reader.text;
    }
    if (token == TOKEN_OPTION && reader.index == OPTION_POOL) {
      if (arguments->n_pools == countof (arguments->pools))
        return REFUSE ("--pool is given more than %u times",
                       arguments->n_pools);
      arguments->pools[arguments->n_pools++] = reader.text;
    }
    arguments->given[OPTION_HELP] |= token == TOKEN_HELP;
    arguments->given[OPTION_VERSION] |= token == TOKEN_VERSION;
  }
  /* Only now is the command known. */
  if (twice[0] && !(arguments->command && arguments->command->repeats))
    return REFUSE ("%s", twice);
  return 0;
}

int
arguments_parse (struct arguments *arguments, int argc, char **argv,
                 char *error, size_t error_size)
{
  const struct command *command;

  *arguments = (struct arguments){.line = argv + (argc > 0)};
  if (read_words (arguments, error, error_size) == -1)
    return -1;
  if (arguments->given[OPTION_HELP] || arguments->given[OPTION_VERSION])
    return 0;
  command = arguments->command;
  if (!command)
    return REFUSE ("a command is missing; see twinlog --help");
  if (settle_options (arguments, error, error_size) == -1 ||
      (command->subcommands &&
       check_subcommand (arguments, error, error_size) == -1) ||
      settle_operands (arguments, error, error_size) == -1)
    return -1;
  return command->check ? command->check (arguments, error, error_size) : 0;
}
