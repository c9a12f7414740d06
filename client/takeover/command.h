/* `twinlog takeover`, which twinlog-failover, twinlog-move and twinlog-pools
 * run.
 */
#ifndef TWINLOG_CLIENT_TAKEOVER_COMMAND_H
#define TWINLOG_CLIENT_TAKEOVER_COMMAND_H

/* If ARGV is `twinlog [--control PATH] takeover ...`, its exit status; else -1.
 */
int takeover_command (char **argv);

#endif
