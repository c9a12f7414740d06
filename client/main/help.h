/* The text of `twinlog --help`, made from command_table.h. */
#ifndef TWINLOG_CLIENT_MAIN_HELP_H
#define TWINLOG_CLIENT_MAIN_HELP_H

#include <stdio.h>

struct command;

#define HELP_SYNOPSIS 512

/* The operands and options of COMMAND, on one line.  Returns TEXT. */
const char *help_synopsis (const struct command *command,
                           char text[HELP_SYNOPSIS]);

/* The help of COMMAND, or the list of commands if it is NULL, within 80
 * columns.  scripts/completion/twinlog and tests/man/check-man read this text.
 */
void help_show (const struct command *command, FILE *stream);

#endif
