/* For the parts of the status that derive from its other keys. */
#ifndef TWINLOG_CONTROL_STATUS_READ_H
#define TWINLOG_CONTROL_STATUS_READ_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

static inline const char *
text_at (const json_t *object, const char *key)
{
  return json_string_value (json_object_get (object, key)) ?: "";
}

static inline bool
says (const json_t *object, const char *key, const char *word)
{
  return strcmp (text_at (object, key), word) == 0;
}

#endif
