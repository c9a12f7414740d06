/* The file of tls-psk=.  Each key that is taken stands in it, has its length
 * and a user of its own, and is read again as psktool would write it.  A
 * refusal names a line that there is.
 */
#include "fuzz.h"

#include "tls/psk.h"

#define LINE (2 * TL_NAME_SIZE + 2 * TL_PSK_MOST + 2)

/* As psktool writes it, but for the end of the line. */
static void
print (const struct tl_psk *psk, char line[LINE])
{
  line += sprintf (line, "%s:", psk->user);
  for (unsigned i = 0; i < psk->size; i++) {
    *line++ = "0123456789abcdef"[psk->key[i] >> 4];
    *line++ = "0123456789abcdef"[psk->key[i] & 15];
  }
  *line = '\0';
}

static void
check_key (const struct tl_psk *psk, const char *file)
{
  static struct tl_psks again;
  size_t node = strcspn (psk->user, "@");
  char line[LINE];
  unsigned number;

  HOLDS (psk->size >= TL_PSK_LEAST && psk->size <= TL_PSK_MOST);
  HOLDS (tl_name_valid (psk->node) && strlen (psk->node) == node);
  HOLDS (memcmp (psk->node, psk->user, node) == 0);
  print (psk, line);
  fuzz_one_line (line);
  HOLDS (strstr (file, psk->user) && strcasestr (file, strchr (line, ':') + 1));
  HOLDS (!tl_psk_parse (&again, line, strlen (line), &number));
  HOLDS (again.n == 1 && memcmp (again.at, psk, sizeof *psk) == 0);
}

void
fuzz_one (struct tl_reader *in)
{
  static struct tl_psks psks;
  unsigned line, lines = 1;
  const char *bad = tl_psk_parse (&psks, (const char *)in->at, in->left, &line);
  char *file;

  if (bad) {
    for (size_t i = 0; i < in->left; i++)
      lines += in->at[i] == '\n';
    fuzz_one_line (bad);
    HOLDS (line >= 1 && line <= lines);
    return;
  }
  file = calloc (1, in->left + 1);
  HOLDS (file && psks.n <= TL_PSK_KEYS);
  memcpy (file, in->at, in->left);
  for (unsigned i = 0; i < psks.n; i++) {
    HOLDS (tl_psk_find (&psks, psks.at[i].user) == &psks.at[i]);
    check_key (&psks.at[i], file);
  }
  free (file);
}

static void
seed (unsigned keys, unsigned size, int label, const char *end)
{
  struct tl_psk psk = {.size = size};
  char line[LINE];

  for (unsigned i = 0; i < keys; i++) {
    snprintf (psk.user, sizeof psk.user, i ? "b@%0*u" : "a", label, i);
    memset (psk.key, 0xa0 + (int)i, size);
    print (&psk, line);
    seed_text (line);
    seed_text (end);
  }
  seed_end ();
}

void
fuzz_seeds (void)
{
  seed (2, 32, TL_NAME_SIZE - 1, "\n");
  seed (1, TL_PSK_MOST, 1, "");
  seed (TL_PSK_KEYS, TL_PSK_LEAST, 1, "\n");
  seed_text ("\xef\xbb\xbf# keys\r\n");
  seed (3, TL_PSK_LEAST, 1, " \r\n");
}
