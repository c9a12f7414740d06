/* A node registers itself, so that the commands find it whatever has happened
 * to its configuration file.  The format is in twinlog-internals(7), FILES;
 * server/volume/query/volume.c reads it.
 */
#ifndef TWINLOG_CONFIG_REGISTRATION_H
#define TWINLOG_CONFIG_REGISTRATION_H

#include "config/config.h"

#include <limits.h>

#define TL_RUN_DIRECTORY "/run/twinlog"
#define TL_CONFIG_DIRECTORY "/etc/twinlog"

struct tl_registration {
  bool wanted, held;
  bool configured; /* its file is in TL_CONFIG_DIRECTORY */
  int fd;
  char path[PATH_MAX];
};

/* Call it before the process changes its directory. */
void tl_registration_init (struct tl_registration *registration,
                           const struct tl_node_config *config);

/* Register, unless that is done.  While TL_RUN_DIRECTORY is missing or another
 * node has the name, a later
 * call tries again.  One thread at a time.
 */
void tl_registration_try (struct tl_registration *registration,
                          const struct tl_node_config *config);

void tl_registration_end (struct tl_registration *registration,
                          const struct tl_node_config *config);

/* Does a process hold the registration that FD has open?  True if unknown. */
bool tl_registration_held (int fd);

#endif
