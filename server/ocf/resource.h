/* The resource of a volume on this machine: its node's facts, and what the
 * agent keeps between actions.  One thread.
 */
#ifndef TWINLOG_OCF_RESOURCE_H
#define TWINLOG_OCF_RESOURCE_H

#include "ocf/fencing.h"
#include "query/control.h"

#include <jansson.h>

/* The meta-data of the parameters that both agents have. */
#define RESOURCE_VOLUME_XML                                                    \
  "<parameter name='volume' required='1' unique='1'>\n"                        \
  "<longdesc lang='en'>The name of the volume.</longdesc>\n"                   \
  "<shortdesc lang='en'>Volume</shortdesc>\n"                                  \
  "<content type='string'/>\n"                                                 \
  "</parameter>\n"
#define RESOURCE_CONTROL_XML                                                   \
  "<parameter name='control'>\n"                                               \
  "<longdesc lang='en'>The node's control=, if that is set.</longdesc>\n"      \
  "<shortdesc lang='en'>Control socket</shortdesc>\n"                          \
  "<content type='string'/>\n"                                                 \
  "</parameter>\n"

struct resource {
  const char *volume;
  bool started;
  char host_map[1024]; /* the parameters of the volume's agent */
  int64_t fence_delay; /* milliseconds */
  int64_t waits_since; /* when the peer was first missed; 0: it is not */
  struct tl_managed facts;
  json_t *status; /* of the node; NULL if it does not answer */
  char control[CONTROL_PATH_SIZE];
  char peer[FENCING_HOST_SIZE]; /* Pacemaker's name of it; empty: unknown */
  char trouble[OCF_LINE];       /* why the last step failed */
};

/* Read what the last action left; resource_close frees the status. */
void resource_open (struct resource *r, const char *volume);
void resource_close (struct resource *r);

/* Keep it for the next action, or forget it if it is not started.  False with
 * TROUBLE.
 */
[[nodiscard]] bool resource_save (struct resource *r);

/* Read the node's status.  A silent node is asked while the action has time.
 * False with TROUBLE.
 */
bool resource_ask (struct resource *r);

/* ... and gather the other facts for a step. */
bool resource_look (struct resource *r, bool promoting);

/* Carry out STEP.  False with TROUBLE. */
bool resource_take (struct resource *r, enum tl_managed_step step);

/* The same in a retry loop: after a failed fence, fence_delay starts again. */
bool resource_attempt (struct resource *r, enum tl_managed_step step);

/* M1 while the volume's monitor is cancelled: its next step for a suspended
 * primary.  False if there is none, or if it fails.
 */
bool resource_keep_serving (struct resource *r);

/* The same between two attempts to stop.  It leaves half of the time, so that a
 * fence that hangs does not prevent the next attempt.
 */
void resource_unblock (struct resource *r);

/* M6, in lost_log.c.  May wait for a node that restarts. */
void resource_fence_if_stuck (struct resource *r);

#endif
