/* What becomes of the exports if host names do not resolve. */
#include "serve/exports.h"
#include "lib/fields.h"
#include "lib/host.h"

#include <stdlib.h>
#include <string.h>

json_t *
exports_by_real_path (void)
{
  json_t *all = json_object (), *exports = exports_configured (true), *clients;
  const char *directory;
  char real[PATH_MAX];

  json_object_foreach (exports, directory, clients) {
    const char *path = realpath (directory, real) ?: directory;

    if (json_object_update_missing (json_object_get (all, path), clients) == -1)
      json_object_set_nocheck (all, path, clients);
  }
  json_decref (exports);
  return all;
}

json_t *
exports_names (json_t *exports)
{
  json_t *names = json_object (), *clients, *options;
  const char *directory, *client;

  json_object_foreach (exports, directory, clients)
    json_object_foreach (clients, client, options)
      if (exports_is_name (client) && client[0] != '@')
        json_object_set_new (names, client, json_true ());
  return names;
}

void
exports_add_entry (json_t *entries, const char *client, const char *directory)
{
  int address = (int)strcspn (client, "/");
  char entry[2 * PATH_MAX];

  snprintf (entry, sizeof entry,
            strchr (client, ':') && client[0] != '[' ? "[%.*s]%s:%s"
                                                     : "%.*s%s:%s",
            address, client, client + address, directory);
  json_object_set_new_nocheck (entries, entry, json_true ());
}

static bool
has_other_value (const char *one, const char *other, const char *key)
{
  const char *a = strstr (one, key), *b = strstr (other, key);

  return a && b ? strncmp (a, b, strcspn (a + 1, ",") + 2) != 0 : a || b;
}

static bool
allows_more (const char *one, const char *other)
{
  static const char *const rights[] = {",rw,", ",no_root_squash,",
                                       ",insecure,"};
  static const char *const values[] = {
      ",sec=", ",xprtsec=", ",anonuid=", ",anongid="};
  bool more = !strstr (one, ",all_squash,") && strstr (other, ",all_squash,");

  for (size_t i = 0; i < sizeof rights / sizeof *rights; i++)
    more |= strstr (one, rights[i]) && !strstr (other, rights[i]);
  for (size_t i = 0; i < sizeof values / sizeof *values; i++)
    more |= has_other_value (one, other, values[i]);
  return more;
}

/* A host has the options OWN for PATH. */
static void
add_wider (json_t *entries, json_t *exports, const char *path, const char *own)
{
  const char *directory, *client;
  json_t *clients, *value;

  json_object_foreach (exports, directory, clients) {
    bool same = strcmp (directory, path) == 0;

    if (!same && !host_is_below (path, directory))
      continue;
    json_object_foreach (clients, client, value) {
      const char *options = json_string_value (value);

      if (strpbrk (client, "*?[/@") && allows_more (options, own) &&
          (same || strstr (options, ",crossmnt,")))
        exports_add_entry (entries, client, directory);
    }
  }
}

json_t *
exports_too_wide (json_t *exports, const json_t *names)
{
  json_t *entries = json_object (), *clients, *own;
  const char *directory, *name;

  json_object_foreach (exports, directory, clients)
    json_object_foreach (clients, name, own)
      if (status_is_true (names, name))
        add_wider (entries, exports, directory, json_string_value (own));
  return entries;
}
