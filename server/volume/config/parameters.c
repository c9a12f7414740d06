/* The parameters as they are given, one by one. */
#include "config/typed.h"
#include "config/table.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int
tl_refuse (char *error, size_t error_size, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (error, error_size, format, arguments);
  va_end (arguments);
  return -1;
}

static bool
printable (const char *text)
{
  for (; *text; text++)
    if (((unsigned char)*text < ' ' && *text != '\t') || *text == 127)
      return false;
  return true;
}

/* The place of KEY in the table, TL_KEYS: there is none. */
static unsigned
find (const char *key)
{
  unsigned k = 0;

  while (k < TL_KEYS && tl_typed_compare (key, tl_parameter_table[k].key) != 0)
    k++;
  return k;
}

enum tl_key
tl_parameters_key (const char *key)
{
  size_t length = strcspn (key, "@");
  char name[32];

  while (length > 0 && tl_typed_blank (key[length - 1]))
    length--;
  snprintf (name, sizeof name, "%.*s", (int)length, key);
  return find (name);
}

/* WHERE: the line of the file, or empty for the command line. */
static int
refuse_key (const char *where, const char *key, char *error, size_t error_size)
{
  char known[TL_KEYS * 32] = "", space[160];
  const char *odd = tl_typed_odd (key, space, sizeof space);
  size_t used = 0;

  if (!printable (key))
    return tl_refuse (error, error_size, "%sa key holds a control character",
                      where);
  if (odd)
    return tl_refuse (error, error_size, "%s%s: %s", where, key, odd);
  for (const char *c = key; *c; c++)
    if ((unsigned char)*c > '~') /* a dash of a web page, say */
      return tl_refuse (
          error, error_size,
          "%s%s: there is a character that is not ASCII; type the "
          "parameter again",
          where, key);
  for (unsigned i = 0; i < TL_KEYS; i++)
    used += (size_t)snprintf (known + used, sizeof known - used, "%s%s",
                              i ? ", " : "", tl_parameter_table[i].key);
  return tl_refuse (error, error_size,
                    "%sunknown parameter \"%s\"; there are %s%s", where, key,
                    known, where[0] ? "" : ", config");
}

/* What TYPED means, to be freed; NULL where it means nothing. */
static char *
clean (const char *where, const struct tl_parameter *parameter,
       const char *typed, char *error, size_t error_size)
{
  char *value = strdup (typed), space[256];
  const char *bad;

  if (!value) {
    tl_refuse (error, error_size, "out of memory");
    return NULL;
  }
  bad = tl_typed_clean (value, parameter->command, where[0] != '\0', space,
                        sizeof space);
  if (!printable (value))
    tl_refuse (error, error_size, "%s%s=: the value holds a control character",
               where, parameter->key);
  else if (bad)
    tl_refuse (error, error_size, "%s%s=%s: %s", where, parameter->key, value,
               bad);
  else if (!value[0])
    tl_refuse (error, error_size, "%s%s=: the value is empty", where,
               parameter->key);
  else
    return value;
  free (value);
  return NULL;
}

/* Is there a file at the path as TYPED?  Then it is meant, whatever of the path
 * would not count otherwise: an earlier release may have made it.
 */
static bool
is_there (enum tl_key key, const char *typed)
{
  return (key == TL_KEY_STATE || key == TL_KEY_STORE) && typed[0] == '/' &&
         access (typed, F_OK) == 0;
}

/* TEXT, which may be NULL, with VALUE behind it.  Both are freed. */
static char *
add_value (char *text, char *value)
{
  char *both;

  if (!text)
    return value;
  if (asprintf (&both, "%s,%s", text, value) == -1)
    both = NULL;
  free (text);
  free (value);
  return both;
}

/* LINE 0: the command line. */
static int
take (struct tl_parameters *p, const char *typed_key, const char *typed,
      unsigned line, char *error, size_t error_size)
{
  char where[300] = "", before[32] = "before as", space[256], *value;
  unsigned k = line ? tl_parameters_key (typed_key) : find (typed_key);
  const char *at = strchr (typed_key, '@');
  struct tl_given *given;
  const char *bad, *key;

  if (line)
    snprintf (where, sizeof where, "%.256s:%u: ", p->path, line);
  if (k == TL_KEYS)
    return refuse_key (where, typed_key, error, error_size);
  key = tl_parameter_table[k].key;
  given = line ? &p->file[k] : &p->command[k];
  if (at)
    given = tl_side_line (p, where, k, at + 1, error, error_size);
  if (!given)
    return -1;
  value = is_there (k, typed)
              ? strdup (typed)
              : clean (where, &tl_parameter_table[k], typed, error, error_size);
  if (!value)
    return -1;

  if (!is_there (k, typed) && !tl_note_rest (p, k, given, typed, value, line)) {
    free (value);
    return tl_refuse (error, error_size, "out of memory");
  }
  if (given->text && strcmp (given->text, value) == 0) {
    free (value);
    return 0;
  }
  if (given->text && !tl_parameter_table[k].several) {
    if (line)
      snprintf (before, sizeof before, "line %u says", given->line);
    tl_refuse (error, error_size, "%s%s=%s: given twice, %s %s=%s", where, key,
               value, before, key, given->text);
    free (value);
    return -1;
  }
  /* Of several lines, a later message must name the first that is wrong. */
  if (!at || !given->text || !tl_is_invalid_anywhere (p, k, given->text))
    given->line = line;
  given->text = add_value (given->text, value);
  if (!given->text)
    return tl_refuse (error, error_size, "out of memory");
  if (at)
    return 0; /* the other node's value must not stop this node */
  bad = tl_parse_value (p, k, given->text, space, sizeof space);
  return bad ? tl_refuse (error, error_size, "%s%s=%.600s: %s", where, key,
                          given->text, bad)
             : 0;
}

static int
take_from_file (void *opaque, const char *key, const char *value, unsigned line,
                char *error, size_t error_size)
{
  return take (opaque, key, value, line, error, error_size);
}

int
tl_parameters_line (struct tl_parameters *p, const char *path, const char *key,
                    const char *value, unsigned line, char *error,
                    size_t error_size)
{
  if (!p->path)
    p->config.file = p->path = strdup (path);
  return p->path ? take (p, key, value, line, error, error_size)
                 : tl_refuse (error, error_size, "out of memory");
}

void
tl_parameters_init (struct tl_parameters *p, const struct tl_host *host)
{
  *p = (struct tl_parameters){.host = *host};
}

int
tl_parameters_set (struct tl_parameters *p, const char *key, const char *value,
                   char *error, size_t error_size)
{
  static const struct tl_parameter config = {.key = "config"};
  char space[256], *cleaned, *path = NULL;
  const char *bad;
  int r = -1;

  if (tl_typed_compare (key, config.key) != 0)
    return take (p, key, value, 0, error, error_size);

  cleaned = clean ("", &config, value, error, error_size);
  if (!cleaned)
    return -1;
  bad = tl_typed_path (cleaned, &path, space, sizeof space);
  if (bad)
    tl_refuse (error, error_size, "config=%s: %s", cleaned, bad);
  else if (!p->path) {
    p->config.file = p->path = path;
    path = NULL;
    r = tl_ini_read (p->path, take_from_file, p, error, error_size);
  } else if (strcmp (p->path, path) == 0)
    r = 0;
  else
    tl_refuse (error, error_size, "config=%s: given twice, before as %s", path,
               p->path);
  free (cleaned);
  free (path);
  return r;
}

static void
given_free (struct tl_given *given)
{
  free (given->text);
  free (given->rest);
}

int
tl_given_copy (struct tl_given *given, const struct tl_given *old)
{
  given_free (given);
  *given = *old;
  given->text = old->text ? strdup (old->text) : NULL;
  given->rest = old->rest ? strdup (old->rest) : NULL;
  return (old->text && !given->text) || (old->rest && !given->rest) ? -1 : 0;
}

int
tl_parameters_again (struct tl_parameters *p,
                     const struct tl_parameters *started,
                     bool (*changes) (enum tl_key key), char *error,
                     size_t error_size)
{
  for (unsigned k = 0; k < TL_KEYS; k++)
    if (started->command[k].text && !started->command[k].standard &&
        tl_given_copy (&p->command[k], &started->command[k]) == -1)
      return tl_refuse (error, error_size, "out of memory");
  if (started->path) {
    p->path = p->host.absolute_path (started->path);
    if (!p->path)
      return tl_refuse (error, error_size,
                        "config=%s: the path cannot be made absolute",
                        started->path);
    if (tl_ini_read (p->path, take_from_file, p, error, error_size) == -1 ||
        tl_parameters_select (p, error, error_size) == -1)
      return -1;
    if (p->sides[0].node[0] &&
        strcmp (p->file[TL_KEY_NODE].text, started->config.node) != 0)
      return tl_refuse (error, error_size,
                        TL_NODE_FILE
                        " says %s, but this node runs as %s; correct that file",
                        p->file[TL_KEY_NODE].text, started->config.node);
  }
  for (unsigned k = 0; changes && k < TL_KEYS; k++)
    if (!changes (k) && tl_given_copy (&p->file[k], &started->file[k]) == -1)
      return tl_refuse (error, error_size, "out of memory");
  /* Values were parsed as they came, also those that are gone now. */
  p->config = (struct tl_node_config){.file = p->path};
  return tl_parameters_check (p, error, error_size);
}

void
tl_parameters_clear (struct tl_parameters *p)
{
  for (unsigned k = 0; k < TL_KEYS; k++) {
    given_free (&p->command[k]);
    given_free (&p->file[k]);
    given_free (&p->plain[k]);
    given_free (&p->sides[0].given[k]);
    given_free (&p->sides[1].given[k]);
    free (p->paths[k]);
  }
  free (p->path);
  *p = (struct tl_parameters){.host = p->host};
}
