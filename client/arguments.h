/* The options of `twinlog`, and a command line as a command receives it. */
#ifndef TWINLOG_CLIENT_ARGUMENTS_H
#define TWINLOG_CLIENT_ARGUMENTS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define WORDS_MAX 128

enum option {
#define OPTION(symbol, ...) OPTION_##symbol,
#include "option_table.h"
#undef OPTION
  OPTIONS
};

typedef uint64_t option_set;
static_assert (OPTIONS <= UINT64_WIDTH);
#define OPTION_BIT(option) ((option_set)1 << (option))
#define HAS(symbol) OPTION_BIT (OPTION_##symbol)

struct command;

struct arguments {
  const struct command *command; /* NULL: none, with --help or --version */
  const char *name;              /* of the command */
  const char *subcommand;        /* NULL: the command has none */
  const char *volume;            /* NULL: not named */
  const char *setting;           /* the operand after the volume, or NULL */
  const char *words[WORDS_MAX];  /* all operands */
  const char *pools[64];         /* each value of --pool */
  unsigned n_words, n_pools;
  char **line; /* all words after "twinlog", up to a NULL */
  bool given[OPTIONS];
  bool early[OPTIONS];        /* given before the command's name */
  const char *value[OPTIONS]; /* of those that take one */
  uint64_t time[OPTIONS];     /* microseconds, where the table has a range */
  unsigned timeout;           /* the time of --timeout, in milliseconds */
};

struct option_form {
  const char *name;
  const char *argument; /* NULL: takes none */
  const char *general;  /* its help, if it does not belong to one command */
  bool flag;            /* of a request to the node */
  bool may_be_empty;
};

extern const struct option_form option_table[OPTIONS];

/* The word of an option without its dashes. */
const char *option_name (enum option option);

/* Write the given options that are in PASSED to LINE, as a shell reads them. */
void arguments_quote (const struct arguments *arguments, option_set passed,
                      FILE *line);

/* The volume of a command that has named none: the machine's only volume if
 * MAY_OMIT, and without --config.  Otherwise NULL, and ERROR lists the volumes.
 */
const char *arguments_only_volume (const struct arguments *arguments,
                                   bool may_omit, char *error,
                                   size_t error_size);

/* Ask the node for its object, at most TIMEOUT milliseconds.  The caller drops
 * the reference.  An exit status; where not 0, one line is in ERROR.
 */
int command_ask_status (const struct arguments *arguments, unsigned timeout,
                        json_t **node, char *error, size_t error_size);

/* The same, with this OPTION of the request, such as "histograms", unless it is
 * NULL.
 */
int command_ask_with (const struct arguments *arguments, const char *option,
                      unsigned timeout, json_t **node, char *error,
                      size_t error_size);

#endif
