/* The timeouts of a connected /dev/nbdN.  It knows no node; any thread. */
#ifndef TWINLOG_BLOCKDEV_TIMEOUTS_H
#define TWINLOG_BLOCKDEV_TIMEOUTS_H

/* How the identifier of a device of `twinlog attach` begins. */
#define TL_NBD_MARK "twinlog "

/* Seconds: the kernel has no such setting. */
#define TL_NBD_FOR_EVER 1000000000U

/* Set the seconds after which the kernel gives up a REQUEST (0: never), and for
 * which requests wait to RECONNECT (0: no change).  IDENTIFIER is the device's,
 * or NULL if it has none.  Needs CAP_SYS_ADMIN.  NULL, or why it has failed.
 */
const char *tl_nbd_set_timeouts (int index, const char *identifier,
                                 unsigned request, unsigned reconnect);

#endif
