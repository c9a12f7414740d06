/* The command line of every program.
 *
 * An option is --NAME, --NAME VALUE or --NAME=VALUE, anywhere before "--", and
 * is never abbreviated.  A value is not blank, and the next word is no value if
 * it looks like an option: an empty shell variable must not swallow --dry-run.
 * Every program has -h, --help and --version.
 */
#ifndef TWINLOG_LIB_OPTIONS_H
#define TWINLOG_LIB_OPTIONS_H

struct option_spec {
  const char *name;     /* without the dashes; NULL: the end of the list */
  const char *argument; /* such as "FILE"; NULL: it takes no value */
  const char **value;   /* unless NULL, gets the last value */
  bool *given;          /* unless NULL, is set */
  bool may_be_empty;
};

struct option_reader {
  /* Set by the caller. */
  const char *program;
  const char *usage;                 /* for --help */
  const struct option_spec *options; /* NULL: none */
  char **rest;                       /* the unread words, up to a NULL */
  bool literal; /* the next word is an operand, even with a dash */

  /* The result of option_next. */
  unsigned index;   /* in OPTIONS */
  const char *text; /* the operand, or the option's value */
  char error[512];

  bool operands_only; /* after "--" */
};

enum option_token {
  TOKEN_END,
  TOKEN_OPERAND,
  TOKEN_OPTION,
  TOKEN_HELP,
  TOKEN_VERSION,
  TOKEN_ERROR,
};

/* Read one operand, or one option with its value. */
enum option_token option_next (struct option_reader *reader);

/* Print the usage, the version or the error, as TOKEN says.  An exit status. */
int option_answer (const struct option_reader *reader, enum option_token token);

/* Read all words, and store the first MOST operands.  Returns the number of all
 * operands.  Exits after --help, --version or an error.
 */
unsigned option_read_all (struct option_reader *reader, const char **operands,
                          unsigned most);

#endif
