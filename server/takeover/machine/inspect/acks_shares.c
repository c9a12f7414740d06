/* NFS exports with the option async, and Samba's shares.  On a dataset with
 * sync=always, neither acknowledges a write early.
 */
#include "machine/inspect/acks_search.h"
#include "serve/exports.h"
#include "serve/serve.h"
#include "lib/line.h"

#include <glob.h>
#include <unistd.h>

#define VALUE_SHOWN 300 /* bytes of a property in a command */

/* ---- NFS ---- */

/* Copy the OPTIONS of sharenfs with sync in place of async.  Any change? */
static bool
replace_async (const char *options, char *copy)
{
  bool found = false;

  while (*options) {
    size_t length = strcspn (options, ", ") ?: 1;

    if (length == strlen ("async") && strncmp (options, "async", length) == 0) {
      copy = stpcpy (copy, "sync");
      found = true;
    } else
      copy = mempcpy (copy, options, length);
    options += length;
  }
  *copy = '\0';
  return found;
}

static void
name_property (const struct search *s, const char *dataset, const char *safe)
{
  if (strlen (safe) > VALUE_SHOWN || strchr (safe, '\''))
    acks_add (s, "%s has async in sharenfs; remove that option with zfs set",
              dataset);
  else
    acks_add (s, "%s has async in sharenfs; run zfs set sharenfs=%s %s",
              dataset, SHELL_WORD (safe), SHELL_WORD (dataset));
}

/* NAMED gets the datasets that have such a property. */
static void
find_properties (const struct search *s, json_t *named)
{
  json_auto_t *origins = json_object ();
  json_t *value;
  const char *name;

  json_object_foreach (s->datasets, name, value) {
    const char *options = acks_value (s, name, "sharenfs");
    const char *origin = acks_origin (s, name, "sharenfs");
    AUTO_FREE char *safe = allocate (strlen (options) + 1, 1);

    if (replace_async (options, safe) && !acks_is_always (s, name)) {
      json_object_set_new_nocheck (named, name, json_true ());
      if (!json_object_get (origins, origin))
        name_property (s, origin, safe);
      json_object_set_new_nocheck (origins, origin, json_true ());
    }
  }
}

static bool
lacks_always (const struct search *s, const char *directory, bool below)
{
  json_auto_t *one = json_object (), *datasets = NULL;
  json_t *value;
  const char *name;

  json_object_set_new_nocheck (one, directory, json_boolean (below));
  datasets = acks_file_systems (s, one);
  json_object_foreach (datasets, name, value)
    if (!acks_is_always (s, name))
      return true;
  return false;
}

/* The first of the CLIENTS of DIRECTORY that is answered early, or NULL. */
static const char *
early_client (const struct search *s, const char *directory, json_t *clients)
{
  bool tried[2] = {};
  const char *client;
  json_t *value;

  json_object_foreach (clients, client, value) {
    const char *options = json_string_value (value);
    bool below = strstr (options, ",crossmnt,");

    if (!strstr (options, ",async,") || !strstr (options, ",rw,") ||
        tried[below])
      continue;
    if (lacks_always (s, directory, below))
      return client;
    tried[below] = true;
  }
  return NULL;
}

/* NAMED gets the directories, as the table in force has them. */
static void
find_in_line (const struct search *s, const struct export_line *line,
              json_t *named)
{
  json_auto_t *exports = json_object ();
  json_t *clients;
  const char *directory;
  char real[PATH_MAX];

  exports_add (exports, line);
  json_object_foreach (exports, directory, clients)
    if (early_client (s, directory, clients)) {
      json_object_set_new_nocheck (
          named, realpath (directory, real) ?: directory, json_true ());
      acks_add (s,
                "%.300s exports %.400s with async; change that option to sync "
                "on both machines, and run exportfs -r",
                line->file, directory);
    }
}

static void
find_in_force (const struct search *s, const json_t *named)
{
  json_auto_t *exports = json_object ();
  json_t *clients;
  const char *directory, *client;

  exports_read (serve_nfs_table ("etab"), exports);
  json_object_foreach (exports, directory, clients)
    if (!json_object_get (named, directory) &&
        (client = early_client (s, directory, clients)) &&
        !json_object_get (named, acks_file_system_of (s, directory) ?: ""))
      acks_add (s,
                "exportfs has exported %.400s to %.200s with async; export it "
                "with sync in /etc/exports or sharenfs, and run exportfs -r",
                directory, client);
}

void
acks_of_nfs (const struct search *s)
{
  json_auto_t *named = json_object ();
  AUTO (exports_clear) struct export_lines lines = exports_lines (false);

  find_properties (s, named);
  FOR_EXPORT_LINES (line, &lines)
    find_in_line (s, line, named);
  find_in_force (s, named);
}

/* ---- Samba ---- */

struct share {
  char path[PATH_MAX];
  bool writable, has_writers;
};

/* A variable such as %U may stand for any directory. */
static void
add_share (const struct search *s, struct share *share, json_t *directories)
{
  char *variable = strchr (share->path, '%');

  if (share->path[0] != '/' || !(share->writable || share->has_writers))
    return;
  if (variable) {
    *variable = '\0';
    variable = strrchr (share->path, '/');
    variable[variable == share->path] = '\0';
  }
  acks_note_served (s, "Samba", share->path);
  json_object_set_new_nocheck (directories, share->path, json_true ());
}

/* testparm prints [global] first, and for a share only what differs from it.
 * Without -v, it omits the defaults that [global] sets for the shares.
 */
static void
add_configured (const struct search *s, json_t *directories)
{
  AUTO (run_clear)
  struct run run = run_ask (ACKS_LIMIT, WORDS ("testparm", "-sv"));
  struct share preset = {0}, share = {0}, *current = &preset;
  char word[8];

  /* Samba's server needs the package with testparm; its clients do not. */
  if (run.status != 0 && run.status != RUN_MISSING)
    acks_add (s,
              "Samba's shares are unknown, because testparm %s; "
              "give their datasets sync=always",
              run.status == RUN_HUNG ? "is too slow" : "fails");
  for (char *rest = run.output, *line; (line = strsep (&rest, "\n"));)
    if (line[0] == '[' && strcasecmp (line, "[global]") != 0) {
      add_share (s, &share, directories);
      share = preset;
      current = &share;
      if (strcasecmp (line, "[homes]") == 0 && !share.path[0])
        snprintf (share.path, sizeof share.path, "/home");
    } else if (sscanf (line, " read only = %7s", word) == 1)
      current->writable = strcasecmp (word, "no") == 0;
    else if (sscanf (line, " write list = %7s", word) == 1)
      current->has_writers = true;
    else
      sscanf (line, " path = %4095[^\n]", current->path);
  add_share (s, &share, directories);
}

/* Those of net usershare, which sharesmb uses. */
static void
add_user_shares (json_t *directories)
{
  char text[PATH_MAX], *path;
  AUTO (globfree) glob_t files = {0};

  glob (host_path ("/var/lib/samba/usershares/*"), 0, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (host_text (files.gl_pathv[i], text, sizeof text) > 0 &&
        (path = strstr (text, "\npath=/"))) {
      path += strlen ("\npath=");
      *strchrnul (path, '\n') = '\0';
      json_object_set_new_nocheck (directories, path, json_true ());
    }
}

json_t *
acks_of_samba (const struct search *s)
{
  json_auto_t *directories = json_object ();
  json_t *shared, *value;
  const char *name;

  if (access (host_path ("/etc/samba/smb.conf"), F_OK) == 0)
    add_configured (s, directories);
  add_user_shares (directories);
  shared = acks_file_systems (s, directories);
  json_object_foreach (s->datasets, name, value) {
    if (strcmp (acks_value (s, name, "sharesmb"), "on") == 0)
      json_object_set_new (shared, name, json_true ());
    if (json_object_get (shared, name))
      acks_need_always (s, "Samba", name);
  }
  return shared;
}
