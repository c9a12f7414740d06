/* The requirements of machine/inspect/require.h, on their way to the standby.
 * PEER is the other machine's report, or NULL.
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

/* OWN becomes LIST, which may be NULL. */
void require_set (struct requirements *own, json_t *list);

/* Add the next piece to RECEIVED.  True if that has changed. */
bool require_receive (struct requirements *received, const json_t *peer);

bool require_is_offered (const json_t *peer);
bool require_is_complete (const struct requirements *received);

/* Has the agent of REPORT yet to check what PEER offers? */
bool require_is_unchecked (const json_t *report, const json_t *peer);

/* Has the peer yet to receive a piece of OWN? */
bool require_is_owed (const struct requirements *own, const json_t *peer);

/* The object "requirements" of this machine's report. */
json_t *require_report (const struct requirements *own,
                        const struct requirements *received,
                        const json_t *peer);

#endif
