/* Would something fail over?  The facts of rule T11 (core/hold.h) that come
 * from the parameters.
 */
#ifndef TWINLOG_CONFIG_AUTOMATION_H
#define TWINLOG_CONFIG_AUTOMATION_H

#include "config/config.h"
#include "core/hold.h"

/* The facts that CONFIG alone gives. */
struct tl_hold_facts tl_hold_facts_of (const struct tl_node_config *config);

/* Does TEXT, a command of notify= or its script, run a failover? */
bool tl_names_failover (const char *text);

/* The words of the status: "notify" of the parameters, and "log-reason". */
const char *tl_notify_word (const char *command);
const char *tl_hold_word (enum tl_hold hold);

/* NOTIFY is a result of tl_notify_word, or NULL: it was not reported. */
enum tl_automation tl_automation_of (bool takeover, bool auto_promote,
                                     const char *notify);

#endif
