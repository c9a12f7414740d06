#include "say.h"

#include "lib/exit.h"
#include "lib/line.h"
#include "lib/log.h"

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
  return tl_copy_printable (text, buffer, size, false);
}

int
command_complain (int status, const char *format, ...)
{
  va_list list;

  va_start (list, format);
  tl_vlog (status == TL_DONE ? TL_WARNING : TL_ERROR, format, list);
  va_end (list);
  return status;
}

int
command_written (void)
{
  /* ferror tells of what was lost when the buffer was full. */
  return fflush (stdout) == 0 && !ferror (stdout)
             ? TL_DONE
             : command_complain (TL_FAILED, "cannot write: %m");
}

void
say_quoted (FILE *line, const char *prefix, const char *word)
{
  fprintf (line, "%s'", prefix);
  for (; *word; word++)
    if (*word == '\'')
      fputs ("'\\''", line);
    else
      fputc (*word, line);
  fputc ('\'', line);
}
