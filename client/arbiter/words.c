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
take_option (const struct words *words, char ***at)
{
  const char *word = **at;
  size_t length = strcspn (word, "=");

  if (strcmp (word, "--help") == 0) {
    fputs (words->usage, stdout);
    exit (words_finish (ARBITER_DONE));
  }
  if (strcmp (word, "--version") == 0) {
    printf ("%s " TWINLOG_VERSION "\n", words->program);
    exit (words_finish (ARBITER_DONE));
  }
  for (const struct words_option *o = words->options; o->name; o++) {
    if (strlen (o->name) != length || strncmp (word, o->name, length) != 0)
      continue;
    if (o->value) {
      *o->value = word[length] ? word + length + 1 : *++*at;
      if (!*o->value || !**o->value)
        arbiter_fail ("%s needs a value" HELP, o->name, words->program);
    } else if (word[length])
      arbiter_fail ("%s takes no value" HELP, o->name, words->program);
    else
      *o->given = true;
    return;
  }
  /* Without its value, which may be a password. */
  arbiter_fail ("unknown option %.*s" HELP, length < 80 ? (int)length : 80,
                word, words->program);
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
  /* If standard output is closed, no disk or socket must get its descriptor. */
  for (int fd = 0; fd <= 2; fd++)
    if (fcntl (fd, F_GETFD) == -1 && open ("/dev/null", O_RDONLY) != fd)
      exit (ARBITER_UNKNOWN);
  signal (SIGPIPE, SIG_IGN);
  for (unsigned i = 0; i < 4; i++)
    words->word[i] = "";
  for (char **at = argv + 1; *at; at++) {
    /* The records of a cas may begin with a dash. */
    bool record =
        (words->n == 2 || words->n == 3) && words_command_is (words, "cas");

    if (**at == '-' && !record)
      take_option (words, &at);
    else if (words->n < 4)
      words->word[words->n++] = *at;
    else
      arbiter_fail ("too many arguments" HELP, words->program);
  }
  check_command (words);
}

int64_t
words_timeout (const char *text, unsigned default_seconds)
{
  uint64_t timeout = default_seconds * TL_TYPED_SECOND;

  if (text && !tl_typed_seconds (&timeout, text, 1000, 3600 * TL_TYPED_SECOND))
    arbiter_fail ("--timeout %.80s is not a time; give 0.001 to 3600 seconds",
                  text);
  return (int64_t)(timeout / 1000);
}
