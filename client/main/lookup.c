#include "main/lookup.h"
#include "main/command_table.h"

#include <ctype.h>
#include <string.h>

const struct command *
lookup_command (const char *word)
{
  FOR_EACH_COMMAND (c)
    if (strcmp (c->name, word) == 0)
      return c;
  return NULL;
}

/* WORD ends early, or has one wrong, extra, missing or transposed letter. */
static bool
resembles (const char *word, const char *name)
{
  for (; *word && tolower ((unsigned char)*word) == *name; word++)
    name++;
  if (!*word || strcasecmp (word + 1, name) == 0)
    return true;
  return *name && (strcasecmp (word, name + 1) == 0 ||
                   strcasecmp (word + 1, name + 1) == 0 ||
                   (word[0] == name[1] && word[1] == name[0] &&
                    strcasecmp (word + 2, name + 2) == 0));
}

const struct command *
lookup_similar (const char *word)
{
  const struct command *found = NULL;

  FOR_EACH_COMMAND (c)
    if (resembles (word, c->name)) {
      if (found)
        return NULL;
      found = c;
    }
  return found;
}
