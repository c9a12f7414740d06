#include "changes.h"

#include <string.h>

#define KEYS_MAX 16     /* of one change */
#define PATHS_MAX 2048u /* bytes of the keys of all changes */

struct comparison {
  json_t *changes;
  const char *keys[KEYS_MAX];
  size_t paths;
  bool failed;
};

/* The order counts too, so that no key has to be hashed. */
static bool
have_same_keys (json_t *was, json_t *is)
{
  void *old = json_object_iter (was), *now = json_object_iter (is);

  while (old && now &&
         strcmp (json_object_iter_key (old), json_object_iter_key (now)) == 0) {
    old = json_object_iter_next (was, old);
    now = json_object_iter_next (is, now);
  }
  return json_is_object (was) && json_is_object (is) && !old && !now;
}

static void
add_change (struct comparison *c, unsigned depth, const json_t *value)
{
  json_t *change;

  for (unsigned i = 0; i < depth; i++)
    c->paths += strlen (c->keys[i]) + sizeof "[\"\"],";
  if (c->paths > PATHS_MAX)
    return;
  change = json_array ();
  for (unsigned i = 0; i < depth; i++)
    c->failed |= json_array_append_new (change, json_string (c->keys[i])) != 0;
  c->failed |= json_array_append_new (change, json_deep_copy (value)) != 0;
  c->failed |= json_array_append_new (c->changes, change) != 0;
}

/* NOLINTBEGIN(misc-no-recursion): it ends after KEYS_MAX calls. */
static void
compare (struct comparison *c, unsigned depth, json_t *was, json_t *is)
{
  if (was == is || c->paths > PATHS_MAX)
    return;
  if (depth == KEYS_MAX || !json_is_object (is) || !have_same_keys (was, is)) {
    if (!json_equal (was, is))
      add_change (c, depth, is);
    return;
  }
  for (void *old = json_object_iter (was), *now = json_object_iter (is); now;
       old = json_object_iter_next (was, old),
            now = json_object_iter_next (is, now)) {
    c->keys[depth] = json_object_iter_key (now);
    compare (c, depth + 1, json_object_iter_value (old),
             json_object_iter_value (now));
  }
}
/* NOLINTEND(misc-no-recursion) */

json_t *
tl_changes_between (json_t *was, json_t *is)
{
  struct comparison c = {.changes = json_array ()};

  compare (&c, 0, was, is);
  /* Each change repeats its keys, so a peer's report could inflate the list. */
  if (c.paths > PATHS_MAX) {
    c.paths = 0;
    json_array_clear (c.changes);
    add_change (&c, 0, is);
  }
  if (!c.failed)
    return c.changes;
  json_decref (c.changes);
  return NULL;
}

/* The member of PARENT at KEY, after it was copied if it is shared. */
static json_t *
own_member (json_t *parent, const char *key)
{
  json_t *member = key ? json_object_get (parent, key) : NULL;

  if (!json_is_object (member) || member->refcount == 1)
    return member;
  member = json_copy (member);
  return json_object_set_new (parent, key, member) == 0 ? member : NULL;
}

/* The value is HOLDER's member "", so that it is replaced like any other. */
static bool
apply_change (json_t *holder, const json_t *change)
{
  size_t n = json_array_size (change);
  json_t *parent = holder;
  const char *key = "";

  for (size_t i = 0; i + 1 < n; i++) {
    parent = own_member (parent, key);
    key = json_string_value (json_array_get (change, i));
  }
  return n > 0 && key && (parent == holder || json_object_get (parent, key)) &&
         json_object_set (parent, key, json_array_get (change, n - 1)) == 0;
}

bool
tl_changes_apply (json_t **value, const json_t *changes)
{
  json_auto_t *holder = json_object ();
  bool good = json_is_array (changes);

  json_object_set_new (holder, "", *value);
  for (size_t i = 0; good && i < json_array_size (changes); i++)
    good = apply_change (holder, json_array_get (changes, i));
  *value = good ? json_incref (json_object_get (holder, "")) : NULL;
  return *value != NULL;
}
