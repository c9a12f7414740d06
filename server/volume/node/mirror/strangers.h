/* Connections that came to nothing before the other side had proved itself: all
 * are counted, few are logged.  One thread.
 */
#ifndef TWINLOG_NODE_MIRROR_STRANGERS_H
#define TWINLOG_NODE_MIRROR_STRANGERS_H

#include "config/address.h"

#include <stdint.h>

#define TL_STRANGERS 16 /* hosts that are logged in a minute, at most */

struct tl_strangers {
  uint64_t count;
  char last[400]; /* who it was, and why */
  struct {
    struct tl_address host;
    uint64_t until; /* time, when its minute ends */
  } logged[TL_STRANGERS];
};

/* Count one of HOST at the time NOW.  Is it to be logged? */
bool tl_strangers_note (struct tl_strangers *strangers,
                        const struct tl_address *host, uint64_t now);

#endif
