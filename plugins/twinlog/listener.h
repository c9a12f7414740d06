/* The socket on which nbdkit listens. */
#ifndef TWINLOG_PLUGIN_LISTENER_H
#define TWINLOG_PLUGIN_LISTENER_H

/* Remove the socket of --unix, if nobody listens there.  For get_ready. */
void tl_listener_clear (void);

/* nbdkit's preconnect: -1 for a client on a TCP port that nobody asked for. */
int tl_listener_admit (int readonly);

#endif
