/* The commands of `twinlog`.  The table calls the commands, so no command may
 * use the table: only main.c, the parser and the help include this header.
 */
#ifndef TWINLOG_CLIENT_MAIN_COMMAND_TABLE_H
#define TWINLOG_CLIENT_MAIN_COMMAND_TABLE_H

#include "arguments.h"

/* An option, and what it means to one command. */
struct command_option {
  enum option option;
  const char *help; /* NULL: the end of the list */
  bool required;
};

#define COMMAND_OPTIONS 16 /* of one command, with the end of the list */

enum command_group {
  GROUP_DAILY, /* all that a pair of twinlog setup usually needs */
  GROUP_INSPECTION,
  GROUP_SETUP,
  GROUP_RECOVERY,
  GROUP_MANUAL,
  GROUP_UNLISTED,
};

enum command_operands {
  TAKES_VOLUME,
  TAKES_VOLUMES,
  TAKES_SETTING,  /* a volume, and then on or off */
  TAKES_DURATION, /* ... or a time, which the command checks */
  TAKES_WORDS,    /* any words, and no --control */
  TAKES_COMMAND,  /* the name of another command */
  TAKES_REST,     /* it parses its own words and options, and prints its help */
};

struct command {
  const char *name;
  enum command_group group;
  enum command_operands takes;
  bool no_control;      /* it covers the whole machine */
  bool overwrites;      /* the volume, so a pool's name does not select it */
  const char *operands; /* for the help; in brackets if all are optional */
  const char *help;     /* one line */
  const char *example;  /* the words after the name */
  /* Unless NULL, checks the options' values.  0, or -1 with ERROR. */
  int (*check) (const struct arguments *arguments, char *error,
                size_t error_size);
  /* Does it and returns the exit status. */
  int (*run) (const struct arguments *arguments);
  struct command_option options[COMMAND_OPTIONS];
};

/* It ends with an entry that has no name. */
extern const struct command command_table[];

/* command_line.c.  0, or -1 with one line in ERROR.  The strings stay those of
 * ARGV, except that a pool is replaced by its volume.  OPTION_HELP or
 * OPTION_VERSION is given if the caller is to answer it.
 */
int arguments_parse (struct arguments *arguments, int argc, char **argv,
                     char *error, size_t error_size);

#endif
