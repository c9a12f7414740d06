/* Would a crash of the serving machine be taken over now?  The rules of
 * twinlog-takeover(7).  Pure: each machine's agent reports its findings, and
 * each node judges the two reports for its status.  No takeover depends on the
 * verdict, but a machine does not give its pools to a standby that is not
 * ready.
 */
#ifndef TWINLOG_CORE_READINESS_H
#define TWINLOG_CORE_READINESS_H

#include "core/takeover/takeover.h"

#define TL_INSPECTION_VALID (180 * TL_SECOND_US)

/* In the order in which they are shown: causes before their effects. */
enum tl_finding {
  /* Of the pair. */
  TL_FINDING_NOT_CREATED,
  TL_FINDING_DISCONNECTED,
  TL_FINDING_NO_PRIMARY,
  TL_FINDING_ONE_COPY,
  TL_FINDING_OLD_PEER,
  TL_FINDING_PARAMETERS_CONFLICT,
  TL_FINDING_TWO_ARBITERS,
  TL_FINDING_SAME_HOST_ID,

  /* Of a machine, from the state of its report. */
  TL_FINDING_NO_AGENT,
  TL_FINDING_BUSY,
  TL_FINDING_NOT_INSPECTED,
  TL_FINDING_NEWER_AGENT,

  /* Of a machine. */
  TL_FINDING_BAD_FILE,
  TL_FINDING_NO_ZFS,
  TL_FINDING_NO_NBD,
  TL_FINDING_NO_RECORD,
  TL_FINDING_ARBITER_LOST,
  TL_FINDING_SUSPENDED,
  TL_FINDING_NO_POOL,
  TL_FINDING_POOL_AWAY,
  TL_FINDING_POOL_ON_STANDBY,
  TL_FINDING_LOG_UNUSED,
  TL_FINDING_LOG_UNLABELLED,
  TL_FINDING_NAME_TAKEN,
  TL_FINDING_NO_RESERVATIONS,
  TL_FINDING_DISK_TOO_SMALL,
  TL_FINDING_TOO_FEW_DISKS,
  TL_FINDING_VDEV_MISSING,
  TL_FINDING_STRANGER_KEY,
  TL_FINDING_FENCE_IGNORED,
  TL_FINDING_UNRESERVED,
  TL_FINDING_DISKS_DIFFER,
  TL_FINDING_NO_POWER_COMMAND,
  TL_FINDING_OTHER_VOLUME,
  TL_FINDING_MULTIHOST_NEEDS_ID,
  TL_FINDING_FEATURE_MISSING,
  TL_FINDING_KEY_MISSING,
  TL_FINDING_EXPORT_UNMOUNTED,
  TL_FINDING_EXPORTS_DIFFER,
  TL_FINDING_SETUP_DIFFERS,
  TL_FINDING_SERVICES,
  TL_FINDING_NFS_OFF_POOL,
  TL_FINDING_LINK_DOWN,

  /* Of the pair, and often the effect of another finding. */
  TL_FINDING_ARBITER_UNPROVEN,

  /* Never more than warnings. */
  TL_FINDING_NOT_SERVED,
  TL_FINDING_SERVICE_DOWN,
  TL_FINDING_NFS_STATE_FULL,
  TL_FINDING_ARBITER_DISK,
  TL_FINDING_ARBITER_PLACE,
  TL_FINDING_ARBITER_TABLE,
  TL_FINDING_DISK_MISSING,
  TL_FINDING_LOCAL_DISK,
  TL_FINDING_MOVE_ONLY,
  TL_FINDING_FEATURE_ENABLED,
  TL_FINDING_DATASET_UNMOUNTED,
  TL_FINDING_CACHEFILE,
  TL_FINDING_IMPORT_SCAN,
  TL_FINDING_IMPORTER,
  TL_FINDING_NOT_ENABLED,
  TL_FINDING_NO_HOST_ID,
  TL_FINDING_FAILMODE,
  TL_FINDING_MULTIHOST_ON,
  TL_FINDING_MULTIHOST_OFF,
  TL_FINDING_UNKNOWN_VOLUME,
  TL_FINDING_FILE_INVALID,
  TL_FINDING_FILE_DIFFERS,
  TL_FINDING_PARAMETERS_DIFFER,

  /* Advisories: see below. */
  TL_FINDING_NOT_HELD,
  TL_FINDING_PATH_UNCHECKED,
  TL_FINDING_EARLY_ACK,
  TL_FINDING_NO_ROOM,
  TL_FINDING_UNREPLAYED,
  TL_FINDING_STALE_LOG,
  TL_FINDINGS
};

/* A set of findings. */
typedef unsigned __int128 tl_findings;
#define TL_FOUND(finding) ((tl_findings)1 << (finding))

/* A node of an earlier release takes a finding that it does not know for one
 * that may prevent a takeover.  So a report has the warnings after this one
 * under a key of their own, "advisories", in which unknown words are ignored.
 */
#define TL_FINDING_IS_ADVISORY(finding)                                        \
  ((finding) > TL_FINDING_PARAMETERS_DIFFER && (finding) < TL_FINDINGS)

/* What a finding means for a takeover; the highest is the verdict. */
enum tl_weight {
  TL_WEIGHT_NONE,
  TL_WEIGHT_WARNING,
  TL_WEIGHT_UNKNOWN,
  TL_WEIGHT_PREVENTS,
};

struct tl_machine_facts {
  bool primary;
  bool distant; /* its node is not connected, so nothing is known of it */

  bool reports;        /* on the present connection, if it is the peer */
  uint64_t report_age; /* microseconds */
  tl_findings state;   /* findings that are as old as the report */

  /* Its inspection is of the present view, and of its present pools. */
  bool inspected;
  uint64_t inspection_age;
  tl_findings findings;
  uint32_t host_id;      /* 0: none */
  unsigned disks;        /* of the pools, that answer */
  uint64_t disks_digest; /* of their GUIDs */
  bool multihost;        /* a pool that it has imported */

  /* The digests of the requirements that it has as the serving machine, and of
   * those that its inspection has checked as the standby.  0: none.
   */
  bool compares; /* its release knows requirements */
  uint64_t required, checked;
};

struct tl_pair_facts {
  bool created, connected;
  bool two_copies; /* both nodes are members, and UpToDate */
  bool drained;    /* W4: the standby needs no copy */
  bool peer_parameters, parameters_conflict, parameters_differ;
  enum tl_fact arbiter_shared;
  bool proof_impossible; /* of that, because of the peer's release */
  struct tl_machine_facts machines[2];
};

#define TL_PAIR 2 /* instead of the index of a machine */

struct tl_verdict_entry {
  enum tl_finding finding;
  unsigned machine;
  enum tl_weight weight;
};

/* The heaviest entry comes first.  The pair is ready if that one is less than
 * TL_WEIGHT_UNKNOWN; without any entry its weight is TL_WEIGHT_NONE.
 */
struct tl_verdict {
  struct tl_verdict_entry entries[2 * TL_FINDINGS];
  unsigned n;
};

/* For a pair of which at least one node has takeover=. */
void tl_readiness (const struct tl_pair_facts *pair,
                   struct tl_verdict *verdict);

/* Can a standby with these findings serve after a crash, or a PLANNED move? */
enum tl_fact tl_readiness_of_standby (tl_findings findings, bool planned);

/* T6, T13: the findings of the standby that do not count, since this machine
 * serves no client at all.
 */
tl_findings tl_readiness_tolerated (const struct tl_takeover *takeover);

/* The findings of a POOL whose leaves are FOUND only if their disks answer.
 * With reservations, their keys have been read.
 */
tl_findings tl_readiness_of_disks (enum tl_fence fence,
                                   const struct tl_pool_facts *pool);

/* The findings of a standby about one top-level VDEV, as the serving machine
 * has it.  A leaf is OFFLINE if it lacks data or has failed there, and FOUND if
 * it answers here.  NEEDED is 0 only for a spare or a cache.
 */
tl_findings tl_readiness_of_vdev (const struct tl_pool_facts *vdev);

/* Could this machine power the other one off, although it has these OTHERS? */
bool tl_readiness_may_power_off (const struct tl_node_facts *others,
                                 unsigned n);

/* ---- readiness_words.c ---- */

const char *tl_finding_word (enum tl_finding finding);

/* TL_FINDINGS if there is none. */
enum tl_finding tl_finding_of_word (const char *word);

/* One line: where, what, the DETAIL if that is not empty, and the remedy.  NODE
 * is NULL for the pair.
 */
void tl_finding_line (enum tl_finding finding, const char *volume,
                      const char *node, const char *detail, char *line,
                      size_t size);

#endif
