#include "reload.h"

#include "config/table.h"
#include "lib/cleanup.h"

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

/* Append to TEXT the keys for which SELECTED holds, behind LEAD. */
static void
list (const char *lead,
      bool (*selected) (const struct tl_parameters *started,
                        const struct tl_parameters *now, enum tl_key key),
      const struct tl_parameters *started, const struct tl_parameters *now,
      char *text, size_t text_size)
{
  for (enum tl_key key = 0; key < TL_KEYS; key++)
    if (selected (started, now, key)) {
      size_t used = strlen (text);

      snprintf (text + used, text_size - used, "%s%s=", lead,
                tl_parameter_table[key].key);
      lead = ", ";
    }
}

static bool
reloads (enum tl_key key)
{
  return tl_parameter_table[key].reload != TL_AT_RESTART;
}

static bool
needs_restart (const struct tl_parameters *started,
               const struct tl_parameters *now, enum tl_key key)
{
  char one[TL_TAKEN_TEXT], two[TL_TAKEN_TEXT];
  const char *name;
  bool standard;

  return !reloads (key) &&
         tl_text_differs (
             tl_parameters_taken (started, key, &name, &standard, one),
             tl_parameters_taken (now, key, &name, &standard, two));
}

/* It was edited in the file, but the command line has another value. */
static bool
is_overridden (const struct tl_parameters *started,
               const struct tl_parameters *now, enum tl_key key)
{
  const struct tl_given *word = &started->command[key];
  const char *line = now->file[key].text;

  return word->text && !word->standard && line &&
         tl_text_differs (line, started->file[key].text) &&
         tl_text_differs (line, word->text);
}

/* The node has started with these, so they have not blocked the reload. */
static void
list_mistakes (const struct tl_parameters *next, char *text, size_t text_size)
{
  char line[1024];

  for (unsigned which = 0; which < TL_MISTAKES; which++)
    if (tl_parameters_mistake (next, which, line, sizeof line))
      snprintf (text + strlen (text), text_size - strlen (text),
                "; warning: %s", line);
}

/* The restart of a primary with a busy pool ends in a takeover. */
static void
list_restart (const struct tl_parameters *started,
              const struct tl_parameters *next, char *text, size_t text_size)
{
  size_t before = strlen (text), used;

  list ("; only a restart changes ", needs_restart, started, next, text,
        text_size);
  used = strlen (text);
  if (used > before && started->config.fence != TL_FENCE_OFF)
    snprintf (text + used, text_size - used,
              " (on the primary, run twinlog move first)");
}

/* The file must do for the next start, and also together with the parameters
 * that stay until then.
 */
static int
read_twice (const struct tl_parameters *started, struct tl_parameters *next,
            struct tl_parameters *now, char *text, size_t text_size)
{
  if (tl_parameters_again (next, started, NULL, text, text_size) == -1 ||
      tl_parameters_new_mistake (started, next, text, text_size))
    return -1;
  if (tl_parameters_again (now, started, reloads, text, text_size) == 0)
    return 0;
  list_restart (started, next, text, text_size);
  return -1;
}

int
tl_reload (const struct tl_parameters *started, struct tl_node_config *config,
           struct tl_keys **keys, char *text, size_t text_size)
{
  struct tl_host host = started->host;
  AUTO (tl_parameters_clear) struct tl_parameters next = {}, now = {};
  int r;

  host.absolute_path = as_at_start;
  tl_parameters_init (&next, &host);
  tl_parameters_init (&now, &host);
  r = read_twice (started, &next, &now, text, text_size);
  if (r == 0)
    r = tl_keys_load_valid (keys, &now.config.tls, started->config.node, text,
                            text_size);
  if (r == 0 && tl_config_copy (config, &now.config) == -1) {
    snprintf (text, text_size, "no memory for the parameters");
    r = -1;
  }
  if (r == 0) {
    config->size = started->config.size; /* size= may not be in force */
    text[0] = '\0';
    list_restart (started, &next, text, text_size);
    list ("; the command line of nbdkit overrides ", is_overridden, started,
          &next, text, text_size);
    if (next.config.size != config->size)
      snprintf (text + strlen (text), text_size - strlen (text),
                "; first " TL_SEE_RESIZING);
    list_mistakes (&next, text, text_size);
  }
  return r;
}
