/* What twinlog reload asks of a core. */
#ifndef TWINLOG_CORE_CHANGE_H
#define TWINLOG_CORE_CHANGE_H

#include "view.h"

enum tl_policy {
  TL_POLICY_ERROR,
  TL_POLICY_ARBITER,
  TL_POLICY_FREEZE,
  TL_POLICY_CONTINUE
};

struct tl_change {
  /* As in struct tl_core_config, changed or not. */
  bool arbiter;
  enum tl_policy policy;
  bool auto_promote;
  uint64_t arbiter_timeout;
  bool reads_local;
  uint64_t resync_rate;
  uint64_t deadline;
  bool spool;
  uint64_t spool_lag;
  bool spool_required, spool_freezes;

  /* It is not the one in use: it is added, removed or replaced. */
  bool other_spool, other_arbiter;
  bool forced; /* the operator says that the peer uses no other record */

  /* What the new arbiter has just answered. */
  bool known; /* it has a record */
  struct tl_uuid uuid;
  struct tl_view view;
};

#endif
