/* `twinlog status` of all volumes. */
#ifndef TWINLOG_CLIENT_LIST_H
#define TWINLOG_CLIENT_LIST_H

#include <stdio.h>

struct arguments;

/* Are all volumes to be listed, and not the only
 * one shown, or the one that is named?
 */
bool list_wanted (const struct arguments *arguments);

/* Write the volumes of volumes_find to STREAM.  Returns the exit status: 0 if
 * all have answered, else that of the first that has not.
 */
int list_status (const struct arguments *arguments, FILE *stream);

#endif
