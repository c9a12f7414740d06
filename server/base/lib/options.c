#include "options.h"

#include "lib/exit.h"
#include "lib/line.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

__attribute__ ((format (printf, 2, 3))) static enum option_token
refuse (struct option_reader *reader, const char *format, ...)
{
  va_list list;

  va_start (list, format);
  vsnprintf (reader->error, sizeof reader->error, format, list);
  va_end (list);
  tl_one_line (reader->error);
  return TOKEN_ERROR;
}

/* A negative number is a value, so that its option can name the valid range. */
static bool
looks_like_option (const char *word)
{
  return strncmp (word, "--", 2) == 0 || strcmp (word, "-h") == 0;
}

/* VALUE follows the equals sign, or is NULL. */
static enum option_token
take (struct option_reader *reader, const struct option_spec *spec,
      const char *value)
{
  if (!spec->argument && value)
    return refuse (reader, "--%s takes no value", spec->name);
  if (spec->argument) {
    if (!value && *reader->rest && !looks_like_option (*reader->rest))
      value = *reader->rest++;
    if (!value || (!value[strspn (value, " \t\r\n")] && !spec->may_be_empty))
      return refuse (reader, "--%s needs a value: --%s %s", spec->name,
                     spec->name, spec->argument);
    if (spec->value)
      *spec->value = value;
  }
  if (spec->given)
    *spec->given = true;
  reader->index = (unsigned)(spec - reader->options);
  reader->text = value;
  return TOKEN_OPTION;
}

static enum option_token
read_option (struct option_reader *reader, const char *word)
{
  size_t length = strcspn (word, "=");

  if (strcmp (word, "-h") == 0 || strcmp (word, "--help") == 0)
    return TOKEN_HELP;
  if (strcmp (word, "--version") == 0)
    return TOKEN_VERSION;
  for (const struct option_spec *s = reader->options; s && s->name; s++)
    if (word[1] == '-' && strlen (s->name) + 2 == length &&
        strncmp (s->name, word + 2, length - 2) == 0)
      return take (reader, s, word[length] ? word + length + 1 : NULL);
  /* Without its value, which may be a password. */
  return refuse (reader, "unknown option %.*s; see %s --help",
                 length > 2 && length < 80 ? (int)length : 80, word,
                 reader->program);
}

enum option_token
option_next (struct option_reader *reader)
{
  while (*reader->rest) {
    reader->text = *reader->rest++;
    if (reader->literal || reader->operands_only || reader->text[0] != '-')
      return TOKEN_OPERAND;
    if (strcmp (reader->text, "--") != 0)
      return read_option (reader, reader->text);
    reader->operands_only = true;
  }
  return TOKEN_END;
}

int
option_answer (const struct option_reader *reader, enum option_token token)
{
  if (token == TOKEN_ERROR) {
    fprintf (stderr, "%s: %s\n", reader->program, reader->error);
    return TL_USAGE;
  }
  if (token == TOKEN_HELP)
    fputs (reader->usage, stdout);
  else
    printf ("%s " TWINLOG_VERSION "\n", reader->program);
  if (fflush (stdout) == 0 && !ferror (stdout))
    return TL_DONE;
  fprintf (stderr, "%s: cannot write: %m\n", reader->program);
  return TL_FAILED;
}

unsigned
option_read_all (struct option_reader *reader, const char **operands,
                 unsigned most)
{
  enum option_token token;
  unsigned n = 0;

  while ((token = option_next (reader)) != TOKEN_END) {
    if (token == TOKEN_OPTION)
      continue;
    if (token != TOKEN_OPERAND)
      exit (option_answer (reader, token));
    if (n < most)
      operands[n] = reader->text;
    n++;
  }
  return n;
}
