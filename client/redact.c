#include "redact.h"
#include "config/table.h"
#include "file/file.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/line.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdcountof.h>
#include <string.h>

#define HIDDEN "[hidden]"
#define BLANKS " \t"
#define SHORTEST 3    /* characters of a secret */
#define KEY_DIGITS 32 /* hexadecimal */

/* In the logs of any release, a command or its output follows these words. */
static const struct {
  const char *words;
  bool prose; /* may follow too, and its words are no secrets */
} leads[] = {
    {"fencing the other machine: ", false},
    {"sharing: ", false},
    {"could not take over, or ", true},
    {"--fence ", true},
    {"--fence=", true},
    {"--share ", true},
    {"--share=", true},
    {"--other ", true},
    {"--other=", true},
    {"unknown parameter \"", true},
    {"alert-mail=", true},
    {"serve-check= has failed: ", true},
};

/* Spelled as loosely as the parser allows, and a little more. */
static size_t
key_length (const char *text, const char *key)
{
  size_t n = 0;

  for (; key[n]; n++)
    if ((text[n] == '_' ? '-' : tolower ((unsigned char)text[n])) != key[n])
      return 0;
  return text[n] == '@' ? n + strcspn (text + n, BLANKS "=:") : n;
}

static bool
is_harmless (const char *value)
{
  static const char *const all[] = {"on", "off", "COMMAND", "zfs share -a",
                                    "the command of takeover="};

  for (size_t i = 0; i < countof (all); i++)
    if (strncmp (value, all[i], strlen (all[i])) == 0 &&
        strchr (i < 3 ? " ,;:.)\"" : "", value[strlen (all[i])]))
      return true;
  return !value[0];
}

/* A message writes KEY=VALUE, and KEY= for the parameter itself.  A line of a
 * FILE may have blanks, or a colon.
 */
static const char *
value_at (const char *at, bool file)
{
  for (enum tl_key key = 0; key < TL_KEYS; key++) {
    const struct tl_parameter *row = &tl_parameter_table[key];
    const char *end = at + (row->command ? key_length (at, row->key) : 0);

    if (end == at)
      continue;
    if (!file && end[0] == '=' && !strchr (" ,;:)\"", end[1]))
      return end + 1;
    end += strspn (end, BLANKS);
    if (file && (end[0] == '=' || end[0] == ':'))
      return end + 1 + strspn (end + 1, BLANKS);
  }
  return NULL;
}

/* Where a command, or with PROSE what may quote one, begins in LINE; or NULL.
 */
static const char *
find_command (const char *line, bool prose)
{
  const char *first = line + strspn (line, BLANKS "#;");

  for (const char *at = first; *at; at++) {
    const char *value = value_at (at, at == first);

    for (size_t i = 0; !value && i < countof (leads); i++)
      if ((prose || !leads[i].prose) && at[0] == leads[i].words[0] &&
          strncmp (at, leads[i].words, strlen (leads[i].words)) == 0)
        value = at + strlen (leads[i].words);
    if (value && !is_harmless (value))
      return value;
  }
  return NULL;
}

/* PASSWORD: its place in the command says that WORD is one. */
static void
add_secret (json_t *secrets, const char *word, bool password)
{
  bool plain = !password && fnmatch ("*[!A-Za-z/._ -]*", word, 0) != 0;

  if (strlen (word) < SHORTEST || strcmp (word, "off") == 0 ||
      strcmp (word, "power") == 0 || strcmp (word, "twinlog") == 0 ||
      (!password && redact_is_ordinary (word)))
    return;
  if (!plain || !json_object_get (secrets, word))
    json_object_set_new_nocheck (secrets, word, json_boolean (!plain));
}

/* A program may repeat an argument, or a part of one, in its error message.  An
 * option's name is no secret, but -Pword has one.
 */
static void
learn_words (json_t *secrets, const char *command, const char *separators)
{
  char *copy = allocated (strdup (command)), *rest = copy, *word;
  bool password = false;

  while ((word = strsep (&rest, separators))) {
    bool is_p = strncasecmp (word, "-p", 2) == 0;

    if (!word[0])
      continue;
    if (word[0] != '-')
      add_secret (secrets, word,
                  password || (word > copy && command[word - copy - 1] == ':'));
    else if (word[1] && word[1] != '-') {
      add_secret (secrets, word, password);
      add_secret (secrets, word + 2, is_p);
    }
    password = is_p && !word[2];
    if ((word[0] == '-' && !strchr (word, '=')) ||
        (rest && command[rest - copy - 1] == '='))
      password |= redact_names_secret (word, strlen (word));
  }
  free (copy);
}

/* A passphrase can consist of ordinary words. */
static void
learn_phrases (json_t *secrets, const char *command)
{
  for (const char *at = command, *end;
       (at = strpbrk (at, "'\"")) && (end = strchr (at + 1, *at));
       at = end + 1) {
    char *phrase = allocated (strndup (at + 1, (size_t)(end - at - 1)));

    add_secret (secrets, phrase, false);
    free (phrase);
  }
}

void
redact_learn_kernel (json_t *secrets, const char *line)
{
  size_t n;

  for (const char *at = line; (at = redact_next_password (line, at, &n));
       at += n) {
    char *copy = allocated (strndup (at, n)), *rest = copy, *word;

    while ((word = strsep (&rest, ":'\"\n")))
      add_secret (secrets, word, false);
    free (copy);
  }
}

void
redact_learn (json_t *secrets, const char *text, bool log)
{
  char *copy = allocated (strdup (text)), *rest = copy, *line;

  while ((line = strsep (&rest, "\r\n"))) {
    const char *command = find_command (line, false);

    if (strcasestr (line, "command line"))
      redact_learn_kernel (secrets, line);
    if (!command || strncmp (command, "twinlog-arbiter-disk ", 21) == 0)
      continue;
    if (log && strstr (command, ": ")) /* an explanation follows */
      line[strstr (command, ": ") - line] = '\0';
    if (strcspn (command, BLANKS) <= strcspn (command, "='\""))
      command += strcspn (command, BLANKS); /* the program's name */
    learn_phrases (secrets, command);
    learn_words (secrets, command, BLANKS "'\"");
    learn_words (secrets, command, BLANKS "'\"\\=:@,;&|?()<>");
  }
  free (copy);
}

static void
mark_word (const char *line, const char *word, bool *hidden)
{
  size_t n = strlen (word);

  for (const char *at = line; (at = strstr (at, word)); at++)
    if (n >= 8 || ((at == line || !isalnum ((unsigned char)at[-1])) &&
                   !isalnum ((unsigned char)at[n])))
      memset (hidden + (at - line), true, n);
}

/* Keys in hexadecimal, named passwords, and the user and password of a URL. */
static void
mark_patterns (const char *line, bool *hidden)
{
  size_t n;

  for (const char *at = line; (at = redact_next_password (line, at, &n));
       at += n)
    memset (hidden + (at - line), true, n);
  for (size_t i = 0; line[i]; i += n ?: 1) {
    n = strspn (line + i, "0123456789abcdefABCDEF");
    if (n >= KEY_DIGITS && (i == 0 || !strchr ("-.x", line[i - 1])))
      memset (hidden + i, true, n); /* otherwise it is a disk's name */
  }
  for (const char *at = line; (at = strstr (at, "://"));) {
    const char *end;

    at += 3;
    end = memrchr (at, '@', strcspn (at, BLANKS));
    if (end)
      memset (hidden + (at - line), true, (size_t)(end - at));
  }
}

/* Of the indented "KEY": that begins LINE, or 0. */
static size_t
json_key_length (const char *line)
{
  int n = 0;

  sscanf (line, " \"%*[a-z0-9-]\":%n", &n);
  return (size_t)n;
}

static void
write_line (json_t *secrets, const char *line, enum redact_text kind, FILE *out)
{
  AUTO_FREE bool *hidden = allocate (strlen (line), sizeof *hidden);
  const char *command = find_command (line, true), *word;
  size_t key = kind == REDACT_STATUS ? json_key_length (line) : 0;
  json_t *everywhere;

  if (command)
    memset (hidden + (command - line), true, strlen (command));
  json_object_foreach (secrets, word, everywhere)
    if (kind != REDACT_LISTING || json_is_true (everywhere))
      mark_word (line + key, word, hidden + key);
  mark_patterns (line, hidden);
  for (size_t i = 0, end; line[i]; i = end) {
    AUTO_FREE char *part = NULL;

    for (end = i + 1; line[end] && hidden[end] == hidden[i];)
      end++;
    part = allocated (strndup (line + i, end - i));
    tl_one_line (part);
    fputs (hidden[i] ? HIDDEN : part, out);
  }
  fputc ('\n', out);
}

void
redact_write (json_t *secrets, const char *text, enum redact_text kind,
              FILE *out)
{
  char *copy = allocated (strdup (text)), *rest = copy, *line;

  while ((line = strsep (&rest, "\n")) && (rest || line[0]))
    write_line (secrets, line, kind, out);
  free (copy);
}

static bool
is_accepted (const char *line)
{
  static const struct tl_host host = {.absolute_path = tl_path_absolute};
  const char *rest = line + strcspn (line, BLANKS "=:");
  AUTO (tl_parameters_clear) struct tl_parameters parameters = {};
  char key[160], error[1024];

  snprintf (key, sizeof key, "%.*s", (int)strcspn (line, BLANKS "=:@"), line);
  rest += strspn (rest, BLANKS);
  tl_parameters_init (&parameters, &host);
  return (*rest == '=' || *rest == ':') &&
         tl_parameters_line (&parameters, "file", key, rest + 1, 1, error,
                             sizeof error) == 0;
}

/* A misspelled key or a wrapped line may have a command too. */
void
redact_write_file (json_t *secrets, const char *text, FILE *out)
{
  char *copy = allocated (strdup (text)), *rest = copy, *line;

  while ((line = strsep (&rest, "\r\n"))) {
    line += strspn (line, BLANKS);
    line[strcspn (line, "#;")] = '\0';
    if (is_accepted (line))
      write_line (secrets, line, REDACT_LISTING, out);
    else if (line[0])
      fputs (HIDDEN " (a line that this machine refuses)\n", out);
  }
  free (copy);
}
