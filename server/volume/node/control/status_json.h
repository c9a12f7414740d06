/* What the control socket answers. */
#ifndef TWINLOG_NODE_CONTROL_STATUS_JSON_H
#define TWINLOG_NODE_CONTROL_STATUS_JSON_H

#include "report/report_json.h"
#include "core/node_facts.h"
#include "lib/fields.h"
#include "node/mirror/saturation.h"
#include "config/config.h"
#include "node/hold.h"
#include "node/history.h"
#include "node/latency.h"

#include <jansson.h>
#include <stddef.h>

/* What status shows beside the core's part. */
struct tl_status_more {
  const struct tl_node_config *config;
  unsigned clients;
  uint64_t writes_in_place, writes_in_pieces;
  uint64_t resident;         /* bytes */
  unsigned paths;            /* to the peer that work */
  const char *listen, *peer; /* addresses, as the parameters */
  const char *nbd;           /* path of the node's own NBD socket, or NULL */
  const char *ublk;          /* the state of its ublk device */
  const char *connected;     /* the one of peer that is connected, or "" */
  bool compress;             /* in use with the peer */
  uint64_t compressed_from, compressed_to; /* bytes */
  const char *rdma_device; /* NULL: the link does not use RDMA */
  const char *rdma_reason;
  uint64_t rdma_fallbacks;
  bool has_keys, admits_plain;
  const char *fingerprint; /* NULL unless the node uses its own key */
  time_t tls_expiry;       /* of the node's chain of certificates; 0: none */
  const struct tl_tls_facts *tls; /* of the connection, or NULL */
  uint64_t strangers;
  const char *last_stranger;
  uint64_t now;
  const struct tl_latency *write, *read;
  bool histograms; /* of these, too */
  struct tl_waits waits;
  struct tl_saturation saturation;
  const struct tl_history *history; /* NULL: not asked for */
  bool settings;                    /* they may hold a password */
  const char *arbiter_failure;      /* empty: it answered; NULL: not known */
  int64_t arbiter_read_at; /* by a reload, nanoseconds since 1970; 0: none */
  const char *trouble;     /* all of it; NULL: the core's is */
  const char *saved;       /* the saved copy, if the start has read one */
  uint64_t spool_left;     /* bytes that the spool has not got yet */
  /* Bytes that were read back of it, and that are still to be. */
  uint64_t spool_read, spool_unread;
  uint64_t spool_time; /* of what was restored, seconds since 1970 */
  bool spool_volatile;
  enum tl_hold hold;
  int plain_device; /* N of nbd-client's /dev/nbdN, or -1 */
  unsigned plain_connections;
  struct tl_node_facts facts;
  json_t *machine;              /* its last report, or NULL */
  uint64_t machine_age;         /* microseconds */
  struct tl_report peer_report; /* either object may be NULL */
  bool peer_current;            /* its machine came on the present connection */
  const char *peer_version;     /* of the connected peer; NULL: unknown */
  unsigned peer_zfs;            /* also after a disconnect; 0: unknown */
};

/* The status, as a new object.  NULL where memory is short. */
json_t *tl_status_json (const struct tl_status *status,
                        const struct tl_status_more *more);

/* Add to NODE the verdicts on the pair and what comes from reports. */
void tl_status_pair (json_t *node, const struct tl_status *status,
                     const struct tl_status_more *more);

/* The value of "write-waits-us".  The node has what is left of ALL. */
json_t *tl_waits_json (uint64_t all, uint64_t link, uint64_t partner,
                       uint64_t spool);

json_t *tl_spool_json (const struct tl_status *status,
                       const struct tl_status_more *more);

json_t *tl_link_json (const struct tl_status_more *more);

/* The key "rdma". */
json_t *tl_rdma_json (const struct tl_status_more *more);

json_t *tl_history_json (const struct tl_history *history, uint64_t now);

/* {"status":0,KEY:VALUE}: one line without its end, to be freed.  VALUE is used
 * up.  NULL where memory is short.
 */
char *tl_result_json (const char *key, json_t *value);

/* {"status":STATUS,"text":TEXT}, the same. */
char *tl_answer_json (int status, const char *text);

#endif
