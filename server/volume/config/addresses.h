/* The addresses of listen= and of peer=: one for each cable. */
#ifndef TWINLOG_CONFIG_ADDRESSES_H
#define TWINLOG_CONFIG_ADDRESSES_H

#include "config/address.h"

#define TL_ADDRESSES 8
#define TL_ADDRESSES_TEXT (TL_ADDRESSES * TL_ADDRESS_TEXT)

struct tl_addresses {
  struct tl_address at[TL_ADDRESSES];
  unsigned n;
};

/* Read one or more, with commas or white space between them.  One that comes
 * again counts once.  0, or -1 with one line in ERROR.
 */
int tl_addresses_parse (const char *text, struct tl_addresses *addresses,
                        char *error, size_t error_size);

/* As tl_addresses_parse reads them. */
void tl_addresses_format (const struct tl_addresses *addresses,
                          char text[TL_ADDRESSES_TEXT]);

/* The same host and the same port? */
bool tl_addresses_same (const struct tl_address *a, const struct tl_address *b);

/* Which one is on the host of ADDRESS, or -1. */
int tl_addresses_find (const struct tl_addresses *addresses,
                       const struct tl_address *address);

/* Can a node that listens at LISTEN ever meet one at PEER?  0, or -1 with one
 * line in ERROR.
 */
int tl_addresses_meet (const struct tl_addresses *listen,
                       const struct tl_addresses *peer, char *error,
                       size_t error_size);

/* Check one numeric ADDRESS:PORT or more.  0.0.0.0 and [::] pass; tl_node_open
 * refuses them for peer=.  0, or -1 with one line in ERROR.
 */
int tl_address_check (const char *text, char *error, size_t error_size);

/* Can a node on any machine have this LISTEN and PEER?  If PEER is NULL, only
 * the syntax is checked.  Returns the same.
 */
int tl_link_check (const char *listen, const char *peer, char *error,
                   size_t error_size);

#endif
