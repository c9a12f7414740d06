#include "tls/psk.h"

#include <gnutls/gnutls.h>
#include <string.h>

struct span {
  const char *at, *end;
};

static bool
is_blank (char c)
{
  return c == ' ' || c == '\t' || c == '\r';
}

static struct span
trimmed (const char *at, const char *end)
{
  while (at < end && is_blank (*at))
    at++;
  while (at < end && is_blank (end[-1]))
    end--;
  return (struct span){at, end};
}

static bool
read_user (struct tl_psk *psk, struct span user)
{
  size_t length = (size_t)(user.end - user.at), node;

  if (length >= sizeof psk->user)
    return false;
  memcpy (psk->user, user.at, length);
  node = strcspn (psk->user, "@");
  if (node >= sizeof psk->node)
    return false;
  memcpy (psk->node, psk->user, node);
  return tl_name_valid (psk->node) &&
         (node == length || tl_name_valid (psk->user + node + 1));
}

static const char *
read_key (struct tl_psk *psk, struct span key)
{
  const gnutls_datum_t hex = {(unsigned char *)(uintptr_t)key.at,
                              (unsigned)(key.end - key.at)};
  size_t size = sizeof psk->key;

  if (hex.size < 2 * TL_PSK_LEAST || hex.size > 2 * TL_PSK_MOST)
    return "a key has 16 to 512 bytes; make one with psktool";
  if (hex.size % 2 || gnutls_hex_decode (&hex, psk->key, &size) < 0)
    return "the key is not pairs of hexadecimal digits; make one with psktool";
  psk->size = (unsigned)size;
  return NULL;
}

static const char *
read_line (struct tl_psks *psks, struct span line)
{
  size_t length = (size_t)(line.end - line.at);
  const char *colon = memchr (line.at, ':', length), *bad;
  struct tl_psk *psk = &psks->at[psks->n];

  if (memchr (line.at, '\0', length))
    return "this is not plain text; save the file as ASCII or UTF-8";
  if (length == 0 || *line.at == '#')
    return NULL;
  if (psks->n == TL_PSK_KEYS)
    return "there are more than 32 keys; remove the old ones";
  if (!colon || !read_user (psk, trimmed (line.at, colon)))
    return "expected NODE:KEY or NODE@LABEL:KEY, as psktool -u NODE writes it";
  if (tl_psk_find (psks, psk->user))
    return "this name has a key already; call a second one NODE@LABEL";
  bad = read_key (psk, trimmed (colon + 1, line.end));
  psks->n += !bad;
  return bad;
}

const char *
tl_psk_parse (struct tl_psks *psks, const char *text, size_t length,
              unsigned *line)
{
  const char *end = text + length, *bad = NULL;

  memset (psks, 0, sizeof *psks);
  if (length >= 3 && memcmp (text, "\xef\xbb\xbf", 3) == 0)
    text += 3;
  for (*line = 0; text < end && !bad; ++*line) {
    const char *stop = memchr (text, '\n', (size_t)(end - text));

    bad = read_line (psks, trimmed (text, stop ? stop : end));
    text = stop ? stop + 1 : end;
  }
  return bad;
}

const struct tl_psk *
tl_psk_find (const struct tl_psks *psks, const char *user)
{
  for (unsigned i = 0; i < psks->n; i++)
    if (strcmp (psks->at[i].user, user) == 0)
      return &psks->at[i];
  return NULL;
}
