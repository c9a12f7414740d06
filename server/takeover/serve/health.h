/* The state of the floating address and of the NFS server.  The keeper of each
 * writes a record in /run every second, so a reader never waits for a service.
 */
#ifndef TWINLOG_SERVE_HEALTH_H
#define TWINLOG_SERVE_HEALTH_H

#include "rules/seen.h"

enum service { SERVICE_ADDRESS, SERVICE_NFS, SERVICES };

#define HEALTH_DETAIL_SIZE 96
#define HEALTH_ADVICE_SIZE 384
#define HEALTH_NAMES 8
#define HEALTH_NAME_SIZE 128
#define HEALTH_GRACE_SIZE 512

/* The grace period of NFSv4. */
struct health_grace {
  enum tl_fact ended;
  unsigned awaited; /* clients that are known not to have reclaimed */
  char names[HEALTH_NAMES][HEALTH_NAME_SIZE]; /* of the first ones */
};

/* NFSv4 clients whose lease has run out, and that may hold locks. */
struct health_silent {
  unsigned count;
  char names[HEALTH_NAMES][HEALTH_NAME_SIZE]; /* of the first ones */
};

struct health {
  struct tl_service_seen is;
  char detail[HEALTH_DETAIL_SIZE];
  char advice[HEALTH_ADVICE_SIZE]; /* if degraded, unless the pool is full */
  struct health_grace grace;
  struct health_silent silent;
};

/* Failures of one part of a service, each soon after the previous one. */
struct health_series {
  unsigned length;
  int64_t last;
};

void health_count (struct health_series *series);

/* 0 once the series has ended. */
unsigned health_failures (const struct health_series *series);

void health_write_nfs (const char *volume, struct tl_service_seen is,
                       const char *detail, const char *advice);
void health_remove (const char *volume, enum service service);

/* APPLIED is the list that the keeper has finished applying, or NULL. */
void health_write_addresses (const char *volume, struct tl_service_seen is,
                             const char *detail, const char *applied);
bool health_has_applied (const char *volume, const char *list);

/* A service that does not run is stopped if it is CONFIGURED, and else off. */
struct health health_read (const char *volume, enum service service,
                           bool configured);

/* It has a record of its own, because its writer may wait for the pool. */
void health_write_grace (const struct health_grace *grace,
                         const struct health_silent *silent);
void health_remove_grace (void);

/* Describe a grace period that has not ended. */
void health_grace_text (const struct health_grace *grace,
                        char text[HEALTH_GRACE_SIZE]);

void health_silent_text (const struct health_silent *silent,
                         char text[HEALTH_GRACE_SIZE]);

const char *health_word (enum tl_service_state state);
const char *health_name (enum service service);

#endif
