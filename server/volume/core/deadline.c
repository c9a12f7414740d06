/* By when a client's request ends, with success or an error: guarantee G4 of
 * twinlog-guarantees(7).
 */
#include "internal.h"

/* How long something may take that waits for the partner, and then for a new
 * view.
 */
uint64_t
arbitrated_limit (const struct tl_core *c)
{
  return c->config.deadline + c->config.arbiter_timeout + ARBITER_GRACE;
}

/* How long a request may take; NEVER under T11. */
uint64_t
request_limit (const struct tl_core *c)
{
  return hold_requests (c) ? NEVER : c->config.deadline;
}

/* The partner has been away, or has taken no data, for so long that new
 * requests fail at once; or the parts of R before this one have taken all the
 * time that it has.
 */
bool
fails_at_once (const struct tl_core *c, const struct tl_request *r)
{
  uint64_t limit = request_limit (c);

  if (limit == NEVER || decides_alone (c))
    return false;
  if (r->began != 0 && c->now >= r->began + limit)
    return true;
  return c->lost_at != 0 && c->now >= c->lost_at + limit;
}

static uint64_t
part_by (const struct tl_core *c, const struct tl_request *r)
{
  uint64_t by = r->entered + c->config.deadline;

  return by > r->sent + PART_GRACE ? by : r->sent + PART_GRACE;
}

/* By when the partner has to acknowledge the writes in flight that are later
 * parts of a request, so that the whole of it does not take longer than the
 * deadline; NEVER: there are none.  (Every other write was sent as it entered,
 * and the session's own deadline covers it.)
 */
uint64_t
requests_acknowledge_by (const struct tl_core *c)
{
  uint64_t by = NEVER;

  for (struct tl_request *r = c->parts_in_flight > 0 ? c->in_flight.first
                                                     : NULL;
       r != NULL; r = r->next)
    if (r->op != TL_OP_READ && r->entered < r->sent)
      by = earlier (by, part_by (c, r));
  return by;
}

uint64_t
requests_wake (const struct tl_core *c)
{
  uint64_t limit = request_limit (c), first = NEVER;

  if (limit == NEVER)
    return NEVER;
  for (struct tl_request *r = c->held.first; r != NULL; r = r->next)
    if (r->entered < first)
      first = r->entered;
  for (struct tl_request *r = c->parts_in_flight > 0 ? c->in_flight.first
                                                     : NULL;
       r != NULL; r = r->next)
    if (r->op == TL_OP_READ && r->entered < first)
      first = r->entered;
  return first == NEVER ? NEVER : first + limit;
}
