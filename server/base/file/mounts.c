#include "mounts.h"

#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

/* Undo the octal escapes, in place. */
static void
unescape (char *text)
{
  char *to = text;

  for (; *text != '\0'; text++) {
    if (text[0] == '\\' && text[1] >= '0' && text[1] <= '3' && text[2] >= '0' &&
        text[2] <= '7' && text[3] >= '0' && text[3] <= '7') {
      *to++ =
          (char)((text[1] - '0') * 64 + (text[2] - '0') * 8 + text[3] - '0');
      text += 3;
    } else
      *to++ = *text;
  }
  *to = '\0';
}

/* NULL after the last one.  The source of a mount may be empty. */
static const char *
next_field (char **rest)
{
  char *field = strsep (rest, " ");

  if (field)
    unescape (field);
  return field;
}

dev_t
tl_mounts_device (const char *text, int base)
{
  char *end;
  unsigned high = (unsigned)strtoul (text, &end, base);

  return *end == ':' ? makedev (high, (unsigned)strtoul (end + 1, NULL, base))
                     : 0;
}

static bool
parse (struct tl_mount_table *table)
{
  char *rest = table->line;

  rest[strcspn (rest, "\n")] = '\0';
  if (table->format == TL_PROC_MOUNTINFO) {
    const char *field;

    table->id = (unsigned)strtoul (next_field (&rest) ?: "", NULL, 10);
    table->parent = (unsigned)strtoul (next_field (&rest) ?: "", NULL, 10);
    table->device = tl_mounts_device (next_field (&rest) ?: "", 10);
    table->root = next_field (&rest);
    table->point = next_field (&rest);
    while ((field = next_field (&rest)) && strcmp (field, "-") != 0)
      ;
    table->type = next_field (&rest);
    table->source = next_field (&rest);
  } else {
    table->source = next_field (&rest);
    table->point = next_field (&rest);
    table->type = next_field (&rest);
  }
  table->options = strsep (&rest, " "); /* an escaped comma separates nothing */
  return table->options != NULL;
}

struct tl_mount_table
tl_mounts_open (const char *path, enum tl_mounts_format format)
{
  return (struct tl_mount_table){.format = format, .file = fopen (path, "re")};
}

bool
tl_mounts_next (struct tl_mount_table *table)
{
  while (table->file && getline (&table->line, &table->size, table->file) != -1)
    if (parse (table))
      return true;
  return false;
}

bool
tl_mounts_close (struct tl_mount_table *table)
{
  bool read = table->file && !ferror (table->file);

  if (table->file)
    fclose (table->file);
  free (table->line);
  return read;
}

bool
tl_mounts_has_option (const char *options, const char *word)
{
  while (*options) {
    size_t length = strcspn (options, ",");

    if (length == strlen (word) && strncmp (options, word, length) == 0)
      return true;
    options += length + (options[length] == ',');
  }
  return false;
}
