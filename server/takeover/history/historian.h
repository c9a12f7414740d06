/* The historian is a process beside the agent's watcher.  It reads the node's
 * status, records events (observer.h, archive.h), copies the peer's
 * (exchange.h), and sends alerts (outbox.h, alert.h).  Nothing waits for it,
 * and no decision depends on it.
 */
#ifndef TWINLOG_HISTORY_HISTORIAN_H
#define TWINLOG_HISTORY_HISTORIAN_H

#include "history/event.h"
#include "rules/report.h"

/* CONTROL and FILE are NULL unless the command line has them. */
struct historian_order {
  const char *volume, *control, *file;
};

/* ---- supervisor.c ---- */

/* Once, before the watcher has a lock or a socket.  It ends with the caller. */
void historian_start (const struct historian_order *order);

/* For the watcher.  These only use memory. */
void historian_note_stop (void); /* in its handler of SIGTERM */
void historian_note_turn (void);

/* The caller frees EVENTS of the REPORT. */
void historian_report (struct tl_agent_report *report);

/* For the historian: the OFFER for those reports, which is used up. */
void historian_publish (json_t *offer, const char *node);

/* ---- historian.c ---- */

/* AGAIN: an earlier historian of this watcher has died. */
_Noreturn void historian_run (const struct historian_order *order, bool again);

/* Complete an own EVENT, and write it to the journal. */
void historian_record (json_t *event, const char *volume, const char *node);

#endif
