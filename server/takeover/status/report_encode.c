/* A report as JSON, by the table of report_keys.c. */
#include "status/report.h"
#include "status/report_keys.h"

#include "state/mark.h"

/* A bool, an enum, or a number of either size. */
static uint64_t
number_at (const struct report_key *key, const void *field)
{
  if (key->size == sizeof (bool))
    return *(const bool *)field;
  return key->size == sizeof (unsigned) ? *(const unsigned *)field
                                        : *(const uint64_t *)field;
}

static json_t *
encode_words (const struct report_key *key, uint64_t set)
{
  json_t *list = json_array ();

  for (unsigned value = 0; value < key->most; value++)
    if (set >> value & 1)
      json_array_append_new (list, json_string (key->word (value)));
  return list;
}

static json_t *
encode_number (const struct report_key *key, uint64_t number)
{
  if (number == 0 && key->flags & KEY_OPTIONAL)
    return NULL;
  if (number == TL_UNCOUNTED && key->flags & KEY_NULLABLE)
    return json_null ();
  switch (key->type) {
  case KEY_BOOL:
    return json_boolean (number);
  case KEY_FACT:
    return number == TL_UNKNOWN ? NULL : json_boolean (number == TL_YES);
  case KEY_DECIMAL:
    return tl_decimal_json (number);
  case KEY_SECONDS:
    return json_integer ((json_int_t)(number / TL_SECOND_MS));
  case KEY_TIME:
  case KEY_AGE:
    return json_real ((double)number / TL_SECOND_MS);
  case KEY_WORD:
    return json_string (key->word ((unsigned)number));
  case KEY_WORDS:
    return encode_words (key, number);
  default:
    return json_integer ((json_int_t)number);
  }
}

static json_t *
encode_text (const struct report_key *key, const char *text)
{
  bool empty = !text || !text[0];

  if (empty && key->flags & KEY_NULLABLE)
    return json_null ();
  return !text || (empty && key->flags & KEY_OPTIONAL) ? NULL
                                                       : tl_json_string (text);
}

static json_t *
encode_texts (const struct tl_texts *texts)
{
  json_t *list = json_array ();

  for (unsigned i = 0; i < texts->n; i++)
    json_array_append_new (list, tl_json_string (texts->at[i]));
  return list;
}

/* See TL_IS_ADVISORY. */
static json_t *
encode_findings (const struct tl_found *found, bool advisories)
{
  json_t *object = json_object ();

  TL_FOR_FINDINGS (finding, &found->set)
    if (tl_finding_is (finding, TL_IS_ADVISORY) == advisories)
      json_object_set_new (object, tl_finding_word (finding),
                           tl_json_string (found->details[finding] ?: ""));
  return object;
}

static json_t *
encode_spares (const struct tl_agent_report *report,
               const struct tl_spares *spares)
{
  json_t *list = json_array ();

  for (unsigned i = 0; i < spares->n; i++)
    json_array_append_new (list,
                           tl_decimal_json (report->spares[spares->first + i]));
  return list;
}

/* The table limits the depth. */
/* NOLINTBEGIN(misc-no-recursion) */
static json_t *encode_object (const struct tl_agent_report *report,
                              const struct report_key *keys, const char *base);

static json_t *
encode_list (const struct tl_agent_report *report, const struct report_key *key,
             const char *base)
{
  unsigned n = *(const unsigned *)(base + key->count);
  json_t *list = json_array ();

  for (unsigned i = 0; i < n; i++)
    json_array_append_new (
        list,
        encode_object (report, key->members, base + key->at + i * key->size));
  return list;
}

/* NULL: the key is left out. */
static json_t *
encode_value (const struct tl_agent_report *report,
              const struct report_key *key, const char *base)
{
  const void *field = base + key->at;

  if (key->flags & KEY_READ ||
      (key->flags & KEY_IF_HAD && !*(const bool *)(base + key->had)))
    return NULL;
  switch (key->type) {
  case KEY_TEXT:
    return encode_text (key, *(const char *const *)field);
  case KEY_TEXTS:
    return encode_texts (field);
  case KEY_JSON:
    return json_incref (*(json_t *const *)field);
  case KEY_FINDINGS:
  case KEY_ADVISORIES:
    return encode_findings (field, key->type == KEY_ADVISORIES);
  case KEY_SPARES:
    return encode_spares (report, field);
  case KEY_OBJECT:
    return encode_object (report, key->members, base);
  case KEY_LIST:
    return encode_list (report, key, base);
  default:
    return encode_number (key, number_at (key, field));
  }
}

static json_t *
encode_object (const struct tl_agent_report *report,
               const struct report_key *keys, const char *base)
{
  json_t *object = json_object (), *value;

  for (const struct report_key *key = keys; key->name; key++)
    if ((value = encode_value (report, key, base)))
      json_object_set_new_nocheck (object, key->name, value);
  return object;
}
/* NOLINTEND(misc-no-recursion) */

json_t *
agent_report_encode (const struct tl_agent_report *report)
{
  return encode_object (report, report_keys, (const char *)report);
}
