#include "config/serve_address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool
serve_parse_address (struct serve_address *address, const char *text)
{
  char ip[INET6_ADDRSTRLEN], prefix[4];
  void *bytes = &address->ip.v4.sin_addr;

  memset (address, 0, sizeof *address);
  if (sscanf (text, " %45[^/]/%3[0-9] %15[^, ]", ip, prefix,
              address->interface) != 3)
    return false;
  address->prefix = (unsigned)strtoul (prefix, NULL, 10);
  address->ip.any.sa_family = strchr (ip, ':') ? AF_INET6 : AF_INET;
  if (address->ip.any.sa_family == AF_INET6)
    bytes = &address->ip.v6.sin6_addr;
  return inet_pton (address->ip.any.sa_family, ip, bytes) == 1 &&
         inet_ntop (address->ip.any.sa_family, bytes, address->text,
                    sizeof address->text);
}

bool
serve_list_parse (struct serve_addresses *list, const char *text)
{
  for (list->n = 0; text && *text; list->n++) {
    if (list->n == SERVE_ADDRESSES ||
        !serve_parse_address (&list->at[list->n], text))
      return false;
    text += strcspn (text, ",");
    text += *text == ',';
  }
  return true;
}

const char *
serve_list_text (const struct serve_addresses *list, char text[SERVE_LIST_SIZE])
{
  size_t used = 0;

  text[0] = '\0';
  SERVE_FOR (one, list)
    used += (size_t)snprintf (text + used, SERVE_LIST_SIZE - used, "%s%s/%u %s",
                              used ? ", " : "", one->text, one->prefix,
                              one->interface);
  return text;
}

const struct serve_address *
serve_list_find (const struct serve_addresses *list,
                 const struct serve_address *address)
{
  SERVE_FOR (one, list)
    if (strcmp (one->text, address->text) == 0)
      return one;
  return NULL;
}

bool
serve_list_has (const struct serve_addresses *list,
                const struct serve_address *address)
{
  const struct serve_address *found = serve_list_find (list, address);

  return found && found->prefix == address->prefix &&
         strcmp (found->interface, address->interface) == 0;
}

bool
serve_lists_alike (const char *one, const char *other)
{
  struct serve_addresses ours, theirs;

  if (!serve_list_parse (&ours, one) || !serve_list_parse (&theirs, other))
    return strcmp (one, other) == 0;
  SERVE_FOR (address, &ours) {
    const struct serve_address *found = serve_list_find (&theirs, address);

    if (!found || found->prefix != address->prefix)
      return false;
  }
  return ours.n == theirs.n;
}
