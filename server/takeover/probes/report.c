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
    [TL_LIMIT_OFF] = {"off", "a node has detection=deadline, or is of an "
                             "earlier release"},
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

static json_t *
host_json (const struct in6_addr *host)
{
  char text[INET6_ADDRSTRLEN];

  if (IN6_IS_ADDR_UNSPECIFIED (host))
    return NULL;
  inet_ntop (AF_INET6, host, text, sizeof text);
  return json_string (IN6_IS_ADDR_V4MAPPED (host) ? strrchr (text, ':') + 1
                                                  : text);
}

static struct in6_addr
host_of_json (const json_t *value)
{
  const char *text = json_string_value (value) ?: "";
  int family = strchr (text, ':') ? AF_INET6 : AF_INET;
  struct in6_addr bytes;

  return inet_pton (family, text, &bytes) == 1 ? probe_host (family, &bytes)
                                               : in6addr_any;
}

/* How this machine would reach VERDICT. */
static json_t *
detection_json (const struct prober *p, const struct tl_probe_facts *facts,
                enum tl_probe_verdict verdict)
{
  const struct tl_probes *probes = &p->news.probes;
  enum tl_probe_limit limit = tl_probes_limit (probes, facts, verdict);

  return json_pack (
      "{s:s, s:s, s:s}", "by",
      tl_detection_word (tl_probes_detection (probes, facts, verdict)),
      "reason", limits[limit].word, "text", limits[limit].text);
}

void
prober_report (const struct prober *p, json_t *report)
{
  struct tl_probe_facts facts = probe_facts (&p->orders, &p->news);
  json_t *witnesses = json_array ();

  for (unsigned i = 0; i < WITNESSES; i++)
    json_array_append_new (witnesses, host_json (&p->news.witnesses[i]));
  json_object_set_new (
      report, "probes",
      json_pack ("{s:o?, s:s, s:o, s:o, s:o}", "address",
                 host_json (&p->news.ends.own), "ports", ports[facts.own_ports],
                 "witnesses", witnesses, "primary",
                 detection_json (p, &facts, TL_PEER_DEAD), "standby",
                 detection_json (p, &facts, TL_PEER_SILENT)));
}

void
prober_read_report (struct probe_orders *orders, const json_t *report)
{
  const json_t *theirs = json_object_get (report, "probes");
  struct tl_probe_facts *facts = &orders->facts;
  /* No report can arrive during the silence that it is needed for. */
  uint64_t valid = TL_REPORT_VALID + TL_ROUNDS_LAPSE * orders->interval / 1000;
  uint64_t age = tl_json_age (report);

  orders->peer[TL_NET_CLIENTS] =
      host_of_json (json_object_get (theirs, "address"));
  for (unsigned i = 0; i < WITNESSES; i++)
    orders->peer_witnesses[i] = host_of_json (
        json_array_get (json_object_get (theirs, "witnesses"), i));
  facts->peer_ports = TL_PORTS_TWO_CARDS;
  while (facts->peer_ports != TL_PORTS_UNKNOWN &&
         !status_says (theirs, "ports", ports[facts->peer_ports]))
    facts->peer_ports--;
  facts->peer_armed = status_says (json_object_get (theirs, "standby"), "by",
                                   tl_detection_word (TL_BY_SILENCE));
  orders->peer_valid_until =
      age < valid ? clock_milliseconds () + (int64_t)(valid - age) : 0;
}
