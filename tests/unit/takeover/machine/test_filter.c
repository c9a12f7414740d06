/* Firewall rules: a port counts as closed only if no client could pass. */
#include "machine/inspect/filter.h"

#include "unit.h"

#include <stdio.h>
#include <string.h>

static const struct filter_packet packet = {"eth0", false, 2049};

struct row {
  const char *rules;
  bool blocks;
};

START_TEST (iptables)
{
  static const struct row rows[] = {
      {"", true},
      {"-A INPUT -p tcp -m tcp --dport 2049 -j ACCEPT", false},
      {"-A INPUT -p tcp -m tcp --dport 20490 -j ACCEPT", true},
      {"-A INPUT -p tcp -m tcp ! --dport 22 -j ACCEPT", false},
      {"-A INPUT -p udp -m udp --dport 2049 -j ACCEPT", true},
      {"-A INPUT -p tcp -m multiport --dports 22,2000:2049 -j ACCEPT", false},
      {"-A INPUT -s 192.0.2.0/24 -j ACCEPT", false},
      {"-A INPUT -s 192.0.2.0/24 -i lo -j ACCEPT", true},
      {"-A INPUT -i eth+ -j ACCEPT", false},
      {"-A INPUT ! -i eth0 -j ACCEPT", true},
      {"-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT", true},
      {"-A INPUT -m conntrack --ctstate NEW -j ACCEPT", false},
      {"-A INPUT -m comment --comment \"\\\" -i lo -j DROP\" -j ACCEPT", false},
      {"-A INPUT -j LOG --log-prefix \"x\"", true},
      {"-A INPUT -j NFQUEUE", false},
      {"-A INPUT -j REJECT\n-A INPUT -j ACCEPT", true},
      {"-A INPUT -m socket -j DROP\n-A INPUT -j ACCEPT", false},
      {"-A INPUT -j own\n-A INPUT -j ACCEPT", false},
      {"-A INPUT -g own\n-A INPUT -j ACCEPT", true},
      {"-A INPUT -j own\n-A INPUT -j ACCEPT\n-A own -j DROP", true},
      {"-A INPUT -j own\n-A own -j RETURN\n-A own -j ACCEPT", true},
      {"-A INPUT -j own\n-A own -j own", false},
      {"-A own -j ACCEPT", true},
  };
  char text[1024];

  for (size_t i = 0; i < UNIT_COUNT (rows); i++) {
    snprintf (text, sizeof text,
              "*nat\n:INPUT ACCEPT [0:0]\n-A INPUT -j ACCEPT\nCOMMIT\n*filter\n"
              ":INPUT DROP [0:0]\n:own - [0:0]\n%s\nCOMMIT\n",
              rows[i].rules);
    ck_assert_msg (filter_iptables_blocks (text, &packet) == rows[i].blocks,
                   "%s", rows[i].rules);
  }
  ck_assert (!filter_iptables_blocks ("*filter\n:INPUT DROP [0:0]\n", &packet));
  ck_assert (!filter_iptables_blocks (
      "*filter\n:INPUT ACCEPT [0:0]\n:FORWARD DROP [0:0]\nCOMMIT\n", &packet));
}
END_TEST

static bool
nft_blocks (const char *family, const char *flags, const char *statements)
{
  char text[2048];

  snprintf (text, sizeof text,
            "{'nftables': [{'table': {'family': '%s', 'name': 't'%s}},"
            "{'chain': {'family': '%s', 'table': 't', 'name': 'in',"
            " 'hook': 'input', 'policy': 'drop'}},"
            "{'rule': {'family': '%s', 'table': 't', 'chain': 'in',"
            " 'expr': [%s]}}]}",
            family, flags, family, family, statements);
  for (char *quote; (quote = strchr (text, '\''));)
    *quote = '"';
  return filter_nft_blocks (text, &packet);
}

#define IF(left, op, right)                                                    \
  "{'match': {'left': " left ", 'op': '" op "', 'right': " right "}}, "
#define FIELD(header, name)                                                    \
  "{'payload': {'protocol': '" header "', 'field': '" name "'}}"
#define PORT FIELD ("tcp", "dport")
#define KEY(kind, name) "{'" kind "': {'key': '" name "'}}"
#define ACCEPT "{'accept': null}"
#define MAP(key, data) "{'vmap': {'key': " key ", 'data': " data "}}"

START_TEST (nft)
{
  static const struct row rows[] = {
      {"{'counter': {}}", true},
      {IF (PORT, "==", "2049") ACCEPT, false},
      {IF (PORT, "!=", "2049") ACCEPT, true},
      {IF (PORT, ">", "1024") ACCEPT, false},
      {IF (PORT, "==", "'@ports'") ACCEPT, false},
      {IF (PORT, "==", "{'set': [22, {'range': [2049, 2050]}]}") ACCEPT, false},
      {IF (PORT, "==", "{'set': [22, {'range': [111, 2048]}]}") ACCEPT, true},
      {IF (FIELD ("udp", "dport"), "==", "2049") ACCEPT, true},
      {IF (FIELD ("ip", "saddr"), "==", "'192.0.2.3'") ACCEPT, false},
      {IF (FIELD ("ip6", "saddr"), "!=", "'fd00::3'") ACCEPT, true},
      {IF (KEY ("meta", "iifname"), "==", "'eth*'") ACCEPT, false},
      {IF (KEY ("meta", "iif"), "==", "'lo'") ACCEPT, true},
      {IF (KEY ("meta", "l4proto"), "==", "'icmp'") ACCEPT, true},
      {IF (KEY ("ct", "state"), "in", "['related', 'new']") ACCEPT, false},
      {IF (KEY ("ct", "state"), "in", "'established'") ACCEPT, true},
      {IF (KEY ("ct", "status"), "in", "'dnat'") ACCEPT, true},
      {MAP (KEY ("ct", "state"), "{'set': [['related', " ACCEPT "]]}"), true},
      {MAP (PORT, "{'set': [[2049, " ACCEPT "]]}"), false},
      {MAP (PORT, "'@verdicts'"), false},
      {"{'xt': null}", false},
  };

  for (size_t i = 0; i < UNIT_COUNT (rows); i++)
    ck_assert_msg (nft_blocks ("inet", "", rows[i].rules) == rows[i].blocks,
                   "%s", rows[i].rules);
  ck_assert (nft_blocks ("ip", ", 'flags': ['owner', 'persist']", ""));
  ck_assert (!nft_blocks ("ip", ", 'flags': 'dormant'", ""));
  ck_assert (!nft_blocks ("ip6", "", ""));
  ck_assert (!filter_nft_blocks ("", &packet));
}
END_TEST

UNIT_MAIN ("filter", iptables, nft)
