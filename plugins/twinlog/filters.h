/* Which of nbdkit's filters may be in front of a volume. */
#ifndef TWINLOG_PLUGIN_FILTERS_H
#define TWINLOG_PLUGIN_FILTERS_H

#include <stddef.h>

/* WORD is the argument of a --filter that nbdkit has loaded.  BUILT_IN: the
 * built-in NBD server is on.  0, or -1 with one line in ERROR.
 */
int tl_filter_check (const char *word, bool built_in, char *error,
                     size_t error_size);

#endif
