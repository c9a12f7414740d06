/* A firewall that would keep every client from this machine's NFS server.  A
 * connection from here would not show that, so this reads the rules.
 */
#include "machine/inspect/inspect.h"
#include "machine/inspect/filter.h"
#include "serve/serve.h"

/* A listing would load the kernel's modules. */
static bool
has_nftables (void)
{
  return inspect_exists ("/sys/module/nf_tables");
}

static bool
has_iptables (bool v6)
{
  char table[32];

  return has_nftables () ||
         host_text (host_path ("/proc/net/ip%s_tables_names", v6 ? "6" : ""),
                    table, sizeof table) > 0;
}

/* The rules that ARGV prints; empty if it fails.  RUN keeps them. */
static const char *
rules_of (struct run *run, const char **argv)
{
  char file[PATH_MAX];

  if (!run->output && serve_find_program (argv[0], file)) {
    argv[0] = file;
    *run = run_ask (INSPECT_LIMIT, argv);
  }
  return run->output && run->status == 0 ? run->output : "";
}

enum { NFT, IPTABLES, IP6TABLES, LISTINGS };

static bool
blocks (struct run listings[LISTINGS], const struct filter_packet *packet)
{
  return (has_nftables () &&
          filter_nft_blocks (
              rules_of (&listings[NFT],
                        WORDS ("nft", "--json", "--terse", "list", "ruleset")),
              packet)) ||
         (has_iptables (packet->v6) &&
          filter_iptables_blocks (
              packet->v6
                  ? rules_of (&listings[IP6TABLES], WORDS ("ip6tables-save"))
                  : rules_of (&listings[IPTABLES], WORDS ("iptables-save")),
              packet));
}

/* Some of several addresses may be meant for other services. */
void
inspect_firewall (const struct tl_node_config *config, struct inspection *into)
{
  struct run listings[LISTINGS] = {0};
  struct serve_addresses floating;
  bool closed;
  unsigned port;

  if (!config || !config->serve_nfs ||
      !serve_list_parse (&floating, config->serve_address))
    return;
  port = serve_nfs_port ();
  closed = port != 0 && floating.n > 0;
  SERVE_FOR (one, &floating)
    closed = closed &&
             blocks (listings, &(struct filter_packet){
                                   one->interface,
                                   one->ip.any.sa_family == AF_INET6, port});
  if (closed)
    inspect_found (into, TL_FINDING_FIREWALL, "TCP port %u on %s", port,
                   floating.at[0].interface);
  for (unsigned i = 0; i < LISTINGS; i++)
    run_clear (&listings[i]);
}
