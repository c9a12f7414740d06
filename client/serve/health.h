/* The state of the floating address and of the NFS server.  The keeper of each
 * writes a record in /run every second, so a reader never waits for a service.
 */
#ifndef TWINLOG_CLIENT_SERVE_HEALTH_H
#define TWINLOG_CLIENT_SERVE_HEALTH_H

#include "core/takeover_seen.h"

enum service { SERVICE_ADDRESS, SERVICE_NFS, SERVICES };

struct health {
  struct tl_service_seen is;
  char detail[96];
};

/* Failures of one part of a service, each soon after the previous one. */
struct health_series {
  unsigned length;
  int64_t last;
};

void health_count (struct health_series *series);

/* 0 once the series has ended. */
unsigned health_failures (const struct health_series *series);

void health_write (const char *volume, enum service service,
                   struct tl_service_seen is, const char *detail);
void health_remove (const char *volume, enum service service);

/* A service that does not run is stopped if it is CONFIGURED, and else off. */
struct health health_read (const char *volume, enum service service,
                           bool configured);

const char *health_word (enum tl_service_state state);
const char *health_name (enum service service);

#endif
