/* nbdkit's own options.  Most act only on nbdkit's socket, although the
 * built-in NBD server and the peer serve the same volume.
 */
#ifndef TWINLOG_PLUGIN_OPTIONS_H
#define TWINLOG_PLUGIN_OPTIONS_H

#include <stddef.h>

struct tl_nbdkit_options {
  const char *unix_path; /* of --unix, as typed; or NULL */
  bool single;           /* -s: the client is on standard input */
  bool default_port;     /* neither an option nor a socket unit says where */
};

/* Set by tl_options_check, before there are threads. */
extern struct tl_nbdkit_options tl_nbdkit;

/* Read nbdkit's command line, and refuse an option that would not hold for the
 * whole volume.  BUILT_IN: the built-in NBD server is on.  For config_complete.
 * 0, or -1 with one line in ERROR.
 */
int tl_options_check (bool built_in, char *error, size_t error_size);

#endif
