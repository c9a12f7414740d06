/* nbdkit never removes the socket of --unix, and fails if the path exists.  It
 * binds the socket after get_ready, and does not tell a plugin the path: so
 * that comes from the command line.
 */
#include "stale.h"

#include "resources/socket.h"

#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The short options of nbdkit that take no argument. */
#define FLAGS "46fnorsvV"

/* If WORD is -U or --unix, as getopt_long takes them: its argument, which is
 * empty if that is the next word.  Otherwise NULL.
 */
static const char *
unix_argument (const char *word)
{
  size_t length = strcspn (word, "=");

  if (length >= strlen ("--un") && strncmp (word, "--unix", length) == 0)
    return word + length + (word[length] == '=');
  if (word[0] != '-')
    return NULL;
  word += 1 + strspn (word + 1, FLAGS);
  return word[0] == 'U' ? word + 1 : NULL;
}

static void
clear (const char *path)
{
  char *whole = strcmp (path, "-") == 0 ? NULL : nbdkit_absolute_path (path);

  if (whole)
    tl_socket_clear (whole);
  free (whole);
}

void
tl_stale_clear (void)
{
  FILE *line = fopen ("/proc/self/cmdline", "re");
  bool is_path = false;
  char *word = NULL;
  size_t size = 0;

  if (!line)
    return;
  while (getdelim (&word, &size, '\0', line) != -1) {
    const char *path = is_path ? word : unix_argument (word);

    is_path = !is_path && path && !path[0];
    if (path && path[0])
      clear (path);
  }
  free (word);
  fclose (line);
}
