/* Applies the exports although a name server is away.
 *
 * exportfs looks up one host name after the other, leaves out those that fail,
 * and may still exit with 0.  So the names are looked up here, side by side.
 */
#include "serve/nfs.h"
#include "lib/exports.h"
#include "lib/run.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A JSON object of the names that are left out: true if there was no answer. */
#define RECORD SERVE_NFS_RUN "/unresolved"
#define QUICK "RES_OPTIONS=timeout:1 attempts:3"
#define AT_ONCE 64

/* Milliseconds. */
#define LOOKUP_LIMIT 12000
#define EXPORT_LIMIT 40000

#define RETRY_SECONDS 5

enum { FOUND, NO_ANSWER, NO_SUCH_NAME };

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

static json_t *
names_of (json_t *exports)
{
  json_t *names = json_object (), *clients, *options;
  const char *directory, *client;

  json_object_foreach (exports, directory, clients)
    json_object_foreach (clients, client, options)
      if (exports_is_name (client) && client[0] != '@')
        json_object_set_new (names, client, json_true ());
  return names;
}

/* Those of NAMES that do not resolve, as in RECORD.  After a batch without any
 * answer, the rest is not asked.
 */
static json_t *
unresolved (json_t *names)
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
      runs[n] = (struct run){.argv = lookups[n].argv,
                             .function = look_up,
                             .env = QUICK,
                             .limit = LOOKUP_LIMIT};
    }
    run_all (runs, n);
    for (answers = false; n-- > 0; run_clear (&runs[n])) {
      int status = runs[n].status;

      answers |= status == FOUND || status == NO_SUCH_NAME;
      if (status == FOUND)
        json_object_del (missing, lookups[n].argv[0]);
      else
        json_object_set_new (missing, lookups[n].argv[0],
                             json_boolean (status != NO_SUCH_NAME));
    }
  }
  return missing;
}

static bool
allows_more (const char *one, const char *other)
{
  return (strstr (one, ",rw,") && !strstr (other, ",rw,")) ||
         (strstr (one, ",no_root_squash,") &&
          !strstr (other, ",no_root_squash,")) ||
         (!strstr (one, ",all_squash,") && strstr (other, ",all_squash,"));
}

/* A host that is left out gets the rights of a network or group that includes
 * it.  The result has each such entry that allows more, as CLIENT:DIRECTORY.
 */
static json_t *
too_wide (json_t *exports, const json_t *missing)
{
  json_t *entries = json_object (), *clients, *own, *wide;
  const char *directory, *name, *client;
  char entry[2 * PATH_MAX];

  json_object_foreach (exports, directory, clients)
    json_object_foreach (clients, name, own) {
      if (!json_is_true (json_object_get (missing, name)))
        continue;
      json_object_foreach (clients, client, wide) {
        int address = (int)strcspn (client, "/");

        if (!strpbrk (client, "*?[/@") ||
            !allows_more (json_string_value (wide), json_string_value (own)))
          continue;
        snprintf (entry, sizeof entry,
                  strchr (client, ':') ? "[%.*s]%s:%s" : "%.*s%s:%s", address,
                  client, client + address, directory);
        json_object_set_new_nocheck (entries, entry, json_true ());
      }
    }
  return entries;
}

/* False if it has reached its limit.  One bad line stops no other export. */
static bool
run_exportfs (struct run run)
{
  run.argv = run.argv ?: WORDS ("exportfs", "-r");
  run_one (&run);
  fputs (run.output, stderr);
  if (run.status != 0 && run.status != RUN_HUNG)
    serve_complain (TL_DONE, "some exports are missing; run exportfs -r");
  run_clear (&run);
  return run.status != RUN_HUNG;
}

static void
record (const json_t *missing)
{
  if (json_object_size (missing) == 0)
    unlink (RECORD);
  else if (json_dump_file (missing, RECORD ".new", 0) == 0)
    rename (RECORD ".new", RECORD);
}

static void
withhold (json_t *exports, const json_t *missing, bool without_dns)
{
  json_t *entries = too_wide (exports, missing), *value;
  const char *entry;

  json_object_foreach (entries, entry, value) {
    serve_complain (TL_DONE,
                    "%s is withheld, because it may include an "
                    "unresolved host that has fewer rights",
                    entry);
    run_exportfs ((struct run){.argv = WORDS ("exportfs", "-u", entry),
                               .env = QUICK,
                               .without_dns = without_dns});
  }
  json_decref (entries);
}

void
nfs_exports_apply (void)
{
  json_t *exports = exports_configured (true), *names = names_of (exports);
  json_t *missing = unresolved (names);
  size_t n = json_object_size (names);
  bool without_dns = n > 0 && json_object_size (missing) == n;
  char advice[HEALTH_ADVICE_SIZE];

  if (!without_dns && !run_exportfs ((struct run){
                          .env = QUICK, .limit = n ? EXPORT_LIMIT : 0})) {
    json_object_update_missing (missing, names);
    without_dns = true;
  }
  if (without_dns)
    run_exportfs ((struct run){.without_dns = true});
  withhold (exports, missing, without_dns);
  record (missing);
  if (nfs_exports_fault (advice))
    serve_complain (TL_DONE, "%s", advice);
  json_decref (missing);
  json_decref (names);
  json_decref (exports);
}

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

static void
try_again (json_t *exports, json_t *names, const json_t *before)
{
  json_t *missing = unresolved (names), *wide = too_wide (exports, missing);

  if (json_object_size (wide) == 0 && is_better (missing, before)) {
    run_exportfs ((struct run){.env = QUICK});
    json_object_update_new (missing, unresolved (names)); /* a relapse */
    withhold (exports, missing, false);
    record (missing);
    if (json_object_size (missing) == 0)
      serve_complain (TL_DONE, "all host names are exported now");
  }
  json_decref (wide);
  json_decref (missing);
}

/* As long as nothing changes, only the missing names are asked for. */
void
nfs_exports_repair (void)
{
  for (json_t *before; (before = json_load_file (RECORD, 0, NULL));
       sleep (RETRY_SECONDS)) {
    json_t *exports = exports_configured (true), *names = names_of (exports);
    json_t *still = unresolved (before), *value;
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

const char *
nfs_exports_fault (char advice[HEALTH_ADVICE_SIZE])
{
  json_t *missing = json_load_file (RECORD, 0, NULL);
  size_t n = json_object_size (missing);

  if (n > 0)
    snprintf (advice, HEALTH_ADVICE_SIZE,
              "nothing is exported to %.160s%s; repair the name server, or add "
              "the name to /etc/hosts on both machines, or correct the export",
              json_object_iter_key (json_object_iter (missing)),
              n > 1 ? " and other names that do not resolve"
                    : ", which does not resolve");
  json_decref (missing);
  return n > 0 ? "a host name in the exports does not resolve" : NULL;
}
