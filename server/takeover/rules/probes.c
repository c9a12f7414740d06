#include "probes.h"

#define ARMING 60000000u /* microseconds */
#define TOGETHER 2u      /* rounds between the two networks' last answers */

unsigned
tl_probes_silence (const struct tl_probes *p)
{
  unsigned link = p->misses[TL_NET_LINK], clients = p->misses[TL_NET_CLIENTS];

  return link < clients ? link : clients;
}

/* The secondary needs `steady`, which ends sooner than the primary's `armed`.
 * So a primary that lives acts on every outage that the secondary acts on.
 */
void
tl_probes_round (struct tl_probes *p, const struct tl_probe_answers *answers,
                 uint64_t interval)
{
  bool was_silent = tl_probes_silence (p) >= TL_ROUNDS_SILENT;
  unsigned both, longest = 0;

  for (unsigned i = 0; i < TL_NETWORKS; i++) {
    if (answers->peer[i] && p->misses[i] >= TL_ROUNDS_SILENT)
      p->steady = 0;
    if (answers->peer[i])
      p->misses[i] = 0;
    else if (p->misses[i] <= TL_ROUNDS_LAPSE)
      p->misses[i]++;
    if (p->misses[i] > longest)
      longest = p->misses[i];
  }
  both = tl_probes_silence (p);
  p->unwitnessed = both == 0 || answers->witness ? 0 : p->unwitnessed + 1;

  if (longest > TL_ROUNDS_LAPSE || (was_silent && both == 0))
    *p = (struct tl_probes){.misses = {p->misses[0], p->misses[1]}};
  if (longest >= TL_ROUNDS_SILENT && longest > both + TOGETHER)
    p->steady = 0; /* a cable or a switch, not a machine */
  if (p->unwitnessed >= TL_ROUNDS_SILENT)
    p->steady = 0; /* this machine may be the one that is cut off */
  if (longest == 0)
    p->steady += interval;
  if (p->steady >= ARMING)
    p->armed = true;
}

static bool
either_has (const struct tl_probe_facts *facts, enum tl_ports ports)
{
  return facts->own_ports == ports || facts->peer_ports == ports;
}

enum tl_probe_limit
tl_probes_limit (const struct tl_probes *p, const struct tl_probe_facts *facts,
                 enum tl_probe_verdict verdict)
{
  bool promotes = verdict == TL_PEER_DEAD;

  if (facts->own == TL_BY_DEADLINE || facts->peer == TL_BY_DEADLINE)
    return TL_LIMIT_OFF;
  if (either_has (facts, TL_PORTS_NO_NETWORK))
    return TL_LIMIT_NO_NETWORK;
  if (either_has (facts, TL_PORTS_UNKNOWN))
    return TL_LIMIT_NO_REPORT;
  if (either_has (facts, TL_PORTS_SHARED))
    return TL_LIMIT_SHARED_PORT;
  if (promotes && facts->peer_ports == TL_PORTS_ONE_CARD)
    return TL_LIMIT_ONE_CARD;
  if (p->misses[TL_NET_LINK] > TL_ROUNDS_LAPSE)
    return TL_LIMIT_LINK_SILENT;
  if (p->misses[TL_NET_CLIENTS] > TL_ROUNDS_LAPSE)
    return TL_LIMIT_CLIENTS_SILENT;
  if (!p->armed || (promotes && (p->steady < ARMING || !facts->peer_armed)))
    return TL_LIMIT_ARMING;
  return promotes && !facts->witness ? TL_LIMIT_NO_WITNESS : TL_LIMIT_NONE;
}

enum tl_detection
tl_probes_detection (const struct tl_probes *p,
                     const struct tl_probe_facts *facts,
                     enum tl_probe_verdict verdict)
{
  if (tl_probes_limit (p, facts, verdict) != TL_LIMIT_NONE)
    return TL_BY_DEADLINE;
  return verdict == TL_PEER_SILENT ||
                 (facts->own == TL_BY_SILENCE && facts->peer == TL_BY_SILENCE)
             ? TL_BY_SILENCE
             : TL_BY_CARRIER;
}

enum tl_probe_verdict
tl_probes_verdict (const struct tl_probes *p,
                   const struct tl_probe_facts *facts, bool carrier_lost)
{
  enum tl_detection by = tl_probes_detection (p, facts, TL_PEER_DEAD);
  unsigned rounds = tl_probes_silence (p);

  if (rounds >= TL_ROUNDS_DEAD &&
      (by == TL_BY_SILENCE || (by == TL_BY_CARRIER && carrier_lost)))
    return TL_PEER_DEAD;
  return rounds >= TL_ROUNDS_SILENT &&
                 tl_probes_limit (p, facts, TL_PEER_SILENT) == TL_LIMIT_NONE
             ? TL_PEER_SILENT
             : TL_PEER_MAY_LIVE;
}
