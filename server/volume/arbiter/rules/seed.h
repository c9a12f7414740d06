/* May a node's view become the arbiter's record?  twinlog-arbiter(7).
 * Pure, any thread.
 */
#ifndef TWINLOG_ARBITER_RULES_SEED_H
#define TWINLOG_ARBITER_RULES_SEED_H

#include "core/sharing.h"
#include "core/view.h"

struct tl_seed_facts {
  const struct tl_record *state; /* of this node */
  /* The arbiter's record; NULL: it has none. */
  const struct tl_view *view;
  const struct tl_uuid *uuid;

  bool running;      /* the node answers, and is in the view of `state` */
  bool reconfigured; /* it may use another arbiter than its file names */
  bool connected;
  bool peer_primary;
  enum tl_seeding seeding; /* as the node says */
  bool forced;
};

enum tl_seed {
  TL_SEED_WRITE,
  TL_SEED_RENEW,   /* have the node write a new view: TL_CMD_SEED */
  TL_SEED_PRESENT, /* the record is right already */
  /* Always refused. */
  TL_SEED_NO_VIEW,
  TL_SEED_SUPERSEDED,
  TL_SEED_SECONDARY,
  TL_SEED_HELD,
  /* Refused unless forced. */
  TL_SEED_OTHER_VOLUME,
  TL_SEED_STOPPED,
  TL_SEED_RECONFIGURED,
  TL_SEED_ALONE,
  TL_SEED_PEER,
  TL_SEED_UNPROVEN
};

enum tl_seed tl_seed_decide (const struct tl_seed_facts *facts);

#endif
