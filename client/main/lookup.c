#include "main/lookup.h"
#include "main/command_table.h"

#include <ctype.h>
#include <string.h>

const struct command *
lookup_command (const char *word)
{
  for (const struct command *c = command_table; c->name; c++)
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

  for (const struct command *c = command_table; c->name; c++)
    if (c->group != GROUP_UNLISTED && resembles (word, c->name)) {
      if (found)
        return NULL;
      found = c;
    }
  return found;
}

static const struct option_form *
form_of (const char *word)
{
  for (const struct option_form *f = option_table; f < option_table + OPTIONS;
       f++)
    if (strcspn (word + 2, "=") == strlen (f->name) &&
        strncmp (word + 2, f->name, strlen (f->name)) == 0)
      return f;
  return NULL;
}

/* The options go last.  So if the word that looks like the command was an
 * option's value, that option lacks its value and is refused.
 */
void
lookup_reorder (char **words)
{
  const struct command *command = NULL;
  bool needed = false;
  size_t at, end;

  /* twinlog-unit recognizes a notify= line only in the usual order. */
  for (end = 0; words[end] && strcmp (words[end], "--") != 0; end++)
    if (strcmp (words[end], "--notify") == 0)
      return;
  for (at = 0; at < end && !(command = lookup_command (words[at])); at++)
    if (strncmp (words[at], "--", 2) == 0) {
      const struct option_form *form = form_of (words[at]);

      needed |= !form || !form->general;
      at += form && form->argument && !strchr (words[at], '=');
    }
  if (!needed || !command || command->takes != TAKES_REST || words[0][0] != '-')
    return;
  for (; at > 0; at--) {
    char *first = words[0];

    memmove (words, words + 1, (end - 1) * sizeof *words);
    words[end - 1] = first;
  }
}
