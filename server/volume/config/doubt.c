/* A value is in doubt if its parameter would also accept the comment as a part
 * of it.  The value still ends at the comment, so that the node starts.
 */
#include "config/serve_address.h"
#include "config/table.h"
#include "config/typed.h"
#include "lib/cleanup.h"

#include <stdio.h>
#include <string.h>

static bool
is_list (const struct tl_parameter *row)
{
  return row->several || row->list;
}

/* VALUE together with the comment REST, to be freed. */
static char *
extend (const struct tl_parameter *row, const char *value, const char *rest)
{
  const char *ends = "";
  char *whole;

  if (is_list (row)) {
    rest += strspn (rest, TL_TYPED_LEAD);
    /* A remark may follow an entry that is clearly one. */
    ends =
        strcspn (rest, "/:@") < strcspn (rest, " \t") ? ";#\"' \t," : ";#\"'";
  }
  if (asprintf (&whole, "%s%c%.*s", value, is_list (row) ? ',' : ' ',
                (int)strcspn (rest, ends), rest) == -1)
    return NULL;
  for (size_t n = strlen (whole); tl_typed_blank (whole[n - 1]); n--)
    whole[n - 1] = '\0';
  return whole;
}

/* The shell would refuse ";;", and a lone apostrophe. */
static bool
is_prose (const char *rest)
{
  const char *quote = strchr (rest, '\'');

  return strncmp (rest, ";;", 2) == 0 ||
         (quote && !strchr (quote + 1, '\'') && !strpbrk (rest, "\"\\#"));
}

static bool
could_belong (const struct tl_parameters *p, enum tl_key key, const char *value,
              const char *rest)
{
  const struct tl_parameter *row = &tl_parameter_table[key];
  struct serve_address address;
  AUTO_FREE char *whole = NULL;
  bool on;

  if (row->parse && !tl_on_or_off (&on, value))
    return false; /* a keyword in place of a command, list or path */
  if (row->command && is_prose (rest))
    return false;
  if (key == TL_KEY_SERVE_ADDRESS) /* even without its interface */
    return serve_parse_address (&address, rest + strspn (rest, TL_TYPED_LEAD));
  whole = extend (row, value, rest);
  return !whole || !tl_is_invalid_anywhere (p, key, whole);
}

/* Any sentence would be a valid end of a file name.  So a path continues only
 * without quotes, and with a word that touches the mark or has a slash.
 */
static bool
continues_path (const char *typed, const char *rest)
{
  const char *word = rest + strspn (rest, TL_TYPED_LEAD);

  return !strchr ("\"'", typed[strspn (typed, " \t")]) &&
         (!tl_typed_blank (word[-1]) || word[strcspn (word, "/ \t")] == '/');
}

bool
tl_note_rest (const struct tl_parameters *p, enum tl_key key,
              struct tl_given *given, const char *typed, const char *value,
              unsigned line)
{
  const struct tl_parameter *row = &tl_parameter_table[key];
  const char *rest = tl_typed_rest (typed, row->command, line != 0);

  /* Without the outer quotes, the shell may find a comment of its own. */
  if (!rest && row->command)
    rest = tl_typed_rest (value, true, false);
  if (!rest || given->rest ||
      !(row->command || is_list (row) ||
        (row->type >= TL_TYPE_FILE && continues_path (typed, rest))) ||
      !could_belong (p, key, value, rest))
    return true;
  given->rest = strdup (rest);
  given->rest_line = line;
  return given->rest != NULL;
}

static const char *
remedy (enum tl_key key, char mark)
{
  const struct tl_parameter *row = &tl_parameter_table[key];

  if (!row->command)
    return is_list (row) ? "separate the entries with commas"
                         : "put the whole path in quotes";
  if (mark == '#')
    return "put that word in quotes";
  /* The arbiter is one program, to which the node appends arguments. */
  if (key == TL_KEY_ARBITER)
    return "put the commands into a script";
  /* After a ";", only the exit status of the last command would count. */
  return key == TL_KEY_TAKEOVER || key == TL_KEY_SERVE_CHECK
             ? "join the commands with \"&&\""
             : "remove the white space before the \";\"";
}

/* The line quotes neither part, because a command may contain a password. */
bool
tl_value_in_doubt (const struct tl_parameters *p, enum tl_key key, char *text,
                   size_t text_size)
{
  const struct tl_parameter *row = &tl_parameter_table[key];
  const struct tl_given *given = tl_effective (p, key);
  char where[300] = "";

  /* Other lines may have filled a list. */
  if (!given->rest || !could_belong (p, key, given->text, given->rest))
    return false;
  if (given->rest_line)
    snprintf (where, sizeof where, "%.256s:%u: ", p->path, given->rest_line);
  snprintf (text, text_size,
            "%s\"%c\" begins a comment that could belong to the value of %s; "
            "if it does, %s, and otherwise begin the comment with \"# \"%s",
            where, given->rest[0], row->key, remedy (key, given->rest[0]),
            key == TL_KEY_ARBITER_DISKS
                ? " (an initialized arbiter must keep its disks)"
            : key == TL_KEY_TAKEOVER ? " (until then, the command is not run)"
                                     : "");
  return true;
}
