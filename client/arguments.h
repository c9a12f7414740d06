/* The command line of `twinlog`: one table of commands drives what is taken
 * and what --help says.  One thread.
 */
#ifndef TWINLOG_CLIENT_ARGUMENTS_H
#define TWINLOG_CLIENT_ARGUMENTS_H

#include <stdbool.h>
#include <stddef.h>

#define WORDS_MAX 64

enum option {
  OPTION_CONTROL,
  OPTION_HELP,
  OPTION_VERSION,
  OPTION_JSON,
  OPTION_ALL,
  OPTION_WATCH,
  OPTION_HISTORY,
  OPTION_ALONE,
  OPTION_RESTORED,
  OPTION_FENCED,
  OPTION_FORCE,
  OPTION_DISCONNECT,
  OPTION_FOR,
  OPTION_TIMEOUT,
  OPTION_DEVICE,
  OPTION_DRIVER,
  OPTION_SOCKET,
  OPTION_RECONNECT,
  OPTION_FOREGROUND,
  OPTION_OVERWRITE,
  OPTION_URI,
  OPTION_SIZE,
  OPTION_DEPTH,
  OPTION_CONNECTIONS,
  OPTION_SECONDS,
  OPTION_CONTENT,
  OPTION_LINK,
  OPTION_PLOT,
  OPTION_PING,
  OPTION_ANSWER,
  OPTION_OUTPUT,
  OPTION_PROVE_FENCE,
  OPTIONS
};

struct command;

struct arguments {
  const struct command *command; /* NULL: none, with --help or --version */
  const char *volume;            /* NULL: not named */
  const char *setting;           /* of write-through: on or off */
  const char *words[WORDS_MAX];  /* of a command that takes several */
  unsigned n_words;
  bool given[OPTIONS];
  const char *value[OPTIONS]; /* of those that take one; never empty */
  unsigned timeout;           /* of wait, milliseconds */
};

struct option_form {
  const char *name;
  const char *argument; /* NULL: takes none */
  const char *general;  /* its help, if it does not belong to one command */
  bool flag;            /* of a request to the node */
};

/* An option, and what it means to one command. */
struct command_option {
  enum option option;
  const char *help; /* NULL: the end of the list */
  bool required;
};

#define COMMAND_OPTIONS 16 /* of one command, with the end of the list */

struct command {
  const char *name;
  const char *operands;
  const char *help;    /* one line */
  const char *example; /* the words after the name */
  /* Does it and returns the exit status. */
  int (*run) (const struct arguments *arguments);
  struct command_option options[COMMAND_OPTIONS];
};

/* command_table.c.  The commands end with an entry that has no name. */
extern const struct option_form option_table[OPTIONS];
extern const struct command command_table[];

/* Does COMMAND take words of its own, and neither a volume nor --control? */
bool command_takes_words (const struct command *command);

/* Parse.  0, or -1 with one line in ERROR.  The strings stay those of ARGV. */
int arguments_parse (struct arguments *arguments, int argc, char **argv,
                     char *error, size_t error_size);

/* The word of an option without its dashes. */
const char *option_name (enum option option);

/* May be sent along with a command's request, as a boolean of that name? */
bool option_is_flag (enum option option);

#endif
