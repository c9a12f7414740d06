#include "record.h"
#include "host.h"

#include "file/file.h"

#include <fcntl.h>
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

char *
record_of_settings (const char *volume)
{
  char why[TL_WHY];

  return record_load (tl_file_open (host_path (RECORD_OF_SETTINGS, volume),
                                    O_RDONLY | O_NONBLOCK, TL_FILE_COMMANDS,
                                    why));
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
