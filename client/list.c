#include "list.h"
#include "arguments.h"
#include "commands.h"
#include "control.h"
#include "show.h"

#include "core/exit.h"

bool
list_wanted (const struct arguments *arguments, const char *directory)
{
  json_t *volumes;
  char error[1024];
  size_t n;

  if (arguments->given[OPTION_ALL])
    return true;
  if (arguments->volume || arguments->given[OPTION_CONTROL])
    return false;
  control_volumes (directory, &volumes, error, sizeof error);
  n = json_array_size (volumes);
  json_decref (volumes);
  return n > 1;
}

/* The object of the node with VOLUME's socket; where it does not answer, one
 * with the reason.
 */
static json_t *
ask (const char *directory, const char *volume, int *status)
{
  char path[CONTROL_PATH_SIZE], error[1024], clean[1024];
  struct arguments one = {.value[OPTION_CONTROL] = path,
                          .given[OPTION_CONTROL] = true};
  json_t *node;

  snprintf (path, sizeof path, "%s/%s.ctl", directory, volume);
  *status = command_ask_status (&one, CONTROL_ASK_TIMEOUT, &node, error,
                                sizeof error);
  if (*status == TL_DONE)
    return node;
  return json_pack ("{s:s, s:s}", "name", volume, "error",
                    control_clean (error, clean, sizeof clean));
}

static void
show (const json_t *node, FILE *stream)
{
  const char *error = json_string_value (json_object_get (node, "error"));

  if (error)
    fprintf (stream, "%s does not answer: %s\n", command_word (node, "name"),
             error);
  else
    show_status (node, stream);
}

int
list_status (const struct arguments *arguments, const char *directory,
             FILE *stream)
{
  json_t *volumes, *node, *nodes = json_array ();
  bool json = arguments->given[OPTION_JSON];
  char error[1024];
  int answer,
      status = control_volumes (directory, &volumes, error, sizeof error);

  if (status != TL_DONE)
    command_complain (status, "%s", error);
  for (size_t i = 0; i < json_array_size (volumes); i++) {
    node = ask (directory, json_string_value (json_array_get (volumes, i)),
                &answer);
    if (status == TL_DONE)
      status = answer;
    json_array_append_new (nodes, node);
    if (!json) {
      fputs (i ? "\n" : "", stream);
      show (node, stream);
    }
  }
  if (json) {
    json_dumpf (nodes, stream, JSON_INDENT (2) | JSON_REAL_PRECISION (12));
    fputc ('\n', stream);
  }
  json_decref (nodes);
  json_decref (volumes);
  return status;
}
