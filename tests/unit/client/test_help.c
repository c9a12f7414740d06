/* The text of --help, against what the parser takes. */
#include "main/command_table.h"
#include "main/help.h"
#include "size/size.h"

#include "unit.h"

static struct arguments arguments;
static char error[1024];

/* Valid until the next call. */
static const char *
help (const struct command *command)
{
  static char text[8192];
  FILE *stream = fmemopen (text, sizeof text, "w");

  help_show (command, stream);
  ck_assert_int_eq (fclose (stream), 0);
  return text;
}

/* LINE, which begins with "twinlog", is split at blanks. */
static int
parse (const char *line)
{
  static char words[512];
  char *argv[32] = {0}, *save = NULL;
  int argc = 0;

  snprintf (words, sizeof words, "%s", line);
  for (char *word = strtok_r (words, " \n", &save); word;
       word = strtok_r (NULL, " \n", &save))
    argv[argc++] = word;
  error[0] = '\0';
  return arguments_parse (&arguments, argc, argv, error, sizeof error);
}

/* Does TEXT have the option as a whole word, right after BEFORE? */
static bool
has (const char *text, const char *before, enum option option)
{
  char word[64];
  int length =
      snprintf (word, sizeof word, "%s--%s", before, option_name (option));

  for (; (text = strstr (text, word)); text++)
    if (!strchr ("abcdefghijklmnopqrstuvwxyz-", text[length]))
      return true;
  return false;
}

/* Does the parser let COMMAND have OPTION, whatever it thinks of its value? */
static bool
takes (const struct command *command, enum option option)
{
  char line[128];

  snprintf (line, sizeof line, "twinlog %s --%s%s", command->name,
            option_name (option), option_table[option].argument ? "=1" : "");
  parse (line);
  return !strstr (error, " takes no --");
}

static void
assert_fits (const char *text)
{
  while (*text) {
    int length = (int)strcspn (text, "\n");

    ck_assert_msg (length <= 80, "too wide: %.*s", length, text);
    ck_assert_int_eq (text[length], '\n');
    text += length + 1;
  }
}

START_TEST (all_fits_80_columns)
{
  assert_fits (help (NULL));
  FOR_EACH_COMMAND (c)
    assert_fits (help (c));
}
END_TEST

START_TEST (a_line_for_each_command)
{
  const char *text = help (NULL), *line, *title;
  char name[32];

  FOR_EACH_COMMAND (c) {
    ck_assert_ptr_null (c->options[COMMAND_OPTIONS - 1].help);
    snprintf (name, sizeof name, "\n  %s ", c->name);
    line = strstr (text, name);
    snprintf (name, sizeof name, "\n%s:\n", c_group->title);
    title = strstr (text, name);
    ck_assert_msg (title && line > title && line < strstr (title, "\n\n"), "%s",
                   c->name);
  }
}
END_TEST

START_TEST (everyday_commands_come_first)
{
  static const char *const names[] = {
      "\n  setup ", "\n  status ",        "\n  check ",    "\n  history ",
      "\n  move ",  "\n  write-through ", "\n  failover ", "\n  bug-report "};
  const char *text = help (NULL), *rest = strstr (text, "\nThe remaining");

  for (int i = 0; i < UNIT_COUNT (names); i++)
    ck_assert_msg (rest && strstr (text, names[i]) && !strstr (rest, names[i]),
                   "%s", names[i]);
  ck_assert_ptr_nonnull (strstr (rest, "\n  reload "));
}
END_TEST

START_TEST (each_command_shows_its_own_options)
{
  for (unsigned i = 0; i < OPTIONS; i++) {
    bool general = i == OPTION_HELP || i == OPTION_VERSION, used = general;

    ck_assert_int_eq (has (help (NULL), "", i), general || i == OPTION_CONTROL);
    FOR_EACH_COMMAND (c) {
      bool own = !general && c->takes != TAKES_COMMAND && takes (c, i);

      ck_assert_msg (has (help (c), "\n  ", i) == own &&
                         has (help (c), "", i) == own,
                     "%s --%s", c->name, option_name (i));
      used |= own;
    }
    ck_assert_msg (used, "no command takes --%s", option_name (i));
  }
}
END_TEST

START_TEST (each_example_parses)
{
  static const char title[] = "\nExample:\n";

  FOR_EACH_COMMAND (c) {
    const char *example = strstr (help (c), title);

    ck_assert_ptr_nonnull (example);
    ck_assert_msg (parse (example + strlen (title)) == 0, "%s: %s", c->name,
                   error);
    ck_assert (arguments.command == c || c->takes == TAKES_COMMAND);
    if (strcmp (c->name, "size") == 0) { /* it parses its words later */
      struct size_wanted wanted;

      ck_assert_int_eq (size_parse (&arguments, &wanted, error, sizeof error),
                        0);
    }
  }
}
END_TEST

UNIT_MAIN ("help", all_fits_80_columns, a_line_for_each_command,
           everyday_commands_come_first, each_command_shows_its_own_options,
           each_example_parses)
