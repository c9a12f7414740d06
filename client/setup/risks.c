/* The last lines before the question: what can still go wrong. */
#include "setup/setup.h"
#include "setup/rules/risks.h"
#include "probes/probes.h"
#include "serve/serve.h"

#include "config/addresses.h"
#include "config/registration.h"
#include "spool/spool.h"

#define HAS(risks, risk) ((risks) & (1U << (risk)))
#define GIB (UINT64_C (1) << 30)

/* ---- The facts ---- */

/* VLANs and bridges have other names than their port. */
static bool
share_port (const char *one, const char *other)
{
  return strcmp (one, other) == 0 ||
         (probe_has_card (one) && probe_has_card (other) &&
          probe_ports (one, other) == TL_PORTS_SHARED);
}

/* Does the route to every address of the peer use a port of INTERFACE? */
static bool
carries_replication (const struct tl_node_config *config, const char *interface)
{
  struct tl_addresses peers;
  char error[SETUP_LINE];

  if (tl_addresses_parse (config->peer, &peers, error, sizeof error) == -1)
    return false;
  for (const struct tl_address *at = peers.at; at < peers.at + peers.n; at++) {
    struct probe_orders orders = {.peer[TL_NET_LINK] = probe_host_of (
                                      (const struct sockaddr *)&at->storage),
                                  .zone = tl_address_zone (at)};
    struct probe_ends ends;

    probe_find_ends (&orders, &ends);
    if (!share_port (ends.name[TL_NET_LINK], interface))
      return false;
  }
  return true;
}

/* The link to the clients whose failure would also disconnect the nodes. */
static const char *
find_only_link (const struct tl_node_config *config)
{
  static struct serve_addresses floating;

  serve_list_parse (&floating, config->serve_address);
  SERVE_FOR (one, &floating)
    if (carries_replication (config, one->interface))
      return one->interface;
  return config->watch_link && carries_replication (config, config->watch_link)
             ? config->watch_link
             : NULL;
}

static struct tl_risk_facts
look (const struct setup_job *job)
{
  const struct tl_node_config *config = &job->parameters.config;
  const char *peer = lines_of_peer (&job->parameters, config->node)->node;
  char file[PATH_MAX];

  return (struct tl_risk_facts){
      .spools =
          config->spool && (lines_value (&job->lines, TL_KEY_SPOOL, NULL) ||
                            lines_value (&job->lines, TL_KEY_SPOOL, peer)),
      .lossless = config->spool_lag == 0 && config->spool_required,
      .accepts_loss = config->accepts_loss,
      .requires_tls = config->tls.mode == TL_TLS_REQUIRE,
      .one_link = find_only_link (config),
      .exports = job->exports,
      .nfs_is_ours =
          config->serve_nfs ||
          serve_find_nfs (host_path (TL_CONFIG_DIRECTORY), job->volume, file),
      .open = job->facts.imported == TL_YES &&
              (!job->facts.file || tl_setup_may_correct (&job->facts))};
}

/* ---- The words ---- */

static void
print_power (const struct setup_job *job, bool spools, unsigned risks)
{
  const struct tl_node_config *config = &job->parameters.config;
  bool offers = HAS (risks, TL_OFFER_SPOOL) || HAS (risks, TL_OFFER_ACCEPT);

  fputs ("- A power failure of both machines loses ", stdout);
  if (!spools)
    puts ("the last seconds of acknowledged");
  else if (config->spool_lag > 0)
    printf ("up to %g s of acknowledged\n", (double)config->spool_lag / 1e6);
  else
    puts ("a failed spool's acknowledged");
  printf ("  writes, and %s.  Use a UPS%s\n",
          HAS (risks, TL_RISK_OUTAGE)
              ? "nothing is served until root accepts the loss"
              : "clients' databases and VMs may corrupt files",
          offers ? ", or add:" : ".");
  if (HAS (risks, TL_OFFER_SPOOL))
    printf ("    spool=/var/lib/twinlog/%s.spool  to lose at most 1 s; needs "
            "%" PRIu64 " GiB of SSD\n",
            job->volume, (tl_spool_space (config->size) + GIB - 1) / GIB);
  if (HAS (risks, TL_OFFER_ACCEPT))
    puts ("    on-log-loss=accept  to resume unattended; unsafe for clients' "
          "databases, VMs");
}

static void
print_nfs (const struct tl_node_config *config, bool open)
{
  printf ("- Warning: the pool has NFS exports, but NFS does not move with it, "
          "so in a\n  takeover its clients %s.\n  ",
          config->serve_address ? "lose their locks and can get I/O errors"
                                : "hang");
  if (open)
    printf ("Unless your own scripts move NFS, add %s--nfs.\n",
            config->serve_address ? "" : "--address ADDRESS/PREFIX ");
  else
    puts ("See \"Adding NFS to an existing pair\" in twinlog-services(7).");
}

void
setup_name_risks (const struct setup_job *job)
{
  const struct tl_node_config *config = &job->parameters.config;
  const struct tl_risk_facts facts = look (job);
  unsigned risks = tl_setup_risks (&facts);

  puts ("\nWhat can still go wrong:");
  if (HAS (risks, TL_RISK_LOSS))
    print_power (job, facts.spools, risks);
  if (HAS (risks, TL_RISK_NFS_STAYS))
    print_nfs (config, facts.open);
  if (HAS (risks, TL_RISK_ONE_LINK))
    printf ("- Warning: replication shares the clients' link, %s.  If that "
            "link fails on\n  the serving machine, the pool stays there, and "
            "the clients are not served.\n  %s.\n",
            find_only_link (config),
            facts.open ? "Connect the machines by a second port, and give "
                         "--peer the address there"
                       : "Connect a second port; see \"Changing the "
                         "replication addresses\" in twinlog-guide(7)");
  if (HAS (risks, TL_RISK_RESET))
    printf ("- A machine resets itself if it is fenced%s or loses the pool's "
            "disks.\n",
            config->moves_on_hang ? ", hangs," : "");
  if (HAS (risks, TL_RISK_PLAIN_LINK))
    puts ("- With tls=off, every user of either machine, and anyone on the "
          "replication\n  network, can read and change the log.");
}
