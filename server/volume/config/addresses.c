#include "config/addresses.h"

#include <stdio.h>
#include <string.h>

#define BETWEEN ", \t"

bool
tl_addresses_same (const struct tl_address *a, const struct tl_address *b)
{
  return tl_address_same_host (a, b) &&
         tl_address_port (a) == tl_address_port (b);
}

/* Take one more, unless it is there already. */
static int
add (struct tl_addresses *addresses, const struct tl_address *address,
     char *error, size_t error_size)
{
  for (unsigned i = 0; i < addresses->n; i++)
    if (tl_addresses_same (&addresses->at[i], address))
      return 0;
  if (addresses->n == TL_ADDRESSES) {
    snprintf (error, error_size, "more than %u addresses", TL_ADDRESSES);
    return -1;
  }
  addresses->at[addresses->n++] = *address;
  return 0;
}

/* With ANYWHERE, here and below, the node may be on another machine. */
static int
parse (const char *text, bool anywhere, struct tl_addresses *addresses,
       char *error, size_t error_size)
{
  struct tl_address address;
  char one[2 * TL_ADDRESS_TEXT];

  addresses->n = 0;
  do {
    size_t length;

    text += strspn (text, BETWEEN);
    length = strcspn (text, BETWEEN);
    snprintf (one, sizeof one, "%.*s", (int)length, text);
    if ((anywhere ? tl_address_parse_anywhere : tl_address_parse) (
            one, &address, error, error_size) == -1 ||
        add (addresses, &address, error, error_size) == -1)
      return -1;
    text += length;
  } while (text[strspn (text, BETWEEN)]);
  return 0;
}

int
tl_addresses_parse (const char *text, struct tl_addresses *addresses,
                    char *error, size_t error_size)
{
  return parse (text, false, addresses, error, error_size);
}

int
tl_address_check (const char *text, char *error, size_t error_size)
{
  struct tl_addresses addresses;

  return tl_addresses_parse (text, &addresses, error, error_size);
}

void
tl_addresses_format (const struct tl_addresses *addresses,
                     char text[TL_ADDRESSES_TEXT])
{
  size_t used = 0;

  text[0] = 0;
  for (unsigned i = 0; i < addresses->n; i++) {
    if (i)
      text[used++] = ',';
    tl_address_format (&addresses->at[i], text + used);
    used += strlen (text + used);
  }
}

int
tl_addresses_find (const struct tl_addresses *addresses,
                   const struct tl_address *address)
{
  for (unsigned i = 0; i < addresses->n; i++)
    if (tl_address_same_host (&addresses->at[i], address))
      return (int)i;
  return -1;
}

/* ---- Do they fit? ---- */

/* Both are IPv4 or both IPv6, or HERE takes either. */
static bool
same_family (const struct tl_address *here, const struct tl_address *there)
{
  return here->storage.ss_family == there->storage.ss_family ||
         (here->storage.ss_family == AF_INET6 && tl_address_wildcard (here));
}

/* The other node is elsewhere, and can connect to this machine alone. */
static bool
out_of_reach (const struct tl_address *here, const struct tl_address *there)
{
  return tl_address_loopback (here) && !tl_address_loopback (there);
}

/* What comes to HERE, does it include what is sent to THERE? */
static bool
listens_itself (const struct tl_address *here, const struct tl_address *there,
                bool anywhere)
{
  return tl_addresses_same (here, there) ||
         (tl_address_wildcard (here) && same_family (here, there) &&
          tl_address_port (here) == tl_address_port (there) &&
          (anywhere ? tl_address_loopback (there) : tl_address_local (there)));
}

/* Why ADDRESS by itself cannot be that of a node, or NULL.  ZONE: the interface
 * is known otherwise.
 */
static const char *
unusable (const struct tl_address *address, bool zone)
{
  if (tl_address_many (address))
    return "not the address of one machine";
  if (tl_address_homeless (address) && !zone)
    return "a link-local address needs its interface, such as "
           "[fe80::1%eth1]:10810";
  return NULL;
}

static int
check_each (const struct tl_addresses *listen, const struct tl_addresses *peer,
            bool anywhere, char *error, size_t error_size)
{
  char text[TL_ADDRESS_TEXT];
  const char *bad;
  bool zone = false;

  for (unsigned i = 0; i < listen->n; i++) {
    bad = unusable (&listen->at[i], false);
    if (bad) {
      tl_address_format (&listen->at[i], text);
      snprintf (error, error_size, "listen=%s: %s", text, bad);
      return -1;
    }
    zone |= tl_address_zone (&listen->at[i]) != 0;
  }
  for (unsigned i = 0; i < peer->n; i++) {
    const struct tl_address *there = &peer->at[i];

    bad = unusable (there, zone);
    if (tl_address_wildcard (there))
      bad = "not the address of one machine";
    for (unsigned j = 0; j < listen->n && !bad; j++)
      if (listens_itself (&listen->at[j], there, anywhere))
        bad = "this node listens there itself: name the address of the peer";
    if (bad) {
      tl_address_format (there, text);
      snprintf (error, error_size, "peer=%s: %s", text, bad);
      return -1;
    }
  }
  return 0;
}

static int
meet (const struct tl_addresses *listen, const struct tl_addresses *peer,
      bool anywhere, char *error, size_t error_size)
{
  char here[TL_ADDRESSES_TEXT], there[TL_ADDRESSES_TEXT];
  bool related = false;

  if (check_each (listen, peer, anywhere, error, error_size) == -1)
    return -1;
  for (unsigned i = 0; i < listen->n; i++)
    for (unsigned j = 0; j < peer->n; j++)
      if (same_family (&listen->at[i], &peer->at[j])) {
        if (!out_of_reach (&listen->at[i], &peer->at[j]))
          return 0;
        related = true;
      }
  tl_addresses_format (listen, here);
  tl_addresses_format (peer, there);
  if (related)
    snprintf (error, error_size,
              "listen=%s: only this machine can connect there, not the node at "
              "peer=%s; listen on the address that the peer has as peer=",
              here, there);
  else
    snprintf (error, error_size,
              "listen=%s and peer=%s: one is IPv4, the other IPv6; the "
              "replication link needs the same on both sides, or "
              "listen=[::]:PORT, which takes both",
              here, there);
  return -1;
}

int
tl_addresses_meet (const struct tl_addresses *listen,
                   const struct tl_addresses *peer, char *error,
                   size_t error_size)
{
  return meet (listen, peer, false, error, error_size);
}

int
tl_link_check (const char *listen, const char *peer, char *error,
               size_t error_size)
{
  struct tl_addresses here, there;

  if (!peer)
    return parse (listen, true, &here, error, error_size);
  if (parse (listen, true, &here, error, error_size) == -1 ||
      parse (peer, true, &there, error, error_size) == -1)
    return -1;
  return meet (&here, &there, true, error, error_size);
}
