#include "config/typed.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The home directory that '~' at the begin of TEXT stands for, of the user that
 * it names or else of this one; *REST is what follows.  NULL: there is none.
 */
static const char *
home (const char *text, const char **rest)
{
  size_t length = strcspn (text, "/");
  struct passwd *user;
  const char *path;
  char name[64];

  *rest = text + length;
  if (length == 1) {
    path = getenv ("HOME");
    if (path && path[0] == '/')
      return path;
    user = getpwuid (geteuid ());
  } else {
    snprintf (name, sizeof name, "%.*s", (int)length - 1, text + 1);
    user = getpwnam (name);
  }
  return user ? user->pw_dir : NULL;
}

const char *
tl_typed_path (const char *text, char **path, char *space, size_t space_size)
{
  const char *name = strrchr (text, '/');

  name = name ? name + 1 : text;
  if (!*name || strcmp (name, ".") == 0 || strcmp (name, "..") == 0 ||
      strcmp (text, "~") == 0)
    return "expected the path of a file, not of a directory";
  return tl_typed_directory (text, path, space, space_size);
}

const char *
tl_typed_directory (const char *text, char **path, char *space,
                    size_t space_size)
{
  const char *begin = "", *rest = text;

  if (text[0] == '$')
    return "variables are not replaced; write the path itself";
  if (strstr (text, "://"))
    return "expected a path, not a URL";
  if (strpbrk (text, "\\\t\""))
    return "there is a backslash, a tab or a double quote; write the path as "
           "it "
           "is, or all of it in quotes";
  if (strchr (",;", text[strlen (text) - 1]))
    return "expected the path alone, without a comma or semicolon after it";
  if (text[0] == '~') {
    begin = home (text, &rest);
    if (!begin) {
      snprintf (space, space_size,
                "no home directory of %.*s is known; write it in full",
                (int)(rest - text), text);
      return space;
    }
  }
  if (asprintf (path, "%s%s", begin, rest) != -1)
    return NULL;
  *path = NULL;
  return "out of memory";
}
