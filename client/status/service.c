/* The pools, their logs, the address, NFS, the arbiter and the versions. */
#include "status/show.h"
#include "query/control.h"
#include "query/facts.h"

#include <stdcountof.h>
#include <string.h>

static void
show_word (FILE *stream, const char *before, const json_t *object,
           const char *key, const char *after)
{
  const char *word = string_in (object, key);
  char clean[1024];

  if (word && word[0])
    fprintf (stream, "%s%s%s", before,
             control_clean (word, clean, sizeof clean), after);
}

static void
show_machine (const json_t *service, FILE *stream)
{
  const json_t *pools = json_object_get (service, "pools"), *pool;
  size_t i;

  if (!json_is_array (pools)) {
    fputs (" unknown", stream);
    return;
  }
  if (json_array_size (pools) == 0)
    fputs (" no pool", stream);
  json_array_foreach (pools, i, pool) {
    bool here = strcmp (command_word (pool, "place"), "here") == 0;

    show_word (stream, " pool:", pool, "name", "");
    show_word (stream, " (", pool, here ? "health" : "place", ")");
  }
  show_word (stream, " address:", service, "address", "");
  show_word (stream, " (", service, "address-text", ")");
  show_word (stream, " nfs:", service, "nfs", "");
  show_word (stream, " (", service, "nfs-text", ")");
}

void
show_services (const json_t *node, const char *margin, FILE *stream)
{
  static const char *const keys[] = {"service", "peer-service"};

  for (size_t i = 0; i < countof (keys); i++)
    if (json_is_object (json_object_get (node, keys[i]))) {
      fprintf (stream, "%s%s:", margin, keys[i]);
      show_machine (json_object_get (node, keys[i]), stream);
      fputc ('\n', stream);
    }
}

void
show_write_through_state (const json_t *node, const char *margin, FILE *stream)
{
  const json_t *is = json_object_get (node, "write-through");

  fputs (margin, stream);
  show_word (stream, "write-through: ", is, "state", "");
  show_word (stream, " (", is, "text", ")");
  fputc ('\n', stream);
}

void
show_write_through (const json_t *node, const char *margin, FILE *stream)
{
  const json_t *is = json_object_get (node, "write-through");

  if (json_string_length (json_object_get (is, "text")) > 0 ||
      status_says (is, "state", "starting") ||
      status_says (is, "state", "stopping"))
    show_write_through_state (node, margin, stream);
  if (json_string_length (json_object_get (node, "log-loss")) > 0) {
    fputs (margin, stream);
    show_word (stream, "log-loss: ", node, "log-loss",
               "; see \"A loss was accepted\" in twinlog-recovery(7)\n");
  }
}

void
show_working_arbiter (const json_t *node, FILE *stream)
{
  const json_t *disks = json_object_get (node, "arbiter-disks");

  if (!status_is_true (node, "arbiter-answers"))
    return;
  fputs ("  arbiter-answers:yes", stream);
  if (json_is_object (disks))
    fprintf (stream, " disks:%.0f/%.0f", real_in (disks, "answering"),
             real_in (disks, "total"));
  fputc ('\n', stream);
}

void
show_versions (const json_t *node, FILE *stream)
{
  char own[32], peer[32];

  fprintf (stream, "  version:%s peer-version:%s\n",
           control_clean (version_of_status (node, false), own, sizeof own),
           control_clean (version_of_status (node, true), peer, sizeof peer));
}
