/* On which datasets to set a property, so that all that need it inherit it. */
#include "machine/inspect/acks_search.h"
#include "machine/inspect/findings.h"
#include "lib/line.h"

/* Each zfs set takes a transaction group, and each later child would need one.
 */
#define MANY_CHILDREN 10

static size_t
parent_length (const char *dataset)
{
  const char *slash = strrchr (dataset, '/');

  return slash ? (size_t)(slash - dataset) : 0;
}

/* Add each parent of many children, unless PROPERTY would slow one needlessly.
 */
static void
add_parents (const struct search *s, const char *property, json_t *losses)
{
  json_auto_t *needy = json_object (), *spared = json_object ();
  json_t *value;
  const char *name, *state = acks_state_dataset (s);

  json_object_foreach (s->datasets, name, value) {
    json_t *loss = json_object_get (losses, name);
    size_t length = parent_length (name);

    if (length == 0 || !acks_is_default (s, name, property))
      continue;
    if (!json_object_getn (needy, name, length))
      json_object_setn_new (needy, name, length, json_array ());
    if (loss)
      json_array_append (json_object_getn (needy, name, length), loss);
    else if (strcmp (name, state) != 0 &&
             strcmp (acks_value (s, name, "readonly"), "on") != 0)
      json_object_setn_new (spared, name, length, json_true ());
  }
  json_object_foreach (needy, name, value)
    if (json_array_size (value) >= MANY_CHILDREN &&
        !json_object_get (spared, name) && !json_object_get (losses, name))
      json_object_set (losses, name, json_array_get (value, 0));
}

void
acks_settle (const struct search *s, const char *property, const char *value,
             json_t *losses)
{
  json_auto_t *settled = json_object ();
  json_t *properties;
  const char *name;

  add_parents (s, property, losses);
  json_object_foreach (s->datasets, name, properties) {
    const char *loss = json_string_value (json_object_get (losses, name));
    bool unset = acks_is_default (s, name, property);
    bool inherits = (unset || acks_origin (s, name, property) != name) &&
                    json_object_getn (settled, name, parent_length (name));

    if (inherits || loss)
      json_object_set_new (settled, name, json_true ());
    if (inherits || !loss)
      continue;
    if (unset && s->has_setup)
      json_array_append_new (s->found->changes,
                             json_pack ("[s, s, s, s, s]", "property", property,
                                        value, loss, name));
    else
      acks_add (s, "%s; run zfs set %s=%s %s", loss, property, value,
                SHELL_WORD (name));
  }
}
