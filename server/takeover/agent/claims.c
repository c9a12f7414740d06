/* VOLUME.pools of twinlog-internals(7): the pools that this machine knows,
 * the last view in which it had each, its last reset, and the peer's OpenZFS.
 */
#include "agent/watcher.h"
#include "lib/cleanup.h"
#include "machine/pools_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static json_t *
entry_json (struct pool_entry entry, uint64_t claim)
{
  json_t *spares = json_array ();

  for (unsigned i = 0; i < entry.n_spares; i++)
    json_array_append_new (spares, tl_decimal_json (entry.spares[i]));
  return json_pack (
      "{s:o, s:o, s:o, s:o, s:o*, s:o}", "guid", tl_decimal_json (entry.guid),
      "name", tl_json_string (entry.name), "layout",
      tl_decimal_json (entry.layout), "spares", spares, "marked",
      entry.marked ? json_true () : NULL, "claim", tl_decimal_json (claim));
}

static struct pool_entry
entry_of_json (const json_t *object)
{
  const json_t *spares = json_object_get (object, "spares"), *guid;
  struct pool_entry entry = {.guid = decimal_in (object, "guid"),
                             .layout = decimal_in (object, "layout"),
                             .marked = status_is_true (object, "marked")};
  size_t i;

  snprintf (entry.name, sizeof entry.name, "%s", text_in (object, "name"));
  json_array_foreach (spares, i, guid)
    if (i < SPARES_MAX)
      entry.spares[entry.n_spares++] = report_number_of (guid);
  return entry;
}

char *
claims_format (const struct watcher *w)
{
  const struct agent *a = w->a;
  json_t *pools = json_array ();
  json_auto_t *all = NULL;

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    json_array_append_new (pools, entry_json (pool_entry_of (a, p),
                                              a->pool_facts[p].memory.claim));
  all = json_pack ("{s:i, s:o, s:I, s:o}", "version", POOLS_FILE_VERSION, "key",
                   tl_decimal_json (a->keys.own), "reset",
                   (json_int_t)w->reset_at, "pools", pools);
  if (a->facts.memory.peer_zfs)
    json_object_set_new (all, "peer-zfs",
                         tl_decimal_json (a->facts.memory.peer_zfs));
  return json_dumps (all, JSON_INDENT (2));
}

/* A file that is damaged, or of a volume that was created again, proves
 * nothing.  Without it the machine only knows less.  False: there is none.
 */
static bool
load (struct agent *a, struct pools_file *file)
{
  AUTO_FREE char *text = machine_load (RECORD_POOLS, 0);

  pools_file_parse (text, file);
  if (file->key == a->keys.own && !a->facts.memory.peer_zfs)
    a->facts.memory.peer_zfs = file->peer_zfs;
  for (unsigned i = 0; i < file->n && file->key == a->keys.own; i++) {
    struct pool_entry entry = entry_of_json (file->pools[i].entry);
    int p = a->facts.task.named ? pools_find (a, entry.guid)
                                : pools_add_entry (a, &entry);

    if (p == -1)
      continue;
    a->pool_facts[p].memory.claim = file->pools[i].claim;
    /* An agent that restarts beside a suspended pool may get no GUID. */
    a->pool_facts[p].identified |= a->pool_facts[p].memory.claim != 0;
  }
  return text != NULL;
}

void
claims_recall (struct agent *a)
{
  AUTO (pools_file_clear) struct pools_file file = {};

  load (a, &file);
}

void
claims_load (struct watcher *w)
{
  AUTO (pools_file_clear) struct pools_file file = {};
  bool exists = load (w->a, &file);

  w->reset_at = machine_has_record (RECORD_RESET, 0) ? 0 : file.reset_at;
  w->survey_stale = true; /* it has begun without these pools and spares */
  w->stored = exists ? strdup ("") : claims_format (w);
}

bool
claims_write (const struct agent *a, const char *text, bool repeated)
{
  if (machine_store (RECORD_POOLS, 0, text))
    return true;
  if (!repeated && (a->node.config || errno != ENOENT))
    tl_log (TL_WARNING, "cannot write %s: %m",
            machine_record_name (RECORD_POOLS, 0));
  return false;
}

void
claims_store (struct watcher *w)
{
  char *text = w->stored ? claims_format (w) : NULL;
  bool done;

  if (!text)
    return;
  done = strcmp (text, w->stored) == 0 ||
         claims_write (w->a, text, w->store_at != 0);
  if (!done)
    text[0] = '\0'; /* the file has the old text, or the new one */
  w->store_at = done ? 0 : w->now + STORE_AGAIN;
  free (w->stored);
  w->stored = text;
}
