/* The requirements of machine/inspect/require.h, on their way to the standby.
 * PEER is the other machine's part of its report.
 */
#ifndef TWINLOG_AGENT_REQUIRE_SEND_H
#define TWINLOG_AGENT_REQUIRE_SEND_H

#include "machine/machine.h"

struct requirements {
  json_t *list;    /* NULL: none */
  uint64_t digest; /* of the whole list */
  size_t total;    /* LIST is shorter while it is on its way */
  size_t bytes;    /* that were received */
};

/* OWN becomes the list with this TEXT, which may be NULL. */
void require_set (struct requirements *own, const char *text);

/* Add the next piece to RECEIVED.  True if that has changed. */
bool require_receive (struct requirements *received,
                      const struct tl_reported_requirements *peer);

bool require_is_complete (const struct requirements *received);

/* Has the peer yet to receive a piece of OWN? */
bool require_is_owed (const struct requirements *own,
                      const struct tl_reported_requirements *peer);

/* This machine's part.  PIECE is to be freed. */
struct tl_reported_requirements
require_report (const struct requirements *own,
                const struct requirements *received,
                const struct tl_reported_requirements *peer);

#endif
