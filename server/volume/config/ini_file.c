/* The file that config= names: KEY = VALUE on each line. */
#include "config/parameters.h"
#include "config/typed.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <fcntl.h>
#include <iconv.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRITER_WAIT 2000 /* milliseconds until a FIFO must have a writer */

/* All of the file and a NUL; or NULL, and WHY.  A pipe is read to its end. */
static char *
load (const char *path, size_t *length, char why[TL_WHY])
{
  int fd = tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_SETTINGS, why);
  bool silent;
  char *text;

  if (fd == -1)
    return NULL;
  silent =
      poll (&(struct pollfd){.fd = fd, .events = POLLIN}, 1, WRITER_WAIT) == 0;
  fcntl (fd, F_SETFL, 0);
  text = tl_file_load (fd, length);
  if (!text)
    tl_why_errno (why);
  else if (silent && *length == 0) {
    snprintf (why, TL_WHY,
              "nothing writes to this pipe; name a regular file, or start the "
              "writer first");
    free (text);
    return NULL;
  }
  return text;
}

/* Editors of Windows write UTF-16, and say so in the first two bytes. */
static char *
from_utf16 (char *text, size_t *length)
{
  size_t room = *length * 2, left = *length;
  char *converted, *from = text, *to;
  iconv_t conversion;
  bool done = false;

  if (*length < 2 ||
      (memcmp (text, "\xff\xfe", 2) != 0 && memcmp (text, "\xfe\xff", 2) != 0))
    return text;
  converted = to = malloc (room + 1);
  conversion = iconv_open ("UTF-8", "UTF-16");
  if (converted && conversion != (iconv_t)-1)
    done = iconv (conversion, &from, &left, &to, &room) != (size_t)-1;
  if (conversion != (iconv_t)-1)
    iconv_close (conversion);
  if (!done) {
    free (converted);
    return text; /* its NULs are refused */
  }
  *to = '\0';
  *length = (size_t)(to - converted);
  free (text);
  return converted;
}

/* One line without its end.  What is wrong with it, or NULL: then KEY and VALUE
 * are parts of it, KEY NULL where it says nothing.
 */
static const char *
split (char *line, char **key, char **value, char *space, size_t space_size)
{
  const char *odd;
  char *end;

  *key = NULL;
  while (tl_typed_blank (*line))
    line++;
  if (!*line || *line == '#' || *line == ';')
    return NULL;
  end = strpbrk (line, *line == '[' ? "]" : "=:");
  if (!end || end == line) {
    odd = tl_typed_odd (line, space, space_size);
    return odd ? odd : "expected KEY = VALUE";
  }
  if (*line == '[')
    return NULL;
  *value = end + 1;
  while (end > line && tl_typed_blank (end[-1]))
    end--;
  *end = '\0';
  *key = line;
  return NULL;
}

int
tl_ini_read (const char *path,
             int (*set) (void *opaque, const char *key, const char *value,
                         unsigned line, char *error, size_t error_size),
             void *opaque, char *error, size_t error_size)
{
  char space[160], why[TL_WHY], *key, *value, *line, *next;
  const char *bad = NULL;
  unsigned number = 0;
  size_t length;
  AUTO_FREE char *text = load (path, &length, why);
  int r = 0;

  if (!text) {
    snprintf (error, error_size, "config=%s: cannot read the file: %s", path,
              why);
    return -1;
  }
  text = from_utf16 (text, &length);
  line = strncmp (text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text;
  for (; line && r == 0; line = next) {
    size_t end = strcspn (line, "\r\n");

    number++;
    next = line[end] ? line + end + 1 : NULL;
    if (next && line[end] == '\r' && *next == '\n')
      next++;
    if (!next && line + end < text + length)
      bad = "there is a NUL; save the file as text, in UTF-8";
    line[end] = '\0';
    if (!bad)
      bad = split (line, &key, &value, space, sizeof space);
    if (bad) {
      snprintf (error, error_size, "%s:%u: %s", path, number, bad);
      r = -1;
    } else if (key)
      r = set (opaque, key, value, number, error, error_size);
  }
  return r;
}
