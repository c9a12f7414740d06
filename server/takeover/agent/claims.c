/* VOLUME.pools of twinlog-internals(7): the pools that this machine knows,
 * the last view in which it had each, and its last reset.
 */
#include "agent/watcher.h"
#include "machine/pools_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static char *
format (const struct watcher *w)
{
  const struct agent *a = w->a;
  json_t *pools = json_array (), *all;
  char *text;

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    json_t *entry = report_pool (a, p);

    json_object_set_new (entry, "claim",
                         tl_decimal_json (a->pool_facts[p].claim));
    json_array_append_new (pools, entry);
  }
  all = json_pack ("{s:i, s:o, s:I, s:o}", "version", POOLS_FILE_VERSION, "key",
                   tl_decimal_json (a->keys.own), "reset",
                   (json_int_t)w->reset_at, "pools", pools);
  text = json_dumps (all, JSON_INDENT (2));
  json_decref (all);
  return text;
}

/* A file that is damaged, or of a volume that was created again, proves
 * nothing.  Without it the machine only knows less.  False: there is none.
 */
static bool
load (struct agent *a, struct pools_file *file)
{
  char *text = machine_load (RECORD_POOLS, 0);
  bool exists = text != NULL;

  pools_file_parse (text, file);
  free (text);
  for (unsigned i = 0; i < file->n && file->key == a->keys.own; i++) {
    const json_t *entry = file->pools[i].entry;
    int p = a->facts.named ? pools_find (a, decimal_in (entry, "guid"))
                           : report_take_pool (a, entry);

    if (p == -1)
      continue;
    a->pool_facts[p].claim = file->pools[i].claim;
    /* An agent that restarts beside a suspended pool may get no GUID. */
    a->pool_facts[p].identified |= a->pool_facts[p].claim != 0;
  }
  return exists;
}

void
claims_recall (struct agent *a)
{
  struct pools_file file;

  load (a, &file);
  pools_file_clear (&file);
}

void
claims_load (struct watcher *w)
{
  struct pools_file file;
  bool exists = load (w->a, &file);

  w->reset_at = file.reset_at;
  w->survey_stale = true; /* it has begun without these pools and spares */
  w->stored = exists ? strdup ("") : format (w);
  pools_file_clear (&file);
}

bool
claims_store (struct watcher *w)
{
  char *text = w->stored ? format (w) : NULL;
  bool done = true;

  if (!text)
    return false;
  if (strcmp (text, w->stored) != 0)
    done = machine_store (RECORD_POOLS, 0, text);
  if (!done && !w->store_at && (w->a->node.config || errno != ENOENT))
    tl_log (TL_WARNING, "cannot write %s: %m",
            machine_record_name (RECORD_POOLS, 0));
  if (!done)
    text[0] = '\0'; /* the file has the old text, or the new one */
  w->store_at = done ? 0 : w->now + STORE_AGAIN;
  free (w->stored);
  w->stored = text;
  return done;
}
