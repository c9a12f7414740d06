/* The key "probes" of a machine's report: twinlog-internals(7). */
#include "probes/probes.h"
#include "query/facts.h"
#include "lib/clock.h"

#include "status/report.h"
#include "lib/fields.h"
#include "rules/readiness.h"

#include <arpa/inet.h>
#include <string.h>

static const char *const ports[] = {[TL_PORTS_UNKNOWN] = "unknown",
                                    [TL_PORTS_NO_NETWORK] = "no-network",
                                    [TL_PORTS_SHARED] = "shared",
                                    [TL_PORTS_ONE_CARD] = "one-card",
                                    [TL_PORTS_TWO_CARDS] = "two-cards"};

static const struct {
  const char *word, *text;
} limits[TL_LIMITS] = {
    [TL_LIMIT_NONE] = {"", ""},
    [TL_LIMIT_OFF] = {"off", "a node has detection=deadline"},
    [TL_LIMIT_NO_NETWORK] = {"no-network",
                             "probes need serve-address= or watch-link=, and "
                             "each machine's own address on that interface"},
    [TL_LIMIT_NO_REPORT] = {"no-report",
                            "an agent has not reported its networks"},
    [TL_LIMIT_SHARED_PORT] = {"shared-port",
                              "probes need separate physical ports for "
                              "replication and for the clients"},
    [TL_LIMIT_ONE_CARD] = {"one-card",
                           "one card of the primary carries both networks, and "
                           "its reset would look like a crash"},
    [TL_LIMIT_LINK_SILENT] = {"link-silent",
                              "it answers no ping on the replication link; "
                              "check the cable and the firewalls"},
    [TL_LIMIT_CLIENTS_SILENT] = {"clients-silent",
                                 "it answers no ping on the clients' network; "
                                 "check the switch and the firewalls"},
    [TL_LIMIT_NO_WITNESS] = {"no-witness",
                             "no gateway or client answers the standby's ping"},
    [TL_LIMIT_ARMING] = {"arming",
                         "probes count once both machines have answered them "
                         "for a minute, with the same deadline="},
};

/* NULL if there is none.  Otherwise the result points into TEXT. */
static const char *
host_text (const struct in6_addr *host, char text[INET6_ADDRSTRLEN])
{
  if (IN6_IS_ADDR_UNSPECIFIED (host))
    return NULL;
  inet_ntop (AF_INET6, host, text, INET6_ADDRSTRLEN);
  return IN6_IS_ADDR_V4MAPPED (host) ? strrchr (text, ':') + 1 : text;
}

static struct in6_addr
host_of_text (const char *text)
{
  int family = strchr (text, ':') ? AF_INET6 : AF_INET;
  struct in6_addr bytes;

  return inet_pton (family, text, &bytes) == 1 ? probe_host (family, &bytes)
                                               : in6addr_any;
}

/* How this machine would reach VERDICT. */
static struct tl_reported_detection
detection_of (const struct prober *p, const struct tl_probe_facts *facts,
              enum tl_probe_verdict verdict)
{
  const struct tl_probes *probes = &p->news.probes;
  enum tl_probe_limit limit = tl_probes_limit (probes, facts, verdict);

  return (struct tl_reported_detection){
      .by = tl_detection_word (tl_probes_detection (probes, facts, verdict)),
      .reason = limits[limit].word,
      .text = limits[limit].text};
}

void
prober_report (struct prober *p, struct tl_reported_probes *report)
{
  struct tl_probe_facts facts = probe_facts (&p->orders, &p->news);
  struct tl_texts *witnesses = &report->witnesses;

  *report = (struct tl_reported_probes){
      .reported = true,
      .address = host_text (&p->news.ends.own, p->texts[WITNESSES]),
      .ports = ports[facts.own_ports],
      .primary = detection_of (p, &facts, TL_PEER_DEAD),
      .standby = detection_of (p, &facts, TL_PEER_SILENT)};
  for (unsigned i = 0; i < WITNESSES; i++) {
    const char *text = host_text (&p->news.witnesses[i], p->texts[i]);

    if (text)
      witnesses->at[witnesses->n++] = text;
  }
}

void
prober_read_report (struct probe_orders *orders,
                    const struct tl_agent_report *report)
{
  const struct tl_reported_probes *theirs = &report->probes;
  struct tl_probe_facts *facts = &orders->facts;
  /* No report can arrive during the silence that it is needed for. */
  uint64_t valid = TL_REPORT_VALID + TL_ROUNDS_LAPSE * orders->interval / 1000;
  uint64_t age = report->age;

  orders->peer[TL_NET_CLIENTS] = host_of_text (theirs->address);
  for (unsigned i = 0; i < WITNESSES; i++)
    orders->peer_witnesses[i] =
        host_of_text (i < theirs->witnesses.n ? theirs->witnesses.at[i] : "");
  facts->peer_ports = TL_PORTS_TWO_CARDS;
  while (facts->peer_ports != TL_PORTS_UNKNOWN &&
         strcmp (theirs->ports, ports[facts->peer_ports]) != 0)
    facts->peer_ports--;
  facts->peer_armed =
      strcmp (theirs->standby.by, tl_detection_word (TL_BY_SILENCE)) == 0;
  orders->peer_valid_until =
      age < valid ? clock_milliseconds () + (int64_t)(valid - age) : 0;
}
