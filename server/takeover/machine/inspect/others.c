/* This machine's other volumes.  They guard a reset and a power-off (G9), so a
 * volume that may exist but cannot be asked is TL_NODE_SILENT.
 */
#include "machine/inspect/inspect.h"
#include "query/status.h"
#include "query/facts.h"

#include "lib/cleanup.h"
#include "lib/line.h"

#include <stdarg.h>
#include <string.h>

struct answer {
  json_t *status;
  struct tl_node_facts facts;
};

__attribute__ ((format (printf, 2, 3))) static void
add_unknown (struct others *others, const char *format, ...)
{
  char *text = others->unknown;
  size_t used = strlen (text);
  va_list list;

  if (used == 0)
    others->facts[others->n++] =
        (struct tl_node_facts){.presence = TL_NODE_SILENT};
  else
    snprintf (text + used, sizeof others->unknown - used, ", ");
  used = strlen (text);
  va_start (list, format);
  vsnprintf (text + used, sizeof others->unknown - used, format, list);
  va_end (list);
  tl_one_line (text);
}

/* The last place stays free for add_unknown. */
static void
add (struct others *others, const char *name, struct tl_node_facts facts)
{
  if (others->n < VOLUMES_MAX - 1)
    others->facts[others->n++] = facts;
  else
    add_unknown (others, "%s (too many volumes)", name);
}

static bool
is_usable (const char *file)
{
  AUTO (tl_parameters_clear) struct tl_parameters parameters = {};
  char error[1024]; /* not shown: it may quote a password */

  return volume_read (&parameters, file, NULL, false, error, sizeof error);
}

/* No node of this name answers, here or at any other place. */
static void
add_stopped (struct others *others, const struct volume *volume)
{
  if (volume->doubt[0] || (volume->file[0] && !is_usable (volume->file)))
    add_unknown (others, "%s (%s is unusable)", volume->name,
                 volume->doubt[0] ? volume->doubt : volume->file);
  else if (volume->has_socket || volume->kept || volume->created) {
    add (others, volume->name,
         (struct tl_node_facts){.presence = TL_NODE_ABSENT,
                                .kept = volume->kept});
    memcpy (others->stopped, volume->name, sizeof others->stopped);
  }
}

/* The file of OWN stays its file, even if its name= was edited. */
static bool
is_own (const struct volume *volume, const char *own)
{
  return strcmp (volume->name, own) == 0 ||
         strcmp (volume->file, volume_file (NULL, own)) == 0;
}

void
others_find (struct others *others, const char *own, json_t *statuses)
{
  AUTO (volume_list_clear) struct volume_list list = {};
  AUTO_FREE struct answer *answers = NULL;
  json_auto_t *running = json_object ();
  char error[1024];

  *others = (struct others){0};
  volume_list (&list, NULL);
  answers = allocate (list.n + 1, sizeof *answers);
  if (list.doubt[0])
    add_unknown (others, "%s", list.doubt);
  for (size_t i = 0; i < list.n; i++) {
    struct answer *answer = &answers[i];

    if (strcmp (list.all[i].name, own) != 0 &&
        node_ask (NULL, list.all[i].control, &answer->status, &answer->facts,
                  error) == TL_DONE)
      json_object_set (running, volume_status_of (answer->status).name,
                       answer->status);
  }
  for (size_t i = 0; i < list.n; i++) {
    const struct volume *volume = &list.all[i];
    const struct answer *answer = &answers[i];

    if (strcmp (volume->name, own) == 0)
      continue;
    if (answer->status &&
        strcmp (volume_status_of (answer->status).name, own) != 0) {
      add (others, volume->name, answer->facts);
      json_array_append (statuses, answer->status);
    }
    if (answer->facts.presence == TL_NODE_SILENT ||
        (!answer->status && volume->runs))
      add_unknown (others, "%s (no answer at %s)", volume->name,
                   volume->control);
    else if (!json_object_get (running, volume->name) && !is_own (volume, own))
      add_stopped (others, volume);
    json_decref (answer->status);
  }
}
