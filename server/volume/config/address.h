/* Numeric addresses of the mirror channel. */
#ifndef TWINLOG_CONFIG_ADDRESS_H
#define TWINLOG_CONFIG_ADDRESS_H

#include <stddef.h>
#include <sys/socket.h>

struct tl_address {
  struct sockaddr_storage storage;
  socklen_t length; /* 0: none */
};

#define TL_ADDRESS_TEXT 96

/* Read ADDRESS:PORT or [ADDRESS]:PORT.  An IPv4 address in the form of IPv6
 * becomes what it is.  0, or -1 with one line in ERROR.
 */
int tl_address_parse (const char *text, struct tl_address *address, char *error,
                      size_t error_size);

/* The same for `twinlog bench`, which also takes the short forms of IPv4 (0:80,
 * 127.1:80), IPv4 in brackets, and a port with leading zeroes.  In a node's
 * parameters these are more likely to be typing errors.
 */
int tl_address_parse_loosely (const char *text, struct tl_address *address,
                              char *error, size_t error_size);

/* As tl_address_parse, but a zone may be another machine's interface.  The
 * result is only for comparisons.
 */
int tl_address_parse_anywhere (const char *text, struct tl_address *address,
                               char *error, size_t error_size);

/* An IPv4 address in the form of IPv6 becomes what it is. */
void tl_address_simplify (struct tl_address *address);

/* 0.0.0.0 or [::]. */
bool tl_address_wildcard (const struct tl_address *address);

/* Of this machine, and for itself alone. */
bool tl_address_loopback (const struct tl_address *address);

/* A broadcast or multicast address. */
bool tl_address_many (const struct tl_address *address);

/* The number of the interface that a link-local address names, or 0. */
unsigned tl_address_zone (const struct tl_address *address);

/* A link-local one without it. */
bool tl_address_homeless (const struct tl_address *address);

/* Does this machine have it now? */
bool tl_address_local (const struct tl_address *address);

/* Is it none that programs can use on this machine now?  It may come later:
 * with a cable's carrier, or once the kernel knows that no other machine has
 * it.
 */
bool tl_address_missing (const struct tl_address *address);

/* The same host, whatever the ports; an IPv4 address equals its form in IPv6.
 */
bool tl_address_same_host (const struct tl_address *a,
                           const struct tl_address *b);

unsigned tl_address_port (const struct tl_address *address);
void tl_address_set_port (struct tl_address *address, unsigned port);

/* As tl_address_parse reads it. */
void tl_address_format (const struct tl_address *address,
                        char text[TL_ADDRESS_TEXT]);

#endif
