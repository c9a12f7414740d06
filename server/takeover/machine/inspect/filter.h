/* Whether a firewall's rules let a client open a TCP connection.  The client's
 * address is not known, and neither is the result of a match that these files
 * do not implement, so a rule with either may or may not apply.  Pure.
 */
#ifndef TWINLOG_MACHINE_INSPECT_FILTER_H
#define TWINLOG_MACHINE_INSPECT_FILTER_H

#include "lib/fact.h"

#include <jansson.h>

/* The first packet of the connection. */
struct filter_packet {
  const char *interface;
  bool v6;
  unsigned port;
};

/* Is PACKET dropped or rejected, whoever sends it?  TEXT is the output of
 * nft --json list ruleset, or of iptables-save for the packet's family.
 */
bool filter_nft_blocks (const char *text, const struct filter_packet *packet);
bool filter_iptables_blocks (const char *text,
                             const struct filter_packet *packet);

/* ---- filter.c: the chains, once a parser has matched the packet ---- */

enum filter_action {
  FILTER_CONTINUE,
  FILTER_ACCEPT, /* or any action that might */
  FILTER_DROP,
  FILTER_RETURN,
  FILTER_JUMP,
  FILTER_GOTO,
};

/* Append a rule to a chain in the object CHAINS.  TARGET is the chain for a
 * jump or a goto.
 */
void filter_add (json_t *chains, const char *chain, enum tl_fact matches,
                 enum filter_action action, const char *target);

/* Does no path through the base CHAIN accept the packet? */
bool filter_blocks (json_t *chains, const char *chain, bool drops_by_default);

static inline enum tl_fact
filter_not (enum tl_fact fact)
{
  return fact == TL_UNKNOWN ? fact : tl_fact_of (fact == TL_NO);
}

static inline enum tl_fact
filter_and (enum tl_fact one, enum tl_fact other)
{
  return one == TL_YES || other == TL_NO ? other : one;
}

/* PATTERN is a name, or a prefix and the WILDCARD. */
bool filter_is_interface (const char *pattern, char wildcard,
                          const struct filter_packet *packet);

#endif
