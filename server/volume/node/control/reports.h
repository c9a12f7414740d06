/* Reports: the node keeps the last one of its machine, passes it to the peer
 * with its own parameters, and keeps the peer's.  They are shown in the
 * status.  What (lock) and (loop) mean is in node/shared.h.
 */
#ifndef TWINLOG_NODE_CONTROL_REPORTS_H
#define TWINLOG_NODE_CONTROL_REPORTS_H

#include "node/control/usage.h"
#include "report/report_json.h"

#include <stdatomic.h>

struct tl_conn;
struct tl_node;
struct tl_status_more;

struct tl_reports {
  atomic_bool due;    /* the peer is to get one soon */
  atomic_bool unread; /* one has come from the peer */
  atomic_bool owed;   /* ... and has had none in this session */

  /* (lock) The peer's last frame, until the loop reads it. */
  uint32_t length; /* 0: there is none */
  uint32_t conn;
  uint64_t came;
  unsigned char payload[TL_REPORT_MAX];

  /* (loop) */
  json_t *machine;   /* NULL: none has come */
  uint64_t reported; /* time when it came */
  uint64_t sent;     /* time */
  bool awaited;      /* the peer's agent waits for the one that is due */
  struct tl_usage usage;
  struct tl_report peer;
  unsigned peer_zfs;                      /* its release when it last served */
  uint64_t peer_came;                     /* time, of its machine */
  uint32_t parameters_conn, machine_conn; /* on which they came */
};

/* The machine reports; MACHINE was checked, and is taken over.  These and the
 * next four: loop thread, lock not held.
 */
void tl_reports_put (struct tl_node *node, json_t *machine);

/* Give the verdict of the machine's probes to the core. */
void tl_reports_silence (struct tl_node *node,
                         const struct tl_silence *silence);

/* Read the peer's if it is new, and send one if it is due. */
void tl_reports_turn (struct tl_node *node);

/* Once a second. */
void tl_reports_look (struct tl_node *node);

/* Fill in the reports of MORE, which has its time.  SESSION is the connection
 * to the peer, or 0.  The objects are valid until the next call of any of
 * these.
 */
void tl_reports_show (struct tl_node *node, uint32_t session,
                      struct tl_status_more *more);

/* The core has just seen FRAME of CONN.  Any thread, lock held. */
void tl_reports_frame (struct tl_conn *conn, const struct tl_frame *frame,
                       const void *payload);

void tl_reports_free (struct tl_reports *reports);

#endif
