/* The lines of exports(5), in a form that ignores how they were typed. */
#ifndef TWINLOG_CLIENT_TAKEOVER_EXPORTS_H
#define TWINLOG_CLIENT_TAKEOVER_EXPORTS_H

#include <jansson.h>

/* Add the exports in FILE, if it exists, to the object EXPORTS.  That has an
 * object for each directory, with a text for each client: the options that are
 * no defaults, sorted, each between commas.
 */
void exports_read (const char *file, json_t *exports);

#endif
