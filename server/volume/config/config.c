/* Copies and comparisons of configurations, by the table of parameters. */
#include "config/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROWS_END (tl_parameter_table + TL_KEYS)

static bool
owns_string (const struct tl_parameter *row)
{
  return row->type >= TL_TYPE_TEXT && row->reload != TL_WITH_KEYS;
}

/* NULL also if a copy of CONFIG has no string for ROW. */
static char *
string (const struct tl_node_config *config, const struct tl_parameter *row)
{
  char *text = NULL;

  if (owns_string (row))
    memcpy (&text, (const char *)config + row->field.offset, sizeof text);
  return text;
}

static void
set_string (struct tl_node_config *config, const struct tl_parameter *row,
            char *text)
{
  memcpy ((char *)config + row->field.offset, &text, sizeof text);
}

int
tl_config_copy (struct tl_node_config *to, const struct tl_node_config *from)
{
  bool failed;

  *to = *from;
  to->file = from->file ? strdup (from->file) : NULL;
  failed = from->file && !to->file;
  for (const struct tl_parameter *row = tl_parameter_table; row < ROWS_END;
       row++)
    if (string (from, row)) {
      set_string (to, row, strdup (string (from, row)));
      failed |= !string (to, row);
    }
  return failed ? -1 : 0;
}

void
tl_config_drop_strings (struct tl_node_config *config)
{
  config->file = NULL;
  for (const struct tl_parameter *row = tl_parameter_table; row < ROWS_END;
       row++)
    if (owns_string (row))
      set_string (config, row, NULL);
}

void
tl_config_clear (struct tl_node_config *config)
{
  free ((void *)(uintptr_t)config->file);
  for (const struct tl_parameter *row = tl_parameter_table; row < ROWS_END;
       row++)
    free (string (config, row));
  tl_config_drop_strings (config);
}

/* ---- What a reload changes ---- */

bool
tl_text_differs (const char *one, const char *other)
{
  return one && other ? strcmp (one, other) != 0 : one != other;
}

static bool
field_differs (const void *a, const void *b, struct tl_field field)
{
  return memcmp ((const char *)a + field.offset, (const char *)b + field.offset,
                 field.size) != 0;
}

static void
field_copy (void *to, const void *from, struct tl_field field)
{
  memcpy ((char *)to + field.offset, (const char *)from + field.offset,
          field.size);
}

static bool
differs (const struct tl_node_config *a, const struct tl_node_config *b,
         const struct tl_parameter *row)
{
  if (owns_string (row))
    return tl_text_differs (string (a, row), string (b, row));
  return field_differs (a, b, row->field) || field_differs (a, b, row->also);
}

void
tl_config_take (struct tl_node_config *to, const struct tl_node_config *from,
                bool arbitration)
{
  for (const struct tl_parameter *row = tl_parameter_table; row < ROWS_END;
       row++)
    if (row->reload == (arbitration ? TL_WITH_ARBITER : TL_LIVE) &&
        differs (to, from, row)) {
      field_copy (to, from, row->field);
      field_copy (to, from, row->also);
    }
}

bool
tl_config_shares (const struct tl_node_config *a,
                  const struct tl_node_config *b)
{
  for (const struct tl_parameter *row = tl_parameter_table; row < ROWS_END;
       row++)
    if (string (a, row) && string (a, row) == string (b, row))
      return true;
  return false;
}

void
tl_config_differences (const struct tl_node_config *a,
                       const struct tl_node_config *b,
                       char text[TL_CONFIG_NAMES])
{
  /* Then arbiter= is what the node has made of arbiter-disks=. */
  bool disks =
      (a->arbiter_disks || !a->arbiter) && (b->arbiter_disks || !b->arbiter);
  size_t used = 0;

  text[0] = '\0';
  for (const struct tl_parameter *row = tl_parameter_table; row < ROWS_END;
       row++)
    if ((row->reload == TL_LIVE || row->reload == TL_WITH_ARBITER) &&
        differs (a, b, row) &&
        !(disks && row == &tl_parameter_table[TL_KEY_ARBITER]))
      used += (size_t)snprintf (text + used, TL_CONFIG_NAMES - used,
                                "%s%s=", used ? ", " : "", row->key);
}
