/* The list of floating addresses in serve-address=. */
#ifndef TWINLOG_CONFIG_SERVE_ADDRESS_H
#define TWINLOG_CONFIG_SERVE_ADDRESS_H

#include <net/if.h>
#include <netinet/in.h>

#define SERVE_ADDRESSES 16 /* these fit into a parameter of the status */
#define SERVE_LIST_SIZE 1200

union serve_socket {
  struct sockaddr any;
  struct sockaddr_in v4;
  struct sockaddr_in6 v6;
};

struct serve_address {
  union serve_socket ip;
  unsigned prefix;
  char text[INET6_ADDRSTRLEN]; /* in its shortest form */
  char interface[IF_NAMESIZE];
};

struct serve_addresses {
  unsigned n;
  struct serve_address at[SERVE_ADDRESSES];
};

/* NOLINTBEGIN(bugprone-macro-parentheses): ONE is a declarator. */
#define SERVE_FOR(one, list)                                                   \
  for (const struct serve_address *one = (list)->at;                           \
       one < (list)->at + (list)->n; one++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* TEXT begins with "ADDRESS/PREFIX INTERFACE". */
bool serve_parse_address (struct serve_address *address, const char *text);

/* TEXT has such entries with commas between them, or is empty or NULL. */
bool serve_list_parse (struct serve_addresses *list, const char *text);

const char *serve_list_text (const struct serve_addresses *list,
                             char text[SERVE_LIST_SIZE]);

/* The entry for ADDRESS, with any prefix and interface; or NULL. */
const struct serve_address *
serve_list_find (const struct serve_addresses *list,
                 const struct serve_address *address);

/* Does LIST have ADDRESS with the same prefix and interface? */
bool serve_list_has (const struct serve_addresses *list,
                     const struct serve_address *address);

/* Are two values equal, apart from their order and their interfaces? */
bool serve_lists_alike (const char *one, const char *other);

#endif
