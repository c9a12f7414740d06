/* The options of `twinlog`, and a command line as a command receives it. */
#ifndef TWINLOG_CLIENT_ARGUMENTS_H
#define TWINLOG_CLIENT_ARGUMENTS_H

#include <jansson.h>
#include <stddef.h>

#define WORDS_MAX 64

enum option {
  OPTION_CONTROL,
  OPTION_HELP,
  OPTION_VERSION,
  OPTION_JSON,
  OPTION_ALL,
  OPTION_WATCH,
  OPTION_VERBOSE,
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
  OPTION_POOL,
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
  OPTION_PARAMETERS,
  OPTION_QUIET,
  OPTION_SERVICES,
  OPTIONS
};

struct command;

struct arguments {
  const struct command *command; /* NULL: none, with --help or --version */
  const char *name;              /* of the command */
  const char *volume;            /* NULL: not named */
  const char *setting;           /* on, off, a duration, or NULL */
  const char *words[WORDS_MAX];  /* of a command that takes several */
  unsigned n_words;
  char **rest; /* for a command that parses its own words; up to a NULL */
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

extern const struct option_form option_table[OPTIONS];

/* The word of an option without its dashes. */
const char *option_name (enum option option);

/* Ask the node for its object, at most TIMEOUT milliseconds.  The caller drops
 * the reference.  An exit status; where not 0, one line is in ERROR.
 */
int command_ask_status (const struct arguments *arguments, unsigned timeout,
                        json_t **node, char *error, size_t error_size);

/* The same, with this OPTION of the request, such as "histograms", unless it is
 * NULL or the node's release does not have it.
 */
int command_ask_with (const struct arguments *arguments, const char *option,
                      unsigned timeout, json_t **node, char *error,
                      size_t error_size);

#endif
