/* What the node tells the function that adds the takeover's keys to its status:
 * see status_keys in config/config.h.
 */
#ifndef TWINLOG_REPORT_STATUS_INPUT_H
#define TWINLOG_REPORT_STATUS_INPUT_H

#include "config/config.h"
#include "core/node_facts.h"

#include <jansson.h>

/* An agent's report, as a node holds it. */
struct held_report {
  json_t *json; /* NULL: none, and the rest means nothing */
  uint64_t age; /* milliseconds */
  bool current; /* it is not from an earlier connection */
};

struct tl_status_input {
  const struct tl_node_config *config;
  const struct tl_status *status;
  const struct tl_node_facts *facts;
  struct held_report own, peer;
  json_t *parameters;      /* of tl_parameters_json */
  json_t *peer_parameters; /* NULL: unknown */
};

#endif
