/* The links to the clients, as one machine sees them. */
#ifndef TWINLOG_RULES_LINKS_H
#define TWINLOG_RULES_LINKS_H

#include "lib/fact.h"

struct tl_links {
  /* The carrier of watch-link=.  TL_UNKNOWN: the parameter is not set.  TL_NO
   * also if the interface is down or does not exist.
   */
  enum tl_fact watched;
  bool watched_exists;
  bool watched_has_address; /* serve-address= names the same interface */

  /* The floating addresses, and those whose interface exists but is down or has
   * no carrier.
   */
  unsigned addresses, dead;

  /* The interface of the first dead address; otherwise watch-link= if WATCHED
   * is TL_NO; otherwise empty.
   */
  char first_dead[16];
};

#endif
