/* The next step of `twinlog setup` on one machine.  It follows from what
 * exists, and not from what an earlier run did.  Pure, any thread.
 */
#ifndef TWINLOG_SETUP_RULES_SETUP_H
#define TWINLOG_SETUP_RULES_SETUP_H

#include "lib/fact.h"

enum tl_setup_arbiter {
  TL_SETUP_ARBITER_UNKNOWN, /* or incomplete, or another pair's */
  TL_SETUP_ARBITER_BLANK,   /* no partition has a header or a signature */
  TL_SETUP_ARBITER_EMPTY,   /* it is this pair's, and has no record */
  TL_SETUP_ARBITER_RECORD,
};

struct tl_setup_facts {
  enum tl_fact imported;  /* on this machine */
  enum tl_fact logged;    /* the pool has a log on the volume */
  enum tl_fact other_log; /* ... on any other device */
  enum tl_fact taken;     /* another imported pool uses the volume */
  enum tl_fact labelled;  /* the volume's device has a pool's label */
  enum tl_fact created;   /* the state file has a view */
  bool proposed;          /* ... or a proposal */
  enum tl_setup_arbiter arbiter;
  bool same_host_id; /* the pool's labels say that this host id has it */
  bool named;        /* the machine has its node name, or needs none */
  bool file;         /* the volume has its configuration file */
  bool units;        /* both are enabled and active */
  bool pending;      /* the handover has not happened on this machine */
  bool empty;        /* both nodes have lost their RAM */
  bool options;      /* the ZFS module needs some, to lose no writes */
  bool settings;     /* so do the pool or its NFS server */
  bool connected, primary, peer_primary, two_copies;
};

enum tl_setup_step {
  /* The changes, in their order. */
  TL_SETUP_NAME,
  TL_SETUP_FILE,
  TL_SETUP_OPTIONS,
  TL_SETUP_INIT,
  TL_SETUP_UNITS,
  TL_SETUP_CREATE,
  TL_SETUP_RENEW, /* of a volume that has never been a log */
  TL_SETUP_ADD,
  TL_SETUP_SETTINGS, /* sync=always would be slow without the log */
  TL_SETUP_HANDOVER, /* until then, the stock NFS server may run */

  TL_SETUP_AWAIT_PEER,
  TL_SETUP_AWAIT_DEVICE,
  TL_SETUP_DONE,

  /* The refusals. */
  TL_SETUP_UNKNOWN,
  TL_SETUP_LOG_LOST,
  TL_SETUP_FILE_LOST,
  TL_SETUP_OTHER_LOG,
  TL_SETUP_TAKEN,
  TL_SETUP_BAD_ARBITER,
  TL_SETUP_OLD_ARBITER,
  TL_SETUP_NOT_FIRST,
  TL_SETUP_NOT_PRIMARY,
  TL_SETUP_SAME_HOST_ID,
};

enum tl_setup_step tl_setup_next (const struct tl_setup_facts *facts);

/* The changes that remain unless there is a refusal, as a set of 1 << step. */
unsigned tl_setup_changes (const struct tl_setup_facts *facts);

/* May a command that differs from the file replace it? */
bool tl_setup_may_correct (const struct tl_setup_facts *facts);

#endif
