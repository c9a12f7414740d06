#include "arguments.h"
#include "names.h"
#include "query/status.h"

#include "lib/exit.h"
#include "lib/say.h"

const struct option_form option_table[OPTIONS] = {
#define OPTION(symbol, ...) {.name = __VA_ARGS__},
#include "option_table.h"
};

const char *
option_name (enum option option)
{
  return option_table[option].name;
}

void
arguments_quote (const struct arguments *arguments, option_set passed,
                 FILE *line)
{
  for (unsigned i = 0; i < OPTIONS; i++)
    if (arguments->given[i] && passed & OPTION_BIT (i) && i != OPTION_POOL) {
      fprintf (line, " --%s", option_name (i));
      if (arguments->value[i])
        say_quoted (line, "=", arguments->value[i]);
    }
  for (unsigned i = 0; i < arguments->n_pools && passed & HAS (POOL); i++)
    say_quoted (line, " --pool=", arguments->pools[i]);
}

const char *
arguments_only_volume (const struct arguments *arguments, bool may_omit,
                       char *error, size_t error_size)
{
  char volumes[NAMES_ERROR];
  const char *only = names_only_volume (volumes);

  snprintf (error, error_size, "%s", volumes);
  return may_omit && !arguments->given[OPTION_CONFIG] ? only : NULL;
}

int
command_ask_status (const struct arguments *arguments, unsigned timeout,
                    json_t **node, char *error, size_t error_size)
{
  return command_ask_with (arguments, NULL, timeout, node, error, error_size);
}

int
command_ask_with (const struct arguments *arguments, const char *option,
                  unsigned timeout, json_t **node, char *error,
                  size_t error_size)
{
  int status = status_ask (arguments->value[OPTION_CONTROL], arguments->volume,
                           option, timeout, node, error, error_size);

  if (status == TL_UNREACHABLE && !arguments->given[OPTION_CONTROL])
    names_explain (arguments->volume, error, error_size);
  return status;
}
