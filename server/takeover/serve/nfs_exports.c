/* Applies the exports although a name server is away.
 *
 * exportfs looks up one host name after the other, leaves out those that fail,
 * and may still exit with 0.  So the names are looked up here, side by side.
 */
#include "serve/nfs.h"
#include "serve/exports.h"
#include "lib/fields.h"
#include "lib/run.h"
#include "file/replace.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define QUICK "RES_OPTIONS=timeout:1 attempts:5"
#define WITHHELD SERVE_NFS_RUN "/withheld" /* a JSON set of entries */
#define BAD_LINE SERVE_NFS_RUN "/bad-line" /* a JSON object with the advice */
#define AT_ONCE 64
#define SHOWN 96 /* bytes */

/* Milliseconds. */
#define LOOKUP_LIMIT 12000
#define EXPORT_LIMIT 40000

#define RETRY_SECONDS 5

enum { FOUND, NO_ANSWER, NO_SUCH_NAME };

static const struct run quick = {.env = QUICK, .limit = LOOKUP_LIMIT},
                        local = {.without_dns = true, .limit = LOOKUP_LIMIT},
                        patient = {.limit = EXPORT_LIMIT};

struct lookup {
  const char *argv[2];
};

static int
look_up (const char *const *argv)
{
  struct addrinfo *found;
  int error = getaddrinfo (argv[0], NULL, &(struct addrinfo){0}, &found);

  if (error == EAI_NONAME || error == EAI_NODATA)
    return NO_SUCH_NAME;
  return error == 0 ? FOUND : NO_ANSWER;
}

/* Those of NAMES that do not resolve, as in SERVE_UNRESOLVED.  After a batch
 * without any answer, the rest is not asked.
 */
static json_t *
unresolved (json_t *names, struct run how)
{
  json_t *missing = json_copy (names);
  void *next = json_object_iter (names);

  for (bool answers = true; next && answers;) {
    struct lookup lookups[AT_ONCE];
    struct run runs[AT_ONCE];
    unsigned n = 0;

    for (; next && n < AT_ONCE;
         next = json_object_iter_next (names, next), n++) {
      lookups[n] = (struct lookup){{json_object_iter_key (next)}};
      runs[n] = how;
      runs[n].argv = lookups[n].argv;
      runs[n].function = look_up;
    }
    run_all (runs, n);
    for (answers = false; n-- > 0; run_clear (&runs[n])) {
      int status = runs[n].status;

      answers |= how.without_dns || status == FOUND || status == NO_SUCH_NAME;
      if (status == FOUND)
        json_object_del (missing, lookups[n].argv[0]);
      else
        json_object_set_new (missing, lookups[n].argv[0],
                             json_boolean (status != NO_SUCH_NAME));
    }
  }
  return missing;
}

/* Its status.  ENTRY may be NULL. */
static int
exportfs (struct run run, const char *option, const char *entry)
{
  run.argv = WORDS ("exportfs", option, entry);
  run_one (&run);
  fputs (run.output, stderr);
  run_clear (&run);
  return run.status;
}

static void
store (const char *path, const json_t *object)
{
  char *text = json_dumps (object, 0);
  struct tl_replacement with = {.text = text, .mode = 0666, .concurrent = true};

  if (json_object_size (object) == 0)
    unlink (path);
  else if (text)
    tl_file_replace (AT_FDCWD, path, &with);
  free (text);
}

static void
leave_out (json_t *exports, const json_t *missing, struct run how)
{
  json_t *entries = exports_too_wide (exports, missing), *value;
  const char *entry;

  json_object_foreach (entries, entry, value) {
    serve_complain (TL_DONE,
                    "%s is withheld, because it may include an "
                    "unresolved host that has fewer rights",
                    entry);
    exportfs (how, "-u", entry);
  }
  store (WITHHELD, entries);
  store (SERVE_UNRESOLVED, missing);
  json_decref (entries);
}

/* The lines after a bad one stay out: they may give its host more rights. */
static void
note_bad_line (int status)
{
  char why[HEALTH_ADVICE_SIZE];
  json_t *note = NULL;

  if (status != 0 && serve_exports_parse (why, sizeof why) == TL_NO)
    note = json_pack ("{s:s}", "advice", why)
               ?: json_pack ("{s:s}", "advice",
                             "correct the line that exportfs -r names");
  store (BAD_LINE, note);
  json_decref (note);
}

/* A name server can fail between two lookups, so they follow exportfs too. */
int
nfs_exports_apply (void)
{
  json_t *exports = exports_by_real_path (), *names = exports_names (exports);
  json_t *remote = unresolved (names, local),
         *missing = unresolved (remote, quick);
  size_t n = json_object_size (remote);
  struct run how = {.env = QUICK, .limit = n ? EXPORT_LIMIT : 0};
  char advice[HEALTH_ADVICE_SIZE];
  int status = RUN_HUNG;

  if (n == 0 || json_object_size (missing) < n)
    status = exportfs (how, "-r", NULL);
  if (status == RUN_HUNG) {
    how = (struct run){.without_dns = true};
    status = exportfs (how, "-r", NULL);
    json_object_update_missing (missing, remote);
  } else
    json_object_update_new (missing, unresolved (remote, quick));
  leave_out (exports, missing, how);
  note_bad_line (status);
  if (nfs_exports_fault (advice))
    serve_complain (TL_DONE, "%s", advice);
  json_decref (missing);
  json_decref (remote);
  json_decref (names);
  json_decref (exports);
  return status == 0 ? TL_DONE : TL_FAILED;
}

/* ---- Later ---- */

/* Would exportfs leave out less than BEFORE, and nobody who is served now? */
static bool
is_better (json_t *missing, const json_t *before)
{
  bool better = json_object_size (missing) < json_object_size (before);
  const char *name;
  json_t *silent;

  json_object_foreach (missing, name, silent) {
    const json_t *was = json_object_get (before, name);

    if (!was && json_is_true (silent))
      return false;
    better |= json_is_false (silent) && !json_is_false (was);
  }
  return better;
}

/* exportfs -r would export the entries of WIDE for a moment. */
static void
export_singly (json_t *exports, const json_t *before, const json_t *missing,
               const json_t *wide)
{
  json_t *entries = json_object (), *clients, *value;
  const char *directory, *key;

  json_object_foreach (exports, directory, clients)
    json_object_foreach (clients, key, value)
      if (json_object_get (before, key) && !json_object_get (missing, key))
        exports_add_entry (entries, key, directory);
  json_object_update_new (entries, exports_too_wide (exports, before));
  json_object_foreach (entries, key, value)
    if (!json_object_get (wide, key))
      exportfs ((struct run){0}, key, NULL);
  json_decref (entries);
}

static void
try_again (json_t *exports, json_t *names, const json_t *before)
{
  json_t *missing = unresolved (names, patient);
  json_t *wide = exports_too_wide (exports, missing);

  if (is_better (missing, before)) {
    if (json_object_size (wide) == 0)
      exportfs ((struct run){0}, "-r", NULL);
    else
      export_singly (exports, before, missing, wide);
    json_object_update_new (missing, unresolved (names, patient));
    leave_out (exports, missing, (struct run){0});
    if (json_object_size (missing) == 0)
      serve_complain (TL_DONE, "all host names are exported now");
  }
  json_decref (wide);
  json_decref (missing);
}

/* As long as nothing changes, only the missing names are asked for. */
static void
await_names (void)
{
  for (json_t *before; (before = json_load_file (SERVE_UNRESOLVED, 0, NULL));
       sleep (RETRY_SECONDS)) {
    json_t *still = unresolved (before, patient), *value;
    json_t *exports = exports_by_real_path (), *names = exports_names (exports);
    bool changed = !json_equal (still, before);
    const char *name;

    json_object_foreach (before, name, value)
      changed |= !json_object_get (names, name);
    if (changed)
      try_again (exports, names, before);
    json_decref (still);
    json_decref (names);
    json_decref (exports);
    json_decref (before);
  }
}

void
nfs_exports_repair (void)
{
  char why[HEALTH_ADVICE_SIZE];

  await_names ();
  if (access (BAD_LINE, F_OK) == -1)
    return;
  if (serve_exports_parse (why, sizeof why) == TL_YES)
    nfs_exports_apply ();
  else
    sleep (RETRY_SECONDS);
}

static const char *
fault_of_files (char advice[HEALTH_ADVICE_SIZE])
{
  json_t *note = json_load_file (BAD_LINE, 0, NULL);

  snprintf (advice, HEALTH_ADVICE_SIZE, "%s", text_in (note, "advice"));
  json_decref (note);
  return advice[0] ? "the exports have a bad line" : NULL;
}

/* False if the file PATH has none. */
static bool
first_key (const char *path, char text[SHOWN])
{
  json_t *all = json_load_file (path, 0, NULL);

  snprintf (text, SHOWN, "%.80s%s",
            json_object_iter_key (json_object_iter (all)) ?: "",
            json_object_size (all) > 1 ? " and others" : "");
  json_decref (all);
  return text[0];
}

const char *
nfs_exports_fault (char advice[HEALTH_ADVICE_SIZE])
{
  char names[SHOWN], entries[SHOWN];
  bool withholds;

  if (!first_key (SERVE_UNRESOLVED, names))
    return fault_of_files (advice);
  withholds = first_key (WITHHELD, entries);
  snprintf (advice, HEALTH_ADVICE_SIZE,
            "nothing is exported to %s%s%s; repair the name server, or add "
            "the name to /etc/hosts on both machines, or correct the export",
            names, withholds ? ", and so neither is " : "", entries);
  return "a host name in the exports does not resolve";
}
