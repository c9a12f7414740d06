#include "volumes.h"
#include "arguments.h"
#include "commands.h"
#include "control.h"

#include "config/parameters.h"
#include "control/status_json.h"
#include "core/exit.h"
#include "core/view.h"

#include <glob.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXAMPLE "example" /* the file that is installed with twinlog */
#define UNIT "twinlog@"

/* ---- Which volumes ---- */

struct search {
  const char *directory;
  json_t *volumes;
};

/* CONTROL NULL: the default socket.  A name or a socket is listed once. */
static void
add (struct search *search, const char *name, const char *control)
{
  char path[CONTROL_PATH_SIZE];
  const json_t *volume;
  size_t i, place = 0;

  control_find (search->directory, control, name, path, NULL, 0);
  json_array_foreach (search->volumes, i, volume) {
    int order = strcmp (command_word (volume, "name"), name);

    if (order == 0 || strcmp (command_word (volume, "control"), path) == 0)
      return;
    place += order < 0;
  }
  json_array_insert_new (
      search->volumes, place,
      json_pack ("{s:s, s:s}", "name", name, "control", path));
}

/* A name server that does not answer must not delay the list. */
static int
any_address (const char *text, char *error, size_t error_size)
{
  return 0;
}

/* A file with a mistake counts too, since its node does not start.  If the
 * mistake comes before name=, the volume is named after the file.
 */
static void
add_configured (struct search *search, const char *file, const char *stem)
{
  static const struct tl_host host = {.absolute_path = strdup,
                                      .check_address = any_address};
  struct tl_parameters parameters;
  const char *name;
  char error[1024];

  tl_parameters_init (&parameters, &host);
  tl_parameters_set (&parameters, "config", file, error, sizeof error);
  name = parameters.config.volume;
  if (strcmp (stem, EXAMPLE) != 0 || (name && strcmp (name, EXAMPLE) == 0)) {
    if (!name || !tl_name_valid (name))
      name = stem;
    if (tl_name_valid (name))
      add (search, name, parameters.config.control);
  }
  tl_parameters_clear (&parameters);
}

static void
add_enabled (struct search *search, const char *file, const char *stem)
{
  if (tl_name_valid (stem + strlen (UNIT)))
    add (search, stem + strlen (UNIT), NULL);
}

/* FOUND gets each file that matches, and its name without the extension. */
static void
each_file (struct search *search, const char *etc, const char *pattern,
           void (*found) (struct search *, const char *, const char *))
{
  char text[CONTROL_PATH_SIZE];
  glob_t files = {0};

  snprintf (text, sizeof text, "%s/%s", etc, pattern);
  glob (text, 0, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++) {
    snprintf (text, sizeof text, "%s", strrchr (files.gl_pathv[i], '/') + 1);
    *strrchr (text, '.') = '\0';
    found (search, files.gl_pathv[i], text);
  }
  globfree (&files);
}

int
volumes_find (const char *directory, const char *etc, json_t **volumes,
              char *error, size_t error_size)
{
  struct search search = {directory, json_array ()};
  json_t *running, *name;
  int status = control_volumes (directory, &running, error, error_size);
  size_t i;

  json_array_foreach (running, i, name)
    add (&search, json_string_value (name), NULL);
  json_decref (running);
  each_file (&search, etc, "twinlog/*.conf", add_configured);
  each_file (&search, etc, "systemd/system/*.wants/" UNIT "*.service",
             add_enabled);
  *volumes = search.volumes;
  return json_array_size (*volumes) > 0 ? TL_DONE : status;
}

/* ---- Their status ---- */

/* Belongs to its thread until that is joined. */
struct asking {
  const struct status_question *question;
  const json_t *volume;
  pthread_t thread;
  bool started;
  int status;
  json_t *node;
};

static void *
ask (void *opaque)
{
  struct asking *asking = opaque;
  const struct status_question *question = asking->question;
  const char *name = command_word (asking->volume, "name");
  const char *control =
      json_string_value (json_object_get (asking->volume, "control"));
  const struct arguments one = {.volume = question->same_name ? name : NULL,
                                .value[OPTION_CONTROL] = control,
                                .given[OPTION_CONTROL] = control != NULL};
  char error[1024], clean[1024];

  asking->status = command_ask_with (&one, question->option, question->timeout,
                                     &asking->node, error, sizeof error);
  if (asking->status != TL_DONE)
    asking->node =
        json_pack ("{s:s, s:o}", "name", name, "error",
                   tl_json_string (control_clean (error, clean, sizeof clean)));
  return NULL;
}

int
volumes_ask (const json_t *volumes, const struct status_question *question,
             json_t *nodes)
{
  size_t n = json_array_size (volumes);
  struct asking *all = calloc (n + 1, sizeof *all);
  int status = TL_DONE;

  if (!all)
    return command_complain (TL_FAILED, "out of memory");
  for (size_t i = 0; i < n; i++) {
    all[i].question = question;
    all[i].volume = json_array_get (volumes, i);
    all[i].started =
        i + 1 < n && pthread_create (&all[i].thread, NULL, ask, &all[i]) == 0;
    if (!all[i].started)
      ask (&all[i]);
  }
  for (size_t i = 0; i < n; i++) {
    if (all[i].started)
      pthread_join (all[i].thread, NULL);
    if (status == TL_DONE)
      status = all[i].status;
    json_array_append_new (nodes, all[i].node);
  }
  free (all);
  return status;
}
