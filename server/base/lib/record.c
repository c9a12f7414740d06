#include "record.h"
#include "host.h"

#include "file/file.h"
#include "lib/cleanup.h"

#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

char *
record_load (int fd)
{
  size_t length;
  char *text = fd == -1 ? NULL : tl_file_load (fd, &length);

  if (text && strncmp (text, RECORD_FORMAT, strlen (RECORD_FORMAT)) == 0)
    return text;
  free (text);
  return NULL;
}

static char *
load_roots (const char *path)
{
  char why[TL_WHY];

  return record_load (
      tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_COMMANDS, why));
}

char *
record_of_settings (const char *volume)
{
  return load_roots (host_path (RECORD_OF_SETTINGS, volume));
}

bool
record_find_file (const char *control, char *file, size_t size)
{
  bool found = false;
  glob_t all = {0};

  glob (host_path (RECORD_OF_SETTINGS, "*"), 0, NULL, &all);
  for (size_t i = 0; i < all.gl_pathc && !found; i++) {
    AUTO_FREE char *record = load_roots (all.gl_pathv[i]);
    char path[PATH_MAX];

    found = record_value (record, "control", path, sizeof path) &&
            strcmp (path, control) == 0 &&
            record_value (record, "file", file, size);
  }
  globfree (&all);
  return found;
}

bool
record_value (const char *record, const char *key, char *value, size_t size)
{
  char start[64];
  const char *text;
  size_t length;

  value[0] = '\0';
  snprintf (start, sizeof start, "\n%s=", key);
  text = record ? strstr (record, start) : NULL;
  if (!text)
    return false;
  text += strlen (start);
  length = strcspn (text, "\n");
  if (text[length] && length < size)
    snprintf (value, size, "%.*s", (int)length, text);
  return value[0];
}
