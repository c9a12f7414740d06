/* What the files that write a headline share.  An action is one command, at its
 * end and after "run: ", or the name of one recipe.  It contains no text of the
 * status.
 */
#ifndef TWINLOG_STATUS_HEADLINE_DRAFT_H
#define TWINLOG_STATUS_HEADLINE_DRAFT_H

#include "status/headline.h"

#include <stdio.h>

#define RECIPE(name) "\"" name "\" in twinlog-recovery(7)"
#define PLAIN_RECIPE(name) "\"" name "\" in nbdkit-twinlog-plugin(1)"

/* Each replaces a text of the draft D. */
#define TITLE(d, ...) snprintf ((d)->title, sizeof (d)->title, __VA_ARGS__)
#define STATUS(d, ...) snprintf ((d)->is->status, HEADLINE_TEXT, __VA_ARGS__)
#define ACTION(d, ...) snprintf ((d)->is->action, HEADLINE_TEXT, __VA_ARGS__)

struct draft {
  const struct takeover_status *node;
  const struct tl_node_facts *facts;
  const json_t *json;
  const char *volume, *here, *peer;
  bool takeover;
  bool plain; /* no agent runs or is expected, so nobody watches a pool */

  /* SERVING and STANDBY are NULL if this node sees no primary. */
  const char *serving, *standby;
  const struct service_status *service;
  struct tl_agent_report report; /* of the primary, if it is fresh */

  int64_t now;
  char title[128]; /* after the subject */
  struct headline *is;
};

/* ---- headline.c ---- */

/* Add "; " and TEXT to the status, unless it is empty or there already. */
void draft_add_status (struct draft *d, const char *text);

/* Add the time of AGO milliseconds before now to the title; 0 is unknown. */
void draft_add_since (struct draft *d, int64_t ago);

/* Make FINDING's text the status, and choose the action by its kind. */
void draft_quote (struct draft *d, struct status_finding finding);

/* Quote the first finding of that KIND, if there is one. */
bool draft_quote_kind (struct draft *d, enum tl_finding kind);

/* Start the agent on NODE. */
void draft_start_agent (struct draft *d, const char *node);

/* If a pin keeps the nodes apart, say so, and replace the action. */
bool draft_other_key (struct draft *d);

void draft_repair_arbiter (struct draft *d);
void draft_split_brain (struct draft *d);
void draft_wait (struct draft *d);

/* ---- One of these sets the state, the level and the texts ---- */

void draft_without_primary (struct draft *d); /* headline_no_primary.c */
void draft_with_primary (struct draft *d);    /* headline_primary.c */
void draft_served (struct draft *d);          /* headline_served.c */

#endif
