/* The command line of an arbiter. */
#include "words.h"

#include "arbiter.h"

#include "config/typed.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HELP "; see %s --help"

int
words_finish (int status)
{
  if (fflush (stdout) != 0 || ferror (stdout))
    arbiter_fail ("cannot print the answer: %m");
  return status;
}

bool
words_command_is (const struct words *words, const char *command)
{
  return words->n > 0 && strcmp (words->word[0], command) == 0;
}

static void
check_command (const struct words *words)
{
  const struct words_command *command = words->commands;

  if (words->n == 0)
    arbiter_fail ("a command is missing" HELP, words->program);
  while (command->name && !words_command_is (words, command->name))
    command++;
  if (!command->name)
    arbiter_fail ("unknown command '%.80s'" HELP, words->word[0],
                  words->program);
  if (words->n != 1 + command->arguments)
    arbiter_fail ("%s takes %s" HELP, command->name, command->takes,
                  words->program);
  if (!words_command_is (words, "cas"))
    return;
  for (unsigned i = 2; i < 4; i++)
    if (!tl_ballot_record_valid (words->word[i]))
      arbiter_fail ("%s is not a record; use 1 to 511 visible ASCII characters",
                    i == 2 ? "OLD" : "NEW");
  if (strcmp (words->word[3], "none") == 0)
    arbiter_fail ("NEW cannot be none; a record is never removed");
}

void
words_take (struct words *words, char **argv)
{
  struct option_reader reader = {.program = words->program,
                                 .usage = words->usage,
                                 .options = words->options,
                                 .rest = argv + 1};
  enum option_token token;

  /* If standard output is closed, no disk or socket must get its descriptor. */
  for (int fd = 0; fd <= 2; fd++)
    if (fcntl (fd, F_GETFD) == -1 && open ("/dev/null", O_RDONLY) != fd)
      exit (ARBITER_UNKNOWN);
  signal (SIGPIPE, SIG_IGN);
  for (unsigned i = 0; i < 4; i++)
    words->word[i] = "";
  while ((token = option_next (&reader)) != TOKEN_END) {
    if (token == TOKEN_OPTION)
      continue;
    if (token != TOKEN_OPERAND)
      exit (option_answer (&reader, token) ? ARBITER_UNKNOWN : ARBITER_DONE);
    if (words->n == 4)
      arbiter_fail ("too many arguments" HELP, words->program);
    words->word[words->n++] = reader.text;
    /* The records of a cas may begin with a dash. */
    reader.literal =
        (words->n == 2 || words->n == 3) && words_command_is (words, "cas");
  }
  check_command (words);
}

int64_t
words_timeout (const char *text, unsigned default_seconds)
{
  uint64_t timeout = default_seconds * TL_TYPED_SECOND;

  if (text &&
      !tl_typed_option_seconds (&timeout, text, 1000, 3600 * TL_TYPED_SECOND))
    arbiter_fail ("--timeout %.80s is not a time; give 0.001 to 3600 seconds",
                  text);
  return (int64_t)(timeout / 1000);
}
