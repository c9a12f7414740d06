/* Tells ordinary words from passwords. */
#include "redact.h"
#include "config/table.h"
#include "rules/findings.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdcountof.h>
#include <string.h>

/* Frequent in the status and the logs, beside the words of the two tables. */
static const char frequent[] =
    "active agent alert all and are been but cause degraded down error exit "
    "failed failure false for from had has have healthy history info kernel "
    "nbdkit nfs-server not notice null online pause please problem ready "
    "running secondary server serves started stopped storage systemd the took "
    "true view warning was were will with yes";

static bool
has_word (const char *text, const char *word)
{
  for (const char *at = text; (at = strcasestr (at, word)); at++)
    if ((at == text || !isalnum ((unsigned char)at[-1])) &&
        !isalnum ((unsigned char)at[strlen (word)]))
      return true;
  return false;
}

bool
redact_is_ordinary (const char *word)
{
  for (enum tl_finding f = 0; f < TL_FINDINGS; f++)
    if (has_word (tl_finding_table[f].word, word) ||
        has_word (tl_finding_table[f].text, word) ||
        has_word (tl_finding_table[f].remedy, word))
      return true;
  for (enum tl_key key = 0; key < TL_KEYS; key++)
    if (has_word (tl_parameter_table[key].key, word))
      return true;
  return has_word (frequent, word);
}

bool
redact_names_secret (const char *name, size_t length)
{
  static const char *const patterns[] = {
      "*passw*", "*passphrase*", "*secret*", "*token*", "*credential*",
      "pass",    "*[!y]pass",    "*pw",      "*pwd",    "*[._-]key",
      "*apikey", "*authkey",     "*psk"};
  char text[128];

  snprintf (text, sizeof text, "%.*s", (int)length, name);
  for (size_t i = 0; i < countof (patterns); i++)
    if (fnmatch (patterns[i], text, FNM_CASEFOLD) == 0)
      return true;
  return false;
}

/* Up to a blank outside quotes.  If the whole argument is QUOTED, up to the
 * closing quote.
 */
static size_t
value_length (const char *value, bool quoted)
{
  char quote = '\0';
  size_t n = 0;

  if (quoted)
    return strcspn (value, "\"");
  for (; value[n] && (quote || !isblank ((unsigned char)value[n])); n++)
    if (value[n] == quote)
      quote = '\0';
    else if (!quote && (value[n] == '"' || (n == 0 && value[n] == '\'')))
      quote = value[n];
  return n;
}

const char *
redact_next_password (const char *line, const char *from, size_t *length)
{
  for (const char *at = from; (at = strpbrk (at, "=:")); at++) {
    const char *name = at, *value = at + 1, *end;
    bool quoted = false;

    while (name > line &&
           (isalnum ((unsigned char)name[-1]) || strchr ("._-", name[-1])))
      name--;
    if (*at == '=' ? !redact_names_secret (name, (size_t)(at - name))
                   : strncmp (name, "iscsi:", strlen ("iscsi:")) != 0)
      continue;
    for (const char *c = name; c > line && c[-1] != ' '; c--)
      quoted ^= c[-1] == '"';
    *length = value_length (value, quoted && !strchr ("\"\\", value[0]));
    if (*at == ':') {
      end = memrchr (value, '@', *length);
      *length = end ? (size_t)(end - value) : 0;
    }
    if (*length > 0)
      return value;
  }
  return NULL;
}
