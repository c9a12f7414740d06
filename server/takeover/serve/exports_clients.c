/* The kinds of clients in exports(5); see client_gettype in nfs-utils. */
#include "serve/exports.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#define WILD "*?[]"

/* A name from the peer may be forged. */
bool
exports_is_name (const char *client)
{
  struct in_addr ip;

  return strlen (client) < 256 && inet_pton (AF_INET, client, &ip) != 1 &&
         fnmatch ("?(@)[A-Za-z0-9_]*([A-Za-z0-9_.-])", client, FNM_EXTMATCH) ==
             0;
}

static bool
is_host (const char *client)
{
  return !strpbrk (client, WILD "/@");
}

/* exportfs renames and merges single hosts, and ignores the case of any client.
 */
bool
exports_lacks (json_t *in_force, const char *client)
{
  bool named = exports_is_name (client) || strchr (client, ':');
  const char *other;
  json_t *options;

  if (json_object_get (in_force, client))
    return false;
  json_object_foreach (in_force, other, options)
    if (strcasecmp (other, client) == 0 ||
        (is_host (other) && is_host (client) &&
         (named || exports_is_name (other))))
      return false;
  return true;
}

/* The bits of the prefix, which may be written as a mask. */
static unsigned
read_network (const char *client, unsigned char address[16])
{
  const char *prefix = strchr (client, '/') + 1;
  char text[INET6_ADDRSTRLEN] = "";
  struct in_addr mask;

  sscanf (client, "%45[^/]", text);
  inet_pton (strchr (text, ':') ? AF_INET6 : AF_INET, text, address);
  return inet_pton (AF_INET, prefix, &mask) == 1
             ? (unsigned)__builtin_popcount (mask.s_addr)
             : (unsigned)strtoul (prefix, NULL, 10);
}

static bool
networks_overlap (const char *one, const char *other)
{
  unsigned char a[16] = {0}, b[16] = {0};
  unsigned first = read_network (one, a), second = read_network (other, b);

  for (unsigned i = 0; i < first && i < second && i < 128; i++)
    if ((a[i / 8] ^ b[i / 8]) & 0x80 >> i % 8)
      return false;
  return !strchr (one, ':') == !strchr (other, ':');
}

/* Do the patterns agree, from A and B in the direction STEP, up to a wildcard?
 */
static bool
agree (const char *a, const char *b, int step)
{
  for (; !strchr (WILD, *a) && !strchr (WILD, *b); a += step, b += step)
    if (tolower ((unsigned char)*a) != tolower ((unsigned char)*b))
      return false;
  return true;
}

/* Between two kinds, the kind decides; * is a kind of its own. */
bool
exports_overlap (const char *one, const char *other)
{
  if (one[0] == '@' || other[0] == '@')
    return one[0] == other[0];
  if (strchr (one, '/') && strchr (other, '/'))
    return networks_overlap (one, other);
  return strpbrk (one, WILD) && strpbrk (other, WILD) && one[1] && other[1] &&
         agree (one, other, 1) &&
         agree (strchr (one, '\0') - 1, strchr (other, '\0') - 1, -1);
}
