#include "reload.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char directory[PATH_MAX];

void
tl_reload_init (void)
{
  if (!getcwd (directory, sizeof directory))
    directory[0] = '\0';
}

static char *
as_at_start (const char *path)
{
  char *whole;

  if (path[0] == '/')
    return strdup (path);
  return directory[0] && asprintf (&whole, "%s/%s", directory, path) != -1
             ? whole
             : NULL;
}

/* Say what was taken, and what was not. */
static void
report (const struct tl_parameters *started, const struct tl_parameters *now,
        char *text, size_t text_size)
{
  const char *lead = "; only a restart changes ";

  snprintf (text, text_size, "tls=%s%s",
            tl_tls_mode_name (now->config.tls.mode),
            now->config.tls.mode == TL_TLS_OFF ? "" : ", the keys were read");
  for (enum tl_key key = 0; key < TL_KEY_TLS; key++) {
    char one[TL_TAKEN_TEXT], two[TL_TAKEN_TEXT];
    size_t used = strlen (text);
    const char *name;
    bool standard;
    const char *was = tl_parameters_taken (started, key, &name, &standard, one);
    const char *is = tl_parameters_taken (now, key, &name, &standard, two);

    if (strcmp (was ? was : "", is ? is : "") != 0) {
      snprintf (text + used, text_size - used, "%s%s=", lead, name);
      lead = ", ";
    }
  }
}

int
tl_reload (const struct tl_parameters *started, struct tl_keys **keys,
           char *text, size_t text_size)
{
  struct tl_host host = started->host;
  struct tl_parameters now;
  int r;

  host.absolute_path = as_at_start;
  tl_parameters_init (&now, &host);
  r = tl_parameters_again (&now, started, text, text_size);
  if (r == 0)
    r = tl_keys_load_valid (keys, &now.config.tls, started->config.node, text,
                            text_size);
  if (r == 0)
    report (started, &now, text, text_size);
  tl_parameters_clear (&now);
  return r;
}
