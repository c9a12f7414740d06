/* Values that parse, but that nobody can mean. */
#include "config/table.h"

#include <arpa/inet.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *
tl_mistaken_disks (const struct tl_parameters *p)
{
  if (!tl_effective (p, TL_KEY_ARBITER_DISKS)->cut ||
      strchr (p->config.arbiter_disks, ' '))
    return NULL;
  return "\";\" begins a comment, so this is one disk; separate disks with "
         "spaces, or remove the comment if the arbiter is initialized already";
}

const char *
tl_mistaken_link (const struct tl_parameters *p)
{
  bool on;

  if (tl_on_or_off (&on, p->config.watch_link) &&
      strcasecmp (p->config.watch_link, "none") != 0)
    return NULL;
  return "the value names a network interface, such as eth0; to watch none, "
         "remove the line";
}

const char *
tl_mistaken_address (const struct tl_parameters *p)
{
  const char *value = p->config.serve_address;
  size_t length = strcspn (value, "/");
  unsigned prefix = (unsigned)strtoul (value + length + 1, NULL, 10);
  unsigned bits = strchr (value, ':') ? 128 : 32, ones = 0;
  char text[INET6_ADDRSTRLEN];
  unsigned char bytes[16];

  snprintf (text, sizeof text, "%.*s", (int)length, value);
  if (prefix + 1 >= bits || /* RFC 3021 and RFC 6164 */
      inet_pton (bits == 32 ? AF_INET : AF_INET6, text, bytes) != 1)
    return NULL;
  for (unsigned bit = prefix; bit < bits; bit++)
    ones += bytes[bit / 8] >> (7 - bit % 8) & 1;
  if (ones == 0)
    return "this is the address of a network; give the address that the "
           "clients mount";
  if (bits == 32 && ones == bits - prefix)
    return "this is a broadcast address; give the address that the clients "
           "mount";
  return NULL;
}

/* A name may have blanks, commas and parentheses, but hardly in these ways. */
const char *
tl_mistaken_nfs (const struct tl_parameters *p)
{
  static const char *const patterns[] = {
      "*[ \t,;:]/*", "*[ \t]*[! ][(,]r[ow][,)]*", "*[ \t][*@]*",
      "*[ \t][0-9]*.[0-9]*.[0-9]*.[0-9]*"};

  for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
    if (fnmatch (patterns[i], p->config.serve_nfs, 0) == 0)
      return "expected one directory for the server's state, such as "
             "/tank/nfs-state; exports belong in sharenfs or /etc/exports";
  return NULL;
}

bool
tl_parameters_mistake (const struct tl_parameters *p, enum tl_key key,
                       char *text, size_t text_size)
{
  tl_mistake *mistake = tl_parameter_table[key].mistake;
  const char *cause =
      mistake && tl_effective (p, key)->text ? mistake (p) : NULL;
  char value[512];

  if (cause)
    snprintf (text, text_size, "%s: %s", tl_cite (p, key, value, sizeof value),
              cause);
  return cause != NULL;
}
