/* The mark of a view as JSON, for the state file and the control socket.  The
 * parsers return 0, or -1.
 */
#ifndef TWINLOG_STATE_MARK_H
#define TWINLOG_STATE_MARK_H

#include "core/view.h"

#include <jansson.h>

enum tl_mark_kind tl_mark_kind_of (const char *word);

json_t *tl_decimal_json (uint64_t number);
int tl_decimal_parse (const json_t *json, uint64_t *number);

json_t *tl_mark_pools_json (const struct tl_mark *mark);
int tl_mark_pools_parse (const json_t *json, struct tl_mark *mark);

/* The kind TL_MARK_NONE is printed, but not parsed. */
json_t *tl_mark_json (const struct tl_mark *mark);
int tl_mark_parse (const json_t *json, struct tl_mark *mark);

#endif
