/* The file VOLUME.pools of twinlog(1): the pools that this machine knows,
 * the last view in which it had each, and its last reset.
 */
#include "agent/watcher.h"

#include "file/file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define VERSION 1

static const char *
path_of (const struct machine *m)
{
  return host_path ("/var/lib/twinlog/%s.pools", m->options.volume);
}

static char *
format (const struct watcher *w)
{
  const struct machine *m = w->m;
  json_t *pools = json_array (), *all;
  char *text;

  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    json_t *entry = report_pool (m, p);

    json_object_set_new (entry, "claim",
                         tl_decimal_json (m->pool_facts[p].claim));
    json_array_append_new (pools, entry);
  }
  all = json_pack ("{s:i, s:o, s:I, s:o}", "version", VERSION, "key",
                   tl_decimal_json (m->keys.own), "reset",
                   (json_int_t)w->reset_at, "pools", pools);
  text = json_dumps (all, JSON_INDENT (2));
  json_decref (all);
  return text;
}

/* A file that is damaged, or of a volume that was created again, proves
 * nothing.  Without it the machine only knows less.
 */
static json_t *
load (struct machine *m)
{
  char why[TL_WHY];
  FILE *file = tl_file_stream (path_of (m), TL_FILE_OWN, why);
  json_t *all = file ? json_loadf (file, 0, NULL) : NULL, *entry;
  size_t i;

  if (file)
    fclose (file);
  if (json_integer_value (json_object_get (all, "version")) == VERSION &&
      report_number_of (json_object_get (all, "key")) == m->keys.own)
    json_array_foreach (json_object_get (all, "pools"), i, entry) {
      int p = report_take_pool (m, entry);

      if (p == -1)
        continue;
      m->pool_facts[p].claim =
          report_number_of (json_object_get (entry, "claim"));
      /* An agent that restarts beside a suspended pool may get no GUID. */
      m->pool_facts[p].identified |= m->pool_facts[p].claim != 0;
    }
  return all;
}

void
claims_recall (struct machine *m)
{
  json_decref (load (m));
}

void
claims_load (struct watcher *w)
{
  json_t *all = load (w->m);

  w->reset_at = json_integer_value (json_object_get (all, "reset"));
  json_decref (all);
  w->stored = all ? strdup ("") : format (w);
}

bool
claims_store (struct watcher *w)
{
  char *text = w->stored ? format (w) : NULL;
  bool done = true;

  if (!text)
    return false;
  if (strcmp (text, w->stored) != 0)
    done = host_replace (path_of (w->m), text);
  if (!done && (w->m->config || errno != ENOENT))
    inform ("cannot write %s: %m", path_of (w->m));
  free (w->stored);
  w->stored = text;
  return done;
}
