#include "say.h"

#include <stdarg.h>
#include <stdio.h>

int
command_explain (int result, char *error, size_t error_size, const char *format,
                 ...)
{
  va_list list;

  va_start (list, format);
  vsnprintf (error, error_size, format, list);
  va_end (list);
  return result;
}

const char *
control_clean (const char *text, char *buffer, size_t size)
{
  size_t i;

  for (i = 0; text[i] && i < size - 1; i++)
    buffer[i] = (unsigned char)text[i] < ' ' || text[i] == 127 ? '?' : text[i];
  buffer[i] = '\0';
  return buffer;
}
