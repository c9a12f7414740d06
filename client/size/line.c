/* The command line of `twinlog size`. */
#include "size/size.h"
#include "arguments.h"
#include "lib/say.h"

#include "config/parameters.h"
#include "config/typed.h"

#include <ctype.h>
#include <string.h>

#define SECONDS 10 /* to watch a log; two groups, if it has little to do */

/* As people name a pool: by a dataset or its directory, too. */
static bool
take_pool (const char *word, char *pool, size_t size)
{
  size_t length;

  word += word[0] == '/';
  length = strcspn (word, "/");
  if (!isalpha ((unsigned char)word[0]) || length >= size)
    return false;
  snprintf (pool, size, "%.*s", (int)length, word);
  return true;
}

static int
take_size (const char *word, uint64_t *size, char *error, size_t error_size)
{
  const struct tl_host host = {0}; /* a size needs nothing of it */
  struct tl_parameters parameters;
  int status;

  tl_parameters_init (&parameters, &host);
  status = tl_parameters_set (&parameters, "size", word, error, error_size);
  *size = parameters.config.size;
  tl_parameters_clear (&parameters);
  if (status == -1 || *size >= SIZE_LEAST)
    return status;
  return command_explain (-1, error, error_size,
                          "%s: ZFS rejects a log device smaller than 64 MiB",
                          word);
}

/* A number and its unit, which the shell has parted: 8 GiB. */
static bool
take_parted (const char *number, const char *unit, uint64_t *size)
{
  char both[64], error[256];

  return unit && !number[strspn (number, "0123456789")] &&
         (size_t)snprintf (both, sizeof both, "%s %s", number, unit) <
             sizeof both &&
         take_size (both, size, error, sizeof error) == 0;
}

int
size_parse (const struct arguments *arguments, struct size_wanted *wanted,
            char *error, size_t error_size)
{
  *wanted = (struct size_wanted){.seconds = SECONDS};
  if (arguments->given[OPTION_SECONDS])
    wanted->seconds = (double)arguments->time[OPTION_SECONDS] / TL_TYPED_SECOND;
  for (unsigned i = 0; i < arguments->n_words; i++) {
    const char *word = arguments->words[i];
    bool is_size;

    word += strspn (word, " \t\n");
    is_size = isdigit ((unsigned char)word[0]);

    if (is_size ? wanted->size != 0 : wanted->pool[0] != '\0')
      return command_explain (-1, error, error_size,
                              "one pool and one size, such as 8GiB: \"%s\" is "
                              "too much",
                              word);
    if (is_size && take_parted (word, arguments->words[i + 1], &wanted->size))
      i++;
    else if (is_size) {
      if (take_size (word, &wanted->size, error, error_size) == -1)
        return -1;
    } else if (!take_pool (word, wanted->pool, sizeof wanted->pool))
      return command_explain (-1, error, error_size,
                              "\"%s\" is neither a pool nor a size", word);
  }
  return 0;
}
