#ifndef TWINLOG_UNIT_QUOTED_H
#define TWINLOG_UNIT_QUOTED_H

#include "status/read.h"
#include "unit.h"

#include <jansson.h>

/* Merge MEMBERS, which are JSON with single quotes, into OBJECT. */
static inline json_t *
merged (json_t *object, const char *members)
{
  char text[4096];
  json_t *more;

  snprintf (text, sizeof text, "{%s}", members);
  for (char *quote = text; (quote = strchr (quote, '\''));)
    *quote = '"';
  more = json_loads (text, 0, NULL);
  ck_assert_msg (more, "no JSON: %s", text);
  json_object_update_recursive (object, more);
  json_decref (more);
  return object;
}

/* The result is valid until the next call. */
static inline const struct takeover_status *
typed (const json_t *node)
{
  static struct takeover_status status;

  status = takeover_status_of (node);
  return &status;
}

#endif
