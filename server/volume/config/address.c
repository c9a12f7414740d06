#include "config/address.h"
#include "lib/cleanup.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

/* No interface of this machine has such an index. */
#define FOREIGN_ZONE 0x80000000u

enum manner { STRICTLY, LOOSELY, ANYWHERE };

static int
bad (const char *text, char *error, size_t error_size)
{
  snprintf (error, error_size,
            "\"%s\" is not a numeric ADDRESS:PORT, such as 10.0.0.1:10810 "
            "or [fd00::1]:10810",
            text);
  return -1;
}

/* 1 to 65535, digits only; 0 where it is not. */
static unsigned
parse_port (const char *text)
{
  unsigned port = 0;

  if (!*text || *text == '0')
    return 0;
  for (; *text; text++) {
    if (*text < '0' || *text > '9')
      return 0;
    port = port * 10 + (unsigned)(*text - '0');
    if (port > 65535)
      return 0;
  }
  return port;
}

void
tl_address_simplify (struct tl_address *address)
{
  struct sockaddr_in6 six = *(struct sockaddr_in6 *)&address->storage;
  struct sockaddr_in *in = (struct sockaddr_in *)&address->storage;

  if (six.sin6_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED (&six.sin6_addr))
    return;
  memset (&address->storage, 0, sizeof address->storage);
  in->sin_family = AF_INET;
  in->sin_port = six.sin6_port;
  memcpy (&in->sin_addr, &six.sin6_addr.s6_addr[12], sizeof in->sin_addr);
  address->length = sizeof *in;
}

/* HOST as an address of FAMILY; 0, or -1.  Unlike inet_pton, getaddrinfo knows
 * the zone of a link-local address.
 */
static int
parse_host (const char *host, int family, struct tl_address *address)
{
  struct addrinfo hints = {.ai_family = family, .ai_flags = AI_NUMERICHOST};
  struct addrinfo *found;

  if (getaddrinfo (host, NULL, &hints, &found) != 0)
    return -1;
  memcpy (&address->storage, found->ai_addr, found->ai_addrlen);
  address->length = found->ai_addrlen;
  freeaddrinfo (found);
  tl_address_simplify (address);
  return 0;
}

/* Remove the zone from HOST.  Returns a number for its name, or 0. */
static uint32_t
cut_zone (char *host)
{
  char *zone = strchr (host, '%');
  uint32_t number = 0;

  if (!zone || !zone[1])
    return 0;
  for (*zone++ = '\0'; *zone; zone++)
    number = number * 131 + (unsigned char)*zone;
  return number | FOREIGN_ZONE;
}

static int
parse (const char *text, enum manner manner, struct tl_address *address,
       char *error, size_t error_size)
{
  char host[64];
  bool six = text[0] == '[', loosely = manner == LOOSELY;
  const char *begin = six ? text + 1 : text;
  const char *end = six ? strchr (text, ']') : strchr (text, ':');
  const char *colon = six && end ? end + 1 : end;
  unsigned port;

  memset (address, 0, sizeof *address);
  if (!end || *colon != ':' || (size_t)(end - begin) >= sizeof host)
    return bad (text, error, error_size);
  port = parse_port (colon + 1 + (loosely ? strspn (colon + 1, "0") : 0));
  if (!port)
    return bad (text, error, error_size);
  memcpy (host, begin, (size_t)(end - begin));
  host[end - begin] = 0;

  if (six || loosely) {
    uint32_t foreign = manner == ANYWHERE ? cut_zone (host) : 0;
    const char *zone = strchr (host, '%');

    if (zone && manner != ANYWHERE && !if_nametoindex (zone + 1)) {
      snprintf (error, error_size, "\"%s\": this machine has no interface %s",
                text, zone + 1);
      return -1;
    }
    if (parse_host (host, loosely ? AF_UNSPEC : AF_INET6, address) == -1)
      return bad (text, error, error_size);
    if (foreign)
      ((struct sockaddr_in6 *)&address->storage)->sin6_scope_id = foreign;
  } else {
    struct sockaddr_in *in = (struct sockaddr_in *)&address->storage;

    /* getaddrinfo would take 127.1 and 0x7f000001 as well. */
    if (inet_pton (AF_INET, host, &in->sin_addr) != 1)
      return bad (text, error, error_size);
    in->sin_family = AF_INET;
    address->length = sizeof *in;
  }
  tl_address_set_port (address, port);
  return 0;
}

int
tl_address_parse (const char *text, struct tl_address *address, char *error,
                  size_t error_size)
{
  return parse (text, STRICTLY, address, error, error_size);
}

int
tl_address_parse_loosely (const char *text, struct tl_address *address,
                          char *error, size_t error_size)
{
  return parse (text, LOOSELY, address, error, error_size);
}

int
tl_address_parse_anywhere (const char *text, struct tl_address *address,
                           char *error, size_t error_size)
{
  return parse (text, ANYWHERE, address, error, error_size);
}

/* As an IPv6 address, IPv4 in its mapped form. */
static void
as_six (const struct tl_address *address, struct in6_addr *six)
{
  if (address->storage.ss_family == AF_INET6)
    *six = ((const struct sockaddr_in6 *)&address->storage)->sin6_addr;
  else {
    const struct sockaddr_in *in =
        (const struct sockaddr_in *)&address->storage;

    memset (six, 0, sizeof *six);
    six->s6_addr[10] = six->s6_addr[11] = 0xff;
    memcpy (&six->s6_addr[12], &in->sin_addr, 4);
  }
}

bool
tl_address_wildcard (const struct tl_address *address)
{
  static const struct in6_addr four = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
  struct in6_addr six;

  as_six (address, &six);
  return IN6_IS_ADDR_UNSPECIFIED (&six) ||
         memcmp (&six, &four, sizeof six) == 0;
}

bool
tl_address_loopback (const struct tl_address *address)
{
  struct in6_addr six;

  as_six (address, &six);
  return IN6_IS_ADDR_LOOPBACK (&six) ||
         (IN6_IS_ADDR_V4MAPPED (&six) && six.s6_addr[12] == 127);
}

bool
tl_address_many (const struct tl_address *address)
{
  struct in6_addr six;
  struct in_addr four;

  as_six (address, &six);
  memcpy (&four, &six.s6_addr[12], sizeof four);
  return IN6_IS_ADDR_MULTICAST (&six) ||
         (IN6_IS_ADDR_V4MAPPED (&six) && (IN_MULTICAST (ntohl (four.s_addr)) ||
                                          four.s_addr == INADDR_BROADCAST));
}

bool
tl_address_local (const struct tl_address *address)
{
  struct ifaddrs *all, *one;
  bool found = tl_address_loopback (address);

  if (getifaddrs (&all) == -1)
    return found;
  for (one = all; one && !found; one = one->ifa_next) {
    struct tl_address here = {.length = 0};
    int family = one->ifa_addr ? one->ifa_addr->sa_family : AF_UNSPEC;

    if (family == AF_INET)
      here.length = sizeof (struct sockaddr_in);
    else if (family == AF_INET6)
      here.length = sizeof (struct sockaddr_in6);
    if (!here.length)
      continue;
    memcpy (&here.storage, one->ifa_addr, here.length);
    found = tl_address_same_host (address, &here);
  }
  freeifaddrs (all);
  return found;
}

bool
tl_address_missing (const struct tl_address *address)
{
  struct tl_address any_port = *address;
  AUTO_CLOSE int fd =
      socket (address->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

  if (fd == -1)
    return false;
  tl_address_set_port (&any_port, 0);
  return bind (fd, (struct sockaddr *)&any_port.storage, any_port.length) ==
             -1 &&
         errno == EADDRNOTAVAIL;
}

unsigned
tl_address_zone (const struct tl_address *address)
{
  if (address->storage.ss_family != AF_INET6)
    return 0;
  return ((const struct sockaddr_in6 *)&address->storage)->sin6_scope_id;
}

bool
tl_address_homeless (const struct tl_address *address)
{
  struct in6_addr six;

  as_six (address, &six);
  return IN6_IS_ADDR_LINKLOCAL (&six) && !tl_address_zone (address);
}

bool
tl_address_same_host (const struct tl_address *a, const struct tl_address *b)
{
  struct in6_addr six_a, six_b;

  as_six (a, &six_a);
  as_six (b, &six_b);
  if (memcmp (&six_a, &six_b, sizeof six_a) != 0)
    return false;
  return !tl_address_zone (a) || !tl_address_zone (b) ||
         tl_address_zone (a) == tl_address_zone (b);
}

unsigned
tl_address_port (const struct tl_address *address)
{
  if (address->storage.ss_family == AF_INET6)
    return ntohs (((const struct sockaddr_in6 *)&address->storage)->sin6_port);
  return ntohs (((const struct sockaddr_in *)&address->storage)->sin_port);
}

void
tl_address_set_port (struct tl_address *address, unsigned port)
{
  if (address->storage.ss_family == AF_INET6)
    ((struct sockaddr_in6 *)&address->storage)->sin6_port =
        htons ((uint16_t)port);
  else
    ((struct sockaddr_in *)&address->storage)->sin_port =
        htons ((uint16_t)port);
}

void
tl_address_format (const struct tl_address *address, char text[TL_ADDRESS_TEXT])
{
  char host[TL_ADDRESS_TEXT - 16];

  if (getnameinfo ((const struct sockaddr *)&address->storage, address->length,
                   host, sizeof host, NULL, 0, NI_NUMERICHOST) != 0)
    strcpy (host, "?");
  if (tl_address_zone (address) & FOREIGN_ZONE)
    host[strcspn (host, "%")] = '\0';
  snprintf (text, TL_ADDRESS_TEXT,
            address->storage.ss_family == AF_INET6 ? "[%s]:%u" : "%s:%u", host,
            tl_address_port (address));
}
