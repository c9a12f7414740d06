#include "main/help.h"
#include "main/command_table.h"

#include <string.h>

#define WIDTH 79
#define HELP_COLUMN 28 /* of the text beside an option */
#define FORM 64        /* bytes of "--option ARGUMENT" */

static const char *
form (enum option option, char text[FORM])
{
  const char *argument = option_table[option].argument;

  snprintf (text, FORM, "--%s%s%s", option_name (option), argument ? " " : "",
            argument ? argument : "");
  return text;
}

const char *
help_synopsis (const struct command *command, char text[HELP_SYNOPSIS])
{
  char option[FORM];

  snprintf (text, HELP_SYNOPSIS, "%s", command->operands ?: "[VOLUME]");
  for (const struct command_option *o = command->options; o->help; o++) {
    size_t used = strlen (text);

    snprintf (text + used, HELP_SYNOPSIS - used, o->required ? " %s" : " [%s]",
              form (o->option, option));
  }
  return text;
}

/* Print TEXT from the column INDENT on, where the line is now, and continue in
 * that column on further lines.  Words in brackets stay together.
 */
static void
wrap (const char *text, int indent, FILE *stream)
{
  int column = indent;

  while (*text) {
    int length = 0;

    for (int depth = 0; text[length] && (depth || text[length] != ' ');
         length++)
      depth += (text[length] == '[') - (text[length] == ']');
    if (column > indent && column + 1 + length > WIDTH) {
      fprintf (stream, "\n%*s", indent, "");
      column = indent;
    }
    fprintf (stream, "%s%.*s", column > indent ? " " : "", length, text);
    column += (column > indent) + length;
    text += length + strspn (text + length, " ");
  }
  fputc ('\n', stream);
}

static void
show_item (const char *item, const char *help, FILE *stream)
{
  fprintf (stream, "  %-*s  ", HELP_COLUMN - 4, item);
  wrap (help, HELP_COLUMN, stream);
}

static void
show_option (enum option option, const char *help, FILE *stream)
{
  char text[FORM];

  show_item (form (option, text), help, stream);
}

static void
show_command (const struct command *command, FILE *stream)
{
  static const char usage[] = "usage: twinlog ";
  char text[HELP_SYNOPSIS];

  fprintf (stream, "%s%s ", usage, command->name);
  wrap (help_synopsis (command, text),
        (int)(strlen (usage) + strlen (command->name) + 1), stream);
  fprintf (stream, "\n%s.\n", command->help);
  if (command->details)
    wrap (command->details, 0, stream);
  if (command->subcommands)
    fputs ("\nCommands:\n", stream);
  for (const struct subcommand *s = command->subcommands; s && s->name; s++) {
    snprintf (text, sizeof text, "%s VOLUME %s", s->name, s->second ?: "");
    show_item (text, s->help, stream);
  }
  if (command->takes != TAKES_COMMAND)
    fputs ("\nOptions:\n", stream);
  for (const struct command_option *o = command->options; o->help; o++)
    show_option (o->option, o->help, stream);
  if (!command->no_control)
    show_option (OPTION_CONTROL, option_table[OPTION_CONTROL].general, stream);
  fprintf (stream, "\nExample:\n  twinlog %s %s\n", command->name,
           command->example ?: "slog0");
}

static void
show_all (FILE *stream)
{
  fputs ("usage: twinlog COMMAND [VOLUME] [options]\n"
         "\n"
         "twinlog is a block device in the RAM of two machines, made to be the "
         "log of a\n"
         "ZFS pool.  Each machine runs nbdkit with the twinlog plugin.\n"
         "\n"
         "A plain pair, which has only those two nbdkit commands, needs five "
         "more:\n"
         "  create, status, move, degrade and failover; see "
         "nbdkit-twinlog-plugin(1).\n"
         "For a pair that takes over automatically, begin with setup.\n",
         stream);
  for (const struct command_group *g = command_groups; g->title; g++) {
    fprintf (stream, "\n%s:\n", g->title);
    for (const struct command *c = g->commands; c->name; c++)
      fprintf (stream, "  %-16s %s\n", c->name, c->help);
    if (g->commands == daily_commands)
      fputs ("\nThe remaining commands are for special cases.\n", stream);
  }
  fputs ("\nOptions:\n", stream);
  for (unsigned i = 0; i < OPTIONS; i++)
    if (option_table[i].general)
      show_option (i, option_table[i].general, stream);
  fputs (
      "\n"
      "\"twinlog help COMMAND\" shows the options of a command and an "
      "example.\n"
      "VOLUME is the name of a volume, or of a pool that uses it.  [VOLUME] "
      "may be\n"
      "omitted if this machine has only one volume.\n"
      "The manual is twinlog(1); begin with twinlog-guide(7).\n"
      "\n"
      "Exit status: 0 done, 1 failed, 2 wrong usage, 3 refused to protect "
      "data,\n"
      "4 node unreachable, 5 timed out, 6 a pool or dataset is not served.\n",
      stream);
}

void
help_show (const struct command *command, FILE *stream)
{
  if (command)
    show_command (command, stream);
  else
    show_all (stream);
}
