/* The file VOLUME.pools of twinlog-pools(1): the pools that this machine knows,
 * the last view in which it had each, and its last reset.
 */
#include "takeover/watcher.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define VERSION 1

static const char *
path_of (const struct watcher *w, const char *suffix)
{
  return host_path ("/var/lib/twinlog/%s.pools%s", w->m->options.volume,
                    suffix);
}

static char *
format (const struct watcher *w)
{
  const struct machine *m = w->m;
  json_t *pools = json_array (), *all;
  char *text;

  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    json_t *entry = report_pool (&m->pools[p]);

    json_object_set_new (entry, "claim",
                         report_number (m->pool_facts[p].claim));
    json_array_append_new (pools, entry);
  }
  all = json_pack ("{s:i, s:o, s:I, s:o}", "version", VERSION, "key",
                   report_number (m->keys.own), "reset",
                   (json_int_t)w->reset_at, "pools", pools);
  text = json_dumps (all, JSON_INDENT (2));
  json_decref (all);
  return text;
}

/* A file that is damaged, or of a volume that was created again, proves
 * nothing.  Without it the machine only knows less.
 */
void
claims_load (struct watcher *w)
{
  struct machine *m = w->m;
  char why[TL_WHY];
  FILE *file = tl_file_stream (path_of (w, ""), TL_FILE_OWN, why);
  json_t *all = file ? json_loadf (file, 0, NULL) : NULL, *entry;
  size_t i;

  if (file)
    fclose (file);
  w->reset_at = json_integer_value (json_object_get (all, "reset"));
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
  json_decref (all);
  w->stored = all ? strdup ("") : format (w);
}

static bool
replace (const struct watcher *w, const char *text)
{
  const char *path = path_of (w, ""), *fresh = path_of (w, ".new");
  char why[TL_WHY];
  bool done;
  int fd;

  tl_file_remove (fresh, 0);
  fd = tl_file_open (fresh, O_WRONLY | O_CREAT | O_EXCL, TL_FILE_OWN, why);
  if (fd == -1)
    return false;
  done = dprintf (fd, "%s\n", text) > 0 && fsync (fd) == 0 &&
         rename (fresh, path) == 0;
  close (fd);
  fd = done ? tl_file_directory (path, why) : -1;
  done = fd != -1 && fsync (fd) == 0;
  if (fd != -1)
    close (fd);
  return done;
}

bool
claims_store (struct watcher *w)
{
  char *text = w->stored ? format (w) : NULL;
  bool done = true;

  if (!text)
    return false;
  if (strcmp (text, w->stored) != 0)
    done = replace (w, text);
  if (!done && (w->m->config || errno != ENOENT))
    inform ("cannot write %s: %m", path_of (w, ""));
  free (w->stored);
  w->stored = text;
  return done;
}
