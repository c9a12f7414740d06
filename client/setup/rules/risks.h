/* What can still go wrong with a proposed pair, and which remedies a setup can
 * offer.  Pure, any thread.
 */
#ifndef TWINLOG_SETUP_RULES_RISKS_H
#define TWINLOG_SETUP_RULES_RISKS_H

struct tl_risk_facts {
  bool spools;       /* both nodes have one */
  bool lossless;     /* spool-lag=0, and a failed spool is not bypassed */
  bool accepts_loss; /* on-log-loss=accept */
  bool requires_tls;
  bool one_link;    /* replication has no port apart from a link to clients */
  bool exports;     /* the pool has NFS exports */
  bool nfs_is_ours; /* this volume or another has serve-nfs= */
  bool open; /* a repeated command can still change the lines of both nodes */
};

/* Worst first, and each remedy after its risk. */
enum tl_risk {
  TL_RISK_LOSS,   /* a power failure loses acknowledged writes */
  TL_RISK_OUTAGE, /* ... and the pair then waits for root */
  TL_OFFER_SPOOL,
  TL_OFFER_ACCEPT,
  TL_RISK_NFS_STAYS,
  TL_RISK_ONE_LINK,
  TL_RISK_RESET,
  TL_RISK_PLAIN_LINK,
};

/* A set of 1 << risk. */
unsigned tl_setup_risks (const struct tl_risk_facts *facts);

#endif
