/* The members of a JSON object, such as a status.  Any object may be NULL. */
#ifndef TWINLOG_LIB_FIELDS_H
#define TWINLOG_LIB_FIELDS_H

#include <jansson.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* The text at KEY, or NULL.  The next two give "?" and "" instead. */
static inline const char *
string_in (const json_t *object, const char *key)
{
  return json_string_value (json_object_get (object, key));
}

static inline const char *
command_word (const json_t *object, const char *key)
{
  return string_in (object, key) ?: "?";
}

static inline const char *
text_in (const json_t *object, const char *key)
{
  return string_in (object, key) ?: "";
}

static inline double
real_in (const json_t *object, const char *key)
{
  return json_number_value (json_object_get (object, key));
}

/* Of the seconds at KEY; 0 if they are missing or absurd. */
static inline int64_t
milliseconds_in (const json_t *object, const char *key)
{
  double seconds = real_in (object, key);

  return seconds > 0 && seconds < 1e9 ? (int64_t)(seconds * 1000) : 0;
}

static inline int64_t
number_in (const json_t *object, const char *key)
{
  return json_integer_value (json_object_get (object, key));
}

static inline bool
status_is_true (const json_t *object, const char *key)
{
  return json_is_true (json_object_get (object, key));
}

static inline bool
status_says (const json_t *object, const char *key, const char *word)
{
  return strcmp (command_word (object, key), word) == 0;
}

/* The inverse of tl_decimal_json; 0 if TEXT is no string. */
static inline uint64_t
report_number_of (const json_t *text)
{
  return strtoull (json_string_value (text) ?: "", NULL, 10);
}

/* A digest or a GUID is sent as text, because JSON's numbers have 53 bits. */
static inline uint64_t
decimal_in (const json_t *object, const char *key)
{
  return report_number_of (json_object_get (object, key));
}

/* A new string from any bytes: text from a peer, a command or a user need not
 * be UTF-8.
 */
json_t *tl_json_string (const char *text);

/* Do two reports differ in more than their ages and clocks? */
bool tl_report_differs (json_t *was, json_t *is);

#endif
