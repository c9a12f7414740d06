/* Are the clients served, and what must the administrator do?  The status, the
 * check, the mail, the metrics and the page all take their answer from here.
 * Pure, apart from the time zone.
 */
#ifndef TWINLOG_STATUS_HEADLINE_H
#define TWINLOG_STATUS_HEADLINE_H

#include "rules/served.h"
#include "status/read.h"

#define HEADLINE_TITLE 320
#define HEADLINE_TEXT 768

enum headline_level {
  HEADLINE_OK,
  HEADLINE_NOTICE,  /* it ends by itself, or the administrator wants it */
  HEADLINE_WARNING, /* the clients are served, or that is unknown */
  HEADLINE_CRITICAL
};

/* The texts have no control characters. */
struct headline {
  enum tl_clients state; /* of the pair, so never TL_CLIENTS_STANDBY */
  enum headline_level level;
  int64_t maintenance; /* seconds that remain, or 0 */
  char subject[160];   /* the pools, or else the volume */
  char title[HEADLINE_TITLE];
  char status[HEADLINE_TEXT];
  char action[HEADLINE_TEXT]; /* empty: none */
};

/* NOW is the Unix time in milliseconds.  The node must have answered. */
void headline_of (const struct takeover_status *node, int64_t now,
                  struct headline *headline);

/* For a NODE that does not answer.  SUBJECT is its pools, or its volume. */
void headline_of_silence (const char *subject, const char *node,
                          struct headline *headline);

/* The key "headline" of twinlog-json(5). */
json_t *headline_json (const struct headline *headline);

#endif
