/* The socket that an earlier nbdkit has left behind. */
#ifndef TWINLOG_PLUGIN_STALE_H
#define TWINLOG_PLUGIN_STALE_H

/* Remove the socket of --unix, if nobody listens there.  For get_ready. */
void tl_stale_clear (void);

#endif
