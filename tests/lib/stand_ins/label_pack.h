#ifndef TWINLOG_TESTS_LABEL_PACK_H
#define TWINLOG_TESTS_LABEL_PACK_H

#include <stddef.h>

/* Pack the first label of TEXT, an output of `zdb -l`, as libnvpair does.  The
 * result is its length.  Aborts if SIZE is too small.
 */
size_t label_pack (const char *text, void *bytes, size_t size);

#endif
