/* `twinlog failover`, `twinlog move` and `twinlog pools`. */
#ifndef TWINLOG_CLIENT_TAKEOVER_COMMAND_H
#define TWINLOG_CLIENT_TAKEOVER_COMMAND_H

struct arguments;

int command_takeover (const struct arguments *arguments);

/* `twinlog takeover VERB`, which the script twinlog-VERB runs. */
int command_takeover_script (const struct arguments *arguments);

#endif
