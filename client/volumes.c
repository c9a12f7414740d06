#include "volumes.h"
#include "commands.h"
#include "query/control.h"

#include "lib/cleanup.h"
#include "lib/fields.h"
#include "lib/exit.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int
volumes_find (json_t **volumes, char *error, size_t error_size)
{
  AUTO (volume_list_clear) struct volume_list list = {};

  volume_list (&list, NULL);
  *volumes = json_array ();
  for (size_t i = 0; i < list.n; i++)
    if (list.all[i].chosen)
      json_array_append_new (*volumes,
                             json_pack ("{s:s, s:s}", "name", list.all[i].name,
                                        "control", list.all[i].control));
  if (json_array_size (*volumes) == 0)
    return volume_none (&list, error, error_size);
  return TL_DONE;
}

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
  const char *control = string_in (asking->volume, "control");
  char error[1024], clean[1024];

  asking->status =
      status_ask (control, question->same_name ? name : NULL, question->option,
                  question->timeout, &asking->node, error, sizeof error);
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
  AUTO_FREE struct asking *all = calloc (n + 1, sizeof *all);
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
  return status;
}
