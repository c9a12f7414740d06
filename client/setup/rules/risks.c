#include "risks.h"

#include <stdcountof.h>

unsigned
tl_setup_risks (const struct tl_risk_facts *f)
{
  bool loses = !(f->spools && f->lossless), waits = loses && !f->accepts_loss;
  const bool applies[] = {
      [TL_RISK_LOSS] = loses,
      [TL_RISK_OUTAGE] = waits,
      [TL_OFFER_SPOOL] = f->open && !f->spools,
      [TL_OFFER_ACCEPT] = f->open && waits,
      [TL_RISK_NFS_STAYS] = f->exports && !f->nfs_is_ours,
      [TL_RISK_ONE_LINK] = f->one_link,
      [TL_RISK_RESET] = true,
      [TL_RISK_PLAIN_LINK] = !f->requires_tls,
  };
  unsigned risks = 0;

  for (unsigned risk = 0; risk < countof (applies); risk++)
    risks |= (unsigned)applies[risk] << risk;
  return risks;
}
