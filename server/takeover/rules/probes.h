/* Tells a dead machine from a slow one: rules D1 to D5 of twinlog-agent(7).
 * The verdict only shortens a wait.  The arbiter and the fence still decide.
 */
#ifndef TWINLOG_RULES_PROBES_H
#define TWINLOG_RULES_PROBES_H

#include "core/modes.h"
#include "core/rounds.h"

#include <stdint.h>

enum tl_network { TL_NET_LINK, TL_NET_CLIENTS, TL_NETWORKS };

/* The hardware below a machine's two networks. */
enum tl_ports {
  TL_PORTS_UNKNOWN, /* the machine does not report it */
  TL_PORTS_NO_NETWORK,
  TL_PORTS_SHARED, /* or not known to be separate */
  TL_PORTS_ONE_CARD,
  TL_PORTS_TWO_CARDS
};

struct tl_probe_facts {
  enum tl_detection own, peer;
  enum tl_ports own_ports, peer_ports;
  bool peer_armed; /* the other machine would notice this one's silence */
  bool witness;    /* a third host answers on the clients' network */
};

/* Who has answered since the last round. */
struct tl_probe_answers {
  bool peer[TL_NETWORKS];
  bool witness;
};

/* All zero at first. */
struct tl_probes {
  unsigned misses[TL_NETWORKS];
  unsigned unwitnessed; /* consecutive rounds without any answer */
  uint64_t steady;      /* microseconds of answers since the last outage */
  bool armed;
};

/* Why only the deadline applies. */
enum tl_probe_limit {
  TL_LIMIT_NONE,
  TL_LIMIT_OFF,
  TL_LIMIT_NO_NETWORK,
  TL_LIMIT_NO_REPORT,
  TL_LIMIT_SHARED_PORT,
  TL_LIMIT_ONE_CARD,
  TL_LIMIT_LINK_SILENT,
  TL_LIMIT_CLIENTS_SILENT,
  TL_LIMIT_NO_WITNESS,
  TL_LIMIT_ARMING,
  TL_LIMITS
};

enum tl_probe_verdict {
  TL_PEER_MAY_LIVE,
  TL_PEER_SILENT, /* enough for a primary */
  TL_PEER_DEAD    /* enough for a secondary */
};

void tl_probes_round (struct tl_probes *p,
                      const struct tl_probe_answers *answers,
                      uint64_t interval);

/* Rounds for which both networks have been silent. */
unsigned tl_probes_silence (const struct tl_probes *p);

/* What keeps this machine from reaching VERDICT if the other one dies now? */
enum tl_probe_limit tl_probes_limit (const struct tl_probes *p,
                                     const struct tl_probe_facts *facts,
                                     enum tl_probe_verdict verdict);

/* Which evidence does VERDICT need now? */
enum tl_detection tl_probes_detection (const struct tl_probes *p,
                                       const struct tl_probe_facts *facts,
                                       enum tl_probe_verdict verdict);

/* CARRIER_LOST: the interface of the replication link is up, and has none. */
enum tl_probe_verdict tl_probes_verdict (const struct tl_probes *p,
                                         const struct tl_probe_facts *facts,
                                         bool carrier_lost);

#endif
