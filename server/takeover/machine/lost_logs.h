/* Rule W14 of twinlog-agent(7): without takeover=, a lost log is replaced by a
 * blank one with its label.  ZFS reads that as a log without records, as after
 * any crash of an idle pool, so the import needs no -m.
 */
#ifndef TWINLOG_MACHINE_LOST_LOGS_H
#define TWINLOG_MACHINE_LOST_LOGS_H

#include "machine/types.h"

/* A blank volume names no pool.  Give OPTIONS the pools that have a log on it,
 * unless it names some, and the device at which they expect that log.
 */
void lost_logs_find (struct options *options);

/* Label the logs of POOL, a listing of whose vdevs is VDEVS, where the attached
 * volume is blank.
 */
struct outcome lost_logs_label (const struct labelled *pool,
                                const struct listing *vdevs);

#endif
