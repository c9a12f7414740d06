/* Making a device of a volume. */
#ifndef TWINLOG_ATTACH_CONNECT_H
#define TWINLOG_ATTACH_CONNECT_H

#include "attach/agent.h"
#include "attach/attach.h"
#include "attach/device.h"
#include "query/control.h"

#include <jansson.h>

/* One attachment under way. */
struct attaching {
  const struct attach_options *options;
  const char *volume;
  char control[CONTROL_PATH_SIZE];
  char socket[CONTROL_PATH_SIZE]; /* of --socket */
  char identifier[DEVICE_IDENTIFIER_SIZE];
  json_t *answer;
  struct volume_status node; /* of ANSWER */
  struct agent agent;
};

enum driver { DRIVER_AUTO, DRIVER_NBD, DRIVER_UBLK, DRIVER_UNKNOWN };

/* The one that --driver or --device asks for. */
enum driver attach_driver (const struct attach_options *options);

/* Connect the volume to the kernel, if the node is primary and nobody else is
 * attached to it; fills the agent's descriptor and what is known.  An exit
 * status; where not 0 it was said why.
 */
int attach_connect (struct attaching *a);

#endif
