#include "filters.h"

#include "config/table.h"

#include <nbdkit-filter.h>

#include <dlfcn.h>
#include <string.h>

/* These observe, delay or reject the clients of nbdkit's socket, or change a
 * hint.  They change no byte, and acknowledge no write themselves.  The filter
 * error calls itself error-inject.
 */
static const char *const harmless[] = {"blocksize-policy",
                                       "delay",
                                       "error",
                                       "error-inject",
                                       "exportname",
                                       "fua",
                                       "ip",
                                       "limit",
                                       "log",
                                       "multi-conn",
                                       "nocache",
                                       "noextents",
                                       "nofilter",
                                       "noparallel",
                                       "nozero",
                                       "pause",
                                       "rate",
                                       "readahead",
                                       "retry-request",
                                       "rotational",
                                       "scan",
                                       "spinning",
                                       "stats",
                                       "tls-fallback",
                                       NULL};

/* These must see every client: they forbid writes, rewrite the bytes around a
 * write under their own lock, or exit after the last client.
 */
static const char *const exclusive[] = {"blocksize", "checkwrite", "ddrescue",
                                        "exitlast",  "exitwhen",   "protect",
                                        "readonly",  NULL};

static bool
is_among (const char *name, const char *const *names)
{
  while (*names && strcmp (name, *names) != 0)
    names++;
  return *names != NULL;
}

/* nbdkit takes a word with a dot or a slash for a file, which can have any
 * name.  The filter itself says what it is.
 */
static const char *
name_of (const char *word)
{
  void *object =
      strpbrk (word, "./") ? dlopen (word, RTLD_LAZY | RTLD_NOLOAD) : NULL;
  struct nbdkit_filter *(*init) (void);

  if (!object)
    return word;
  *(void **)&init = dlsym (object, "filter_init");
  dlclose (object); /* nbdkit keeps it loaded */
  return init ? init ()->name : word;
}

int
tl_filter_check (const char *word, bool built_in, char *error,
                 size_t error_size)
{
  const char *name = name_of (word);

  if (is_among (name, harmless))
    return 0;
  if (!is_among (name, exclusive))
    return tl_refuse (error, error_size,
                      "--filter=%s could give its clients other data than the "
                      "peer has, or lose their writes; remove it",
                      word);
  if (built_in)
    return tl_refuse (error, error_size,
                      "--filter=%s would miss the clients of the built-in NBD "
                      "server; remove it, or give nbd=off",
                      word);
  return 0;
}
