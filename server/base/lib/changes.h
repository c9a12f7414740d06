/* The difference between two JSON values.  It is a list of changes, and each
 * change is a list of the keys that lead to a member, followed by its new
 * value.  An object that has gained or lost a key is replaced as a whole.
 */
#ifndef TWINLOG_LIB_CHANGES_H
#define TWINLOG_LIB_CHANGES_H

#include <jansson.h>

/* A new list that turns WAS into IS, and shares no value with them.  WAS may be
 * NULL.  If much has changed, the list replaces the whole value.  The result is
 * NULL if memory is short.
 */
json_t *tl_changes_between (json_t *was, json_t *is);

/* Update the caller's reference *VALUE, which may be NULL.  Other references
 * keep the old content.  If CHANGES are malformed or name an unknown key, the
 * reference is dropped, *VALUE is NULL, and the result is false.
 */
bool tl_changes_apply (json_t **value, const json_t *changes);

#endif
