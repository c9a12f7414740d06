#include "config/typed.h"

#include <grp.h>
#include <stdlib.h>
#include <string.h>

const char *
tl_typed_group (const char *text, gid_t *group)
{
  unsigned long long number = strtoull (text, NULL, 10);
  const struct group *entry;

  if (!text[strspn (text, "0123456789")] && number < (gid_t)-1) {
    *group = (gid_t)number;
    return NULL;
  }
  entry = getgrnam (text);
  if (!entry)
    return "there is no such group; give the name or the number of one";
  *group = entry->gr_gid;
  return NULL;
}
