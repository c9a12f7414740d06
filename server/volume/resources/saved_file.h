/* The name and the space of the saved copy: rule S14 of twinlog-views(7). */
#ifndef TWINLOG_RESOURCES_SAVED_FILE_H
#define TWINLOG_RESOURCES_SAVED_FILE_H

#include "config/config.h"

#include <limits.h>

#define TL_SAVED_SUFFIX ".saved"

void tl_saved_name (const struct tl_node_config *config, char path[PATH_MAX]);

/* Remove the file of CONFIG durably.  0, or -1 with one line in ERROR. */
int tl_saved_remove (const struct tl_node_config *config, char *error,
                     size_t error_size);

/* Is the file system known to be too full for a copy with BYTES of content?
 * Then WHY has the figures.
 */
bool tl_saved_lacks_room (const struct tl_node_config *config, uint64_t bytes,
                          char *why, size_t why_size);

#endif
