/* The command line of an arbiter: options, a command, and its arguments. */
#ifndef TWINLOG_ARBITER_WORDS_H
#define TWINLOG_ARBITER_WORDS_H

#include "lib/options.h"

#include <stdint.h>

struct words_command {
  const char *name;
  unsigned arguments;
  const char *takes; /* the arguments, for a message */
};

struct words {
  /* From the caller.  Each list ends with a NULL name. */
  const char *program, *usage;
  const struct option_spec *options;
  const struct words_command *commands;

  const char *word[4]; /* the command, VOLUME, and the other arguments */
  unsigned n;
};

/* Prepare the process, and parse ARGV.  Exit after --help or --version, and
 * with one line after a mistake.
 */
void words_take (struct words *words, char **argv);

bool words_command_is (const struct words *words, const char *command);

/* The value of --timeout in milliseconds; TEXT is NULL if it is not given. */
int64_t words_timeout (const char *text, unsigned default_seconds);

/* Return STATUS, or exit if the standard output could not be written. */
int words_finish (int status);

#endif
