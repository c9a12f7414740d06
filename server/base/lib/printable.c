#include "lib/printable.h"
#include "lib/allocate.h"
#include "lib/line.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

#define ESCAPE sizeof "\\uffff"

struct filter {
  int fd;
  char character[5]; /* a flush may come between its bytes */
  unsigned length;
};

static bool verbatim;

/* Move the character of F to END; the new end. */
static char *
release (struct filter *f, char *end)
{
  int32_t code;

  f->character[f->length] = '\0';
  f->length = 0;
  code = tl_utf8_code (f->character);
  if (tl_is_printable (code) || code == '\n' || code == '\t' || verbatim)
    return stpcpy (end, f->character);
  if (code == -1 || code > 0xffff)
    return stpcpy (end, "?");
  return end + snprintf (end, ESCAPE, "\\u%04x", (uint16_t)code);
}

static bool
write_all (int fd, const char *at, const char *end)
{
  for (ssize_t n; at < end; at += n)
    if ((n = TEMP_FAILURE_RETRY (write (fd, at, (size_t)(end - at)))) <= 0)
      return false;
  return true;
}

static ssize_t
pass (void *filter, const char *bytes, size_t n)
{
  struct filter *f = filter;
  char clean[PIPE_BUF], *end = clean;

  for (size_t i = 0; i < n; i++) {
    if (f->length > 0 && (bytes[i] & 0xc0) != 0x80)
      end = release (f, end); /* it was cut short */
    f->character[f->length++] = bytes[i];
    if (f->length >= tl_utf8_length (f->character[0]))
      end = release (f, end);
    if (i + 1 < n && end < clean + sizeof clean - 2 * ESCAPE)
      continue;
    if (!write_all (f->fd, clean, end))
      return 0;
    end = clean;
  }
  return (ssize_t)n;
}

static FILE *
filtered (struct filter *f, int buffering)
{
  FILE *stream =
      allocated (fopencookie (f, "w", (cookie_io_functions_t){.write = pass}));

  setvbuf (stream, NULL, buffering, 0);
  return stream;
}

void
printable_begin (void)
{
  static struct filter output = {.fd = STDOUT_FILENO},
                       errors = {.fd = STDERR_FILENO};

  stdout = filtered (&output, isatty (STDOUT_FILENO) ? _IOLBF : _IOFBF);
  stderr = filtered (&errors, _IONBF);
}

void
printable_control (FILE *stream, const char *sequence)
{
  fflush (stream);
  verbatim = true;
  fputs (sequence, stream);
  fflush (stream);
  verbatim = false;
}
