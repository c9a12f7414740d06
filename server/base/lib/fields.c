#include "fields.h"
#include "line.h"

json_t *
tl_json_string (const char *text)
{
  json_t *value = json_string (text);
  char clean[4096];

  return value
             ?: json_string (
                    tl_copy_printable (text, clean, sizeof clean, false));
}

static bool
is_time (const char *key)
{
  return strstr (key, "seconds") || strcmp (key, "clock-ms") == 0;
}

bool
tl_report_differs (json_t *was, json_t *is) /* NOLINT(misc-no-recursion) */
{
  const char *key;
  json_t *value;

  if (was == is)
    return false;
  if (!json_is_object (was) || !json_is_object (is))
    return !json_equal (was, is);
  json_object_foreach (is, key, value)
    if (!is_time (key) && tl_report_differs (json_object_get (was, key), value))
      return true;
  return json_object_size (was) != json_object_size (is);
}
