#include "status/list.h"
#include "arguments.h"
#include "commands.h"
#include "query/control.h"
#include "status/show.h"
#include "volumes.h"

#include "lib/exit.h"

bool
list_wanted (const struct arguments *arguments)
{
  struct volume_list list;
  char path[PATH_MAX];
  size_t n;

  if (arguments->given[OPTION_ALL])
    return true;
  if (arguments->volume || arguments->given[OPTION_CONTROL])
    return false;
  /* A script gets one object whenever a command needs no VOLUME. */
  if (arguments->given[OPTION_JSON])
    return volume_socket (NULL, NULL, path, NULL, 0) == TL_USAGE;
  volume_list (&list, NULL);
  n = volume_sockets (&list);
  volume_list_clear (&list);
  return n > 1;
}

static void
show (const struct arguments *arguments, const json_t *node, FILE *stream)
{
  const char *error = string_in (node, "error");

  if (error) {
    show_silence (command_word (node, "name"), stream);
    fprintf (stream, "%s does not answer: %s\n", command_word (node, "name"),
             error);
  } else
    command_show (arguments, node, stream);
}

int
list_status (const struct arguments *arguments, FILE *stream)
{
  const struct status_question question = command_status_question (arguments);
  json_t *volumes, *nodes = json_array ();
  bool json = arguments->given[OPTION_JSON];
  char error[1024];
  int status = volumes_find (&volumes, error, sizeof error);

  if (status == TL_DONE)
    status = volumes_ask (volumes, &question, nodes);
  else
    command_complain (status, "%s", error);
  for (size_t i = 0; i < json_array_size (nodes); i++) {
    show_add_headline (json_array_get (nodes, i));
    if (json)
      show_add_silence (json_array_get (nodes, i));
  }
  for (size_t i = 0; !json && i < json_array_size (nodes); i++) {
    fputs (i ? "\n" : "", stream);
    show (arguments, json_array_get (nodes, i), stream);
  }
  if (json) {
    json_dumpf (nodes, stream, JSON_INDENT (2) | JSON_REAL_PRECISION (12));
    fputc ('\n', stream);
  }
  json_decref (nodes);
  json_decref (volumes);
  return status;
}
