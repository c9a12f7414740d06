/* Does a request that cannot complete wait, or fail?  Rule T11 of
 * twinlog-agent(7).  After an error of its log, ZFS acknowledges writes that
 * no replay finds, until its next transaction group is on disk.
 */
#ifndef TWINLOG_CORE_HOLD_H
#define TWINLOG_CORE_HOLD_H

#include "core.h"

enum tl_content { TL_CONTENT_UNKNOWN, TL_CONTENT_ZFS, TL_CONTENT_OTHER };

/* What a node's parameters say of a takeover without an operator.  Each value
 * is stronger evidence than the one before.
 */
enum tl_automation {
  TL_AUTOMATION_NONE,
  TL_AUTOMATION_UNKNOWN,  /* the peer has not reported all of them */
  TL_AUTOMATION_POSSIBLE, /* auto-promote=, or any command in notify= */
  TL_AUTOMATION_POOLS,    /* notify= names twinlog-failover */
  TL_AUTOMATION_TAKEOVER
};

/* What the rule needs beside the core's own state.  All 0 in a new core. */
struct tl_hold_facts {
  enum tl_content content;
  enum tl_automation own, peer;
  bool explicit_error; /* on-partner-loss=error was given */
  bool spool_freezes;  /* on-spool-failure=freeze */
};

/* The verdict, with its reason. */
enum tl_hold {
  TL_FAILS_EXPLICIT,
  TL_FAILS_NO_ZFS,
  TL_FAILS_NO_TAKEOVER,
  TL_FAILS_PEER_STOPPED,
  TL_FAILS_DISCONNECTED, /* an operator gave --disconnect */
  TL_WAITS_TAKEOVER,
  TL_WAITS_PEER_UNKNOWN,
  TL_WAITS_FREEZE,
  TL_WAITS_SPOOL
};

static inline bool
tl_hold_waits (enum tl_hold hold)
{
  return hold >= TL_WAITS_TAKEOVER;
}

/* The verdict of the settings, for a pair with two copies.  Of CONFIG it reads
 * the policy and the spool's parameters.
 */
enum tl_hold tl_hold_rule (const struct tl_hold_facts *facts,
                           const struct tl_core_config *config);

/* Do the FACTS show that the volume is the log of a ZFS pool? */
bool tl_hold_is_log (const struct tl_hold_facts *facts);

/* FACTS apply from now on.  After a change, the owner sends TL_EV_TIME. */
void tl_core_hold_facts (struct tl_core *core,
                         const struct tl_hold_facts *facts);

/* The verdict for this node now.  If requests wait, so must a device whose node
 * has died.
 */
enum tl_hold tl_core_hold (const struct tl_core *core);

#endif
